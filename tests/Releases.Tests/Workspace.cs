using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>
/// A temporary folder and free ports for the servers of one program. Recorded files name a neutral folder, program and ports; these are
/// exchanged when files are copied in or out. Nothing else in them is changed. Logs, locks and temporary files are left out.
/// </summary>
internal sealed class Workspace(string program) : IDisposable
{
    private const int PortCount = 4;
    private const int NeutralPort = 7001;
    private const int BusOffset = 10_000;
    private const string NeutralFolder = "/var/lib/hexad";

    private readonly List<ServerProcess> _servers = [];
    private string? _localCluster;

    public string Folder { get; } = Directory.CreateTempSubdirectory("hexad-release-").FullName;

    /// <summary>The first of its ports.</summary>
    public int Port { get; } = FreePorts.Take(PortCount);

    public string PathTo(string relative) => Path.Combine(Folder, relative);

    /// <summary>Starts a server that has a folder of its own and only these options.</summary>
    public Endpoint Start(string name, int port, params string[] options) =>
        Start(ServerProcess.At([program, "server"], PathTo(name), "127.0.0.1", port, options));

    /// <summary>The same, for a server that is to hang or crash.</summary>
    public ServerProcess StartProcess(string name, int port, params string[] options)
    {
        Start(name, port, options);
        return _servers[^1];
    }

    /// <summary>Starts the server that <c>hexad.conf</c> in the folder describes.</summary>
    public Endpoint StartConfigured(params string[] options) =>
        Start(new ServerProcess([program, "server", PathTo("hexad.conf"), .. options], Folder, new Endpoint("127.0.0.1", Port)));

    /// <summary>Shuts down the server that was started last.</summary>
    public void StopLast()
    {
        int code = _servers[^1].Stop();
        if (code != 0) throw new InvalidOperationException($"The server ended with code {code}:\n{_servers[^1].Log}");
    }

    /// <summary>Runs <c>hexad up</c> on the folder; returns its first node.</summary>
    public Endpoint Up(params string[] options)
    {
        _localCluster = Folder;
        Run(["up", "--detach", "--dir", Folder, .. options]);
        return new Endpoint("127.0.0.1", Port);
    }

    public void Down()
    {
        Run("down", "--dir", Folder);
        _localCluster = null;
    }

    /// <summary>Runs the program, which must succeed.</summary>
    public void Run(params string[] arguments)
    {
        Outcome outcome = Shell.Run(program, arguments, limitMs: 2 * Patience.UsualMs);
        if (outcome.Code != 0) throw new InvalidOperationException($"{string.Join(' ', arguments)}: {outcome}");
    }

    public void CopyIn(string recorded) =>
        Copy(recorded, Folder, text => MovePorts(text, NeutralPort, Port).Replace(NeutralFolder, Folder, StringComparison.Ordinal));

    public void CopyOut(string relative, string recorded) => Copy(PathTo(relative), recorded, text => MovePorts(
        text.Replace(Folder, NeutralFolder, StringComparison.Ordinal).Replace(program, "hexad", StringComparison.Ordinal),
        Port, NeutralPort));

    public void Dispose()
    {
        foreach (ServerProcess server in _servers) server.Dispose();
        if (_localCluster is not null) Down();
        Directory.Delete(Folder, recursive: true);
    }

    private Endpoint Start(ServerProcess server)
    {
        _servers.Add(server);
        server.Start();
        Patience.Until(() => !server.Runs || server.Ask("PING") == "PONG", $"{server.Address} answers", explanation: () => server.Log);
        return server.Runs ? server.Endpoint : throw new InvalidOperationException($"The server has ended:\n{server.Log}");
    }

    private static void Copy(string from, string to, Func<string, string> relocate)
    {
        foreach (string file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            if (Regex.IsMatch(Path.GetFileName(file), @"^(log|output\.txt|temp-.*|.*\.(log|pid|lock))$")) continue;
            string copy = Path.Combine(to, relocate(Path.GetRelativePath(from, file)));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (Path.GetExtension(file) is ".conf" or ".spare" or ".txt" or ".json")
                File.WriteAllText(copy, relocate(File.ReadAllText(file)));
            else File.Copy(file, copy);
        }
    }

    // A port follows a host or the name of an option; in a range of slots, the same number follows a digit and a hyphen.
    private static string MovePorts(string text, int from, int to)
    {
        Dictionary<string, string> ports = Enumerable.Range(0, PortCount).SelectMany(static i => (int[])[i, i + BusOffset])
            .ToDictionary(i => $"{from + i}", i => $"{to + i}");
        return Regex.Replace(text, @"(?<=\.\d[-: ]|@|[a-z]-|port""?[ =:] ?)\d+\b", port => ports.GetValueOrDefault(port.Value, port.Value));
    }
}

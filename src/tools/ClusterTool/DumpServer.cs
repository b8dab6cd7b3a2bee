using System;
using System.Diagnostics;
using System.IO;
using System.Threading;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// A server on this machine that has loaded an RDB file or an append-only file, so that its keys can be read. It listens only on a Unix
/// socket, changes none of these files, and ends with this process, even if that is killed.
/// </summary>
internal sealed class DumpServer : IDisposable
{
    private const int LookEveryMs = 50;
    private const int LogEndBytes = 2000;

    // $0 is the program, $1 its folder, the rest are its arguments. The pipe to the standard input closes when this process ends.
    private const string Launch = """
        exec 2>/dev/null
        trap '' INT
        folder=$1; shift
        "$0" "$@" </dev/null >/dev/null 2>&1 &
        server=$!
        exec 3<&0
        { cat <&3; kill -9 $server; rm -rf "$folder"; } >/dev/null 2>&1 &
        wait $server
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-restore-").FullName;
    private readonly Process _process;

    private DumpServer(string file, int databases)
    {
        (string program, string[] leading) = Invocation.Server;
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardInput = true, UseShellExecute = false };
        string[] options = ["--port", "0", "--unixsocket", Socket, "--save", "", .. Provide(file), "--logfile", LogFile,
            "--databases", databases.ToString(), "--dir", _folder];
        foreach (string word in (string[])["-c", Launch, program, _folder, .. leading, .. options]) start.ArgumentList.Add(word);
        _process = Process.Start(start)!;
    }

    private string Socket => Path.Combine(_folder, "socket");

    private string LogFile => Path.Combine(_folder, "log");

    /// <summary>The manifest of an append-only file in a directory; null if that is no such directory.</summary>
    public static string? ManifestIn(string path) =>
        Directory.Exists(path) && Directory.GetFiles(path, "*.manifest", new EnumerationOptions()) is [string manifest] ? manifest : null;

    /// <summary>Loads a file and connects to the server; null after an error, which is printed.</summary>
    public static DumpServer? Load(string file, int databases, ClusterLog log, out ClusterNode? node)
    {
        node = null;
        if (OperatingSystem.IsWindows())
        {
            log.Bad($"[ERR] {file} cannot be loaded on Windows: the temporary server needs /bin/sh. Run this command in WSL.");
            return null;
        }

        DumpServer server;
        try
        {
            server = new DumpServer(file, databases);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.Bad($"[ERR] {file} cannot be loaded: {e.Message}");
            return null;
        }

        while (!server.IsLoaded())
        {
            if (!server._process.WaitForExit(LookEveryMs)) continue;
            string text = File.Exists(server.LogFile) ? File.ReadAllText(server.LogFile) : "";
            log.Bad($"[ERR] {file} cannot be loaded:\n{text[Math.Max(0, text.Length - LogEndBytes)..]}");
            server.Dispose();
            return null;
        }

        node = ClusterNode.Connect(new Endpoint("", 0, server.Socket), log, Credentials.None);
        if (node is not null) return server;
        server.Dispose();
        return null;
    }

    public void Dispose()
    {
        _process.StandardInput.Close();
        _process.WaitForExit();
        _process.Dispose();
    }

    // Returns the options that load it. A server creates a lock file beside its dump, and writes to its append-only file.
    private string[] Provide(string path)
    {
        if (ManifestIn(path) is not { } manifest)
        {
            File.CreateSymbolicLink(Path.Combine(_folder, "dump.rdb"), Path.GetFullPath(path));
            return ["--appendonly", "no"];
        }

        string copy = Directory.CreateDirectory(Path.Combine(_folder, "appendonlydir")).FullName;
        foreach (string file in Directory.GetFiles(path)) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        return ["--appendonly", "yes", "--appendfilename", Path.GetFileNameWithoutExtension(manifest)];
    }

    private bool IsLoaded()
    {
        if (!File.Exists(Socket)) return false;
        try
        {
            using Connection connection = Connection.Open(new Endpoint("", 0, Socket));
            return !connection.Call("PING").IsError;
        }
        catch (ConnectionException)
        {
            // It does not listen yet.
            return false;
        }
    }
}

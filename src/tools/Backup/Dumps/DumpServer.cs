using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// A server on this machine that has loaded an RDB file or an append-only file, so that its keys can be read. It listens only on a Unix
/// socket, changes none of these files, and ends with this process, even if that is killed.
/// </summary>
internal sealed class DumpServer : IDisposable
{
    private const int LookEveryMs = 50;
    private const int LogEndBytes = 2000;

    private readonly IScratchFolder _scratch;
    private readonly string _folder;

    private DumpServer(IScratchFolder scratch, string file, string? changes, int databases)
    {
        (_scratch, _folder) = (scratch, scratch.Root);
        scratch.StartServer(["--port", "0", "--unixsocket", Socket, "--save", "", "--logfile", LogFile,
            "--databases", databases.ToString(), "--dir", _folder, .. changes is null ? Provide(file) : Provide(file, changes)]);
    }

    private string Socket => Path.Combine(_folder, "socket");

    private string LogFile => Path.Combine(_folder, "log");

    /// <summary>The manifest of an append-only file in a directory; null if that is no such directory.</summary>
    public static string? ManifestIn(string path) =>
        Directory.Exists(path) && Directory.GetFiles(path, "*.manifest", new EnumerationOptions()) is [string manifest] ? manifest : null;

    /// <summary>What its log says about commands of <c>changes</c> that have failed.</summary>
    public IEnumerable<string> Failures => File.ReadLines(LogFile).Select(static line => line.Split("== CRITICAL == ", 2))
        .Where(static parts => parts.Length == 2).Select(static parts => parts[1]);

    /// <summary>Loads a file, and the commands that follow it, and connects; null after an error, which is printed.</summary>
    public static DumpServer? Load(string file, int databases, ClusterLog log, out ClusterNode? node, string? changes = null)
    {
        node = null;
        if (OperatingSystem.IsWindows())
        {
            log.Bad($"[ERR] {file} cannot be loaded on Windows: the temporary server needs a Unix socket. Run this command in WSL.");
            return null;
        }

        DumpServer server;
        IScratchFolder? scratch = null;
        try
        {
            server = new DumpServer(scratch = ScratchFolder.Create(), file, changes, databases);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            scratch?.Dispose();
            log.Bad($"[ERR] {file} cannot be loaded: {e.Message}");
            return null;
        }

        while (!server.IsLoaded())
        {
            if (!scratch.WaitForExit(LookEveryMs)) continue;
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

    public void Dispose() => _scratch.Dispose();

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

    // As an append-only file, in which nothing expires before its end. The server writes only to the last file.
    private string[] Provide(string dump, string changes)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "appendonlydir")).FullName;
        File.CreateSymbolicLink(Path.Combine(folder, "replay.1.base.rdb"), Path.GetFullPath(dump));
        File.CreateSymbolicLink(Path.Combine(folder, "replay.1.incr.aof"), changes);
        File.WriteAllText(Path.Combine(folder, "replay.2.incr.aof"), "");
        File.WriteAllText(Path.Combine(folder, "replay.manifest"),
            "file replay.1.base.rdb seq 1 type b\nfile replay.1.incr.aof seq 1 type i\nfile replay.2.incr.aof seq 2 type i\n");
        return ["--appendonly", "yes", "--appendfilename", "replay", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0"];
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

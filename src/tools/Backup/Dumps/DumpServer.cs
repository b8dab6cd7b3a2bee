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
/// socket, changes none of these files, and ends with this process, even if that is killed. In its import mode, no key, field or index
/// expires, so its data does not depend on the clock of this machine.
/// </summary>
internal sealed class DumpServer : IDisposable
{
    /// <summary>The limit of cluster-databases.</summary>
    public const int MaxDatabases = 32768;

    private const int FirstPollMs = 5, PollEveryMs = 50;
    private const int LogEndBytes = 2000;

    private readonly IScratchFolder _scratch;
    private readonly string _folder;
    private (Progress? Progress, long Total, long Loaded) _loading;

    private DumpServer(IScratchFolder scratch, BackupDump dump, int databases)
    {
        (_scratch, _folder) = (scratch, scratch.Root);
        scratch.StartServer(["--port", "0", "--unixsocket", Socket, "--save", "", "--logfile", LogFile,
            "--import-mode", "yes", "--enable-debug-command", "yes", "--dir", _folder,
            .. ReplayOptions.ArgumentsOf(dump.Options, databases),
            .. dump is { Changes: null, MayHaveOtherKeys: false } ? Provide(dump.Fetch()) : Provide(dump)]);
    }

    /// <summary>An RDB file without keys.</summary>
    public static byte[] EmptyDump => [.. "REDIS0009"u8, 0xFF, .. new byte[sizeof(ulong)]];

    private string Socket => Path.Combine(_folder, "socket");

    private string LogFile => Path.Combine(_folder, "log");

    /// <summary>The manifest of an append-only file in a directory; null if that is no such directory.</summary>
    public static string? ManifestIn(string path) =>
        Array.FindAll(Files.ListVisible(path), static file => Path.GetExtension(file) == ".manifest" && Files.Exists(file))
            is [string manifest] ? manifest : null;

    /// <summary>What its log says about commands of <c>changes</c> that have failed.</summary>
    public IEnumerable<string> Failures => Files.ReadLines(LogFile).Select(static line => line.Split("== CRITICAL == ", 2))
        .Where(static parts => parts.Length == 2).Select(static parts => parts[1]);

    /// <summary>The number of keys in all databases of such a server.</summary>
    public static long KeyCountOf(ClusterNode server) => !server.Ask(out Reply info, "INFO", "keyspace") ? 0
        : InfoText.Databases(info.Text).Sum(database => InfoText.KeyCount(info.Text, database, "keys"));

    /// <summary>Loads a file, and the commands that follow it, and connects; null after an error, which is printed.</summary>
    /// <remarks><paramref name="admits"/> gets the server's memory in bytes as it grows, and can end it.</remarks>
    public static DumpServer? Load(BackupDump dump, int databases, ClusterLog log, out ClusterNode? node, Func<long, bool>? admits = null)
    {
        string file = dump.File;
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
            server = new DumpServer(scratch = ScratchFolder.Create(), dump, databases);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            scratch?.Dispose();
            log.Bad($"[ERR] {file} cannot be loaded: {e.Message}");
            return null;
        }

        for (int pollMs = FirstPollMs; ; pollMs = Math.Min(pollMs + FirstPollMs, PollEveryMs))
        {
            bool isLoaded = server.IsLoaded(log, out long usedBytes);
            if (admits?.Invoke(usedBytes) == false)
            {
                server.Dispose();
                return null;
            }

            if (isLoaded) break;
            if (!scratch.WaitForExit(pollMs)) continue;
            string text = Files.Exists(server.LogFile) ? Files.ReadAllText(server.LogFile) : "";
            log.Bad($"[ERR] {file} cannot be loaded:\n{text[Math.Max(0, text.Length - LogEndBytes)..]}");
            server.Dispose();
            return null;
        }

        node = ClusterNode.Connect(new Endpoint("", 0, server.Socket), log, Credentials.None);
        // Some calls take as long as their values are large. A table that shrinks would make SCAN repeat keys.
        node?.SetTimeout(0);
        if (node is not null && node.Do("CLIENT", "IMPORT-SOURCE", "ON") && node.Do("DEBUG", "DICT-RESIZING", "0")) return server;
        node?.Dispose();
        node = null;
        server.Dispose();
        return null;
    }

    public void Dispose() => _scratch.Dispose();

    // Returns the options that load it. A server creates a lock file beside its dump, and writes to its append-only file.
    private string[] Provide(string path)
    {
        if (ManifestIn(path) is not { } manifest)
        {
            Files.CreateLink(Path.Combine(_folder, "dump.rdb"), Files.Resolve(path));
            return ["--appendonly", "no"];
        }

        string copy = Files.CreateFolder(Path.Combine(_folder, "appendonlydir"));
        foreach (string file in Files.ListFiles(path)) Files.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        return ["--appendonly", "yes", "--appendfilename", Path.GetFileNameWithoutExtension(manifest)];
    }

    // As an append-only file, in which nothing expires before its end. The server writes only to the last file.
    private string[] Provide(BackupDump dump)
    {
        string folder = Files.CreateFolder(Path.Combine(_folder, "appendonlydir"));
        Files.CreateLink(Path.Combine(folder, "replay.1.base.rdb"), Files.Resolve(dump.Fetch()));
        string others = dump.MayHaveOtherKeys ? Slots.Where(slot => !dump.Slots.Has(slot)).Describe(',') : "";
        Files.WriteAllBytes(Increment(1), others.Length == 0 ? [] : ShardReplay.Command("CLUSTER", "SYNCSLOTS", "DROPPED", others));
        if (dump.Changes is null) Files.WriteAllText(Increment(2), "");
        else Files.CreateLink(Increment(2), dump.Changes);
        Files.WriteAllText(Increment(3), "");
        Files.WriteAllText(Path.Combine(folder, "replay.manifest"), "file replay.1.base.rdb seq 1 type b\n"
            + string.Concat(Enumerable.Range(1, 3).Select(static number => $"file replay.{number}.incr.aof seq {number} type i\n")));
        return ["--appendonly", "yes", "--appendfilename", "replay", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0"];

        string Increment(int number) => Path.Combine(folder, $"replay.{number}.incr.aof");
    }

    private bool IsLoaded(ClusterLog log, out long usedBytes)
    {
        usedBytes = 0;
        if (!Files.Exists(Socket)) return false;
        try
        {
            using Connection connection = Connection.Open(new Endpoint("", 0, Socket));
            bool isLoaded = !connection.Call("PING").IsError;
            string info = connection.Call("INFO", "persistence", "memory").Text;
            usedBytes = InfoText.Number(info, "used_memory");
            if (isLoaded) return true;
            (long total, long loaded) = (InfoText.Number(info, "loading_total_bytes"), InfoText.Number(info, "loading_loaded_bytes"));
            if (total != _loading.Total) _loading = (new Progress(log, "bytes loaded", total), total, 0);
            _loading.Progress?.Advance(loaded - _loading.Loaded);
            _loading.Loaded = loaded;
            return false;
        }
        catch (ConnectionException)
        {
            // It does not listen yet.
            return false;
        }
    }
}

using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>
/// Has a release write its files. Each folder gets a <see cref="Transcript"/> of what they contain.
/// <code>
/// snapshot      dump, saved backlog, rewritten configuration, ACL file
/// append-only   append-only directory with a base and an increment, rewritten configuration with users
/// up            the folder of "hexad up", with the dumps and nodes.conf of six nodes
/// nodes-conf    the nodes.conf of one of them
/// backup        what "--cluster backup" has saved of that cluster
/// durable       the folder of "hexad up --durable" after a slot has moved, with the logs, records and lives of six nodes
/// transaction   the folders of three durable shards after a crash, with a decision and an intent
/// history       a continuous backup of three shards: a snapshot, and the changes after it with a flush of one shard
/// key-groups    the dump and nodes.conf of a node with a key group
/// source        the folders of three durable shards with a key group and a log of changes
/// standby       the folders of their standby
/// machines      the directories of three machines with several shards, with shared settings and the cluster's own backup
/// bucket        the objects of that cluster's backup in a bucket, and their key
/// single-shard  the same as "machines" for a single shard, after an import and in the middle of two rotations and a change of size
/// create        three machines of "hexad create", with an operation, conflicts, and a copy that has crashed and is behind
/// containers    the volumes of three containers of "hexad run", and their secrets
/// </code>
/// The last five have no transcript: a <see cref="CallScript"/> opens and reads each.
/// </summary>
internal sealed class StoredFiles(Release release, string program)
{
    /// <summary>The file with the arguments of a PSYNC that the saved backlog can answer.</summary>
    public const string BacklogStart = "psync.txt";

    /// <summary>The only write after that position.</summary>
    public static string[] LastWrite => ["SET", "last", "write"];

    // Their slots belong to different shards of three.
    private static readonly string[] Tags = ["a", "b", "c"];

    private static readonly Dictionary<string, string> ChangedOptions = new()
    {
        ["maxmemory"] = "100mb",
        ["maxmemory-policy"] = "volatile-lru",
        ["save"] = "900 1 60 500",
        ["notify-keyspace-events"] = "Egx",
        ["proc-title-template"] = "{title} a \"quoted\" word\\",
        ["client-output-buffer-limit"] = "pubsub 10mb 5mb 30",
        ["slave-priority"] = "50",
        ["lazyfree-lazy-expire"] = "yes",
    };

    public void Record()
    {
        (bool hasUsers, bool hasLog, bool hasDurability, bool hasTransactions) = Features();
        Snapshot(hasUsers);
        if (hasLog) AppendOnly();
        Cluster();
        if (hasDurability) DurableCluster();
        if (hasTransactions) OpenTransaction.Record(release, program);
        if (!Shell.Run(program, ["trib", "help"]).Output.Contains("--continuous", StringComparison.Ordinal)) return;

        // These features have come in one release.
        ContinuousBackup();
        KeyGroups();
        Regions.Record(release, program);
        Machines();
    }

    /// <summary>Its files have checksums, so their ports stay as they are.</summary>
    public void ContinuousBackup()
    {
        using var workspace = new Workspace(program);
        Endpoint node = workspace.Up(
            "--port", $"{workspace.Port}", "--changes", "--nodes", "3", "--replicas", "0", "--key-group", SampleData.KeyGroup);
        string folder = release.PathTo("history");
        List<string> reads = [.. SampleData.Write(node, "a"), .. SampleData.WriteGrouped(node, "1"), "GET {b}flushed", "FCALL answer 0"];
        node.Require("SET", "{b}flushed", "value");
        using Process backup = Shell.Start(program, ["trib", "backup", "--continuous", $"{node}", folder]);
        while (backup.StandardOutput.ReadLine()?.StartsWith("[OK]", StringComparison.Ordinal) == false) continue;
        node.Require("FLUSHALL");
        node.Require("FUNCTION", "LOAD", "#!lua name=sample\nredis.register_function('answer', function() return 42 end)");
        reads.AddRange([.. SampleData.Write(node, "b"), .. SampleData.WriteGrouped(node, "2")]);
        Shell.Signal("TERM", backup.Id);
        backup.WaitForExit();
        Transcript.Record(node, reads, Path.Combine(folder, Transcript.FileName));
    }

    private (bool HasUsers, bool HasLog, bool HasDurability, bool HasTransactions) Features()
    {
        using var workspace = new Workspace(program);
        Endpoint server = workspace.Start("server", workspace.Port);
        return (server.Has("ACL"), server.Has("BGREWRITEAOF"), server.Has("CLUSTER|DURABILITY"), server.Has("CLUSTER|TRANSACTIONS"));
    }

    private void Machines()
    {
        foreach (string script in (string[])["store-machines.sh", "store-single-shard.sh", "store-containers.sh", "store-create.sh"])
        {
            using Terminal terminal = CallScript.TerminalFor(release, program);
            // A stored message can name the program's path, which must not be that of this computer.
            terminal.Require($"mount --bind '{Path.GetDirectoryName(program)}' /usr/local/sbin");
            terminal.Install($"/usr/local/sbin/{Path.GetFileName(program)}");
            terminal.Require($"(set -ex; . '{CallScript.Folder}/{script}')");
        }
    }

    private void Snapshot(bool hasUsers)
    {
        using var workspace = new Workspace(program);
        if (hasUsers) File.WriteAllText(workspace.PathTo("users.acl"), "");
        Endpoint server = StartConfigured(workspace, hasUsers ? $"aclfile {workspace.PathTo("users.acl")}" : "");
        string history = StartBacklog(server);
        List<string> reads = [.. Configure(server), .. SampleData.Write(server, "a"), .. OtherDatabase(server), "GET last", "KEYS *"];
        if (hasUsers) server.Require("ACL", "SAVE");
        string start = $"{history} {server.Require("ROLE").Elements[1].Integer + 1}";
        server.Require(LastWrite);
        Finish(workspace, server, reads, "snapshot");
        if (File.Exists(workspace.PathTo("dump.rdb.backlog"))) File.WriteAllText(release.PathTo($"snapshot/{BacklogStart}"), start + "\n");
    }

    private void AppendOnly()
    {
        using var workspace = new Workspace(program);
        Endpoint server = StartConfigured(workspace, "aof-timestamp-enabled yes");
        List<string> reads = [.. Configure(server), .. SampleData.Write(server, "base")];
        server.Require("CONFIG", "SET", "appendonly", "yes", "save", "");
        server.AwaitLine("aof_rewrites:1", "INFO");
        server.AwaitLine("aof_rewrite_in_progress:0", "INFO");
        server.Require("CONFIG", "REWRITE");
        Finish(workspace, server, [.. reads, .. SampleData.Write(server, "increment"), .. OtherDatabase(server), "KEYS *"], "append-only");
    }

    private void KeyGroups()
    {
        using var workspace = new Workspace(program);
        Endpoint node = workspace.Start("", workspace.Port, "--cluster-enabled", "yes");
        node.Require("CLUSTER", "KEY-GROUPS", "ADD", SampleData.KeyGroup);
        node.Require("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        node.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
        Finish(workspace, node, [.. SampleData.WriteGrouped(node, "1"), "KEYS *"], "key-groups");
    }

    private void Cluster()
    {
        using var workspace = new Workspace(program);
        Endpoint node = workspace.Up("--port", $"{workspace.Port}");
        string[] reads = [.. Tags.SelectMany(tag => SampleData.Write(node, tag))];
        Transcript.Record(node, reads, workspace.PathTo(Transcript.FileName));
        Directory.CreateDirectory(workspace.PathTo("backup"));
        workspace.Run("cli", "--cluster", "backup", $"{node}", workspace.PathTo("backup"));
        File.Copy(workspace.PathTo(Transcript.FileName), workspace.PathTo($"backup/{Transcript.FileName}"));
        workspace.CopyOut("backup", release.PathTo("backup"));
        Directory.Delete(workspace.PathTo("backup"), recursive: true);
        workspace.Down();
        workspace.CopyOut("", release.PathTo("up"));

        // Alone, a node knows nothing but its file.
        Directory.CreateDirectory(workspace.PathTo("alone"));
        Directory.CreateDirectory(workspace.PathTo("nodes-conf"));
        string file = workspace.PathTo($"{node.Host}-{node.Port}/nodes-{node.Port}.conf");
        File.Copy(file, workspace.PathTo("alone/nodes.conf"));
        File.Copy(file, workspace.PathTo("nodes-conf/nodes.conf"));
        Endpoint alone = workspace.Start("alone", node.Port, "--cluster-enabled", "yes");
        Transcript.Record(alone, ["CLUSTER MYID", "CLUSTER MYSHARDID", "CLUSTER NODES"],
            workspace.PathTo($"nodes-conf/{Transcript.FileName}"));
        workspace.CopyOut("nodes-conf", release.PathTo("nodes-conf"));
    }

    private void DurableCluster()
    {
        using var workspace = new Workspace(program);
        Endpoint node = workspace.Up("--port", $"{workspace.Port}", "--durable");
        string[] reads = [.. Tags.SelectMany(tag => SampleData.Write(node, tag))];
        string slot = node.Require("CLUSTER", "KEYSLOT", "a").Text;
        node.Require("CLUSTER", "MIGRATION", "IMPORT", slot, slot);
        Patience.Until(() => node.Call("CLUSTER", "COUNTKEYSINSLOT", slot).Integer > 0, "the slot has moved");
        Patience.Until(() => Shell.Run(program, ["cli", "--cluster", "check", $"{node}"]).Code == 0, "the cluster is in order");
        Transcript.Record(node, reads, workspace.PathTo(Transcript.FileName));
        workspace.Down();
        workspace.CopyOut("", release.PathTo("durable"));
    }

    private static Endpoint StartConfigured(Workspace workspace, string line)
    {
        File.WriteAllLines(workspace.PathTo("hexad.conf"),
            ["bind 127.0.0.1", $"port {workspace.Port}", $"dir {workspace.Folder}", $"logfile {workspace.PathTo("log")}", line]);
        return workspace.StartConfigured();
    }

    private void Finish(Workspace workspace, Endpoint server, List<string> reads, string name)
    {
        Transcript.Record(server, reads, workspace.PathTo(Transcript.FileName));
        workspace.StopLast();
        workspace.CopyOut("", release.PathTo(name));
    }

    private static List<string> Configure(Endpoint server)
    {
        foreach ((string name, string value) in ChangedOptions) server.Require("CONFIG", "SET", name, value);
        List<string> reads = [.. ChangedOptions.Keys.Select(static name => $"CONFIG GET {name}")];
        if (server.Has("ACL"))
        {
            server.Require("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "%R~shared:*", "&news", "+@read", "+@write", "-flushall",
                "+publish", "+config|get", "(~other:* +get)");
            server.Require("ACL", "SETUSER", "former", "off", ">secret", "+@all");
            reads.AddRange("ACL USERS", "AUTH app secret", "AUTH app wrong", "AUTH former secret");
            string[] calls =
            [
                "SET app:1 a", "GET shared:1", "SET shared:1 a", "GET other:1", "DEL other:1", "FLUSHALL", "PUBLISH news a",
                "PUBLISH sport a", "CONFIG GET port", "CONFIG SET port 1",
            ];
            reads.AddRange(calls.Select(static call => $"ACL DRYRUN app {call}"));
        }

        if (server.Has("FUNCTION"))
        {
            server.Require("FUNCTION", "LOAD", "#!lua name=sample\nredis.register_function('answer', function() return 42 end)");
            reads.Add("FCALL answer 0");
        }

        server.Require("CONFIG", "REWRITE");
        return reads;
    }

    // Each command of a transcript has a connection of its own, so SWAPDB takes the place of SELECT.
    private static string[] OtherDatabase(Endpoint server)
    {
        server.Require("SET", "elsewhere", "value");
        server.Require("MOVE", "elsewhere", "9");
        return ["SWAPDB 0 9", "KEYS *", "GET elsewhere", "SWAPDB 0 9"];
    }

    // A primary has a backlog once a replica has asked for its data. Returns the replication id.
    private static string StartBacklog(Endpoint server)
    {
        server.Require("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        string[] reply = server.Require("PSYNC", "?", "-1").Text.Split(' ');
        Patience.Until(() => server.Call("ROLE").Elements[2].Elements.Count == 0, "the replica is gone");
        return reply[1];
    }
}

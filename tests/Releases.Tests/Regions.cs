using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>
/// Three durable shards with key groups and a log of changes, and their standby, which has missed the last write. Both have rewritten
/// their append-only files once, so that each kind of record is in a base and in an increment.
/// </summary>
internal static class Regions
{
    public const string Source = "source", Standby = "standby", MissedKey = "missed";

    // The standby stores this port of its source in binary files, where it cannot be exchanged. FreePorts never hands it out.
    private const int RecordedLinkPort = 10_999;
    private const int Shards = 3;

    /// <summary>Starts the nodes of a recorded side, and waits until they serve. Returns the first.</summary>
    public static Endpoint Open(Workspace workspace)
    {
        ServerProcess[] nodes = Start(workspace, PrimaryPort(workspace));
        foreach (ServerProcess node in nodes)
        {
            node.Endpoint.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
            node.Endpoint.AwaitLine("durability_state:primary", "INFO", "durability");
        }

        return nodes[0].Endpoint;
    }

    public static Endpoint PrimaryPort(Workspace workspace) => new("127.0.0.1", workspace.Port + Shards);

    public static string StreamOf(Endpoint node) => InfoText.Field(node.Require("INFO", "changes").Text, "changes_stream")!;

    /// <summary>The id of a position after all changes so far.</summary>
    public static string EndOfLog(Endpoint node) =>
        node.Require("XREAD", "STREAMS", StreamOf(node), "$").Elements[0].Elements[1].Elements[^1].Elements[0].Text;

    public static void Record(Release release, string program)
    {
        using Workspace source = new(program), standby = new(program);
        var link = new Endpoint("127.0.0.1", RecordedLinkPort);
        ServerProcess[] leaders = Create(source, link, "--cluster-key-group", SampleData.KeyGroup);
        ServerProcess[] followers = Create(standby, PrimaryPort(standby));
        Endpoint node = leaders[0].Endpoint;
        source.Run("cli", "--cluster", "changes", $"{node}", "on", "--cluster-max-age", "36500d", "--cluster-yes");
        List<string> reads = [.. SampleData.Write(node, "a"), .. SampleData.WriteGrouped(node, "copied")];
        standby.Run("cli", "--cluster", "standby", followers[0].Address, $"{link}", "--cluster-yes");
        foreach (ServerProcess each in leaders.Concat(followers)) Rewrite(each);
        reads.AddRange([.. SampleData.Write(node, "b"), .. SampleData.WriteGrouped(node, "pulled"), "GET a", "GET b", "GET c"]);
        link.Require("MSET", "a", "1", "b", "1", "c", "1");
        Patience.Until(() => PrimaryPort(standby).Call("EXISTS", "a", "b", "c").Integer == 3, "the standby has caught up");
        reads.Add($"GET {MissedKey}");
        Finish(standby, followers, Standby);

        node.Require("SET", MissedKey, "write");
        reads.Add($"XRANGE {StreamOf(node)} - {EndOfLog(node)} COUNT 10000");
        Finish(source, leaders, Source);

        // The source gives the replies for both sides.
        void Finish(Workspace side, ServerProcess[] nodes, string folder)
        {
            Transcript.Record(node, reads, side.PathTo(Transcript.FileName));
            Array.ForEach(nodes, static each => each.Stop());
            side.CopyOut("", release.PathTo(folder));
        }
    }

    private static ServerProcess[] Start(Workspace workspace, Endpoint primaryPort) =>
    [
        .. Enumerable.Range(0, Shards).Select(i => workspace.StartProcess($"node-{i}", workspace.Port + i, "--cluster-enabled", "yes",
            "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--primary-port", $"{(i == 0 ? primaryPort.Port : 0)}")),
    ];

    private static ServerProcess[] Create(Workspace workspace, Endpoint primaryPort, params string[] options)
    {
        ServerProcess[] nodes = Start(workspace, primaryPort);
        workspace.Run(
            ["cli", "--cluster", "create", .. nodes.Select(static node => node.Address), "--cluster-durable", "--cluster-yes", .. options]);
        return nodes;
    }

    private static void Rewrite(ServerProcess node)
    {
        Patience.Until(() => !node.Call("BGREWRITEAOF").IsError, "a rewrite begins");
        node.Endpoint.AwaitLine("aof_rewrite_scheduled:0", "INFO");
        node.Endpoint.AwaitLine("aof_rewrite_in_progress:0", "INFO");
    }
}

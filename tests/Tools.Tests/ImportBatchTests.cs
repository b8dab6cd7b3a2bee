using System;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The batches of an import, of which one is in flight while the next is gathered.</summary>
public sealed class ImportBatchTests
{
    [Fact, Trait("length", "long")]
    public void A_batch_whose_connection_breaks_is_applied_once() => Play(static scene =>
    {
        const int LongRequestBytes = 100_000;
        // A part of a value that is missing or comes twice spoils its checksum.
        scene.Write([.. "abc".Select(static key => $"SET {key} {Convert.ToBase64String(Ambient.RandomBytes(1_500_000))}")]);
        scene.StartFollower();
        int longCount = 0;
        ((VirtualTool)scene.Follower).BeforeSend = (_, request) =>
        {
            if (request.Length > LongRequestBytes && ++longCount is 2 or 6)
                Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "CLIENT KILL TYPE normal"));
        };
        scene.AwaitOutput(">>> Following");
        Assert.True(longCount > 6);
        Assert.All("abc", key => Assert.Equal(Ask(scene.Source.Endpoint, $"GET {key}"), Ask(scene.Cluster, $"GET {key}")));
        scene.CutOver(copies: 1);
    });

    [Fact, Trait("length", "long")]
    public void A_batch_that_keeps_failing_at_the_end_of_a_snapshot_ends_the_import() => Play(static scene =>
    {
        Machine[] old = scene.AddSourceCluster();
        // This is a little more than one batch. The other snapshots come later.
        Assert.Equal("OK", Ask(old[0].Endpoint, $"MSET {string.Join(' ', Enumerable.Range(0, 8200).Select(static i => $"{{b}}{i} x"))}"));
        Assert.Equal("OK", Ask(old[2].Endpoint, "CONFIG SET repl-diskless-sync-delay 600"));
        var follower = (VirtualTool)scene.Start($"import {scene.Cluster} --cluster-from redis://{old[0]} --cluster-follow");
        follower.AlterSent = static request =>
        {
            if (request.Length > 100_000) request[request.AsSpan().IndexOf("\r\n$7\r\n{b}"u8) - 1]++;
            return request;
        };
        Assert.Contains("copies in a row", Finish(follower, exitCode: 1));
    });

    [Fact, Trait("length", "long")]
    public void Above_the_limit_of_copied_keys_only_idle_ones_are_read_again() => Play(static scene =>
    {
        const string Move = "LMOVE queue done LEFT RIGHT", Unite = "SUNIONSTORE union idle";
        scene.Write("RPUSH queue 1 2 3", "SADD idle x", "SADD set x");
        scene.Follow();
        (int Queue, int Idle) reads = default;
        ((VirtualTool)scene.Follower).BeforeSend = (_, request) =>
        {
            reads.Queue += request.AsSpan().Count("DUMP\r\n$5\r\nqueue"u8);
            reads.Idle += request.AsSpan().Count("DUMP\r\n$4\r\nidle"u8);
        };
        foreach (string write in (string[])[Unite, $"SUNIONSTORE union set {string.Join(' ', Enumerable.Range(0, 100_000))}", Unite])
        {
            scene.Write("MULTI", write, Move, "EXEC");
            scene.Until(() => Ask(scene.Cluster, "LRANGE done 0 -1") == Ask(scene.Source.Endpoint, "LRANGE done 0 -1"));
        }

        Assert.Equal((1, 2), reads);
        scene.CutOver(copies: 1);
    });
}

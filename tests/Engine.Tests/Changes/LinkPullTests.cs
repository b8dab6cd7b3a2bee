using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Changes;

/// <summary>A standby's link pulls changes. All nodes of the source have the same primary-port, as behind a load balancer.</summary>
public sealed class LinkPullTests
{
    private const int Balancer = 7299;

    [Fact]
    public void A_pull_has_the_commands_and_positions_of_the_stream_for_its_slots()
    {
        (LoggingCluster source, Follower standby) = Scene();
        ChangePosition start = standby.Position;
        foreach (string line in (string[])["SET a 1", "MSET b 2 c 3", "RPUSH {b}list x y", "GET a"]) OnPort(source, line);
        List<PulledChange> changes = standby.PullAll();
        Assert.Equal(
            source.Read($"{start}").Select(static it => $"{it.Id} {string.Join(' ', it.Call)}".ToUpperInvariant()),
            changes.Select(static it => $"{it.Position} {Follower.TextOf(it.Command)}".ToUpperInvariant()));
        Assert.Equal(4, changes.Count);

        OnPort(source, "FLUSHALL");
        standby.Position = start;
        int slot = SlotOf("b");
        Assert.Equal(
            [(slot, "MSET"), (slot, "RPUSH"), (slot, "FLUSHALL"), (slot + 1, "FLUSHALL")],
            standby.PullAll(SlotRanges.Between(slot, slot + 1)).Select(static it => (it.Position.Slot, TextOf(it).Split(' ')[0])));
        Assert.Matches("^kind=standby,.*name=hexad-standby$", Await(source, "reader0"));
    }

    [Fact]
    public void An_idle_source_gives_progress_several_times_a_second()
    {
        (LoggingCluster source, Follower standby) = Scene();
        long began = source.Net.NowMs;
        PulledPage[] pages = [.. Enumerable.Range(0, 9).Select(_ => standby.Pull())];
        Assert.InRange(source.Net.NowMs - began, 1_000, 2_500);
        Assert.All(pages, static page => Assert.Equal((0, 0, true), (page.Changes.Count, page.BytesBehind, page.End.EndsStamp)));
        Assert.All(pages, static page => Assert.InRange(page.SourceStamp - page.End.Stamp, -100, 100));
    }

    [Fact]
    public void A_standby_that_is_behind_gets_compressed_pages_with_the_bytes_behind_and_a_large_change_in_parts()
    {
        (LoggingCluster source, Follower standby) = Scene();
        string value = new('v', 1 << 20), large = string.Concat(Enumerable.Range(0, 900_000).Select(static i => $"{i:D9} "));
        for (int i = 0; i < 7; i++) Assert.Equal(Ok, source.Cluster.Call(source[1].Connect(), "SET", Key(1, $"{i}"), value));
        Assert.Equal(Ok, source.Cluster.Call(source[1].Connect(), "SET", Key(1, "large"), large));
        OnPort(source, "SET a last");
        source.Net.Run(2_000);
        List<PulledChange> changes = [];
        PulledPage first;
        while ((first = standby.Pull()).Changes.Count == 0) Assert.True(first.BytesBehind > 0);
        Assert.InRange(first.Changes.Count, 1, 4);
        Assert.InRange(first.BytesBehind, large.Length, large.Length + (8 << 20));
        source.Net.Run(3_000);
        for (int i = 0; i < 2; i++) Assert.Equal($"{first.BytesBehind}", source.Info(i, "standby_lag_bytes"));
        changes.AddRange([.. first.Changes, .. standby.PullAll()]);
        Assert.Equal(9, changes.Count);
        Assert.EndsWith($"\n{large}\r\n", Encoding.Latin1.GetString(changes[7].Command.Span), StringComparison.Ordinal);
        Assert.InRange(standby.Link.ReceivedBytes, 1, large.Length / 2);
        Assert.Equal(0, standby.Pull().BytesBehind);
    }

    [Fact]
    public void Pulls_go_on_through_a_frozen_node_a_failover_and_a_move_of_slot_0_and_the_identity_stays()
    {
        (LoggingCluster source, Follower standby) = Scene(replicas: 1);
        OnPort(source, "SET b 1");
        Assert.Equal(["SET b 1"], standby.PullAll().Select(TextOf));
        source[0].IsFrozen = true;
        Assert.Equal(SourceFault.Unreachable, standby.AwaitProblem(() => standby.Link.Describe(Follower.AllSlots, _ => { })).Fault);
        source[0].Kill();
        Assert.Equal(Ok, source.Cluster.Ask(source.Cluster.OwnerOf(0), "SET b 2"));
        source.Cluster.Move(0, source[2]);
        source.Cluster.Move(SlotOf("b"), source[2]);
        Assert.Equal(Ok, source.Ask(2, "SET b 3"));
        Assert.Equal(["SET b 2", "SET b 3"], standby.PullAll().Select(TextOf));
        Assert.Equal(standby.Link.Pin, standby.Describe().Pin);
        Assert.Null(standby.Link.Problem);
    }

    [Fact]
    public void A_slow_disk_of_the_source_is_no_dead_peer()
    {
        (LoggingCluster source, Follower standby) = Scene();
        OnPort(source, "SET c 1");
        source.Net.Run(100);
        source[1].ReadMs = 7_000;
        Assert.Equal(["SET c 1"], standby.Pull().Changes.Select(TextOf));
        Assert.Empty(standby.Problems);
    }

    [Fact]
    public void Another_cluster_lost_changes_a_new_era_and_a_log_that_is_off_are_told_apart()
    {
        (LoggingCluster source, Follower standby) = Scene();
        SourcePin pin = standby.Link.Pin!.Value;
        standby.Link.Pin = pin with { Identity = pin.Identity + 1 };
        Assert.Equal((SourceFault.OtherIdentity, false), Problem(standby.Position));
        standby.Link.Pin = pin;
        Assert.Equal((SourceFault.ChangesLost, true), Problem(ChangePosition.EndOf(5)));

        standby.Pull();
        Assert.Equal(Ok, source.Ask(1, "CLUSTER CHANGES ON 8 1000 1000"));
        Assert.Equal((SourceFault.OtherEra, true), Problem(standby.Position));
        Assert.Equal(pin with { Era = 8 }, standby.Describe().Pin);
        Assert.Equal((SourceFault.OtherEra, true), Problem(standby.Position));

        for (int i = 0; i < 3; i++) Assert.Equal(Ok, source.Ask(i, "CLUSTER CHANGES OFF"));
        Assert.Equal((SourceFault.NoLog, false), Problem(standby.Position));
        Assert.Equal(0, standby.Describe().Era);
        source.SwitchOn();
        standby.Link.Dispose();
        Assert.Equal((SourceFault.ChangesLost, true), Problem(standby.Position));

        (SourceFault, bool) Problem(ChangePosition after)
        {
            SourceProblem problem = standby.AwaitProblem(() => standby.Link.Pull(Follower.AllSlots, after, _ => Assert.Fail("a page")));
            return (problem.Fault, problem.IsFinal);
        }
    }

    private static (LoggingCluster, Follower) Scene(int replicas = 0)
    {
        var source = new LoggingCluster(replicas, static options => options.PrimaryPort = Balancer);
        return (source, new Follower(source.Net, Balancer).Pin());
    }

    private static string TextOf(PulledChange change) => Follower.TextOf(change.Command);

    private static void OnPort(LoggingCluster source, string line) =>
        Assert.DoesNotMatch("^-", source.Cluster.Ask(source[2].ConnectTo(Balancer, "127.0.0.1"), line));

    private static string Await(LoggingCluster source, string field)
    {
        source.Cluster.Until(() => source.Info(2, field).Length > 0);
        return source.Info(2, field);
    }
}

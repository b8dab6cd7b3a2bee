using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Migration;
using Xunit;
using static Hexad.Engine.Tests.Growth.ValueScene;

namespace Hexad.Engine.Tests.Growth;

/// <summary>
/// No value is handled in one step or exists in one buffer. This takes every row of the table of types: a new type fails here until
/// <see cref="LargeValues"/> can build it, and until all of these operations take it in parts.
/// </summary>
public sealed class EveryTypeTests(ITestOutputHelper output)
{
    private const long SmallBytes = 2 << 20, LargeBytes = 10 * SmallBytes;

    // The buffers between the steps have fixed sizes, but the small value does not fill them all.
    private const long SlackBytes = LargeBytes / 4;

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [MemberData(nameof(ValueScene.Types), MemberType = typeof(ValueScene))]
    public void That_holds_for_every_type(string type) => The_longest_step_and_the_extra_memory_do_not_grow_with_a_value(type);

    [Theory]
    [InlineData("string")]
    [InlineData("hash")]
    public void The_longest_step_and_the_extra_memory_do_not_grow_with_a_value(string type)
    {
        Dictionary<string, Cost> small = CostsOf(type, SmallBytes), large = CostsOf(type, LargeBytes);
        foreach (string operation in small.Keys) output.WriteLine(Describe(operation));
        string[] grown = [.. small.Keys.Where(operation => large[operation].StepBytes > small[operation].StepBytes + SlackBytes
            || large[operation].ExtraBytes > small[operation].ExtraBytes + SlackBytes).Select(Describe)];
        Assert.True(grown.Length == 0, string.Join('\n', grown));

        string Describe(string operation) => $"{operation}: step {small[operation].StepBytes >> 10} KB, then " +
            $"{large[operation].StepBytes >> 10}; extra {small[operation].ExtraBytes >> 10} KB, then {large[operation].ExtraBytes >> 10}";
    }

    private static Dictionary<string, Cost> CostsOf(string type, long bytes)
    {
        NodeNet net = NetScene.Three(Configure);
        (NetHost target, NetHost source) = (net.Hosts[0], net.Hosts[1]);
        NetHost replica = net.Add(7004, Configure);
        net.Hosts.ForEach(static host => host.StepUnits = 1024);
        net.Run(100);
        (NetClient from, NetClient to, NetClient toReplica) = (source.Connect(), target.Connect(), replica.Connect());
        toReplica.Run($"CLUSTER MEET 127.0.0.1 {target.Port}");
        net.Await(() => net.Hosts.TrueForAll(static host => NetScene.Machine(host) is { IsHealthy: true, Nodes.Count: 4 }));
        Assert.InRange(Build(source, type, bytes), bytes * 9 / 10, bytes * 2);

        var costs = new Dictionary<string, Cost>();
        Run("snapshot", from, "BGSAVE", () => !source.Node.Storage.Persistence.IsSaving);
        Run("rewrite", from, "BGREWRITEAOF", () => !source.Node.Storage.Aof.IsRewriting);
        Assert.Contains("rdb_last_bgsave_status:ok", from.Run("INFO persistence"), StringComparison.Ordinal);
        Assert.Contains("aof_last_bgrewrite_status:ok", from.Run("INFO persistence"), StringComparison.Ordinal);
        Run("slot move", to, $"CLUSTER MIGRATION IMPORT {Slot} {Slot}", () =>
        {
            // Once the value has been sent, a slice of freeing ends at its first look at the clock.
            if (source.Node.SlotMigrations!.Tasks is [{ State: SlotTaskState.Following or SlotTaskState.HandingOver }])
                source.TickNs = 1_000_000_000;
            return HasValue(target) && IsEmpty(source);
        });
        Run("full copy", toReplica, $"CLUSTER REPLICATE {NetScene.Id(target)}", () => replica.Node.Replication.Replica.IsLinkUp);
        Assert.True(HasValue(replica));
        target.TickNs = replica.TickNs = source.TickNs;
        // The replica gets UNLINK.
        to.Run("CONFIG SET lazyfree-lazy-expire yes");
        Run("expiry and UNLINK", to, $"PEXPIRE {Key} 1", () => net.Hosts.TrueForAll(IsEmpty));
        Assert.Equal(1, CallsOf(replica, "unlink"));
        net.Hosts.ForEach(static host => host.Node.Dispose());
        return costs;

        void Run(string operation, NetClient client, string command, Func<bool> isOver) =>
            costs[operation] = StepMeter.Measure(net, () => Assert.DoesNotMatch("^-", client.Run(command)), isOver);
    }

    private static bool HasValue(NetHost host) => host.Node.State.Databases[0].KeyCount == 1;

    private static bool IsEmpty(NetHost host) => host.Node.State.Databases is { KeyCount: 0, PendingFreeCount: 0 };
}

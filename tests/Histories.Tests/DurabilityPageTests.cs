using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Xunit;

namespace Hexad.Histories.Tests;

public sealed class DurabilityPageTests
{
    private static readonly Dictionary<Promise, string> Settings = new()
    {
        [Promise.NoPersistence] = "without persistence",
        [Promise.Snapshots] = "with snapshots alone",
        [Promise.EverySecond] = "with `appendfsync everysec`",
        [Promise.Always] = "with `appendfsync always`",
    };

    private static readonly Dictionary<Fault, string> Rows = new()
    {
        [Fault.Failover] = "A replica replaces a primary that has died, hangs or is cut off",
        [Fault.ProcessRestart] = "A primary is killed and starts again, and no replica takes over",
        [Fault.PowerFailure] = "A primary loses power and starts again, and no replica takes over",
        [Fault.CleanRestart] = "A primary is shut down and starts again, and no replica takes over",
        [Fault.PlannedFailover] = "A primary hands over to a replica: `CLUSTER FAILOVER`, or `SHUTDOWN`",
        [Fault.Migration] = "Slots move with their keys",
        [Fault.Operator] = "An operator overrules the cluster: `CLUSTER FAILOVER TAKEOVER`, or `CLUSTER SETSLOT` without the keys",
    };

    private static readonly Dictionary<Fault, string> DurableRows = new()
    {
        [Fault.Failover] = "Members die, hang or are cut off, and one in-sync member keeps running",
        [Fault.ProcessRestart] = "All in-sync members are killed",
        [Fault.PowerFailure] = "All in-sync members lose power",
        [Fault.CleanRestart] = "All in-sync members are shut down",
        [Fault.PlannedFailover] = "The primary hands over: `CLUSTER FAILOVER`, or `SHUTDOWN`",
        [Fault.Migration] = "Slots move with their keys",
        [Fault.Operator] = "An operator accepts a loss: `CLUSTER FAILOVER TAKEOVER`",
        [Fault.OptOut] = "A fault follows `CLUSTER DURABILITY OFF`, or hits a write with `CLIENT DURABILITY OFF`",
    };

    private static readonly Dictionary<Loss, string> Cells = new()
    {
        [Loss.Nothing] = "none",
        [Loss.Unreplicated] = "those that the replica had not received",
        [Loss.Unsynced] = "those since the last sync",
        [Loss.Unsaved] = "those since the last snapshot",
        [Loss.Overruled] = "those that the chosen node does not have",
        [Loss.Everything] = "all",
        [Loss.Stop] = "the shard stops",
        [Loss.Unpromised] = "as without durability",
    };

    [Fact]
    public void The_table_of_losses_is_the_data_of_the_checker() =>
        AssertTable("fault", Enum.GetValues<Fault>().Except([Fault.OptOut]), Rows, static mode => mode);

    [Fact]
    public void The_table_of_durable_shards_is_the_data_of_the_checker() =>
        AssertTable("fault in a durable shard", Enum.GetValues<Fault>(), DurableRows, Promise.Durable);

    private static void AssertTable(string title, IEnumerable<Fault> faults, Dictionary<Fault, string> rows, Func<Promise, Promise> of)
    {
        string[] expected =
        [
            $"| {title} | acknowledged writes that are lost |", "|---|---|",
            .. faults.Select(fault => $"| {rows[fault]} | {Describe(mode => of(mode).LossIn(fault))} |"),
        ];
        IEnumerable<string> table = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "durability.md"))
            .SkipWhile(line => !line.StartsWith($"| {title} |", StringComparison.Ordinal)).TakeWhile(static line => line.StartsWith('|'));
        Assert.Equal(string.Join('\n', expected), string.Join('\n', table));
    }

    /// <summary>The loss with each setting. A loss that several settings share comes last, and is named once.</summary>
    private static string Describe(Func<Promise, Loss> lossWith)
    {
        IGrouping<Loss, Promise> usual = Promise.Modes.GroupBy(lossWith).MaxBy(static group => group.Count())!;
        if (usual.Count() == Promise.Modes.Count) return Cells[usual.Key];
        IEnumerable<string> Each(IEnumerable<Promise> modes) => modes.Select(mode => $"{Settings[mode]}: {Cells[lossWith(mode)]}");
        return string.Join("<br>",
            usual.Count() == 1 ? Each(Promise.Modes) : Each(Promise.Modes.Except(usual)).Append($"otherwise: {Cells[usual.Key]}"));
    }
}

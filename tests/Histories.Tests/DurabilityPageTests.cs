using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Xunit;

namespace Hexad.Histories.Tests;

public sealed class DurabilityPageTests
{
    private static readonly Dictionary<Promise, string> Columns = new()
    {
        [Promise.NoPersistence] = "no persistence: `save \"\"`",
        [Promise.Snapshots] = "snapshots: the default",
        [Promise.EverySecond] = "`appendonly yes`",
        [Promise.Always] = "`appendonly yes`, `appendfsync always`",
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

    private static readonly Dictionary<Loss, string> Cells = new()
    {
        [Loss.Nothing] = "nothing",
        [Loss.Unreplicated] = "writes that the replica had not received",
        [Loss.Unsynced] = "writes since the last sync",
        [Loss.Unsaved] = "writes since the last snapshot",
        [Loss.Overruled] = "writes that the chosen node does not have",
        [Loss.Everything] = "everything",
    };

    [Fact]
    public void The_table_of_losses_is_the_data_of_the_checker()
    {
        static string Line(string first, IEnumerable<string> rest) => $"| {first} | {string.Join(" | ", rest)} |";
        string[] expected =
        [
            Line("fault", Promise.Modes.Select(static mode => Columns[mode])),
            string.Concat(Enumerable.Repeat("|---", Promise.Modes.Count + 1)) + "|",
            .. Enum.GetValues<Fault>().Select(static fault => Line(Rows[fault], Promise.Modes.Select(mode => Cells[mode.LossIn(fault)]))),
        ];
        IEnumerable<string> table = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "durability.md"))
            .SkipWhile(static line => !line.StartsWith('|')).TakeWhile(static line => line.StartsWith('|'));
        Assert.Equal(string.Join('\n', expected), string.Join('\n', table));
    }
}

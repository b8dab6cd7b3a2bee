using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Migration;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// The slots that move to or from this node. The source reports the keys that it has in them, and the target those that it has received:
/// the page shows their ratio as the progress.
/// </summary>
internal static class MoveReport
{
    private const int EndedShownMs = 5 * 60_000;

    /// <summary>The moves that run or wait.</summary>
    public static IEnumerable<(string, object)[]> Running(NodeState node, SlotMigrations migrations, ClusterMachine machine)
    {
        foreach (SlotTask task in migrations.Tasks)
        {
            if (task.IsOver) continue;
            // A node imports one task at a time.
            long received = task.State == SlotTaskState.Waiting ? 0 : node.Databases.IncomingCount;
            yield return [.. Of(task), task.IsImport ? ("received", received) : ("keys", KeysOf(node, task))];
        }

        for (int slot = 0; machine.Slots.IsMoving && slot < SlotIndex.Count; slot++)
        {
            if (machine.Slots.MigratingTo(slot) is { } target)
                yield return [.. Of(slot, machine.Myself, target), ("keys", KeysOf(node, slot))];
            else if (machine.Slots.ImportingFrom(slot) is { } source)
                yield return [.. Of(slot, source, machine.Myself), ("received", KeysOf(node, slot))];
        }
    }

    /// <summary>The moves that have ended in the last minutes.</summary>
    public static IEnumerable<(string, object)[]> Ended(NodeState node, SlotMigrations migrations)
    {
        foreach (SlotTask task in migrations.Tasks)
        {
            if (task.IsOver && node.Now.Wall.Value - task.ChangedAt.Value < EndedShownMs)
                yield return [.. Of(task), ("at", task.ChangedAt.Value), ("reason", task.Message)];
        }
    }

    private static (string, object)[] Of(SlotTask task) =>
        [("slots", task.Slots.Describe(' ')), ("from", task.Source), ("to", task.Target), ("state", task.State)];

    private static (string, object)[] Of(int slot, ClusterNode source, ClusterNode target) =>
        [("slots", (long)slot), ("from", source.Id), ("to", target.Id), ("state", "KeyByKey")];

    private static long KeysOf(NodeState node, int slot) => node.Databases.CountInSlot(new SlotIndex((ushort)slot));

    private static long KeysOf(NodeState node, SlotTask task)
    {
        long keys = 0;
        for (int slot = task.Slots.Next(0, present: true); slot < SlotIndex.Count; slot = task.Slots.Next(slot + 1, present: true))
            keys += KeysOf(node, slot);
        return keys;
    }
}

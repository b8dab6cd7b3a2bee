using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>
/// A second restore of missing keys cannot tell a queue that workers have emptied from one that is still missing. It would bring the
/// finished jobs back, so it does nothing, or asks first.
/// </summary>
internal static class RepeatedRestore
{
    public static readonly Flag Again = new("--again", "", "Restores missing keys of the same data a second time");

    /// <summary>Whether an earlier restore has done all that an order asks for. It throws if a repetition is not accepted.</summary>
    public static bool IsNeedless(CommandLine line, NodeSession node, RestoreOrder order, RestoreSource source)
    {
        if (order.Options is not { OnlyMissing: true, OnlyDefinitions: false }) return false;
        if (PastRestore.AllOf(node).FindLast(Overlaps) is not { Order: var earlier } past) return false;
        string fact = $"A restore at {TimeText.Of(earlier.OrderedUnixMs)} has brought this data back already";
        string conflicts = $"To deal with its conflicts: {line.Typed("conflicts")}";
        // Users and options may have changed since, without any flush.
        bool hasDoneAll = !order.Options.WithSettings && earlier.Options.Includes(order.Options)
            && !earlier.LeavesWorkOf(order, past.HadKeys)
            && (!past.HadKeys || order.Options.PutBack is null || order.Options.PutBack == earlier.Options.PutBack);
        if (hasDoneAll && !line.Has(Again.Name) && !line.Has(ToolCall.DryRun.Name) && source.IsUnflushedSince(earlier.OrderedUnixMs))
        {
            line.Log(line.Commands).Good($"[OK] {fact}, so nothing was done. {Again.Name} repeats it.\n{conflicts}");
            return true;
        }

        string loss = earlier.Options.Includes(order.Options)
            ? $"{fact}, or a part of it. Jobs that have run since would come back, and run again. {conflicts}"
            : $"A restore at {TimeText.Of(earlier.OrderedUnixMs)} has brought only a part of this data back, so the rest is still missing. "
                + "Jobs of that part that have run since would come back with it, and run again.";
        Consent.Require(line, line.Loss(LossCode.KeysReturn, loss, Again));
        return false;

        bool Overlaps(PastRestore other) => (other.Order.Backup, other.Order.Version) == (order.Backup, order.Version)
            && order.Options.Overlaps(other.Order.Options);
    }
}

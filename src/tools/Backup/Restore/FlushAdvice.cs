using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>What the commands say about a flush, so that its undoing brings back what it has deleted, and nothing else.</summary>
internal sealed class FlushAdvice(ClusterRequest request, ClusterLog log)
{
    /// <summary>Such as "flushdb 1 in all slots".</summary>
    public string Describe(Flush flush) => (flush.Database is { } database ? $"flushdb {database}" : "flushall")
        + (flush.Slots.Count < Layout.SlotCount ? $" in {flush.Slots.Count} slots" : log.Commands.HidesSlots() ? "" : " in all slots");

    /// <summary>The options of the restore that undoes a flush, for the keys that the request has chosen.</summary>
    public string OptionsToUndo(Flush flush)
    {
        string? databases = flush.Database is { } database ? $"{database}" : request.Databases;
        string? slots = request.OnlySlots ?? (flush.Slots.Count < Layout.SlotCount ? flush.Slots.Describe(',') : null);
        List<string> words = [log.Option("until"), $"{ReplayEnd.Before(flush).Position}"];
        if (databases is not null) words.AddRange(log.Option("database"), databases);
        foreach (string pattern in request.Patterns) words.AddRange(log.Option("pattern"), Invocation.Word(pattern));
        if (slots is not null) words.AddRange(log.Option("only-slots"), slots);
        return string.Join(' ', words.Append(log.Option(RestoreAdvice.MergeOption(log))));
    }

    /// <summary>After a restore of the latest data: warnings of the last flushes. The function makes a command of options.</summary>
    public IEnumerable<string> OfLast(FlushSearch flushes, Func<string, string> commandWith) => flushes.LastOf(request).Select(flush =>
        $"*** The latest data is from after a {Describe(flush)}, at {TimeText.Of(flush.Stamp)}. If that was a mistake, and "
        + $"has not been undone yet, this brings back its keys:\n{commandWith(OptionsToUndo(flush))}");

    /// <summary>The same after the undoing of a flush, for the other recent ones.</summary>
    public IEnumerable<string> OfOthers(Flush undone, FlushSearch flushes, Func<string, string> commandWith) =>
        from flush in flushes.LastOf(request)
        where Math.Abs(undone.Stamp - flush.Stamp) < Flush.RecentMs
            && !(flush.Database == undone.Database && flush.Stamp <= undone.LastStamp && undone.Stamp <= flush.LastStamp)
        select $"*** There was also a {Describe(flush)}, at {TimeText.Of(flush.Stamp)}, which this does not undo. If that was a mistake, "
            + $"and has not been undone yet, this brings back its keys:\n{commandWith(OptionsToUndo(flush))}";

    /// <summary>Warns of the databases that a restore would touch beside the flushed ones. False if the operator declines.</summary>
    public bool Confirm(int[] flushedDatabases, IEnumerable<int> restored)
    {
        string flushed = string.Join(',', flushedDatabases), others = string.Join(", ", restored.Except(flushedDatabases).Order());
        if (others.Length == 0) return true;
        return LossCheck.Passes(request, log, new Loss(LossCode.KeysReturn,
            $"Only database {flushed} was flushed, but the backup also has database {others}. Keys that were deleted there since, such "
            + $"as finished jobs, come back too. To undo only the flush, add {log.Option("database")} {flushed}",
            $"{log.Option("database")} {ClusterRequest.AllDatabases}", IsAccepted: false));
    }
}

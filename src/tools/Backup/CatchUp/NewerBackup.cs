using System;
using System.IO;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>A continuous backup as the source of a catch-up. Damage is an <see cref="InvalidDataException"/>.</summary>
public sealed class NewerBackup(HistoryFolder history)
{
    private readonly HistoryIndex _index = history.ReadIndex();

    /// <summary>The last stamp that it can restore in each era.</summary>
    public (long Era, long Stamp)[] Ends =>
        [.. _index.Covering.GroupBy(static span => span.Era).Select(static era => (era.Key, era.Max(static span => span.Last)))];

    /// <summary>Opens a directory or a bucket for an action. Returns null, or why it cannot be read.</summary>
    public static ClusterError? Use(string place, BucketOptions bucket, CommandText commands, Action<NewerBackup> action)
    {
        ClusterLog log = ClusterLog.Quiet(commands);
        var transfer = new TransferCommands(new ClusterRequest { Command = "", Bucket = bucket }, log);
        return Procedures.Run(log, () => transfer.Read(place, Open) == 0);

        int Open(string path, BackupFiles files)
        {
            try
            {
                action(new NewerBackup(new HistoryFolder(path, files)));
                return 0;
            }
            catch (InvalidDataException e)
            {
                return log.Fail(e.Message);
            }
        }
    }

    /// <summary>The last users of an era as lines of ACL LIST, and when the cluster had them; null if it has none.</summary>
    public (string[] Lines, long UnixMs)? UsersOf(long era)
    {
        HistorySpan? span = _index.Covering.LastOrDefault(it => it.Era == era);
        if (span is null || SettingsRecord.At(history, span, span.Last) is not { } saved) return null;
        return (StoredFacts.UsersIn(saved.Settings) ?? throw new InvalidDataException("The saved users are damaged."), saved.UnixMs);
    }

    /// <summary>Brings a copy to a stamp; false after an error, which is printed.</summary>
    public bool CopyTo(SlotMirror mirror, CopyPosition copy, long stamp, ClusterLog log)
    {
        using BackupHold hold = history.Hold();
        HistorySpan span = _index.Covering.LastOrDefault(it => it.Era == copy.Era && it.First <= stamp && stamp <= it.Last)
            ?? throw new InvalidDataException($"The backup no longer has the data of {log.Commands.Time(stamp)}.");
        if (WasIdle(span, copy, stamp)) return true;
        using var replay = new Replay(history, span, stamp, log);
        string faults = string.Join('\n', replay.Choose(span.Snapshots));
        if (replay.Covered.Count < Layout.SlotCount) throw new InvalidDataException(faults);
        replay.Fill();
        return mirror.Run(replay.Dumps, replay);
    }

    // A backup also advances while nothing is written. Slot 0 has the definitions, and all changes of a single shard.
    private bool WasIdle(HistorySpan span, CopyPosition copy, long stamp) =>
        span.Snapshots.LastOrDefault(it => it.Stamp <= stamp) is { } snapshot && snapshot.Stamp <= copy.Complete
        && !history.Read(span, snapshot.Start, stamp)
            .Any(change => change.Stamp > copy.Complete && (change.Slot is 0 or SavedChange.AllSlots || copy.Slots.Has(change.Slot)));
}

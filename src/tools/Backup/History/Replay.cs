using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>
/// Dumps of a span, each with a temporary file of the changes that its slots have had up to an end, wherever they have moved. One pass
/// over the segments writes all files, and so checks the segments before the cluster gets a key.
/// </summary>
internal sealed class Replay(HistoryFolder history, HistorySpan span, ReplayEnd end, ClusterLog log) : IDisposable
{
    private const int BufferBytes = 1 << 16;

    private readonly IScratchFolder _folder = ScratchFolder.Create();
    private readonly List<(BackupDump Dump, long Stamp)> _chosen = [];
    private readonly FlushCut _cut = new(end);

    /// <summary>A replay of all changes up to a stamp.</summary>
    public Replay(HistoryFolder history, HistorySpan span, long through, ClusterLog log)
        : this(history, span, new ReplayEnd(through), log) { }

    /// <summary>The last stamp of which it has all changes. Before a flush, slots also have later ones, up to their part of it.</summary>
    public long Stamp => end.Stamp;

    /// <summary>The identity of the cluster whose data it is; null if that is unknown.</summary>
    public long? Identity => span.Origin?.Identity;

    public ReplayEnd Point => end;

    /// <summary>After <see cref="Fill"/>: the flush just before which it ends; null if it ends anywhere else.</summary>
    public Flush? UndoneFlush => _cut.Found;

    /// <inheritdoc cref="FlushCut.MayDivideTransaction"/>
    public bool MayDivideTransaction => _cut.MayDivideTransaction;

    /// <summary>The one with slot 0 is the first, so that indexes exist before their keys arrive.</summary>
    public List<BackupDump> Dumps { get; } = [];

    /// <summary>The snapshots of these dumps, the newest first.</summary>
    public List<HistorySnapshot> Snapshots { get; } = [];

    /// <summary>The key groups of the last barrier that <see cref="Fill"/> has read; null if those of the dumps still hold.</summary>
    public KeyGroups? Groups { get; private set; }

    /// <summary>The slots that have a dump.</summary>
    public SlotSet Covered { get; } = new();

    /// <summary>After <see cref="Fill"/>: the shared settings at its stamp; null if the backup has none.</summary>
    public SettingsRecord? Settings { get; private set; }

    /// <summary>The files of the dumps in whose replay commands have failed.</summary>
    public HashSet<string> FailedDumps { get; } = [];

    /// <summary>Takes each slot from the newest snapshot that has a whole dump of it. Returns the faults of those that it passes.</summary>
    public List<string> Choose(IEnumerable<HistorySnapshot> snapshots)
    {
        List<string> faults = [];
        List<BackupDump> listed = [];
        // In a snapshot from between the stamps of a flush, some dumps may be empty already.
        foreach (HistorySnapshot snapshot in snapshots.Where(it => it.Stamp <= Stamp).Reverse())
        {
            (int before, int first) = (Covered.Count, listed.Count);
            Try(() => listed.AddRange(history.DumpsOf(snapshot)));
            foreach (BackupDump dump in listed[first..]) Try(() => Take(dump));
            if (Covered.Count > before) Snapshots.Add(snapshot);
            if (Covered.Count == Layout.SlotCount) break;
        }

        // A manifest can be whole although its dumps are not. The settings then get the time of an earlier dump.
        if (_chosen is [var (newest, _), ..]) Settings = SettingsRecord.Of(newest with { Settings = listed[0].Settings });
        return faults;

        void Try(Action read)
        {
            try
            {
                read();
            }
            catch (Exception e) when (HistoryFolder.IsFault(e))
            {
                faults.Add(e.Message);
            }
        }
    }

    /// <summary>Writes the files for the chosen dumps, and returns the number of writes in them.</summary>
    /// <exception cref="IOException">A segment is missing or damaged, or a temporary file cannot be written.</exception>
    public long Fill()
    {
        List<(Stream File, ShardReplay Replay)> shards = [];
        var shardOfSlot = new (ShardReplay? Replay, long Stamp)[Layout.SlotCount];
        long reached = Snapshots[^1].Stamp / 1000, count = 0;
        var progress = new Progress(log, "seconds of changes read", (end.LastStamp / 1000) - reached);
        try
        {
            foreach ((BackupDump dump, long stamp) in _chosen.OrderBy(static it => it.Dump.Slots.Next(0, present: true)))
            {
                string path = Path.Combine(_folder.Root, $"{shards.Count}");
                Stream file = Files.Open(path, FileMode.Create, FileAccess.Write, FileShare.Read, BufferBytes);
                shards.Add((file, new ShardReplay(file, dump.Slots)));
                foreach (int slot in Enumerable.Range(0, Layout.SlotCount).Where(dump.Slots.Has))
                    shardOfSlot[slot] = (shards[^1].Replay, stamp);
                Dumps.Add(dump with { Changes = path });
            }

            foreach (SavedChange change in Changes())
            {
                if (GroupBarrier.GroupsIn(change.Command) is { } groups)
                {
                    Groups = groups;
                    foreach ((_, ShardReplay each) in shards) each.Regroup(groups);
                    continue;
                }

                (ShardReplay? replay, long stamp) = shardOfSlot[change.Slot == SavedChange.AllSlots ? 0 : change.Slot];
                if (replay is null || change.Stamp <= stamp) continue;
                replay.Add(change);
                if (change.Kind == ChangeKind.Write) count++;
                if (change.Stamp / 1000 <= reached) continue;
                progress.Advance((change.Stamp / 1000) - reached);
                reached = change.Stamp / 1000;
            }

            shards.ForEach(static shard => shard.Replay.EndStamp());
            // Otherwise the restore needs no segment.
            if (Stamp > Snapshots[0].Start.Position.WholeStamp)
                Settings = SettingsRecord.Between(history, span, Snapshots[0], Stamp) ?? Settings;
            return count;
        }
        finally
        {
            shards.ForEach(static shard => shard.File.Dispose());
        }
    }

    /// <summary>Loads each part of each dump for an action; false after an error, which is printed.</summary>
    public bool ForEachLoaded(Func<BackupDump, ClusterNode, bool> action) => Dumps.TrueForAll(dump =>
    {
        using var parts = DumpParts.ToRead(dump, log);
        return parts.ForEach((server, node) =>
        {
            if (server.Failures.Any()) FailedDumps.Add(dump.File);
            return action(dump, node);
        });
    });

    public void Dispose() => _folder.Dispose();

    private IEnumerable<SavedChange> Changes()
    {
        foreach (SavedChange change in history.Read(span, Snapshots[^1].Start, end.LastStamp))
        {
            // The span may end within a stamp, and so within a transaction.
            if (_cut.Takes(change) && change.Stamp <= span.Last) yield return change;
        }
    }

    private void Take(BackupDump dump)
    {
        SlotSet slots = Slots.Where(slot => dump.Slots.Has(slot) && !Covered.Has(slot));
        if (slots.Count == 0) return;
        if (BackupFolder.FaultOf(dump) is { } fault) throw new InvalidDataException(fault);
        (long stamp, _, string lineage, _) = StampedSnapshot.MarkOf(dump.Fetch(), span.Era);

        // The changes of a single shard join any keys, so its dump cannot stand in for only some slots of a later snapshot.
        if (LogState.IsOfSingleShard(lineage))
        {
            slots = dump.Slots;
            _chosen.Clear();
            Snapshots.Clear();
        }

        _chosen.Add((dump with { Slots = slots, MayHaveOtherKeys = dump.MayHaveOtherKeys || slots.Count < dump.Slots.Count }, stamp));
        Covered.Set(Slots.Where(slot => Covered.Has(slot) || slots.Has(slot)).Bits);
    }
}

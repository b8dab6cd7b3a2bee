// The commands that bring one dump to a later time, as the increment of an append-only file.
//
// A flush is a change of each slot, and a server that deletes the keys of some slots looks at all keys. So the slots of a stamp are flushed
// together. Its changes come sorted by slot, and those behind a flush of their slot wait for the end of the stamp:
//
//   slot 1: SET a, flush, SET b   slot 2: flush   slot 3: SET c, flush    ─▶    SET a, SET c, flush of 1-3, SET b
using System;
using System.Collections.Generic;
using System.IO;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Writes the changes of a dump's <paramref name="slots"/> to a file.</summary>
public sealed class ShardReplay(Stream file, SlotSet slots)
{
    private const int AllDatabases = -1;

    // The first flush of each slot within the stamp and the writes behind it, then the second, and so on.
    private readonly List<(Dictionary<int, SlotSet> Flushed, List<SavedChange> Writes)> _rounds = [];
    private (long Stamp, int Slot) _last;
    private int _flushCount, _database = -1;

    /// <summary>Takes the next change.</summary>
    public void Add(SavedChange change)
    {
        if (change.Stamp != _last.Stamp) EndStamp();
        if ((change.Stamp, change.Slot) != _last) (_last, _flushCount) = ((change.Stamp, change.Slot), 0);
        if (change.Kind == ChangeKind.Write || change.Slot == SavedChange.AllSlots)
        {
            if (_flushCount == 0) Write(change.Database, change.Command);
            else _rounds[_flushCount - 1].Writes.Add(change);
            return;
        }

        if (_flushCount == _rounds.Count) _rounds.Add(([], []));
        Dictionary<int, SlotSet> flushed = _rounds[_flushCount++].Flushed;
        int database = Flush.DatabaseOf(change) ?? AllDatabases;
        if (!flushed.TryGetValue(database, out SlotSet? set)) flushed[database] = set = new SlotSet();
        set.Add(change.Slot);
    }

    /// <summary>Later flushes of slots mean the slots by these groups.</summary>
    public void Regroup(KeyGroups groups)
    {
        EndStamp();
        _last = default;
        file.Write(Encoding.ASCII.GetBytes($"#GROUPS:{groups}\r\n"));
    }

    /// <summary>Writes what has waited for the end of its stamp. It also follows the last change.</summary>
    public void EndStamp()
    {
        foreach ((Dictionary<int, SlotSet> flushed, List<SavedChange> writes) in _rounds)
        {
            foreach ((int database, SlotSet set) in flushed)
            {
                bool isAll = database == AllDatabases;
                Write(Math.Max(0, database), set.Count == slots.Count ? Command(isAll ? "FLUSHALL" : "FLUSHDB")
                    : Command("CLUSTER", "SYNCSLOTS", "FLUSHED", isAll ? "ALL" : $"{database}", set.Describe(',')));
            }

            foreach (SavedChange write in writes) Write(write.Database, write.Command);
        }

        _rounds.Clear();
    }

    internal static byte[] Command(params string[] words) => SavedChange.Encode(Array.ConvertAll(words, Encoding.ASCII.GetBytes));

    private void Write(int database, byte[] command)
    {
        if (database != _database) file.Write(Command("SELECT", $"{_database = database}"));
        file.Write(command);
    }
}

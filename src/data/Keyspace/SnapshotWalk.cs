using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// A snapshot of all databases, or of one slot, as of the start of the walk, handed out page by page while commands continue to change
/// the data. Each key that existed at the start is captured exactly once, with the value that it had then.
///
/// How it works: when a walk begins, it increments the epoch of each of its tables, so that every entry has an older one. An entry gets
/// the new epoch when it is captured: by the walk as it passes, or earlier, by a command that is about to change or remove the entry and
/// captures the old value first (<see cref="Capture"/>). New entries start with the new epoch. So "has it been captured" is a comparison
/// of two bytes, and the order does not matter: a table may grow, shrink or be flushed during the walk, since all that is needed is that
/// the scan misses no entry. When the walk ends, all entries have the epoch of their table again. Cancelled walks leave entries with
/// several older epochs behind; a table counts such walks and has its entries updated before the byte could wrap around.
/// </summary>
public sealed class SnapshotWalk
{
    private const int PageTargetBytes = 256 * 1024;
    private const int HeldPageBytes = 4 * 1024 * 1024;
    private const int MaxAbandonedWalks = 250;
    private const int LargeCollectionBytes = 64 * 1024;
    private const int PartBytes = 64 * 1024;

    private readonly Databases _all;
    private readonly List<Part> _parts = [];
    private readonly Queue<Adopted> _adopted = new();
    private readonly Queue<SnapshotPage> _held = new();
    private readonly Queue<SnapshotPage> _urgent = new();
    private readonly Queue<LargeCapture> _large = new();
    private readonly Dictionary<nint, LargeCapture> _largeByAddress = [];
    private readonly ElementBuffer _items = new();
    private readonly Dictionary<int, (long Keys, long Volatile)> _sizes = [];
    private readonly Dictionary<(TableSet Set, int Slot), int> _followed = [];
    private SnapshotPage _holding = new();
    private int _part;
    private int _slot;
    private int _fetchedSteps;
    private ulong _cursor;
    private ulong _adoptedCursor;
    private bool _adoptedIsCurrent;
    private bool _endsTable;
    private long _fullHeldBytes;

    /// <summary>The tables of one set that the walk goes over: slots <see cref="First"/> up to, not including, <see cref="End"/>.</summary>
    private readonly record struct Part(TableSet Set, int Database, int First, int End);

    /// <summary>A table that was detached from its set during the walk, which owns it now.</summary>
    private readonly record struct Adopted(TableSet Set, int Database, int Slot, NativeTable Table, long Bytes);

    internal SnapshotWalk(Databases all) => _all = all;

    /// <summary>Whether all has been handed out, or the walk was cancelled.</summary>
    public bool IsFinished { get; private set; }

    /// <summary>
    /// Whether the long strings of a value of more than 1 MB are handed out twice, first as a rehearsal. RDB has the size of a string
    /// before its bytes, and a writer that has measured it need not keep them.
    /// </summary>
    public bool Rehearses { get; set; }

    /// <summary>Of a walk over a small slot: whether a walk over all databases may begin, for which its rest is captured at once.</summary>
    public bool GivesWay { get; set; }

    /// <summary>Bytes of old values that wait to be fetched, because keys were changed before the walk reached them.</summary>
    public long HeldBytes
    {
        get
        {
            long bytes = _fullHeldBytes + _holding.Length;
            foreach (LargeCapture capture in _largeByAddress.Values) bytes += capture.HeldBytes;
            return bytes;
        }
    }

    /// <summary>
    /// Bytes of entries in slots that were dropped under the walk, and of large values without a key, which are kept for it alone.
    /// </summary>
    internal long DetachedBytes { get; set; }

    /// <summary>Number of keys in the snapshot.</summary>
    public long KeyCount { get; private set; }

    /// <summary>Number of keys captured so far, handed out or not.</summary>
    public long KeysDone { get; private set; }

    /// <summary>
    /// Number of keys that each database had at the start, and how many of them had an expiration time (RDB's RESIZEDB).
    /// </summary>
    public IReadOnlyDictionary<int, (long Keys, long Volatile)> Sizes => _sizes;

    /// <summary>
    /// Fills <paramref name="page"/>, which is cleared first, with the next records; false when there is nothing left
    /// (the walk is then over). One unit of budget is a record or a bucket looked at; a page ends at about 256 KB.
    /// It may come out empty while there is more.
    /// </summary>
    public bool NextPage(SnapshotPage page, ref SliceBudget budget)
    {
        page.Clear();
        Fill(page, PageTargetBytes, ref budget);
        return !IsFinished || page.Count > 0;
    }

    /// <summary>
    /// Adds records to a page, which can take several calls. Returns whether the page is complete: it has about
    /// <paramref name="targetBytes"/>, nothing else may follow in it, or the walk is finished.
    /// </summary>
    public bool Fill(SnapshotPage page, int targetBytes, ref SliceBudget budget)
    {
        if (IsFinished) return true;
        if (page.Count > 0 ? _urgent.Count > 0 : TakeUrgent(page)) return true;
        if (page.Count == 0 && !IsAmidLarge) TakeHeld(page);
        while (page.Length < targetBytes)
        {
            if (budget.IsSpent) return false;
            if (Advance(page, ref budget)) continue;
            if (_held.Count == 0 && _holding.Count == 0) End();
            break;
        }

        return true;
    }

    /// <summary>Ends the walk without handing out the rest.</summary>
    public void Cancel()
    {
        if (IsFinished) return;
        for (; _part < _parts.Count; _part++, _slot = -1)
        {
            Part part = _parts[_part];
            for (int slot = Math.Max(_slot, part.First); slot < part.End; slot++)
            {
                if (IsOurs(part, slot)) EndTable(part.Set, slot, abandoned: true);
            }
        }

        while (_adopted.TryDequeue(out Adopted adopted)) Drop(adopted, abandoned: true);
        End();
    }

    internal void BeginAll(List<SnapshotWalk> walks)
    {
        foreach (SnapshotWalk other in walks)
            if (other.GivesWay) other.CaptureRest();
        foreach (Database database in _all.All)
        {
            TableSet set = database.Set;
            set.WholeWalk = this;
            set.WalkDatabase = database.Index;
            Begin(new Part(set, database.Index, 0, set.OwnsTables ? set.TableCount : 0));
            _sizes[database.Index] = (set.KeyCount, set.VolatileCount);
            KeyCount += set.KeyCount;
        }

        _slot = -1;
    }

    internal void BeginSlot(int slot)
    {
        foreach (Database database in _all.Visible)
        {
            TableSet set = database.Set;
            if (!set.OwnsTables) continue;
            if (set.Table(slot).IsWalked) set.WalkAt(slot)!.HandOver(set, slot);
            set.BeginSlotWalk(slot, this);
            _followed[(set, slot)] = database.Index;
            Begin(new Part(set, database.Index, slot, slot + 1));
            KeyCount += set.Table(slot).Count;
        }

        _slot = -1;
    }

    /// <summary>The unfinished capture of the large value at this address, if there is one.</summary>
    internal LargeCapture? CaptureOf(nint address) => _largeByAddress.GetValueOrDefault(address);

    /// <summary>A long string's block has moved.</summary>
    internal void Moved(StringCapture capture, Blob block)
    {
        _largeByAddress.Remove(capture.Address);
        capture.Moved(block);
        _largeByAddress.Add(capture.Address, capture);
    }

    /// <summary>A large value has lost its key.</summary>
    internal void Orphan(LargeCapture capture)
    {
        capture.IsOrphan = true;
        DetachedBytes += capture.ValueBytes;
    }

    /// <summary>
    /// Captures an entry that is about to change or be removed. A large value is captured piece by piece, as the pieces change.
    /// </summary>
    internal void Capture(TableSet set, int slot, Entry entry)
    {
        entry.Epoch = set.Table(slot).Epoch;
        Tell(_holding, DatabaseOf(set, slot), slot, entry);
        RotateHeld();
    }

    /// <summary>Captures the rest of a large collection at once, because it is about to change or be removed.</summary>
    internal void Finish(nint address)
    {
        if (!_largeByAddress.TryGetValue(address, out LargeCapture? capture)) return;
        if (capture.HasBegun) FinishBegun(capture);
        else CaptureHeld(capture);
        EndCapture(capture);
    }

    /// <summary>Continues with a table that was detached from its set, and frees it at the end.</summary>
    internal void Adopt(TableSet set, int slot, NativeTable table, long entryBytes)
    {
        _adopted.Enqueue(new Adopted(set, DatabaseOf(set, slot), slot, table, entryBytes));
        DetachedBytes += entryBytes;
        if (set.WholeWalk != this) set.EndSlotWalk(slot);
        _followed.Remove((set, slot));
    }

    /// <summary>
    /// A table is about to change hands. The walk goes over the rest of it in its new set, as a part of the database that had it.
    /// </summary>
    internal void Follow(TableSet from, TableSet to, int slot)
    {
        Part current = _part < _parts.Count ? _parts[_part] : default;
        if (_endsTable && !_adoptedIsCurrent && _slot == slot && (current.Set == from || current.Set == to)) _endsTable = false;
        int database = DatabaseOf(from, slot);
        _followed[(to, slot)] = database;
        _parts.Add(new Part(to, database, slot, slot + 1));
    }

    private void CaptureRest()
    {
        foreach (Part part in _parts)
            if (IsOurs(part, part.First)) HandOver(part.Set, part.First);
    }

    private int DatabaseOf(TableSet set, int slot) =>
        _followed.TryGetValue((set, slot), out int database) ? database : set.WalkDatabase;

    private void Begin(Part part)
    {
        _parts.Add(part);
        for (int slot = part.First; slot < part.End; slot++)
        {
            NativeTable table = part.Set.Table(slot);
            if (table.AbandonedWalks >= MaxAbandonedWalks) BringUpToDate(part.Set, table);
            table.BeginWalk();
        }
    }

    private static void BringUpToDate(TableSet set, NativeTable table)
    {
        var marker = new Marker(table.Epoch);
        ulong cursor = 0;
        do cursor = set.Tables.Scan(table, cursor, ref marker); while (cursor != 0);
        table.ForgetAbandonedWalks();
    }

    /// <summary>Captures the rest of a slot at once, so that another walk can start there, or its keys can move to another set.</summary>
    internal void HandOver(TableSet set, int slot)
    {
        Invariant.That(set.WholeWalk == this || GivesWay);
        NativeTable table = set.Table(slot);
        var teller = new Capturer(this, null, DatabaseOf(set, slot), slot, table.Epoch);
        ulong cursor = 0;
        do cursor = set.Tables.Scan(table, cursor, ref teller); while (cursor != 0);
        foreach (LargeCapture capture in new List<LargeCapture>(_largeByAddress.Values))
        {
            if (capture.Facts.Slot == slot) Finish(capture.Address);
        }

        if (_endsTable && !_adoptedIsCurrent && _parts[_part].Set == set && _slot == slot) _endsTable = false;
        EndTable(set, slot, abandoned: false);
    }

    // The parts of one value follow one another: nothing else may come in between.
    private bool IsAmidLarge => FirstLarge() is { HasBegun: true };

    private LargeCapture? FirstLarge()
    {
        while (_large.TryPeek(out LargeCapture? first))
        {
            if (!first.IsOver) return first;
            _large.Dequeue();
        }

        return null;
    }

    private void EndCapture(LargeCapture capture, bool abandoned = false)
    {
        capture.IsOver = true;
        _largeByAddress.Remove(capture.Address);
        if (capture.IsOrphan) DetachedBytes -= capture.ValueBytes;
        capture.End(abandoned);
        if (capture.IsOrphan) _all.FreeOrphan(capture);
    }

    private bool TakeUrgent(SnapshotPage page)
    {
        if (!_urgent.TryDequeue(out SnapshotPage? rest)) return false;
        _fullHeldBytes -= rest.Length;
        page.Swap(rest);
        return true;
    }

    // A full page can end in the middle of a value, but is longer than any target, so nothing is added to it.
    private void TakeHeld(SnapshotPage page)
    {
        if (_held.TryDequeue(out SnapshotPage? full)) _fullHeldBytes -= full.Length;
        if ((full ?? _holding) is { Count: > 0 } held) page.Swap(held);
    }

    private bool IsOurs(Part part, int slot) =>
        part.Set.Table(slot).IsWalked && part.Set.WalkAt(slot) == this && DatabaseOf(part.Set, slot) == part.Database;

    /// <summary>Looks at one more bucket; false when there is none.</summary>
    private bool Advance(SnapshotPage page, ref SliceBudget budget)
    {
        if (FirstLarge() is { } capture)
        {
            budget.Spend(1 + PartBytes / 1024);
            if (!CapturePart(capture, page)) return true;
            EndCapture(capture);
            return true;
        }

        if (_endsTable)
        {
            EndCurrent();
            return true;
        }

        _adoptedIsCurrent = _adopted.TryPeek(out Adopted adopted);
        if (_adoptedIsCurrent)
        {
            // Its large collections are captured first.
            if (Scan(page, adopted.Set, adopted.Database, adopted.Slot, adopted.Table, ref _adoptedCursor, ref budget)) _endsTable = true;
            return true;
        }

        if (!FindTable(ref budget)) return _part < _parts.Count;
        Part part = _parts[_part];
        // Its large collections are captured first.
        if (Scan(page, part.Set, part.Database, _slot, part.Set.Table(_slot), ref _cursor, ref budget)) _endsTable = true;
        return true;
    }

    private void EndCurrent()
    {
        _endsTable = false;
        if (_adoptedIsCurrent) Drop(_adopted.Dequeue(), abandoned: false);
        // It may have been detached meanwhile.
        else if (IsOurs(_parts[_part], _slot)) EndTable(_parts[_part].Set, _slot, abandoned: false);
    }

    /// <summary>Goes to the next table that is still ours; false when there is none, or the budget was spent on looking.</summary>
    private bool FindTable(ref SliceBudget budget)
    {
        const int LooksPerUnit = 64;
        for (int looks = 1; _part < _parts.Count; looks++)
        {
            Part part = _parts[_part];
            if (_slot < part.First) _slot = part.First;
            if (_slot >= part.End)
            {
                _part++;
                _slot = -1;
                continue;
            }

            if (IsOurs(part, _slot))
            {
                if (part.Set.Table(_slot).Count > 0) return true;
                EndTable(part.Set, _slot, abandoned: false);
            }

            _slot++;
            _cursor = 0;
            if (looks % LooksPerUnit == 0 && !budget.Spend()) return false;
        }

        return false;
    }

    /// <summary>Captures the remaining entries of one bucket; true at the end of the table.</summary>
    private bool Scan(SnapshotPage page, TableSet set, int database, int slot, NativeTable table, ref ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0 || --_fetchedSteps <= 0) set.Tables.FetchScan(table, cursor, _fetchedSteps = BlockFetch.MaxCount);
        long before = KeysDone;
        var teller = new Capturer(this, page, database, slot, table.Epoch);
        cursor = set.Tables.Scan(table, cursor, ref teller);
        budget.Spend(1 + (int)(KeysDone - before));
        return cursor == 0;
    }

    /// <summary>Captures an entry, or queues it if its value is large.</summary>
    private void Tell(SnapshotPage page, int database, int slot, Entry entry)
    {
        KeysDone++;
        SnapshotFacts facts = FactsOf(database, slot, entry);
        if (IsLarge(entry))
        {
            byte[] key = entry.Key.ToArray();
            LargeCapture capture = entry.IsCollection
                ? new CollectionCapture(_all.Collections, facts, key, entry.Root)
                : new StringCapture(facts, key, entry.Blob);
            capture.IsRehearsing = Rehearses && capture.ValueBytes > StringCapture.LongBytes;
            _large.Enqueue(capture);
            _largeByAddress.Add(capture.Address, capture);
        }
        else if (!entry.IsCollection)
        {
            page.Add(facts, entry.Key, _all.Collections.PackOf(entry));
        }
        else
        {
            CopyItems(entry.Type, entry.Root);
            page.Add(facts, entry.Key, _items.Bytes);
        }
    }

    /// <summary>Captures a whole entry into the pages that wait to be fetched.</summary>
    private void CaptureWhole(int database, int slot, Entry entry)
    {
        Tell(_holding, database, slot, entry);
        if (IsLarge(entry)) Finish(entry.LargeAddress);
        RotateHeld();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private SnapshotFacts FactsOf(int database, int slot, Entry entry)
    {
        uint access = _all.Eviction.IsLfu ? _all.Clock.Decayed(entry) : _all.Clock.IdleSeconds(entry);
        long items = entry.IsCollection ? _all.Collections.Of(entry.Type).ItemCountOf(entry.Root) : 1;
        return new SnapshotFacts(database, slot, entry.Type, _all.Collections.CapturedEncodingOf(entry), access, entry.HasExpiry,
            entry.HasExpiry ? entry.ExpiryMs : 0, items);
    }

    private void CopyItems(ObjectType type, nint root)
    {
        _items.Clear();
        ICollection structure = _all.Collections.Of(type);
        UInt128 cursor = 0;
        do cursor = structure.CopyPage(root, cursor, _items, int.MaxValue); while (cursor != 0);
    }

    /// <summary>Captures the next part of a large collection; true if it was the last.</summary>
    private bool CapturePart(LargeCapture capture, SnapshotPage page) => capture.AddNext(page, _items);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsLarge(Entry entry) =>
        entry.IsCollection ? entry.Header.ChargeBytes > LargeCollectionBytes : entry.IsLongString(StringCapture.LongBytes);

    private void CaptureHeld(LargeCapture capture)
    {
        while (!CapturePart(capture, _holding)) RotateHeld();
    }

    // What has been fetched of it ends in the middle, so that the rest must be fetched next.
    private void FinishBegun(LargeCapture capture)
    {
        bool isLast;
        do
        {
            var rest = new SnapshotPage();
            do isLast = CapturePart(capture, rest); while (!isLast && rest.Length < HeldPageBytes);
            _fullHeldBytes += rest.Length;
            _urgent.Enqueue(rest);
        }
        while (!isLast);
    }

    private void RotateHeld()
    {
        if (_holding.Length < HeldPageBytes) return;
        _fullHeldBytes += _holding.Length;
        _held.Enqueue(_holding);
        _holding = new SnapshotPage();
    }

    private void EndTable(TableSet set, int slot, bool abandoned)
    {
        set.Table(slot).EndWalk(abandoned);
        if (set.WholeWalk != this) set.EndSlotWalk(slot);
        _followed.Remove((set, slot));
    }

    private void Drop(Adopted adopted, bool abandoned)
    {
        DetachedBytes -= adopted.Bytes;
        adopted.Table.EndWalk(abandoned);
        _all.Release(adopted.Table, adopted.Set, adopted.Bytes);
    }

    private void End()
    {
        IsFinished = true;
        foreach (LargeCapture capture in new List<LargeCapture>(_largeByAddress.Values)) EndCapture(capture, abandoned: true);
        _large.Clear();
        foreach (Part part in _parts)
        {
            if (part.Set.WholeWalk == this) part.Set.WholeWalk = null;
            _all.Release(part.Set);
        }

        _held.Clear();
        _urgent.Clear();
        _fullHeldBytes = 0;
        _holding = new SnapshotPage();
        _items.Dispose();
        _all.Forget(this);
    }

    /// <summary>
    /// Captures each entry that has an older epoch, into a page or (with none) into those that wait, and gives it the new epoch.
    /// </summary>
    private readonly struct Capturer(SnapshotWalk walk, SnapshotPage? page, int database, int slot, byte epoch) : IBlockVisitor
    {
        public void Visit(nint place)
        {
            var entry = new Entry(NativeTable.BlockAt(place));
            if (entry.Epoch == epoch) return;
            entry.Epoch = epoch;
            if (page is null) walk.CaptureWhole(database, slot, entry);
            else walk.Tell(page, database, slot, entry);
        }
    }

    /// <summary>Gives every entry the table's epoch.</summary>
    private readonly struct Marker(byte epoch) : IBlockVisitor
    {
        public void Visit(nint place)
        {
            var entry = new Entry(NativeTable.BlockAt(place));
            entry.Epoch = epoch;
        }
    }
}

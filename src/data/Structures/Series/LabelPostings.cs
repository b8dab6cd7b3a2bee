// Finds the keys of series by a label and its value. Two B+trees in native memory lead to one record for each series with labels:
//
//   records    (hash of the key, serial)  ─▶ record: its terms, its key
//   postings   (term, serial)             ─▶ the same record
//              (term, 0)                  ─▶ the number of its postings
//
// A term is the hash of a name and a value. Terms can collide, so a caller checks the labels of what it finds. A series keeps its serial
// when its labels change, so a search that goes on after such a change neither misses nor repeats it.
using System;
using System.Numerics;

namespace Hexad.Structures;

/// <summary>The labels of the series of one database.</summary>
public sealed unsafe class LabelPostings(CollectionMemory memory, KeyHasher hasher, int number)
{
    private readonly IdTrees _trees = new(memory);
    private IdTree _records = new() { ValueBytes = sizeof(long), Kind = StreamNodeKind.Plain };
    private IdTree _postings = new() { ValueBytes = sizeof(long), Kind = StreamNodeKind.Plain };
    private ulong _lastSerial;

    public ulong TermOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        BitOperations.RotateLeft(hasher.Hash(name), 1) ^ hasher.Hash(value);

    /// <summary>The number of series with a term.</summary>
    public long CountOf(ulong term) => IdTrees.Find(_postings, new StreamId(term, 0)) is { Found: true } at ? *(long*)at.Value : 0;

    /// <summary>Whether <see cref="Add"/> has been called since the labels or the key of a series last changed.</summary>
    public bool Has(TimeSeries series) => series.Root->IndexedBy == number;

    /// <summary>Adds a series, in place of whatever its key has had.</summary>
    public void Add(ReadOnlySpan<byte> key, TimeSeries series)
    {
        ulong serial = Drop(key) ?? ++_lastSerial;
        series.Root->IndexedBy = number;
        if (series.Labels.IsEmpty) return;
        var head = new Record { TermCount = LabelReader.CountOf(series.Labels), KeyBytes = key.Length };
        var record = (Record*)memory.Slabs.Allocate(head.Bytes);
        *record = head;
        key.CopyTo(Record.KeyOf(record));
        Record.At(_trees.Insert(ref _records, new StreamId(hasher.Hash(key), serial), out _)) = record;
        var labels = new LabelReader(series.Labels);
        for (int i = 0; labels.MoveNext(); i++)
        {
            ulong term = Record.TermsOf(record)[i] = TermOf(labels.Name, labels.Value);
            Record.At(_trees.Insert(ref _postings, new StreamId(term, serial), out bool isRepeated)) = record;
            if (!isRepeated) Count(term, 1);
        }
    }

    public void Remove(ReadOnlySpan<byte> key, TimeSeries series)
    {
        Drop(key);
        series.Root->IndexedBy = 0;
    }

    /// <summary>
    /// Finds the next key with a term, or with any if that is null. The cursor begins as the default value, and survives changes. The key
    /// is valid until the next one.
    /// </summary>
    public bool TryNext(ulong? term, scoped ref StreamId cursor, out ReadOnlySpan<byte> key)
    {
        var from = new StreamId(term ?? cursor.Ms, cursor.Seq + 1);
        IdPosition at = term is null ? IdTrees.AtOrAfter(_records, from) : IdTrees.AtOrAfter(_postings, from);
        key = default;
        if (!at.Found || (term is not null && at.Id.Ms != term)) return false;
        cursor = at.Id;
        key = Record.KeyOf(Record.At(at));
        return true;
    }

    /// <summary>Frees some blocks; true when none is left.</summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        for (; _postings.Top != 0 && !budget.IsSpent; budget.Spend()) _trees.DropLastLeaf(ref _postings);
        for (; _records.Top != 0 && !budget.IsSpent; budget.Spend()) Free((Record*)_trees.TakeLast(ref _records));
        return _postings.Top == 0 && _records.Top == 0;
    }

    // Returns the serial that the key has had.
    private ulong? Drop(ReadOnlySpan<byte> key)
    {
        ulong hash = hasher.Hash(key);
        for (IdPosition at = IdTrees.AtOrAfter(_records, new StreamId(hash, 0)); at.Found && at.Id.Ms == hash; at = at.Next)
        {
            Record* record = Record.At(at);
            if (!key.SequenceEqual(Record.KeyOf(record))) continue;
            StreamId id = at.Id;
            foreach (ulong term in Record.TermsOf(record))
                if (_trees.Remove(ref _postings, new StreamId(term, id.Seq))) Count(term, -1);
            _trees.Remove(ref _records, id);
            Free(record);
            return id.Seq;
        }

        return null;
    }

    private void Count(ulong term, int change)
    {
        var count = (long*)_trees.Insert(ref _postings, new StreamId(term, 0), out bool existed).Value;
        *count = (existed ? *count : 0) + change;
        if (*count == 0) _trees.Remove(ref _postings, new StreamId(term, 0));
    }

    private void Free(Record* record) => memory.Slabs.Free((nint)record, record->Bytes);

    private struct Record
    {
        public int TermCount, KeyBytes;

        public readonly nuint Bytes => (nuint)(sizeof(Record) + TermCount * sizeof(ulong) + KeyBytes);

        public static ref Record* At(IdPosition position) => ref *(Record**)position.Value;

        public static Span<ulong> TermsOf(Record* record) => new(record + 1, record->TermCount);

        public static Span<byte> KeyOf(Record* record) => new((ulong*)(record + 1) + record->TermCount, record->KeyBytes);
    }
}

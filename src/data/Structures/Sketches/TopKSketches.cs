// The k most frequent items, by the HeavyKeeper algorithm. Rows of counters each belong to one fingerprint; another item that hits a
// counter lowers it with the probability decay^count, and takes it over at 0. A heap with the smallest count on top has the leaders.
//
//   table 0   counters   [fingerprint u32, count u32] × width × depth
//   table 1   heap       [fingerprint u32, length u32, 8 zeros, count u32, spare u32] × k
//   table 2   names      [address] × k, of a block with the item's bytes
//   file      k, width, depth, decay, table 0, table 1, k names with a zero byte after each          as RedisBloom
//
// The draws for the decay follow from the number of earlier draws, so a replica or a reloaded log makes the same ones. That number is in
// the spare field of the heap's first place, which RedisBloom ignores. Finding an item in the heap takes O(k).
using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The head of a top-k sketch.</summary>
public record struct TopKHead(long K, long Width, long Depth, double Decay)
{
    internal const int CounterBytes = 8, LeaderBytes = 24;

    /// <summary>The size of its tables; 0 if the head is invalid, or the tables beyond the limit.</summary>
    public readonly long Bytes
    {
        get
        {
            const long Max = SketchTables.MaxBytes;
            if (K is < 1 or > Max || Width < 1 || Depth < 1 || Width > Max / Depth || Decay is not (> 0 and <= 1)) return 0;
            long bytes = CountersBytes + K * (LeaderBytes + sizeof(long));
            return bytes <= Max ? bytes : 0;
        }
    }

    /// <summary>The size of the table of counters.</summary>
    public readonly long CountersBytes => Width * Depth * CounterBytes;

    /// <summary>The size of the heap.</summary>
    public readonly long HeapBytes => K * LeaderBytes;

    /// <summary>While the value is freed: the number of names that are free.</summary>
    internal int FreedNames { get; set; }
}

/// <summary>Receives the item that has to leave the list.</summary>
public interface IExpulsionListener
{
    /// <summary>The bytes are valid during the call.</summary>
    void Expelled(ReadOnlySpan<byte> item);
}

/// <summary>The top-k sketches of a node.</summary>
public sealed unsafe class TopKSketches(CollectionMemory memory) : SketchTables(memory)
{
    private const int Counters = 0, Heap = 1, Names = 2;
    private const uint PrintSeed = 1919;

    public static TopKHead HeadOf(nint root) => Head<TopKHead>(root);

    /// <summary>The item at a place of the heap.</summary>
    public static ReadOnlySpan<byte> NameAt(nint root, int place) => new((void*)NamesOf(root)[place], LeadersOf(root)[place].Length);

    /// <summary>The count at a place of the heap; 0 if it is free.</summary>
    public static uint CountAt(nint root, int place) => LeadersOf(root)[place].Count;

    /// <summary>Whether an item is in the list.</summary>
    public static bool Contains(nint root, ReadOnlySpan<byte> item) => PlaceOf(root, item, Murmur.Hash32(item, PrintSeed)) >= 0;

    /// <summary>The count of an item, which may be too small.</summary>
    public static uint Count(nint root, ReadOnlySpan<byte> item)
    {
        TopKHead head = HeadOf(root);
        uint print = Murmur.Hash32(item, PrintSeed), count = 0;
        ReadOnlySpan<Counter> counters = MemoryMarshal.Cast<byte, Counter>(TableOf(root, Counters));
        for (int row = 0; row < head.Depth; row++)
        {
            Counter counter = counters[IndexOf(head, row, item)];
            if (counter.Print == print) count = Math.Max(count, counter.Count);
        }

        // As Redis: a leader whose counters have decayed below the list has no count.
        return count < CountAt(root, 0) && PlaceOf(root, item, print) >= 0 ? 0 : count;
    }

    /// <summary>Sets the head of a value that is being built. Returns its counters, which are zeros.</summary>
    public Span<byte> Start(nint root, TopKHead head)
    {
        Head<TopKHead>(root) = head;
        return AddTable(root, head.CountersBytes);
    }

    /// <summary>Adds an empty heap to a value that is being built.</summary>
    public void AddHeap(nint root)
    {
        TopKHead head = HeadOf(root);
        AddTable(root, head.HeapBytes);
        AddTable(root, head.K * sizeof(nint));
    }

    /// <summary>Names a place of a heap that has the bytes of a file, and clears those that mean nothing here.</summary>
    public void LoadName(nint root, int place, ReadOnlySpan<byte> item)
    {
        Leader saved = LeadersOf(root)[place];
        Raw(root, Heap).Slice(place * sizeof(Leader), sizeof(Leader)).Clear();
        ref Leader leader = ref LeadersOf(root)[place];
        (leader.Print, leader.Count, leader.Draws) = (saved.Print, saved.Count, place == 0 ? saved.Draws : 0);
        SetName(root, place, item);
    }

    /// <summary>Sets the item at a place of the heap.</summary>
    public void SetName(nint root, int place, ReadOnlySpan<byte> item)
    {
        ref Leader leader = ref ChangeLeader(root, place);
        ref nint name = ref NamesOf(root)[place];
        if (name != 0) Memory.Slabs.Free(name, (nuint)leader.Length);
        (name, leader.Length) = (Copy(item), item.Length);
    }

    /// <summary>Adds to the count of an item. Returns whether another item had to leave the list.</summary>
    public bool Add<TListener>(nint root, ReadOnlySpan<byte> item, uint increment, TListener listener) where TListener : IExpulsionListener
    {
        TopKHead head = HeadOf(root);
        uint print = Murmur.Hash32(item, PrintSeed), count = 0;
        for (int row = 0; row < head.Depth; row++)
        {
            Span<byte> counter = Change(root, Counters, IndexOf(head, row, item) * sizeof(Counter), sizeof(Counter));
            count = Math.Max(count, Hit(root, ref MemoryMarshal.AsRef<Counter>(counter), print, increment));
        }

        if (count < CountAt(root, 0)) return false;
        int place = PlaceOf(root, item, print);
        bool expels = place < 0 && LeadersOf(root)[0] is not { Print: 0, Count: 0, Length: 0 };
        if (expels) listener.Expelled(NameAt(root, 0));
        if (place < 0) SetName(root, place = 0, item);
        ref Leader leader = ref ChangeLeader(root, place);
        (leader.Print, leader.Count) = (print, count);
        Sink(root, place);
        return expels;
    }

    /// <inheritdoc/>
    public override nint Duplicate(nint root)
    {
        nint copy = base.Duplicate(root);
        Span<nint> names = NamesOf(copy);
        for (int place = 0; place < names.Length; place++) names[place] = Copy(NameAt(root, place));
        return copy;
    }

    /// <inheritdoc/>
    public override bool FreeSlice(nint root, ref SliceBudget budget)
    {
        ref TopKHead head = ref Head<TopKHead>(root);
        while (TableCountOf(root) > Names && head.FreedNames < head.K)
        {
            int place = head.FreedNames++;
            if (NamesOf(root)[place] != 0) Memory.Slabs.Free(NamesOf(root)[place], (nuint)LeadersOf(root)[place].Length);
            if (!budget.Spend()) return false;
        }

        return base.FreeSlice(root, ref budget);
    }

    /// <inheritdoc/>
    public override ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        SliceBudget forTables = SliceBudget.Unlimited;
        if (cursor == 0) base.Relocate(ref root, 0, ref forTables);
        Span<nint> names = TableCountOf(root) > Names ? NamesOf(root) : default;
        while (cursor < (ulong)names.Length)
        {
            int place = (int)cursor++;
            if (names[place] != 0) Move(ref names[place], LeadersOf(root)[place].Length);
            if (!budget.Spend()) break;
        }

        return cursor < (ulong)names.Length ? cursor : 0;
    }

    /// <inheritdoc/>
    protected override long RehearsedPiecesOf(nint root) => FirstPieceOf(root, Names);

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        TopKHead head = HeadOf(root);
        to.Unsigned((ulong)head.K);
        to.Unsigned((ulong)head.Width);
        to.Unsigned((ulong)head.Depth);
        to.Double(head.Decay);
    }

    /// <inheritdoc/>
    protected override void SavePiece(nint root, int table, int offset, int length, ModuleWriter to)
    {
        if (table != Names)
        {
            SaveBytes(root, table, offset, length, to);
            return;
        }

        for (int place = offset / sizeof(nint); place < (offset + length) / sizeof(nint); place++)
        {
            to.Fragment(NameAt(root, place));
            to.String([0]);
        }
    }

    private static Span<Leader> LeadersOf(nint root) => MemoryMarshal.Cast<byte, Leader>(Raw(root, Heap));

    private static Span<nint> NamesOf(nint root) => MemoryMarshal.Cast<byte, nint>(Raw(root, Names));

    private static int IndexOf(TopKHead head, int row, ReadOnlySpan<byte> item) =>
        row * (int)head.Width + (int)(Murmur.Hash32(item, (uint)row) % (uint)head.Width);

    private static int PlaceOf(nint root, ReadOnlySpan<byte> item, uint print)
    {
        ReadOnlySpan<Leader> leaders = LeadersOf(root);
        int place = leaders.Length - 1;
        while (place >= 0 && (leaders[place].Print != print || !NameAt(root, place).SequenceEqual(item))) place--;
        return place;
    }

    // Returns the count that the item has in this counter afterwards.
    private uint Hit(nint root, ref Counter counter, uint print, uint increment)
    {
        while (counter.Count > 0 && counter.Print != print)
        {
            // Each unit of the increment is one trial. The failures before the next success have a geometric distribution.
            double chance = Math.Pow(HeadOf(root).Decay, counter.Count);
            double failures = Math.Floor(Math.Log(Draw(root, print)) / Math.Log(1 - chance));
            if (1 - chance == 1 || failures >= increment) return 0;
            increment -= (uint)failures;
            // The trial that empties the counter is the item's first count.
            if (--counter.Count > 0) increment--;
        }

        counter = new Counter(print, (uint)Math.Min((ulong)counter.Count + increment, uint.MaxValue));
        return counter.Count;
    }

    // A number above 0, up to 1.
    private double Draw(nint root, uint print)
    {
        ulong bits = Murmur.Hash64(default, (ulong)print << 32 | ChangeLeader(root, 0).Draws++);
        return ((bits >> 11) + 1) * (1.0 / (1UL << 53));
    }

    // As Redis: among equal counts, a leader sinks by one step. This decides which of them is expelled.
    private void Sink(nint root, int place)
    {
        Span<Leader> leaders = LeadersOf(root);
        for (bool isFirstStep = true; 2L * place + 1 < leaders.Length; isFirstStep = false)
        {
            int child = 2 * place + 1;
            if (child + 1 < leaders.Length && leaders[child + 1].Count < leaders[child].Count) child++;
            if (leaders[child].Count > leaders[place].Count || (leaders[child].Count == leaders[place].Count && !isFirstStep)) return;
            ref Leader upper = ref ChangeLeader(root, place), lower = ref ChangeLeader(root, child);
            (upper, lower) = (lower with { Draws = upper.Draws }, upper with { Draws = lower.Draws });
            Span<nint> names = NamesOf(root);
            (names[place], names[child]) = (names[child], names[place]);
            place = child;
        }
    }

    private ref Leader ChangeLeader(nint root, int place)
    {
        Change(root, Names, place * sizeof(nint), sizeof(nint));
        return ref MemoryMarshal.AsRef<Leader>(Change(root, Heap, place * sizeof(Leader), sizeof(Leader)));
    }

    private nint Copy(ReadOnlySpan<byte> item)
    {
        if (item.IsEmpty) return 0;
        nint block = Memory.Slabs.Allocate((nuint)item.Length);
        item.CopyTo(new Span<byte>((void*)block, item.Length));
        return block;
    }

    [StructLayout(LayoutKind.Sequential, Size = TopKHead.CounterBytes)]
    private record struct Counter(uint Print, uint Count);

    [StructLayout(LayoutKind.Explicit, Size = TopKHead.LeaderBytes)]
    private struct Leader
    {
        [FieldOffset(0)] public uint Print;
        [FieldOffset(4)] public int Length;
        [FieldOffset(16)] public uint Count;
        [FieldOffset(20)] public uint Draws;
    }
}

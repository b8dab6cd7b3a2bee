// A time series: samples in the order of their timestamps.
//
//   root ┬ B+tree: last timestamp → chunk: totals, up to 512 encoded samples
//        ├ tail: the newest 1 to 64 samples, plain
//        └ labels, the key of its source, its rules
//
// Appending writes 16 bytes to the tail. A full tail becomes a small chunk, and eight of these become one. Any other write replaces one
// chunk. The division into chunks follows from the writes alone, and saving and loading keep it. So a replica adds up the same totals in
// the same order as its primary, and their destinations are equal to the bit.
//
// Samples before Floor are beyond the retention. They are hidden at once, and freed chunk by chunk.
//
// Contract: a TimeSeries is valid as long as the root of its entry. Checked against a sorted list in TimeSeriesTests.
using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>What happens to a second sample with the same timestamp, with the numbers that files have.</summary>
public enum DuplicatePolicy : byte
{
    /// <summary>In series from older versions of Redis: the option of the server decides.</summary>
    None,
    Block, Last, First, Min, Max, Sum,
}

/// <summary>The options of a series. The size of chunks is only kept for Redis.</summary>
public readonly record struct SeriesSettings(
    long Retention, long IgnoredTime, double IgnoredChange, int ChunkBytes, DuplicatePolicy Duplicates, bool IsPlain);

/// <summary>A chunk or the tail, as TS.INFO DEBUG lists it.</summary>
public readonly record struct ChunkFacts(long FirstTime, long LastTime, int Count, int Bytes);

// What an append uses is in the first 96 bytes, which a pipeline fetches ahead.
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct SeriesRoot
{
    public CollectionHeader Header;
    public long Count;
    public long LastTime;
    public Sample* Tail;
    public ushort TailCount, TailRoom;

    /// <summary>The number of the label index that has these labels under the present key; 0 if none has.</summary>
    public int IndexedBy;
    public SeriesSettings Settings;
    public OwnedBytes Rules, Source, Labels;
    public long Revision;
    public IdTree Chunks;
}

/// <summary>Reads a time series. <see cref="SeriesStore"/> and <see cref="SampleWriter"/> change it.</summary>
public readonly unsafe struct TimeSeries(nint root)
{
    public const int MaxRules = 256, MaxLabels = 1024, MaxLabelBytes = 1024 * 1024;

    public ref readonly SeriesSettings Settings => ref Root->Settings;

    public bool IsEmpty => Root->TailCount == 0;

    /// <summary>The number of samples in memory, including hidden ones.</summary>
    public long StoredCount => Root->Count;

    /// <summary>The newest timestamp; -1 without samples.</summary>
    public long LastTime => Root->LastTime;

    public Sample? Newest => IsEmpty ? null : Tail[^1];

    /// <summary>Begins to fetch the memory that the next sample goes to.</summary>
    public void PrefetchEnd() => Bucket.Prefetch((nint)(Root->Tail + Root->TailCount));

    /// <summary>The oldest timestamp within the retention.</summary>
    public long Floor => Settings.Retention == 0 ? 0 : Math.Max(0, LastTime - Settings.Retention);

    /// <summary>Unique on this node. It changes whenever samples are changed or freed, but not when they are appended.</summary>
    public long Revision => Root->Revision;

    /// <summary>Names and values in turn, as <see cref="ElementReader.Bytes"/> reads them.</summary>
    public ReadOnlySpan<byte> Labels => Root->Labels.Bytes;

    public bool HasSource => Root->Source.Exists;

    public ReadOnlySpan<byte> Source => Root->Source.Bytes;

    public bool HasRules => Root->Rules.Exists;

    /// <summary>The rules, which may be changed within an edit.</summary>
    public Span<CompactionRule> Rules => MemoryMarshal.Cast<byte, CompactionRule>(Root->Rules.Bytes);

    /// <summary>The number of chunks, with the tail.</summary>
    public long ChunkCount => Root->Chunks.Count + 1;

    internal SeriesRoot* Root => (SeriesRoot*)root;

    internal Span<Sample> Tail => new(Root->Tail, Root->TailCount);

    /// <summary>The index of the rule with a destination, or -1.</summary>
    public int RuleFor(ReadOnlySpan<byte> destination)
    {
        Span<CompactionRule> rules = Rules;
        for (int i = 0; i < rules.Length; i++)
            if (rules[i].Destination.SequenceEqual(destination)) return i;
        return -1;
    }

    public List<ChunkFacts> ListChunks()
    {
        List<ChunkFacts> all = [];
        for (IdPosition at = IdTrees.First(Root->Chunks); at.Found; at = at.Next)
        {
            SampleChunk* chunk = SampleChunk.At(at);
            all.Add(new ChunkFacts(chunk->First.Time, SampleChunk.LastTimeAt(at), chunk->Count, chunk->Bytes));
        }

        all.Add(new ChunkFacts(IsEmpty ? -1 : Tail[0].Time, LastTime, Root->TailCount, Root->TailRoom * Sample.Bytes));
        return all;
    }

    /// <summary>The first chunk that ends at or after a timestamp.</summary>
    internal IdPosition ChunkFrom(long time) => IdTrees.AtOrAfter(Root->Chunks, SampleChunk.KeyOf(time));
}

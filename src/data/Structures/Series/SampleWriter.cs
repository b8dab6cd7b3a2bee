using System;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>Adds and removes the samples of time series, within an edit.</summary>
public sealed unsafe class SampleWriter(CollectionMemory memory)
{
    private const int MaxTail = 64, MaxChunk = SampleCodec.MaxSamples, ExpiredChunksAtOnce = 256;

    private readonly IdTrees _trees = new(memory);
    private long _lastRevision;

    private Sample[] Scratch => field ??= new Sample[MaxChunk + 1];

    /// <summary>Adds a sample that is newer than all others.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Append(TimeSeries series, Sample sample)
    {
        SeriesRoot* root = series.Root;
        if (root->TailCount == root->TailRoom) MakeRoom(series);
        root->Tail[root->TailCount++] = sample;
        root->LastTime = sample.Time;
        root->Count++;
    }

    /// <summary>Adds a sample, or replaces the one with its timestamp.</summary>
    public void Put(TimeSeries series, Sample sample)
    {
        if (double.IsNaN(sample.Value)) sample = sample with { Value = Sample.NaN };
        if (sample.Time > series.LastTime)
        {
            Append(series, sample);
            return;
        }

        Revise(series);
        IdPosition at = PieceFor(series, sample.Time);
        int count = at.Found ? TakeChunk(series, at).Length : CopyTail(series, 0).Length;
        int index = Sample.CountUpTo(Scratch.AsSpan(0, count), sample.Time - 1);
        if (index == count || Scratch[index].Time != sample.Time) Array.Copy(Scratch, index, Scratch, index + 1, count++ - index);
        Scratch[index] = sample;
        Span<Sample> samples = Scratch.AsSpan(0, count);
        if (at.Found)
        {
            // Filling a gap from either end leaves full chunks.
            int split = count <= MaxChunk ? 0 : index == 0 ? 1 : count / 2;
            AddChunk(series, samples[..split]);
            AddChunk(series, samples[split..]);
            return;
        }

        Sample newest = samples[^1];
        SetTail(series, samples[..^1]);
        Append(series, newest);
    }

    /// <summary>Removes the samples from one timestamp to another, both included. Returns their number.</summary>
    public long Remove(TimeSeries series, long from, long to)
    {
        // The floor sinks with the newest sample, and what was hidden must not return.
        DropHidden(series);
        return from > to ? 0 : Cut(series, from, to);
    }

    /// <summary>Frees all samples that are beyond the retention.</summary>
    internal void DropHidden(TimeSeries series)
    {
        if (series.Floor > 0) Cut(series, 0, series.Floor - 1);
    }

    internal void Revise(TimeSeries series) => series.Root->Revision = ++_lastRevision;

    /// <summary>Adds a chunk, unless there are no samples. No other chunk has a timestamp between theirs.</summary>
    internal void AddChunk(TimeSeries series, ReadOnlySpan<Sample> samples)
    {
        if (samples.IsEmpty) return;
        IdPosition at = _trees.Insert(ref series.Root->Chunks, SampleChunk.KeyOf(samples[^1].Time), out bool existed);
        Invariant.That(!existed);
        SampleChunk.At(at) = SampleChunk.Create(memory, samples, series.Settings.IsPlain);
        series.Root->Count += samples.Length;
        memory.Steps += samples.Length;
    }

    /// <summary>Gives a series without a tail its newest samples, at most a chunk of them.</summary>
    internal void SetEnd(TimeSeries series, ReadOnlySpan<Sample> samples)
    {
        int encoded = samples.Length <= MaxTail ? 0 : samples.Length - 1;
        AddChunk(series, samples[..encoded]);
        SetTail(series, samples[encoded..]);
    }

    // The chunk that takes an older sample; no position stands for the tail. In the gap before a full chunk, it is the one before that.
    private static IdPosition PieceFor(TimeSeries series, long time)
    {
        IdPosition at = time >= series.Tail[0].Time ? default : series.ChunkFrom(time);
        if (!at.Found || SampleChunk.At(at)->Count < MaxChunk || SampleChunk.At(at)->First.Time <= time) return at;
        return at.Previous is { Found: true } earlier && SampleChunk.At(earlier)->Count < MaxChunk ? earlier : at;
    }

    private void ResizeTail(SeriesRoot* root, int room)
    {
        nuint old = (nuint)(root->TailRoom * Sample.Bytes), bytes = (nuint)(room * Sample.Bytes);
        root->Tail = (Sample*)(old == 0 ? memory.Slabs.Allocate(bytes) : memory.Slabs.Reallocate((nint)root->Tail, old, bytes));
        root->TailRoom = (ushort)room;
    }

    private void MakeRoom(TimeSeries series)
    {
        const int Step = 16;
        SeriesRoot* root = series.Root;
        if (root->TailCount < MaxTail)
        {
            ResizeTail(root, Math.Min(MaxTail, root->TailRoom + Math.Clamp((int)root->TailRoom, 1, Step)));
            return;
        }

        // Counted in chunks: a copy of the series has other leaves, and must keep the same chunks.
        for (int left = ExpiredChunksAtOnce; left > 0 && IdTrees.First(root->Chunks) is { Found: true } oldest;)
        {
            if (SampleChunk.LastTimeAt(oldest) >= series.Floor) break;
            left -= FreeChunks(series, oldest, series.Floor - 1, left);
            Revise(series);
        }

        AddChunk(series, CopyTail(series, TakeSmallChunks(series)));
        SetTail(series, []);
    }

    // Moves the last chunks to the scratch buffer, if they and the tail make a chunk without room for another tail. Returns the number of
    // their samples. So a sample is encoded twice, and not again with each later tail.
    private int TakeSmallChunks(TimeSeries series)
    {
        int count = 0;
        IdPosition at = IdTrees.Last(series.Root->Chunks);
        for (; at.Found && count + SampleChunk.At(at)->Count + MaxTail <= MaxChunk; at = at.Previous) count += SampleChunk.At(at)->Count;
        if (count + 2 * MaxTail <= MaxChunk) return 0;
        for (int left = count; left > 0;)
        {
            at = IdTrees.Last(series.Root->Chunks);
            left -= SampleChunk.At(at)->Count;
            TakeChunk(series, at, left);
        }

        return count;
    }

    private long Cut(TimeSeries series, long from, long to)
    {
        long before = series.StoredCount;
        while (series.ChunkFrom(from) is { Found: true } at && SampleChunk.At(at)->First.Time <= to)
        {
            long last = SampleChunk.LastTimeAt(at);
            if (SampleChunk.At(at)->First.Time >= from && last <= to) FreeChunks(series, at, to);
            else AddChunk(series, Without(TakeChunk(series, at), from, to));
            if (last >= to) break;
        }

        SetTail(series, Without(CopyTail(series, 0), from, to));
        if (series.IsEmpty && IdTrees.Last(series.Root->Chunks) is { Found: true } newest) SetEnd(series, TakeChunk(series, newest));
        if (series.StoredCount != before) Revise(series);
        return before - series.StoredCount;
    }

    private static Span<Sample> Without(Span<Sample> samples, long from, long to)
    {
        int start = Sample.CountUpTo(samples, from - 1), end = Sample.CountUpTo(samples, to);
        samples[end..].CopyTo(samples[start..]);
        return samples[..^(end - start)];
    }

    // Returns the scratch buffer up to the end of the copy.
    private Span<Sample> CopyTail(TimeSeries series, int at)
    {
        series.Tail.CopyTo(Scratch.AsSpan(at));
        return Scratch.AsSpan(0, at + series.Tail.Length);
    }

    private void SetTail(TimeSeries series, ReadOnlySpan<Sample> samples)
    {
        SeriesRoot* root = series.Root;
        if (samples.Length > root->TailRoom) ResizeTail(root, samples.Length);
        root->Count += samples.Length - root->TailCount;
        root->TailCount = (ushort)samples.Length;
        root->LastTime = samples.IsEmpty ? -1 : samples[^1].Time;
        samples.CopyTo(series.Tail);
    }

    private Span<Sample> TakeChunk(TimeSeries series, IdPosition at, int scratchStart = 0)
    {
        Span<Sample> samples = SampleChunk.Decode(SampleChunk.BlockOf(SampleChunk.At(at)), Scratch.AsSpan(scratchStart));
        FreeChunks(series, at, SampleChunk.LastTimeAt(at));
        return samples;
    }

    // Frees a chunk, and the later ones in its leaf of the tree that end at or before a timestamp. Returns their number.
    private int FreeChunks(TimeSeries series, IdPosition first, long until, int most = int.MaxValue)
    {
        int count = 0;
        for (IdPosition at = first; count < most && at.Leaf == first.Leaf && SampleChunk.LastTimeAt(at) <= until; at = at.Next, count++)
        {
            SampleChunk* chunk = SampleChunk.At(at);
            memory.BeforeChange((nint)chunk);
            series.Root->Count -= chunk->Count;
            memory.Slabs.Free((nint)chunk, chunk->Bytes);
        }

        _trees.RemoveInLeaf(ref series.Root->Chunks, first, count);
        return count;
    }
}

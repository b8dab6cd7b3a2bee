using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// Saves a series in the format that <see cref="SeriesReader"/> describes, while commands change it. Head and tail are copied at the
/// start. A chunk that is freed before its turn is kept in its own encoding, and newer chunks are known by their mark.
/// </summary>
internal sealed unsafe class SeriesCapture : NodeCapture
{
    // A constant takes two bits a sample, so bytes alone do not bound the work.
    private const int MaxChunksAtOnce = 128;

    private readonly TimeSeries _series;
    private readonly ElementBuffer _head = new();
    private readonly Sample[] _tail;
    private readonly PriorityQueue<byte[], long> _taken = new();
    private long _takenBytes;
    private long _untouchedCount;
    private long _from;

    public SeriesCapture(TimeSeries series)
    {
        (_series, _tail, _untouchedCount) = (series, series.Tail.ToArray(), series.Root->Chunks.Count);
        WriteHead(new ModuleWriter(_head), series);
    }

    public override long HeldBytes => _takenBytes;

    /// <summary>For a series that does not change: adds the items from a timestamp on. Returns the next one, or 0 at the end.</summary>
    public static long CopyPage(TimeSeries series, long from, ElementBuffer into, int targetBytes)
    {
        var to = new ModuleWriter(into);
        int start = into.Length, count = 0;
        if (from == 0) WriteHead(to, series);
        for (IdPosition at = series.ChunkFrom(from); at.Found; at = at.Next)
        {
            WriteChunk(to, series, SampleChunk.BlockOf(SampleChunk.At(at)));
            if (into.Length - start >= targetBytes || ++count == MaxChunksAtOnce) return SampleChunk.LastTimeAt(at) + 1;
        }

        WriteSamples(to, series, series.Tail);
        return 0;
    }

    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        var to = new ModuleWriter(into);
        int start = into.Length;
        into.AddRaw(_head.Bytes);
        _head.Clear();
        for (int count = 1; _untouchedCount + _taken.Count > 0; count++)
        {
            SampleChunk* next = _untouchedCount > 0 ? NextUntouched() : null;
            if (_taken.TryPeek(out byte[]? block, out long time) && (next is null || time < next->First.Time))
            {
                WriteChunk(to, _series, block);
                _takenBytes -= _taken.Dequeue().Length;
            }
            else
            {
                WriteChunk(to, _series, Touch(next));
            }

            if (into.Length - start >= targetBytes || count == MaxChunksAtOnce) return false;
        }

        WriteSamples(to, _series, _tail);
        return true;
    }

    public override void Take(nint node)
    {
        var chunk = (SampleChunk*)node;
        _taken.Enqueue(Touch(chunk).ToArray(), chunk->First.Time);
        _takenBytes += chunk->Bytes;
    }

    public override void Dispose() => _head.Dispose();

    private SampleChunk* NextUntouched()
    {
        IdPosition at = _series.ChunkFrom(_from);
        while (SampleChunk.At(at)->Mark == _series.Root->Header.Mark) at = at.Next;
        _from = SampleChunk.LastTimeAt(at);
        return SampleChunk.At(at);
    }

    private ReadOnlySpan<byte> Touch(SampleChunk* chunk)
    {
        chunk->Mark = _series.Root->Header.Mark;
        _untouchedCount--;
        return SampleChunk.BlockOf(chunk);
    }

    private static void WriteHead(ModuleWriter to, TimeSeries series)
    {
        SeriesSettings settings = series.Settings;
        Sample newest = series.Newest.GetValueOrDefault();
        to.Unsigned((ulong)settings.Retention);
        to.Unsigned((ulong)settings.ChunkBytes);
        to.Unsigned(settings.IsPlain ? SeriesReader.PlainFlag : SeriesReader.CompressedFlag);
        to.Unsigned((ulong)newest.Time);
        to.Double(newest.Value);
        to.Unsigned((ulong)series.StoredCount);
        to.Unsigned((ulong)settings.Duplicates);
        to.Unsigned(series.HasSource ? 1UL : 0);
        if (series.HasSource) to.String(series.Source);
        to.Unsigned((ulong)settings.IgnoredTime);
        to.Double(settings.IgnoredChange);
        to.Unsigned((ulong)LabelReader.CountOf(series.Labels));
        for (var labels = new ElementReader(series.Labels); !labels.IsAtEnd;) to.String(labels.Bytes());
        to.Unsigned((ulong)series.Rules.Length);
        foreach (ref CompactionRule rule in series.Rules) SavedRule.Write(to, rule);
        to.Unsigned((ulong)series.ChunkCount);
    }

    [SkipLocalsInit]
    private static void WriteChunk(ModuleWriter to, TimeSeries series, ReadOnlySpan<byte> block) =>
        WriteSamples(to, series, SampleChunk.Decode(block, stackalloc Sample[SampleCodec.MaxSamples]));

    private static void WriteSamples(ModuleWriter to, TimeSeries series, ReadOnlySpan<Sample> samples)
    {
        if (!series.Settings.IsPlain)
        {
            GorillaChunk.Write(to, samples);
            return;
        }

        // Redis expects room in the chunk of an empty series.
        ReadOnlySpan<Sample> room = samples.IsEmpty ? [default] : samples;
        to.Unsigned((ulong)room[0].Time);
        to.Unsigned((ulong)samples.Length);
        to.Unsigned((ulong)room.Length * Sample.Bytes);
        to.String(MemoryMarshal.AsBytes(room));
    }
}

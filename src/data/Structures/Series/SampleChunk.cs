using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// A block with up to 512 consecutive samples: this header, then the samples, encoded (<see cref="SampleCodec"/>) or plain. It never
/// changes; a write replaces it. Its last timestamp is its key in the tree of the series.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct SampleChunk
{
    public byte Mark;
    public bool IsPlain;
    public ushort Count, NaNs, Bytes;
    public Sample First;
    public double LastValue, Sum, Squares, Min, Max, Area;

    public static ref SampleChunk* At(IdPosition position) => ref *(SampleChunk**)position.Value;

    public static StreamId KeyOf(long lastTime) => new((ulong)lastTime, 0);

    public static long LastTimeAt(IdPosition position) => (long)position.Id.Ms;

    public static ReadOnlySpan<byte> BlockOf(SampleChunk* chunk) => new(chunk, chunk->Bytes);

    [SkipLocalsInit]
    public static SampleChunk* Create(CollectionMemory memory, ReadOnlySpan<Sample> samples, bool isPlain)
    {
        Span<byte> room = stackalloc byte[SampleCodec.MaxBytes];
        ReadOnlySpan<byte> body = isPlain ? MemoryMarshal.AsBytes(samples) : room[..SampleCodec.Encode(samples, room)];
        int bytes = sizeof(SampleChunk) + body.Length;
        var chunk = (SampleChunk*)memory.Slabs.Allocate((nuint)bytes);
        var totals = Totals.Of(samples);
        Moments values = totals.Values;
        (chunk->Mark, chunk->IsPlain, chunk->Bytes) = (memory.Mark, isPlain, (ushort)bytes);
        (chunk->Count, chunk->NaNs) = ((ushort)samples.Length, (ushort)values.NaNs);
        (chunk->First, chunk->LastValue, chunk->Area) = (samples[0], samples[^1].Value, totals.Area);
        (chunk->Sum, chunk->Squares, chunk->Min, chunk->Max) = (values.Sum, values.Squares, values.Min, values.Max);
        body.CopyTo(new Span<byte>(chunk + 1, body.Length));
        return chunk;
    }

    /// <summary>Decodes a chunk, or a copy of its block.</summary>
    public static Span<Sample> Decode(ReadOnlySpan<byte> block, Span<Sample> room)
    {
        ref readonly SampleChunk chunk = ref MemoryMarshal.AsRef<SampleChunk>(block);
        Span<Sample> samples = room[..chunk.Count];
        if (chunk.IsPlain) block[sizeof(SampleChunk)..].CopyTo(MemoryMarshal.AsBytes(samples));
        else SampleCodec.Decode(block[sizeof(SampleChunk)..], chunk.First.Time, samples);
        return samples;
    }

    /// <summary>Whether the header says where the line through its numbers begins and ends, or that there are none.</summary>
    public readonly bool HasTotals => NaNs == Count || !(double.IsNaN(First.Value) || double.IsNaN(LastValue));

    public readonly Totals TotalsUntil(long lastTime) => new()
    {
        Values = new Moments { Count = Count - NaNs, NaNs = NaNs, Sum = Sum, Squares = Squares, Min = Min, Max = Max },
        First = First,
        Last = new Sample(lastTime, LastValue),
        Area = Area,
    };
}

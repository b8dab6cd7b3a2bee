using System;
using System.Runtime.InteropServices;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>Operations on whole sets of slots, 64 slots at a time.</summary>
internal static class SlotSets
{
    private const int Words = SlotSet.Bytes / sizeof(ulong);

    public static SlotSet Of(ReadOnlySpan<byte> bits)
    {
        var slots = new SlotSet();
        slots.Set(bits);
        return slots;
    }

    public static SlotSet All()
    {
        Span<byte> bits = stackalloc byte[SlotSet.Bytes];
        bits.Fill(byte.MaxValue);
        return Of(bits);
    }

    public static SlotSet Common(SlotSet one, SlotSet other)
    {
        Span<ulong> result = stackalloc ulong[Words];
        ReadOnlySpan<ulong> a = WordsOf(one), b = WordsOf(other);
        for (int i = 0; i < Words; i++) result[i] = a[i] & b[i];
        return Of(MemoryMarshal.AsBytes(result));
    }

    /// <summary>Adds slots that a set lacks, or removes slots that it has.</summary>
    public static void Toggle(SlotSet set, SlotSet slots)
    {
        Span<ulong> result = stackalloc ulong[Words];
        ReadOnlySpan<ulong> a = WordsOf(set), b = WordsOf(slots);
        for (int i = 0; i < Words; i++) result[i] = a[i] ^ b[i];
        set.Set(MemoryMarshal.AsBytes(result));
    }

    private static ReadOnlySpan<ulong> WordsOf(SlotSet slots) => MemoryMarshal.Cast<byte, ulong>(slots.Bits);
}

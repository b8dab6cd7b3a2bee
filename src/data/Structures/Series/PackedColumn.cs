// A row of 64-bit integers, packed in groups of 64. Each group takes the shortest of these forms:
//
//   form      2 bits, base      then                             suits
//   Even      the step          nothing; it ends the column      regular timestamps, a constant
//   Steps     the least step    width, step - base for each      counters, gauges, timestamps with jitter
//   Offsets   least - previous  width, number - least for each   noise
//   Sparse    the usual step    width, a mask, the other steps   gaps, values that seldom change
//
// A step is the difference to the number before. All arithmetic wraps around, so any numbers come back as they were.
using System;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

internal static class PackedColumn
{
    private const int GroupSize = 64, FormBits = 2, WidthBits = 7;

    private enum Form : byte
    {
        Even, Steps, Offsets, Sparse,
    }

    /// <summary>Writes all numbers but the first, which the caller keeps.</summary>
    public static void Write(ref BitWriter to, scoped ReadOnlySpan<long> numbers)
    {
        if (numbers.Length < 2) return;
        long lastStep = numbers[^1] - numbers[^2];
        int evenFrom = numbers.Length - 1, at = 1;
        while (evenFrom > 1 && numbers[evenFrom - 1] - numbers[evenFrom - 2] == lastStep) evenFrom--;
        for (; at < evenFrom; at += GroupSize) WriteGroup(ref to, numbers[at..Math.Min(numbers.Length, at + GroupSize)], numbers[at - 1]);
        if (at < numbers.Length) WriteHead(ref to, Form.Even, lastStep);
    }

    /// <summary>Reads all numbers but the first, which the caller has set.</summary>
    public static void Read(ref BitReader from, scoped Span<long> numbers)
    {
        for (int at = 1; at < numbers.Length; at += GroupSize)
        {
            var form = (Form)from.Read(FormBits);
            long origin = ReadSigned(ref from), previous = numbers[at - 1];
            if (form == Form.Even)
            {
                foreach (ref long number in numbers[at..]) number = previous += origin;
                return;
            }

            from.Position = ReadGroup(from, numbers[at..Math.Min(numbers.Length, at + GroupSize)], form, origin, previous);
        }
    }

    public static void WriteSigned(ref BitWriter to, long number)
    {
        int width = WidthOf(ZigZag(number));
        to.Write((ulong)width, WidthBits);
        to.Write(ZigZag(number), width);
    }

    public static long ReadSigned(ref BitReader from) => FromZigZag(from.Read((int)from.Read(WidthBits)));

    [SkipLocalsInit]
    private static void WriteGroup(ref BitWriter to, scoped ReadOnlySpan<long> group, long previous)
    {
        Span<long> steps = (stackalloc long[GroupSize])[..group.Length];
        steps[0] = group[0] - previous;
        for (int i = 1; i < group.Length; i++) steps[i] = group[i] - group[i - 1];
        (long leastStep, int stepWidth) = FrameOf(steps);
        (long least, int offsetWidth) = FrameOf(group);
        if (TryWriteSparse(ref to, steps, Math.Min(stepWidth, offsetWidth) * group.Length)) return;
        bool hasSteps = stepWidth <= offsetWidth;
        WriteHead(ref to, hasSteps ? Form.Steps : Form.Offsets, hasSteps ? leastStep : least - previous);
        (long origin, int width) = hasSteps ? (leastStep, stepWidth) : (least, offsetWidth);
        // A copy stays in registers.
        BitWriter bits = to;
        bits.Write((ulong)width, WidthBits);
        foreach (long number in hasSteps ? steps : group) bits.Write((ulong)(number - origin), width);
        to = bits;
    }

    private static bool TryWriteSparse(ref BitWriter to, scoped ReadOnlySpan<long> steps, int denseBits)
    {
        if (denseBits <= steps.Length) return false;
        int repeated = 2;
        while (repeated < steps.Length && (steps[repeated] != steps[repeated - 1] || steps[repeated] != steps[repeated - 2])) repeated++;
        if (repeated >= steps.Length) return false;
        long usual = steps[repeated];
        ulong mask = 0, all = 0;
        for (int i = 0; i < steps.Length; i++)
        {
            mask |= (steps[i] == usual ? 0UL : 1UL) << i;
            all |= ZigZag(steps[i] - usual);
        }

        int width = WidthOf(all);
        if (steps.Length + BitOperations.PopCount(mask) * width >= denseBits) return false;
        WriteHead(ref to, Form.Sparse, usual);
        to.Write((ulong)width, WidthBits);
        to.Write(mask, steps.Length);
        for (; mask != 0; mask &= mask - 1) to.Write(ZigZag(steps[BitOperations.TrailingZeroCount(mask)] - usual), width);
        return true;
    }

    // Returns the position after the group.
    private static int ReadGroup(BitReader from, Span<long> group, Form form, long origin, long previous)
    {
        int width = (int)from.Read(WidthBits);
        if (form == Form.Steps)
        {
            foreach (ref long number in group) number = previous += origin + (long)from.Read(width);
        }
        else if (form == Form.Offsets)
        {
            foreach (ref long number in group) number = previous + origin + (long)from.Read(width);
        }
        else
        {
            ulong mask = from.Read(group.Length);
            for (int i = 0; i < group.Length; i++)
                group[i] = previous += origin + ((mask >> i & 1) == 0 ? 0 : FromZigZag(from.Read(width)));
        }

        return from.Position;
    }

    private static void WriteHead(ref BitWriter to, Form form, long origin)
    {
        to.Write((ulong)form, FormBits);
        WriteSigned(ref to, origin);
    }

    private static (long Least, int Width) FrameOf(ReadOnlySpan<long> numbers)
    {
        Vector<long> lows = new(numbers[0]), highs = lows;
        for (; numbers.Length >= Vector<long>.Count; numbers = numbers[Vector<long>.Count..])
        {
            var next = new Vector<long>(numbers);
            (lows, highs) = (Vector.Min(lows, next), Vector.Max(highs, next));
        }

        long least = lows[0], greatest = highs[0];
        for (int i = 1; i < Vector<long>.Count; i++) (least, greatest) = (Math.Min(least, lows[i]), Math.Max(greatest, highs[i]));
        foreach (long number in numbers) (least, greatest) = (Math.Min(least, number), Math.Max(greatest, number));
        return (least, WidthOf((ulong)(greatest - least)));
    }

    private static int WidthOf(ulong number) => 64 - BitOperations.LeadingZeroCount(number);

    private static ulong ZigZag(long number) => (ulong)(number << 1 ^ number >> 63);

    private static long FromZigZag(ulong number) => (long)(number >> 1) ^ -(long)(number & 1);
}

using System;
using System.Runtime.InteropServices;

namespace Hexad.Fuzz;

/// <summary>
/// Judges whether an input takes too long. How fast the machine is and how busy is not the input's fault, so nothing is compared with a
/// fixed time: an input that takes long is compared with a yardstick, which is run right after it and does what the most expensive
/// ordinary command does that a short input can ask for (LCS of two strings of 11 KB). Both are measured in processor time, read by
/// <paramref name="processorMs"/>.
/// </summary>
internal sealed unsafe class Slowness(Func<double>? processorMs = null, Action? yardstick = null)
{
    /// <summary>How many times longer than the yardstick an input may take: some inputs run several such commands.</summary>
    public const int MostYardsticks = 10;

    // Less than this is not worth a comparison.
    private const double MinMs = 500;
    private const int YardstickLength = 11 * 1024;

    private readonly Func<double> _processorMs = processorMs ?? (static () => Environment.CpuUsage.TotalTime.TotalMilliseconds);
    private readonly Action _yardstick = yardstick ?? FillTable;

    /// <summary>
    /// Runs an input; what is wrong if it is slow, else null. A slow one runs a second time: a pause of the machine does not come twice.
    /// </summary>
    public string? Judge(Action input)
    {
        double tookMs = Measure(input);
        if (tookMs < MinMs) return null;
        double limitMs = MostYardsticks * Measure(_yardstick);
        if (tookMs <= limitMs) return null;
        tookMs = Math.Min(tookMs, Measure(input));
        return tookMs <= limitMs ? null : $"took {tookMs:F0} ms, where at most {limitMs:F0} ms are expected on this machine now";
    }

    private double Measure(Action work)
    {
        double before = _processorMs();
        work();
        return _processorMs() - before;
    }

    /// <summary>Fills a table of fresh memory, each cell from its neighbours.</summary>
    private static void FillTable()
    {
        int* table = (int*)NativeMemory.Alloc((nuint)YardstickLength * YardstickLength, sizeof(int));
        new Span<int>(table, YardstickLength).Clear();
        for (int row = 1; row < YardstickLength; row++)
        {
            int* above = table + (long)(row - 1) * YardstickLength, cells = above + YardstickLength;
            cells[0] = row;
            for (int i = 1; i < YardstickLength; i++) cells[i] = Math.Max(above[i], cells[i - 1]) + ((row ^ i) & 1);
        }

        NativeMemory.Free(table);
    }
}

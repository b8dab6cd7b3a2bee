using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Engine.Tests.Growth;

namespace Hexad.Bench.Growth;

/// <summary>
/// Compares each command of a type on a value that has always been small and on one that was large, on the same node. Each type has a
/// database, and all take each step together, since they share buffers. The cost of a command is what INFO commandstats reports, in the
/// cheapest of several batches, so that other processes do not count.
/// </summary>
internal sealed class ShrunkValueRun(Connection connection, string type, int database)
{
    private const int ElementBytes = 100, VectorElementBytes = 8, Batches = 5, RoundsPerBatch = 40;
    private const double AllowedGrowth = 4, NoiseUs = 3;

    private readonly (string Type, string Filter, string Shrink, string Round) _calls = ShrunkCalls.All.Single(row => row.Type == type);
    private readonly LargeValues _values = new("k", type == "vectorset" ? VectorElementBytes : ElementBytes);
    private Dictionary<string, double> _small = [];
    private long _count;
    private long _round = 10_000_000;

    private int BytesPerElement => type == "vectorset" ? _values.VectorBytes : ElementBytes;

    /// <summary>Measures the commands on a small value.</summary>
    public void MeasureSmall()
    {
        Build(ShrunkCalls.Left);
        // The first costs may include compiling the code.
        Costs();
        _small = Costs();
    }

    /// <summary>Builds a large value, and shrinks it.</summary>
    public void GrowAndShrink(long bytes)
    {
        _count = bytes / BytesPerElement;
        Build(_count);
        connection.Run(Expand(_calls.Shrink, _count));
    }

    /// <summary>Prints one line for the type, and one for each command that has become slower. Returns whether there is none.</summary>
    public bool Compare()
    {
        connection.Run($"SELECT {database}");
        Dictionary<string, double> small = _small, shrunk = Costs();
        string[] commands = [.. connection.Run("COMMAND LIST FILTERBY " + _calls.Filter).Elements.Select(static name => name.Text)
            .Where(static name => !name.EndsWith("|help", StringComparison.Ordinal))];
        string[] missing = [.. commands.Where(name => !small.Keys.Any(ran => ran == name || ran.Split('|')[0] == name))];
        if (missing.Length > 0) throw new InvalidOperationException($"No round has these commands: {string.Join(' ', missing)}");
        string[] slower = [.. commands.Where(name => small.ContainsKey(name) && shrunk[name] > AllowedGrowth * small[name] + NoiseUs)];
        Console.WriteLine($"{type,-10} {_count,9} elements, then {ShrunkCalls.Left}: {slower.Length} of {commands.Length} commands slower");
        foreach (string name in slower) Console.WriteLine($"  {name,-22} {small[name],8:F1} µs, then {shrunk[name],8:F1} µs");
        return slower.Length == 0;
    }

    private void Build(long count)
    {
        connection.Run($"SELECT {database}");
        connection.Run("FLUSHDB");
        connection.Run(_values.Build(type, count * BytesPerElement));
        if (type == "stream") connection.Run("XREADGROUP GROUP g c COUNT 200 STREAMS k >");
    }

    private Dictionary<string, double> Costs()
    {
        var least = new Dictionary<string, double>();
        for (int batch = 0; batch < Batches; batch++)
        {
            connection.Run("CONFIG RESETSTAT");
            for (int i = 0; i < RoundsPerBatch; i++, _round++) connection.Run(Expand(_calls.Round, ShrunkCalls.Left));
            foreach (string[] line in connection.Run("INFO commandstats").Text.Split("cmdstat_").Skip(1).Select(static l => l.Split(':')))
            {
                double us = double.Parse(line[1].Split("usec_per_call=")[1].Split(',')[0], CultureInfo.InvariantCulture);
                least[line[0]] = Math.Min(us, least.GetValueOrDefault(line[0], us));
            }
        }

        return least;
    }

    // A call with $each is repeated for the number of each element that has to go.
    private IEnumerable<byte[][]> Expand(string calls, long count)
    {
        foreach (string call in calls.Split([';', '\n'], StringSplitOptions.TrimEntries))
        {
            long end = call.Contains("$each", StringComparison.Ordinal) ? count : ShrunkCalls.Left + 1;
            for (long each = ShrunkCalls.Left; each < end; each++)
            {
                string text = call.Replace("$half", $"{count / 2}").Replace("$rest", $"{count - ShrunkCalls.Left}")
                    .Replace("$each", $"{each}").Replace("$n", $"{_round}");
                yield return LargeValues.Call([.. text.Split(' ').Select(word => word == "$vector" ? _values.Vector(0) : (object)word)]);
            }
        }
    }
}

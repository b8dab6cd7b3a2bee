using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Life;

internal enum FlipOutcome
{
    /// <summary><c>status</c> says OK, and the service has set nothing aside.</summary>
    Harmless,

    /// <summary>The service has replaced the copy.</summary>
    Replaced,

    /// <summary>A command has named the file, and its advice has led to OK.</summary>
    Named,
    Failed,
}

/// <summary>Flips single bits in the files of simulated machines, and prints a tally. Each cluster has the next seed.</summary>
internal sealed class FlipTrial(TextWriter output, bool isVerbose = false, bool hasZeros = false)
{
    public const string Usage = "Usage: Hexad.Life bit-flips [--zeros] COUNT [SEED [--verbose]]";

    private const int FlipsPerCluster = 25;

    private readonly List<(string Kind, FlipOutcome Outcome)> _results = [];

    /// <summary>Returns the exit code.</summary>
    public static int Run(string[] arguments)
    {
        bool hasZeros = arguments is ["--zeros", ..];
        if (hasZeros) arguments = arguments[1..];
        bool isVerbose = arguments is [_, _, "--verbose"];
        if (!int.TryParse(arguments.FirstOrDefault(), out int count) || count <= 0 || (arguments.Length > 2 && !isVerbose)
            || !ulong.TryParse(arguments.ElementAtOrDefault(1) ?? "1", out ulong seed))
            throw new FormatException(Usage);
        return new FlipTrial(Console.Out, isVerbose, hasZeros).Play(count, seed) ? 0 : 1;
    }

    /// <summary>Whether no flip has failed.</summary>
    public bool Play(int count, ulong seed)
    {
        while (_results.Count < count) PlayCluster(seed++, Math.Min(FlipsPerCluster, count - _results.Count));

        FlipOutcome[] columns = Enum.GetValues<FlipOutcome>();
        void PrintRow(string name, Func<FlipOutcome, object> cell) =>
            output.WriteLine($"{name,-60}{string.Concat(columns.Select(outcome => $"{cell(outcome),10}"))}");

        PrintRow("File", static outcome => outcome);
        foreach (string kind in _results.Select(static result => result.Kind).Distinct().Order(StringComparer.Ordinal))
            PrintRow(kind, outcome => _results.Count(result => result == (kind, outcome)));
        PrintRow($"{count} flips", outcome => _results.Count(result => result.Outcome == outcome));
        return _results.TrueForAll(static result => result.Outcome != FlipOutcome.Failed);
    }

    private void PlayCluster(ulong seed, int count)
    {
        using var world = new VirtualWorld(seed, isVerbose ? output : null);
        var cluster = new FlippedCluster(world, new Dice(seed), isVerbose ? output : TextWriter.Null);
        int number = 1;
        try
        {
            world.Run(() =>
            {
                cluster.Form();
                if (hasZeros) cluster.Preallocate();
                for (; number <= count; number++)
                {
                    FlipOutcome outcome = cluster.FlipOne();
                    _results.Add((cluster.Flipped!.Kind + (cluster.WasPadded ? " with zeros" : ""), outcome));
                }
            });
        }
        catch (ViolationException violation)
        {
            _results.Add((cluster.Flipped?.Kind ?? "(the set-up)", FlipOutcome.Failed));
            string command = $"bit-flips {(hasZeros ? "--zeros " : "")}{number} {seed} --verbose";
            output.WriteLine($"FAILED: {cluster.Flipped?.Path}: {violation.Message}\n  To repeat it: {command}");
        }
    }
}

using System;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench;

/// <summary>One benchmark of the program.</summary>
/// <param name="Name">One or two words.</param>
/// <param name="Summary">What it measures, for the list of all.</param>
/// <param name="Help">Its options, each with its default, and what else a user must know. Other options are refused.</param>
/// <param name="Run">Measures and prints; returns whether the benchmark's checks have passed.</param>
internal sealed record Subcommand(string Name, string Summary, string Help, Func<GivenOptions, bool> Run)
{
    public string Usage => $"scripts/bench {Name}: {Summary}\n{string.Join('\n', Help.Split('\n').Select(static line => "    " + line))}";
}

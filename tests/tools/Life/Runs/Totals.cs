using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Life;

/// <summary>What many lives have reached, and what they have cost.</summary>
internal sealed class Totals(LifeKind[] kinds)
{
    /// <summary>From this many episodes of a kind on, its lives have to reach all that they count.</summary>
    /// <remarks>By then each operation has been drawn about ten times.</remarks>
    public const int EpisodesForCoverage = 1000;

    private readonly Dictionary<object, long> _counts = [];
    private readonly Dictionary<LifeKind, int> _episodes = [];
    private readonly Dictionary<(LifeKind, Phase), Cost> _costs = [];

    public int Episodes => _episodes.Values.Sum();

    private IEnumerable<LifeKind> Played => kinds.Distinct().Where(_episodes.ContainsKey);

    /// <summary>The count of an operation, a fault, an event or a known fault.</summary>
    public long this[object reached] => _counts.GetValueOrDefault(reached);

    public void Add(LifeKind kind, Story story)
    {
        _episodes[kind] = _episodes.GetValueOrDefault(kind) + story.Episodes;
        foreach ((object reached, long count) in story.Counts) _counts[reached] = this[reached] + count;
        foreach (Phase phase in Enum.GetValues<Phase>())
            _costs[(kind, phase)] = _costs.GetValueOrDefault((kind, phase)) + story.Costs[phase];
    }

    /// <summary>Why a run without violations fails all the same, or null.</summary>
    public string? WhyIncomplete()
    {
        string[] missing = [.. Played.Where(kind => _episodes[kind] >= EpisodesForCoverage)
            .SelectMany(static kind => CountedBy(kind).Concat(Enum.GetValues<LifeEvent>().Cast<object>()))
            .Where(each => this[each] == 0).Select(NameOf).Distinct()];
        return missing.Length == 0 ? null : $"{Episodes} episodes never reached: {string.Join(", ", missing)}";
    }

    public void WriteCounts(TextWriter output)
    {
        foreach (LifeKind kind in Played) Write($"{kind.Name} lives, {_episodes[kind]} episodes", CountedBy(kind));
        Write("clients", Enum.GetValues<LifeEvent>().Cast<object>());

        void Write(string title, IEnumerable<object> counted)
        {
            output.WriteLine(title);
            foreach (object[] row in counted.Chunk(3))
                output.WriteLine(string.Concat(row.Select(each => $"  {NameOf(each),-26}{(this[each] == 0 ? "never" : this[each]),8}")));
        }
    }

    public void WriteCosts(TextWriter output)
    {
        foreach (LifeKind kind in Played)
        {
            output.WriteLine($"{$"phases of {kind.Name} lives",-28}{"events",12}{"virtual s",12}{"s of CPU",12}");
            foreach (Phase phase in Enum.GetValues<Phase>())
            {
                Cost cost = _costs[(kind, phase)];
                output.WriteLine($"  {phase,-26}{cost.Events,12}{cost.VirtualMs / 1000,12}{cost.Cpu.TotalSeconds,12:F1}");
            }
        }
    }

    private static object[] CountedBy(LifeKind kind) =>
        [.. kind.Operations.Concat<Drawable>(kind.Faults).Where(static row => row.IsDrawn), .. kind.Events];

    private static string NameOf(object counted) => counted is Drawable row ? row.Name : $"{counted}";
}

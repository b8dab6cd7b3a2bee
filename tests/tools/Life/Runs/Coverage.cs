using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Life;

/// <summary>An operation with one fault or none, in one shape. An episode with three faults plays three combinations.</summary>
internal sealed class Combination(LifeKind kind, Shape shape, Operation operation, Fault? fault)
{
    public string Name { get; } = $"{kind.Name} {shape} {operation.Name} {fault?.Name ?? "none"}";

    public Shape Shape => shape;

    public Operation Operation => operation;

    public Fault? Fault => fault;

    public Features Needs => operation.Needs | (fault?.Needs ?? Features.None);

    public static IEnumerable<Combination> AllIn(LifeKind kind, Shape shape, PlannedEpisode episode) => episode.Faults
        .Select(static each => each.Fault).DefaultIfEmpty().Select(fault => new Combination(kind, shape, episode.Operation, fault));
}

/// <summary>
/// Counts how often each combination was played, and draws the least played. An episode counts from its draw on, so that lives which run
/// at the same time differ. The caller locks it.
/// </summary>
internal sealed class Coverage
{
    private readonly Dictionary<string, int> _played = [], _pending = [], _drawsOfOperations = [];

    /// <summary>Continues the counts of earlier runs, if the file exists. Each line has a count, a tab and a combination.</summary>
    /// <exception cref="FormatException">A line is wrong.</exception>
    public static Coverage Load(string? path)
    {
        var coverage = new Coverage();
        foreach (string line in File.Exists(path) ? File.ReadAllLines(path) : [])
        {
            if (line.Split('\t') is not [var number, var name] || !int.TryParse(number, out int count))
                throw new FormatException($"{path} has a line that is no count of a combination: {line}");
            coverage._played[name] = count;
        }

        return coverage;
    }

    public void Save(string path)
    {
        string temporary = $"{path}.{Environment.ProcessId}";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllLines(temporary, _played.Keys.Order(StringComparer.Ordinal).Select(name => $"{_played[name]}\t{name}"));
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>Among equals, it prefers the operation that this run has drawn least, so a short run has many different ones.</summary>
    public Combination LeastPlayed(IEnumerable<Combination> candidates, Dice dice) =>
        dice.Of<Combination>([.. candidates.GroupBy(Rank).MinBy(static equals => equals.Key)!]);

    public void Reserve(LifeKind kind, Shape shape, PlannedEpisode episode)
    {
        Add(_drawsOfOperations, episode.Operation.Name, 1);
        foreach (Combination combination in Combination.AllIn(kind, shape, episode)) Add(_pending, combination.Name, 1);
    }

    /// <summary>Ends the reservations of a life. The episodes after a failure were not played, and can be drawn again.</summary>
    public void Record(LifePlan plan, int playedEpisodes)
    {
        foreach ((int index, PlannedEpisode episode) in plan.Episodes.Index())
        {
            foreach (Combination combination in Combination.AllIn(plan.Kind, plan.Shape, episode))
            {
                Add(_pending, combination.Name, -1);
                if (index < playedEpisodes) Add(_played, combination.Name, 1);
            }
        }
    }

    public string Summary(Combination[] all)
    {
        int[] counts = Array.ConvertAll(all, combination => _played.GetValueOrDefault(combination.Name));
        return $"{counts.Count(static count => count > 0)} of {all.Length} combinations of operation, fault and shape, "
            + $"each {counts.Min()} to {counts.Max()} times";
    }

    private static void Add(Dictionary<string, int> counts, string name, int change) =>
        counts[name] = counts.GetValueOrDefault(name) + change;

    private (int, int) Rank(Combination combination) => (
        _played.GetValueOrDefault(combination.Name) + _pending.GetValueOrDefault(combination.Name),
        _drawsOfOperations.GetValueOrDefault(combination.Operation.Name));
}

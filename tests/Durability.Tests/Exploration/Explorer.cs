using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>Something that can happen next at one node. A random walk takes it with this weight.</summary>
internal readonly record struct Step<TWorld>(string Name, int Node, double Weight, Action<TWorld> Apply);

/// <summary>Nodes that run the real rules, with a model of their data, disks and messages.</summary>
internal interface IWorld<TWorld>
{
    /// <summary>The promise that has been broken; null if none.</summary>
    string? Violation { get; }

    void ListSteps(List<Step<TWorld>> steps);

    /// <summary>Draws the consequences of a step, and checks the promises.</summary>
    void Check();

    ulong Fingerprint();

    TWorld Copy();
}

/// <summary>What a search has found, with the steps that lead there.</summary>
internal sealed record Finding(string? Violation, long Count, string Trace = "");

/// <summary>Visits all states of a world, or walks through it at random.</summary>
internal static class Explorer
{
    /// <summary>The disk of node n takes its steps as node n + Disks, so that it can be slow alone.</summary>
    public const int Disks = 10;

    private const int WalkSteps = 200;
    private const int MaxNodes = 15;

    public static Finding All<TWorld>(TWorld first)
        where TWorld : IWorld<TWorld>
    {
        var seen = new HashSet<ulong> { first.Fingerprint() };
        var open = new Stack<(TWorld World, Path? Path)>([(first, null)]);
        var steps = new List<Step<TWorld>>();
        while (open.TryPop(out (TWorld World, Path? Path) state))
        {
            steps.Clear();
            state.World.ListSteps(steps);
            foreach (Step<TWorld> step in steps)
            {
                TWorld next = state.World.Copy();
                step.Apply(next);
                next.Check();
                if (next.Violation is not null) return Found(next.Violation, seen.Count, new Path(step.Name, step.Node, state.Path));
                if (seen.Add(next.Fingerprint())) open.Push((next, new Path(step.Name, step.Node, state.Path)));
            }
        }

        return new Finding(null, seen.Count);
    }

    /// <summary>Now and then some nodes become slow, as behind a partition.</summary>
    public static Finding Walk<TWorld>(TWorld first, long walks)
        where TWorld : IWorld<TWorld>
    {
        var random = new SeededRandom(1);
        var steps = new List<Step<TWorld>>();
        double[] speeds = new double[MaxNodes];
        for (long walk = 0; walk < walks; walk++)
        {
            TWorld world = first.Copy();
            Path? path = null;
            for (int i = 0; i < WalkSteps; i++)
            {
                if (i == 0 || random.Below(20) == 0)
                    for (int node = 0; node < MaxNodes; node++) speeds[node] = random.Below(3) == 0 ? 0.02 : 1;
                steps.Clear();
                world.ListSteps(steps);
                if (steps.Count == 0) break;
                double pick = random.Fraction() * steps.Sum(step => step.Weight * speeds[step.Node]);
                int at = 0;
                while (at < steps.Count - 1 && (pick -= steps[at].Weight * speeds[steps[at].Node]) > 0) at++;
                steps[at].Apply(world);
                world.Check();
                path = new Path(steps[at].Name, steps[at].Node, path);
                if (world.Violation is not null) return Found(world.Violation, walk + 1, path);
            }
        }

        return new Finding(null, walks);
    }

    /// <summary>Takes the steps of a trace, to search from a state that walks seldom reach.</summary>
    public static TWorld After<TWorld>(TWorld world, string trace)
        where TWorld : IWorld<TWorld>
    {
        foreach (string name in trace.Split(", "))
        {
            var steps = new List<Step<TWorld>>();
            world.ListSteps(steps);
            steps.First(step => $"{step.Node} {step.Name}" == name).Apply(world);
            world.Check();
        }

        return world;
    }

    private static Finding Found(string violation, long count, Path last)
    {
        var names = new Stack<string>();
        for (Path? path = last; path is not null; path = path.Before) names.Push($"{path.Node} {path.Name}");
        return new Finding(violation, count, string.Join(", ", names));
    }

    private sealed record Path(string Name, int Node, Path? Before);
}

// A manager keeps the lines of a goal and the states of machines that it does not know, but stops working. So a new kind of line, or a new
// state, may enter the goal only when all machines run the release that writes it, and no older machine may join afterwards.
//
// The gate compares stored texts, so it also covers what is added to ClusterGoal later. Encode has to leave a new line out while that
// has its default.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>Keeps out of the goal what some machine could not read.</summary>
public static class GoalGate
{
    /// <summary>Why a goal cannot replace the stored text; null if it can.</summary>
    /// <param name="stored">Null if there is none.</param>
    /// <param name="goal">The next goal.</param>
    /// <param name="observe">Returns the nodes that respond at some addresses. It is called only if their releases matter.</param>
    public static string? WhyRefused(string? stored, ClusterGoal goal, Func<string[], IReadOnlyList<ObservedNode>> observe)
    {
        string[] later = [.. LaterKinds(goal.Encode())];
        if (later.Length == 0) return null;
        bool addsKind = later.Except(LaterKinds(stored ?? "")).Any();
        IEnumerable<string> admitted = addsKind ? [] : ClusterGoal.Parse(stored)?.Addresses ?? [];
        string[] addresses = [.. goal.Machines.Where(static machine => machine.State != MachineState.Lost)
            .SelectMany(static machine => machine.Addresses).Except(admitted)];
        IReadOnlyList<ObservedNode> nodes = addresses.Length == 0 ? [] : observe(addresses);
        const string Need = $"This change needs Hexad {Versions.Hexad} on all machines";
        foreach (string address in addresses)
        {
            if (nodes.FirstOrDefault(node => node.Address == address) is not { } node)
                return $"{Need}, and {address} does not respond. Start it, or drain its machine as lost.";
            if (ReleaseOf(node.Version) < ReleaseOf(Versions.Hexad)) return $"{Need}, and {address} has {node.Version}. Upgrade it first.";
        }

        return null;
    }

    private static IEnumerable<string> LaterKinds(string text) => text.Split('\n').Select(LaterKindOf).OfType<string>();

    // Null for the basic lines, which need no check.
    private static string? LaterKindOf(string line) => line.Split(' ') switch
    {
        [""] or ["spares", "yes" or "no"] or ["slots-held", ""] => null,
        ["replicas" or "delay" or "paused" or "tool-pause" or "former-shards", var value] when IsNumber(value) => null,
        ["slots-held", .. var values] when values.All(IsNumber) => null,
        ["machine", _, "Joining" or "Active" or "Draining" or "Lost", ..] => null,
        ["machine", _, var state, ..] => $"machine {state}",
        var words => words[0],
    };

    private static bool IsNumber(string text) => InfoFields.NumberIn(text) is not null;

    private static Version ReleaseOf(string text) => Version.TryParse(text.Split('-', '+')[0], out Version? it) ? it : new Version();
}

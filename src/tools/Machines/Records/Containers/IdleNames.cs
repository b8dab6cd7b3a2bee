using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The names of the containers that were drained. They keep running, and must not join again until that is asked for.</summary>
internal static class IdleNames
{
    public const string Entry = ClusterGoal.Prefix + "idle-names";

    public static string[] In(string? text) => text?.Split(' ') ?? [];

    /// <summary>A name has no effect while a machine that stays has it, so it is set before a drain that may be refused.</summary>
    public static void Set(ClusterFacts facts, string[] names, bool areIdle) => facts.Update(Entry,
        text => Encode((areIdle ? In(text).Union(names) : In(text).Except(names)).TakeLast(ClusterGoal.MaxNodes)));

    private static string? Encode(IEnumerable<string> names) => string.Join(' ', names) is [_, ..] text ? text : null;
}

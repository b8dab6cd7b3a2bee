using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The only way by which a goal gets into the shared document, for commands and for the manager.</summary>
internal static class GoalAmendment
{
    /// <summary>Adds a goal to the values of an amendment, which must be conditional on the stored text.</summary>
    /// <returns>Null, or why the goal was not added.</returns>
    public static string? Add(Dictionary<string, string?> values, string? stored, ClusterGoal goal, Credentials credentials)
    {
        using var watch = new NodeWatch(() => credentials);
        string? refusal = goal.Fault ?? GoalGate.WhyRefused(stored, goal, addresses => watch.Survey(addresses).Listed);
        if (refusal is null) values[ClusterGoal.Entry] = goal.Encode();
        return refusal;
    }
}

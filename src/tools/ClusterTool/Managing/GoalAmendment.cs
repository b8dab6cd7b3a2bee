using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The only way by which a goal gets into the shared document, for commands and for the manager.</summary>
public static class GoalAmendment
{
    /// <summary>Adds a goal to the values of an amendment, which must be conditional on the stored text.</summary>
    /// <returns>Null, or why the goal was not added.</returns>
    public static string? Add(Dictionary<string, string?> values, string? stored, ClusterGoal goal, Credentials credentials)
    {
        using var watch = new NodeWatch(credentials);
        string? refusal = goal.Fault ?? GoalGate.WhyRefused(stored, goal, addresses => watch.Observe(addresses).Listed);
        if (refusal is null) values[ClusterGoal.Entry] = goal.Encode();
        return refusal;
    }

    /// <summary>Adds what voids a step that has not begun, and the status of a goal that no manager has seen.</summary>
    public static void VoidStep(Dictionary<string, string?> values, Dictionary<string, string> stored, long unixMs)
    {
        var former = ManagerStatus.Parse(stored.GetValueOrDefault(ManagerStatus.Entry));
        ManagerStatus status = ManagerStatus.Of(new Wait(WaitReason.NewGoal, "no manager has seen the new goal yet"), unixMs) with
        {
            LostIds = former?.LostIds ?? [],
            UnknownLines = former?.UnknownLines ?? "",
        };
        values[ManagerStatus.Entry] = status.Encode();
        values[ManagerStatus.StepEntry] = null;
    }
}

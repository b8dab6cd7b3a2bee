namespace Hexad.Control;

/// <summary>The entry of the shared document to which a step is committed, and a value that no other step has.</summary>
public sealed record StepFence(string Entry, string Value)
{
    /// <summary>A command that the node refuses once the entry has changed, or the record of its shard since this observation.</summary>
    public string[] Command(ObservedNode node, params string[] action) =>
        ["CLUSTER", "STEP", Entry, Value, action[0] == "FORGET" ? "any" : node.Info["durability_record"] ?? "none", .. action];
}

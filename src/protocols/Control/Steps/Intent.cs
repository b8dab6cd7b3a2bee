namespace Hexad.Control;

/// <summary>
/// What a step on the layout is to achieve. Attempts at the same thing have equal intents, although their orders differ in the fence.
/// Nodes are named by their addresses.
/// </summary>
/// <param name="Action">See <see cref="Step.Action"/>.</param>
public abstract record Intent(string Action)
{
    public abstract string Text { get; }

    public sealed record Join(string Nodes) : Intent("join")
    {
        public override string Text => $"Join {Nodes} to the cluster";
    }

    public sealed record Replicate(string Node, string Primary) : Intent("replicate")
    {
        public override string Text => $"Make {Node} a replica of {Primary}";
    }

    public sealed record Promote(string Node) : Intent("failover")
    {
        public override string Text => $"Make {Node} the primary of its shard";
    }

    public sealed record Release(string Node) : Intent("release")
    {
        public override string Text => $"Make {Node} a spare";
    }

    public sealed record SwitchDurability(string Primary, string Mode) : Intent("durability")
    {
        public override string Text => $"Switch durability {Mode} for the shard of {Primary}";
    }

    public sealed record MoveSlots(string Ranges, string Source, string Target) : Intent("move-slots")
    {
        public override string Text => $"Move slots {Ranges} from {Source} to {Target}";
    }

    public sealed record SetGroups(string Groups) : Intent("key-groups")
    {
        public override string Text => $"Change the key groups to '{Groups}'";
    }

    public sealed record BeginConversion() : Intent("convert")
    {
        public override string Text => "Let the nodes restart as a sharded cluster";
    }

    public sealed record CancelConversion() : Intent("convert")
    {
        public override string Text => "Let the nodes stay a single shard";
    }

    public sealed record SetMemory(long LimitBytes, long BacklogBytes) : Intent("set-memory")
    {
        public override string Text => $"Set maxmemory to {LimitBytes >> 20} MB, and the backlog to {BacklogBytes >> 20} MB";
    }

    public sealed record Remove(string Node) : Intent("forget")
    {
        public override string Text => $"Remove {Node} from the cluster";
    }

    /// <summary>Several former nodes can have had the same address.</summary>
    public sealed record Forget(string Id, string Node) : Intent("forget")
    {
        public override string Text => $"Remove the former node {Node} from the cluster";
    }
}

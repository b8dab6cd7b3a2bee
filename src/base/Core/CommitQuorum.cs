namespace Hexad.Core;

/// <summary>Which in-sync members of a durable shard must confirm a write before it is acknowledged.</summary>
public enum CommitQuorum : byte
{
    /// <summary>Every member. A write survives while one of them keeps its data.</summary>
    All,

    /// <summary>All but one, in a set of three or more. A write survives the loss of any one member.</summary>
    Majority,
}

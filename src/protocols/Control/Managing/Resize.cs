// A change of the cluster's size, as a line of the goal:
//
//   Applying ─ the cluster has the new size ─▶ (no line)
//      └─ canceled, or an obstacle ─▶ Undoing ─ it has the old size ─▶ (no line) if it was canceled, otherwise Undone
//
// Undone stays until the next "hexad scale", so that status can report it to an operator whose terminal is gone.
using Hexad.Core;

namespace Hexad.Control;

public enum ResizeState
{
    Applying,
    Undoing,
    Undone,
}

/// <summary>Why a change of size is undone.</summary>
public enum UndoCause
{
    None,
    Canceled,

    /// <summary>Machines were lost or drained meanwhile.</summary>
    TooFewNodes,

    /// <summary>The data does not fit into the memory or onto a disk.</summary>
    NoRoom,
}

/// <summary>What is equal in both sizes is left to others: a join may add shards while the memory changes.</summary>
public sealed record Resize(ClusterSize From, ClusterSize To)
{
    /// <summary>The shared entry with the last <c>maxmemory</c> that the manager has set.</summary>
    public const string MemoryEntry = "scaled-node-memory";

    public ResizeState State { get; private init; }

    public UndoCause Cause { get; private init; }

    /// <summary>Whether a cache may evict the keys that do not fit.</summary>
    public bool AllowsEviction { get; init; }

    public bool IsUnderWay => State != ResizeState.Undone;

    /// <summary>The size that the manager works towards.</summary>
    public ClusterSize Target => State == ResizeState.Applying ? To : From;

    public bool ChangesMemory => From.NodeMemoryBytes != To.NodeMemoryBytes;

    public bool ChangesLayout => !From.HasLayoutOf(To);

    public bool ChangesShards => From.Shards != To.Shards;

    public string CauseText => Cause switch
    {
        UndoCause.TooFewNodes => "too few machines are left for it",
        UndoCause.NoRoom => "the data does not fit into the memory, or onto a disk",
        _ => "it was canceled",
    };

    /// <summary>The target, with the present values of what this change leaves to others.</summary>
    public ClusterSize AppliedTo(ClusterSize present) => (ChangesLayout ? Target : present) with
    {
        NodeMemoryBytes = (ChangesMemory ? Target : present).NodeMemoryBytes,
        BacklogBytes = (From.BacklogBytes == To.BacklogBytes ? present : Target).BacklogBytes,
    };

    public Resize Undo(UndoCause cause)
    {
        Invariant.That(State == ResizeState.Applying);
        Invariant.That(cause != UndoCause.None);
        return this with { State = ResizeState.Undoing, Cause = cause };
    }

    /// <summary>What the goal keeps when the target is reached.</summary>
    internal Resize? End()
    {
        Invariant.That(IsUnderWay);
        return Cause is UndoCause.None or UndoCause.Canceled ? null : this with { State = ResizeState.Undone };
    }

    /// <summary>Null if this release does not know these words.</summary>
    internal static Resize? Parse(string[] words)
    {
        if (words is not [var stateName, var causeName, var fromText, var toText, ("evict" or "keep") and var eviction]) return null;
        if (Codes.Parse<ResizeState>(stateName) is not { } state || Codes.Parse<UndoCause>(causeName) is not { } cause) return null;
        if (ClusterSize.Parse(fromText) is not { } from || ClusterSize.Parse(toText) is not { } to) return null;
        return new Resize(from, to) { State = state, Cause = cause, AllowsEviction = eviction == "evict" };
    }

    internal string Encode() => $"{Codes.Of(State)} {Codes.Of(Cause)} {From.Encode()} {To.Encode()} {(AllowsEviction ? "evict" : "keep")}";
}

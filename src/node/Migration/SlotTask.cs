using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Migration;

/// <summary>How far an atomic migration of slots is.</summary>
public enum SlotTaskState
{
    /// <summary>Another one runs, here or at the source.</summary>
    Waiting,

    /// <summary>The keys are being copied.</summary>
    Copying,

    /// <summary>All keys have been copied, and changes follow.</summary>
    Following,

    /// <summary>The source does not serve the slots any more, and the target is being elected their owner.</summary>
    HandingOver,

    Completed,
    Failed,
    Cancelled,
}

/// <summary>One atomic migration of slots, as the node on either side reports it.</summary>
public sealed class SlotTask(HexId id, bool isImport, SlotSet slots, NodeId source, NodeId target, UnixMs now)
{
    /// <summary>Either side gives the migration up when it has heard nothing from the other for this long.</summary>
    public const int SilentMs = 10_000;

    public HexId Id => id;

    /// <summary>Whether the slots come to this node.</summary>
    public bool IsImport => isImport;

    /// <summary>Whether the operator accepts that a replica of the target may lack the keys.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether it began at the source, with CLUSTER MIGRATESLOTS.</summary>
    public bool IsOffered { get; init; }

    /// <summary>Whether the target has a replica that cannot load values in parts. It holds when that replica is disconnected.</summary>
    public bool NeedsWholeValues { get; set; }

    public SlotSet Slots => slots;
    public NodeId Source => source;
    public NodeId Target => target;
    public UnixMs CreatedAt { get; } = now;
    public SlotTaskState State { get; private set; }
    public UnixMs ChangedAt { get; private set; } = now;

    /// <summary>When the source was last heard at the target, or the other way round.</summary>
    public UnixMs HeardAt { get; set; } = now;

    /// <summary>When it left the queue; 0 before.</summary>
    public UnixMs StartedAt { get; private set; }

    /// <summary>When the source stopped to serve the slots; 0 before.</summary>
    public UnixMs PausedAt { get; private set; }

    /// <summary>Why it has failed.</summary>
    public string Message { get; private set; } = "";

    /// <summary>Why an import has failed, for programs: a <see cref="MigrationFault"/>, or empty.</summary>
    public string FaultCode { get; set; } = "";

    /// <summary>Whether the target has been asked to import, and has not come for the slots yet.</summary>
    public bool IsOrder => !isImport && State == SlotTaskState.Waiting;

    public bool IsOver => State >= SlotTaskState.Completed;

    /// <summary>Notes that it has come further, or has ended.</summary>
    public void Become(SlotTaskState state, UnixMs at, string message = "")
    {
        if (IsOver) return;
        (State, ChangedAt, Message) = (state, at, message);
        if (state is > SlotTaskState.Waiting and < SlotTaskState.Completed && StartedAt.Value == 0) StartedAt = at;
        if (state == SlotTaskState.HandingOver) PausedAt = at;
    }
}

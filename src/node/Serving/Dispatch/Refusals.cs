using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What keeps a node from changing data.</summary>
public enum RefusalCause
{
    /// <summary><c>maxmemory</c> is exceeded, and nothing can be evicted.</summary>
    Memory,

    /// <summary>The last snapshot has failed.</summary>
    Snapshot,

    /// <summary>The append-only file cannot be written.</summary>
    Log,

    /// <summary>There are fewer replicas than <c>min-replicas-to-write</c>.</summary>
    Replicas,

    /// <summary>The node is a read-only replica.</summary>
    Role,

    /// <summary>The primary of a single shard may have been replaced, or the shard has not been created.</summary>
    Lease,

    /// <summary>Writes are paused. The call waits instead of getting an error.</summary>
    Pause,

    /// <summary>The cluster is a standby, or hands its role to one.</summary>
    Standby,

    /// <summary>The shard does not know yet whether its cluster accepts writes, and logs them.</summary>
    Inheriting,

    /// <summary>The region has restarted, and asks its standby whether that was promoted.</summary>
    Returning,

    /// <summary>The shard acknowledges no write on one copy, and has no other in sync.</summary>
    Floor,
}

/// <summary>The one table of refusals, for calls, transactions and the calls of scripts.</summary>
public sealed class Refusals(NodeState node)
{
    /// <summary>The errors of <see cref="RefusalCause.Standby"/>.</summary>
    public const string IsStandby = "READONLY You can't write against a standby cluster.",
        IsSealed = "READONLY This cluster is handing its role to its standby.",
        IsImporting = "READONLY This cluster imports from another server, and accepts writes after the cut-over.",
        IsCopying = "LOADING This standby is getting the first copy of its source's data";

    /// <summary>The error for sessions that are <see cref="SessionFlags.Unconfirmed"/>.</summary>
    public const string IsUnconfirmed = "LOADING This node has yet to compare its users with those of the cluster. Start the other nodes. "
        + "If they are lost, send it CLUSTER SETTINGS ADMIT on its Unix socket";

    /// <summary>The error of <see cref="RefusalCause.Floor"/>. RQ and Celery retry after this code, and end at NOREPLICAS.</summary>
    public const string IsBelowFloor = "LOADING This shard has only one copy in sync, and accepts writes when a second has caught up";

    /// <summary>The error of <see cref="ClosedSlots"/>.</summary>
    public const string IsLost =
        "LOADING This call needs keys that were lost, and have not been restored. See 'hexad status', or the cluster tool's doctor";

    private const string IsInheriting = "LOADING This shard has yet to take the role of its cluster. In a standby, it must be durable";
    private const string IsReturning = "LOADING This region has restarted, and is asking its standby whether that was promoted";

    // Clients look for MISCONF; upstream's tests for the sentence.
    private const string SnapshotFailed =
        "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the " +
        "data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails " +
        "(stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.";

    private const string NotPrimary = "This node is not the primary of its shard at the moment";

    // By cause: the condition of the node, and the commands that it concerns.
    private static readonly (NodeConditions Condition, Flags Concerns)[] Table =
    [
        (NodeConditions.MemoryLimited, Flags.DenyOom),
        (NodeConditions.DiskFailed, Flags.Write | Flags.HealthCheck),
        (NodeConditions.AofFailed, Flags.Write | Flags.HealthCheck),
        (NodeConditions.FewReplicas, Flags.Write),
        (NodeConditions.Replica, Flags.Write),
        (NodeConditions.NotPrimary, DataFlags.Uses),
        (NodeConditions.Paused, Flags.Write | Flags.MayReplicate),
        (NodeConditions.Standby, Flags.Write | Flags.ReadOnly),
        (NodeConditions.Inheriting, Flags.Write | Flags.ReadOnly),
        (NodeConditions.Returning, Flags.Write),
        (NodeConditions.BelowFloor, Flags.Write),
    ];

    /// <summary>The refusals that depend on the arguments of a call.</summary>
    public OlderMembers OlderMembers { get; } = new(node);

    /// <summary>Why the append-only file cannot be written.</summary>
    public string LogError { get; set; } = "";

    /// <summary>Why the shard of this node has stopped; returns null if it has not.</summary>
    public Func<string?>? WhyStopped { get; set; }

    /// <summary>The error of <see cref="RefusalCause.Standby"/> for a call with these flags; returns null if it may run.</summary>
    public Func<Flags, string?>? OfStandby { get; set; }

    /// <summary>Is notified of a client that has been refused because this node is not the primary.</summary>
    public Action<Session>? RefusedForRole { get; set; }

    /// <summary>Is notified of each call that may write, and may close its session. Set only after a switch to a standby.</summary>
    public Action<Session>? BeforeWrite { get; set; }

    // As Redis: of several causes, clients and scripts are given different ones.
    private static ReadOnlySpan<RefusalCause> ForCalls =>
    [
        RefusalCause.Memory, RefusalCause.Snapshot, RefusalCause.Log, RefusalCause.Replicas, RefusalCause.Role, RefusalCause.Lease,
        RefusalCause.Standby, RefusalCause.Inheriting, RefusalCause.Returning, RefusalCause.Floor,
    ];

    private static ReadOnlySpan<RefusalCause> ForScripts =>
    [
        RefusalCause.Role, RefusalCause.Lease, RefusalCause.Standby, RefusalCause.Snapshot, RefusalCause.Log, RefusalCause.Replicas,
        RefusalCause.Memory, RefusalCause.Inheriting, RefusalCause.Returning, RefusalCause.Floor,
    ];

    /// <summary>The error for a client's call or transaction with these flags, or null. <paramref name="cause"/> is its cause.</summary>
    public string? OfCall(Flags does, bool isShortOfMemory, out RefusalCause cause) => First(ForCalls, does, isShortOfMemory, out cause);

    /// <summary>The same for a call of a script.</summary>
    public string? OfScriptCall(Flags does, bool isShortOfMemory, out RefusalCause cause) =>
        First(ForScripts, does & ~Flags.HealthCheck, isShortOfMemory, out cause);

    /// <summary>Whether no other node would run the call, although the code of the error is that of a failover or a restart.</summary>
    internal static bool IsOfCluster(string error) =>
        error is IsStandby or IsSealed or IsImporting or IsCopying or IsBelowFloor or IsLost;

    /// <summary>Whether a cause is that this node is not the primary.</summary>
    internal static bool IsAboutRole(RefusalCause cause) => cause is RefusalCause.Role or RefusalCause.Lease;

    /// <summary>Whether the condition of a cause is set, and concerns a call with these flags.</summary>
    public bool Concerns(RefusalCause cause, Flags does) =>
        (node.Conditions & (uint)Table[(int)cause].Condition) != 0 && (does & Table[(int)cause].Concerns) != 0;

    private static string Text(ReadOnlySpan<byte> text) => Encoding.Latin1.GetString(text);

    private string? First(ReadOnlySpan<RefusalCause> order, Flags does, bool isShortOfMemory, out RefusalCause cause)
    {
        const NodeConditions Refusing =
            NodeConditions.DiskFailed | NodeConditions.AofFailed | NodeConditions.FewReplicas | NodeConditions.Replica
            | NodeConditions.NotPrimary | NodeConditions.Standby | NodeConditions.Inheriting | NodeConditions.Returning
            | NodeConditions.BelowFloor;
        cause = default;
        if (!isShortOfMemory && (node.Conditions & (uint)Refusing) == 0) return null;
        for (int i = 0; i < order.Length; i++)
        {
            cause = order[i];
            if (Concerns(cause, does) && ErrorOf(cause, does, isShortOfMemory) is { } error) return WithStop(cause, error);
        }

        return null;
    }

    // A single shard has no router, which would say so.
    private string WithStop(RefusalCause cause, string error) =>
        IsAboutRole(cause) && WhyStopped?.Invoke() is { } why ? $"{error.TrimEnd('.')}. {why}" : error;

    /// <summary>The way out of <see cref="RefusalCause.Returning"/>. Only machines know other regions, and their nodes use TLS.</summary>
    public string HowToOpen => $"If you know that it was not promoted, run: hexad cli -p {node.Options.TlsPort} cluster facts open";

    private string? ErrorOf(RefusalCause cause, Flags does, bool isShortOfMemory) => cause switch
    {
        RefusalCause.Memory => isShortOfMemory ? Text(ErrorReplies.OutOfMemory) : null,
        RefusalCause.Snapshot => SnapshotFailed,
        RefusalCause.Log => $"MISCONF Errors writing to the AOF file: {LogError}",
        RefusalCause.Replicas => Text(ErrorReplies.NoReplicas),
        RefusalCause.Role => node.IsReadOnlyAsReplica ? Text(ErrorReplies.ReadOnlyReplica) : null,
        RefusalCause.Lease when node is { HasLostTerm: true, IsLoading: false } => "MASTERDOWN " + NotPrimary,
        // A replica answers reads, and a node that loads says so.
        RefusalCause.Lease when (node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.Loading)) != 0 => null,
        RefusalCause.Lease when (does & Flags.Write) != 0 => "READONLY " + NotPrimary,
        RefusalCause.Lease => node.Options.ClusterAllowReadsWhenDown ? null : "MASTERDOWN " + NotPrimary,
        RefusalCause.Standby => OfStandby!(does),
        RefusalCause.Inheriting => IsInheriting,
        RefusalCause.Returning => $"{IsReturning}. {HowToOpen}",
        RefusalCause.Floor => IsBelowFloor,
        _ => throw new ArgumentOutOfRangeException(nameof(cause)),
    };
}

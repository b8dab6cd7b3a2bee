// The clients of a single shard's primary in a planned handover. They stay connected until they can find the successor.
//
//   None ── the failover pauses clients ──▶ Expected ── the node stops serving ──▶ Holding ── the sentinels have announced ──▶ None
//     ▲                                        │
//     └──────── the failover is cancelled ─────┘
//
// No command runs or is refused meanwhile. So each one has either had its reply or had no effect, and may be sent again.
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>How far a <see cref="ClientHandover"/> has come.</summary>
public enum HandoverStage
{
    None,
    Expected,
    Holding,
}

/// <summary>Keeps clients connected, and their commands waiting, beyond the end of the node's role.</summary>
public sealed class ClientHandover(NodeState node, ServingModule serving)
{
    private readonly PauseSwitch _pause = new(serving.Pause, "failover_in_progress");
    private PauseSwitch? _failover;
    private bool _hasLostRole;

    public HandoverStage Stage { get; private set; }

    /// <summary>Whether the failover may still bring a successor.</summary>
    public bool IsFailoverRunning => _failover is { Scope: not PauseScope.None };

    /// <summary>A planned failover has begun, and lasts as long as its pause. The clients of a sharded node need not move.</summary>
    public void Expect(PauseSwitch failover)
    {
        _failover = failover;
        if (node.Options.ClusterSingleShard && Stage == HandoverStage.None) Stage = HandoverStage.Expected;
    }

    /// <summary>The node has become a replica. Blocked clients are disconnected now, or with all others at the end.</summary>
    public void RoleChanged()
    {
        if (Stage == HandoverStage.None) serving.KeyWaits.RoleChanged();
        else _hasLostRole = true;
    }

    public void Hold()
    {
        Invariant.That(Stage == HandoverStage.Expected);
        Stage = HandoverStage.Holding;
        _pause.Begin(PauseScope.Everything, new MonotonicMs(long.MaxValue));
    }

    /// <summary>The commands of clients that the caller does not disconnect go on at the end of the batch.</summary>
    public void End()
    {
        Invariant.That(Stage != HandoverStage.None);
        if (_hasLostRole) serving.KeyWaits.RoleChanged();
        (Stage, _hasLostRole) = (HandoverStage.None, false);
        _pause.End();
    }
}

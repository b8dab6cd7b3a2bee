using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The tries of blocking pops across slots. They cannot block at an owner, so they wait here during a planned stop.</summary>
internal sealed class PopAttempts(ServingModule serving, CallsModule calls)
{
    private readonly HashSet<BlockedCall> _running = [], _deferred = [];
    private readonly Dictionary<ClusterNode, MonotonicMs> _avoidedUntil = [];
    private bool _isClosed;

    public bool AnyRuns => _running.Count > 0;

    /// <summary>After a conversion, clients of this node can come through a relay that is about to exit.</summary>
    public bool AnyRunsForLeavingClient => _running.Any(IsLeaving);

    public bool AnyRunsAt(ClusterNode owner) => _running.Any(call => call.HasKeyAt(owner));

    /// <summary>Defers the tries with a key of this primary, until it has lost its slots or the time has come.</summary>
    public void Avoid(ClusterNode owner, MonotonicMs until) => _avoidedUntil[owner] = until;

    /// <summary>Defers all further tries: this node is about to exit.</summary>
    public void Close() => _isClosed = true;

    /// <summary>False if the call has to wait. It is continued later.</summary>
    public bool TryBegin(BlockedCall call)
    {
        bool waits = _isClosed || IsLeaving(call) || (_avoidedUntil.Count > 0 && _avoidedUntil.Keys.Any(call.HasKeyAt));
        (waits ? _deferred : _running).Add(call);
        return !waits;
    }

    /// <summary>Whether a call, also one that only reads, has to wait because applications are paused. It is continued later.</summary>
    public bool DefersForPause(BlockedCall call, ClientCall request)
    {
        bool waits = serving.ApplicationPause.Defers(call.Session, request.Row, request.Whole.Arguments);
        if (waits) _deferred.Add(call);
        return waits;
    }

    public void End(BlockedCall call)
    {
        _running.Remove(call);
        _deferred.Remove(call);
    }

    public void Resume()
    {
        if (_avoidedUntil.Count == 0) return;
        foreach ((ClusterNode owner, MonotonicMs until) in _avoidedUntil)
        {
            if (owner.ServesSlots && serving.State.Now.Monotonic < until) continue;
            _avoidedUntil.Remove(owner);
            RetryDeferred();
        }
    }

    public void RetryDeferred() => calls.Soon(ContinueDeferred);

    private bool IsLeaving(BlockedCall call) => serving.PlannedStops!.IsLeaving(call.Session);

    private void ContinueDeferred()
    {
        foreach (BlockedCall call in _deferred.ToList())
            if (_deferred.Remove(call)) call.GoOn();
    }
}

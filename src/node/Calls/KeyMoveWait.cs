using System;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>The waits of one call for keys that are closed for a change of the key groups. They share one timeout.</summary>
public sealed class KeyMoveWait : ScheduledTask
{
    /// <summary>The error of a call on all keys whose time is up.</summary>
    public const string Incomplete = "TRYAGAIN Keys are being moved to other key groups, and this call could miss some";

    // Other nodes may close the keys before this one, and open them later.
    private const int LookEveryMs = 20;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly MonotonicMs _deadline;
    private Action? _again;

    internal KeyMoveWait(NodeState node, CallsModule calls) =>
        (_node, _calls, _deadline) = (node, calls, node.Now.Monotonic + calls.TimeoutMs);

    /// <summary>Runs the next attempt when this node has no closed keys, or at the timeout. False if that has passed.</summary>
    public bool TryWait(Action again)
    {
        Invariant.That(_again is null);
        if (_node.Now.Monotonic >= _deadline) return false;
        _again = again;
        _calls.Soon(LookLater);
        return true;
    }

    internal override void Continue()
    {
        if (_node.KeySlots.ClosedFor is not null && _node.Now.Monotonic < _deadline)
        {
            LookLater();
            return;
        }

        (Action again, _again) = (_again!, null);
        again();
    }

    private void LookLater() => _calls.Scheduler.At(this, _node.Now.Monotonic + LookEveryMs, isRetry: false);
}

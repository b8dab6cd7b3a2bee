// The manager ends a move of keys whose command has gone (docs/design/slot-moves.md). Each node has stored the move, so the goal needs no
// line for it.
//
//   the groups are changing      lets the nodes end that without the lost ones
//   a client is moving keys      waits; disconnects it if it is silent on all nodes, which also stops a former manager
//   otherwise                    finishes or undoes the move, as the command does
using System;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>Its attempts run on a thread of their own, so that repairs go on.</summary>
internal sealed class KeyMoveTakeover(Credentials credentials, CommandText commands, Action<string> print)
{
    // A lost machine holds an attempt up for its timeout, and a large value needs a long one.
    private const int FirstTimeoutMs = 5000, LongestTimeoutMs = 60_000;

    private Task<Outcome?>? _attempt;
    private int _timeoutMs = FirstTimeoutMs;
    private long _nextAttemptMs;

    /// <summary>Begins an attempt if one is due.</summary>
    /// <param name="leader">The primary of slot 0.</param>
    /// <param name="isOtherNodeClosed">Whether the manager's last round has seen closed keys, as on a node that has returned.</param>
    /// <returns>Whether an attempt has ended since the last call.</returns>
    public bool Observe(ClusterNode leader, bool isOtherNodeClosed)
    {
        if (_attempt is { } attempt)
        {
            if (!attempt.IsCompleted) return false;
            _attempt = null;
            Conclude(Ambient.ResultOf(attempt));
            return true;
        }

        if (GroupState.Of(leader) is not { } state || ManagedKeyMove.HasLiveMover(state)) return false;
        bool waitsForLostNode = state.IsChanging && leader.Others.Any(static view => view.IsGone);
        if (state.Move is null && !waitsForLostNode && !isOtherNodeClosed) _timeoutMs = FirstTimeoutMs;
        else if (Ambient.NowMs >= _nextAttemptMs) _attempt = Ambient.Start(() => Attempt(leader.Endpoint));
        return false;
    }

    private void Conclude(Outcome? outcome)
    {
        if (outcome is null) return;
        print($"Took over a move of keys to other key groups. {outcome.Error?.Message ?? "It has ended."}");
        _nextAttemptMs = Ambient.NowMs + (_timeoutMs / 10);
        _timeoutMs = Math.Min(2 * _timeoutMs, LongestTimeoutMs);
    }

    // Null if there is nothing to take over yet.
    private Outcome? Attempt(Endpoint leader)
    {
        var request = new ClusterRequest { Command = "key-groups", Credentials = credentials, MoveKeys = true, TimeoutMs = _timeoutMs };
        using ClusterMap? map = ClusterMap.Load(leader, credentials, out ClusterError? error, skips: static view => view.IsGone);
        if (map is null) return new Outcome(error);
        GroupState?[] states = [.. map.Nodes.Select(GroupState.Of)];
        if (states.Any(ManagedKeyMove.HasLiveMover)) return null;
        if (states.Any(static state => state is { IsChanging: true })) return OpenKeyMove.Settle(map) ? null : FailureIn(map);
        // A promotion closes the keys before the standby takes writes.
        if (states.All(static state => state?.Move is null) || StandbyGuard.RefusesWrites(map.Nodes[0])) return null;
        foreach ((ClusterNode node, GroupState? state) in map.Nodes.Zip(states))
        {
            if (state?.MoverId is { } id && !node.Do("CLIENT", "KILL", "ID", id)) return new Outcome(node.TakeError());
        }

        (bool wasOpen, error) = Procedures.EndKeyMove(map, states[0], request, commands);
        return wasOpen ? new Outcome(error) : null;
    }

    private static Outcome FailureIn(ClusterMap map) =>
        new(map.Nodes.Select(static node => node.TakeError()).LastOrDefault(static error => error is not null));

    /// <summary>How an attempt has ended. Without an error, the move is over.</summary>
    private sealed record Outcome(ClusterError? Error);
}

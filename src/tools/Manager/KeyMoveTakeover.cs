// The manager ends a move of keys whose command has gone (decision 209). Each node has stored the move, so the goal needs no line for it.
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
internal sealed class KeyMoveTakeover(Func<Credentials> credentials, CommandText commands, Action<string> print)
{
    // A lost machine holds an attempt up for its timeout, and a large value needs a long one.
    private const int FirstTimeoutMs = 5000, LongestTimeoutMs = 60_000;

    private Task<ClusterReport?>? _attempt;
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

    private void Conclude(ClusterReport? report)
    {
        if (report is null) return;
        print($"Took over a move of keys to other key groups. {report.Errors.LastOrDefault() ?? "It has ended."}");
        _nextAttemptMs = Ambient.NowMs + (_timeoutMs / 10);
        _timeoutMs = Math.Min(2 * _timeoutMs, LongestTimeoutMs);
    }

    // Null if there is nothing to take over yet.
    private ClusterReport? Attempt(Endpoint leader)
    {
        var quiet = ClusterLog.Quiet(commands);
        var request = new ClusterRequest { Command = "key-groups", Credentials = credentials(), MoveKeys = true, TimeoutMs = _timeoutMs };
        using ClusterMap? map = ClusterMap.LoadLiving(leader, quiet, request.Credentials);
        if (map is null) return quiet.Report;
        GroupState?[] states = [.. map.Nodes.Select(GroupState.Of)];
        if (states.Any(ManagedKeyMove.HasLiveMover)) return null;
        if (states.Any(static state => state is { IsChanging: true })) return OpenKeyMove.Settle(map) ? null : quiet.Report;
        // A promotion closes the keys before the standby takes writes.
        if (states.All(static state => state?.Move is null) || StandbyGuard.RefusesWrites(map.Nodes[0])) return null;
        foreach ((ClusterNode node, GroupState? state) in map.Nodes.Zip(states))
        {
            if (state?.MoverId is { } id && !node.Do("CLIENT", "KILL", "ID", id)) return quiet.Report;
        }

        // A move from the backup of another cluster or time must not replace the present groups. A run of it calls itself off.
        var command = new KeyGroupsCommand(request, quiet);
        int? exitCode = states[0] is { Move: { } move } own && !own.Groups.Equals(move.Former) && !own.Groups.Equals(move.Target)
            ? new KeyMove(map, move, command, request, quiet) { Version = own.Version }.Resume(question: null)
            : command.FinishMove(map);
        if (exitCode == 0) quiet.Report.Errors.Clear();
        return exitCode is null ? null : quiet.Report;
    }
}

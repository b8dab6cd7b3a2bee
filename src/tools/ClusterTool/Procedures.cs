using System;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The long procedures that the service shares with the cluster tool. They ask no questions, write their steps to a log, and return null
/// or their error.
/// </summary>
public static class Procedures
{
    /// <summary>Makes the shards that a request describes, and lets the nodes share their users and options.</summary>
    public static ClusterError? CreateShards(ClusterRequest scale, Endpoint first, ClusterLog log) => Run(log, () =>
        new ChangesCommand(scale, log).After(new ScaleCommand(scale, log).Run) == 0
        && new FactsCommands(Confirmed("shared-settings", scale.Credentials), log).ShareSettings(first, "on") == 0);

    /// <summary>Makes a new cluster a standby, and waits for its first copy.</summary>
    public static ClusterError? BecomeStandby(Endpoint node, Endpoint source, Credentials login, ClusterLog log, Action whileCopying)
    {
        var command = new StandbyCommand(Confirmed("standby", login), log);
        command.Copying += whileCopying;
        return Run(log, () => command.Ensure(node, source) == 0);
    }

    /// <summary>Gives a standby another address of its source.</summary>
    public static ClusterError? ChangeSourceAddress(Endpoint node, Endpoint source, Credentials login, ClusterLog log) =>
        Run(log, () => new StandbyCommand(Confirmed("standby", login), log).Run(node, source) == 0);

    /// <summary>Returns the last error of work that has failed, with the earlier ones as its causes.</summary>
    public static ClusterError? Run(ClusterLog log, Func<bool> work)
    {
        var result = WorkResult.Of(log.Report, () => work() ? 0 : 1);
        return result.ExitCode == 0 ? null : result.Error ?? new ClusterError("The log has the reason.");
    }

    /// <summary>Finishes or undoes a move of keys, given the state of the map's first node. Its steps are not logged.</summary>
    internal static (bool WasOpen, ClusterError? Error) EndKeyMove(
        ClusterMap map, GroupState? state, ClusterRequest request, CommandText commands)
    {
        var log = ClusterLog.Quiet(commands);
        foreach (ClusterNode node in map.Nodes) node.ReportTo(log);
        var command = new KeyGroupsCommand(request, log);
        int? exitCode = null;
        ClusterError? error = Run(log, () => (exitCode = End()) is null or 0);
        return (exitCode is not null, error);

        // A move from the backup of another cluster or time must not replace the present groups. A run of it calls itself off.
        int? End() => state is { Move: { } move } && !state.Groups.Equals(move.Former) && !state.Groups.Equals(move.Target)
            ? new KeyMove(map, move, command, request, log) { Version = state.Version }.Resume(question: null)
            : command.FinishMove(map);
    }

    private static ClusterRequest Confirmed(string name, Credentials login) => new() { Command = name, Credentials = login, Yes = true };
}

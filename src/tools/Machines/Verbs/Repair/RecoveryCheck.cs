using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The last step of each recovery: it reports whether a client's write would be accepted, and whether it would be backed up.
/// It writes nothing, and does not wait for nodes that the cluster has given up.
/// </summary>
internal static class RecoveryCheck
{
    // Replicas reconnect and ports reopen within moments of a change of roles.
    private const int SettleMs = 5000, PollEveryMs = 250, TimeoutMs = 3000;

    /// <summary>Follows the work of a verb, whose exit code stays. Without <paramref name="member"/>, it checks this region.</summary>
    public static void Run(CommandLine line, Endpoint? member = null)
    {
        if (line.Has(ToolCall.DryRun.Name)) return;
        line.ShowProgress("Checking that writes are accepted");
        using NodeSession node = member is null ? NodeSession.ToCluster(line.Machine) : NodeSession.ForVerb(line.Machine, [member]);
        ManagedState? state = null;
        List<Finding> obstacles = [];
        BackupAssignment? backup = null;
        FailedCheck? failure = null;
        Polling.Until(HasSettled, SettleMs, PollEveryMs);
        if (state is null)
        {
            line.Warn($"It is unknown whether writes are accepted and backed up. {obstacles[0].Problem} {obstacles[0].Remedy}");
            line.Report.Add("readiness", ("accepts_writes", null), ("backup", null));
            return;
        }

        bool isOtherRegion = state.Goal.Find(line.Machine.Settings.Address) is null;
        if (isOtherRegion) line.Print($"The following concerns the region of {node.Node.Host}. Run its commands there.");
        StandbyStatus? closed = StandbyStatus.Of(state.Cluster) is { IsWritable: false } role ? role : null;
        line.Print(closed is not null ? $"Writes: refused, since this cluster is {(closed.IsSealed ? "sealed" : "a standby")}."
            : obstacles is [] ? "Writes: accepted." : "Writes: NOT accepted.");
        foreach (Finding found in obstacles) line.Warn($"{$"{found.Problem} {found.Reason}".TrimEnd()}\n    {found.Remedy}");
        BackupCoverage coverage = BackupCoverage.Of(line, state, backup, failure);
        line.Print($"Backup: {coverage.Text}");
        line.Report.Add("readiness", ("accepts_writes", closed is null && obstacles is []), ("backup", Codes.Of(coverage.State)));
        line.Report.Findings = [.. line.Report.Findings ?? [], .. obstacles];

        bool HasSettled()
        {
            try
            {
                backup = BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
                failure = FailedCheck.Of(backup, node.Known(FailedCheck.Entry));
                state = Observe(line, node);
                IEnumerable<Finding> lost = LostKeys.Findings(node.Known(KeyLoss.Entry), line.Machine.Settings.IsCache, line.Commands);
                obstacles = [.. ObstaclesIn(state, line.Commands).Concat(lost).Where(static found => found.Severity == Severity.Fault)];
            }
            catch (MachineException e)
            {
                state = null;
                obstacles = [Finding.Fault(FindingCode.ClusterNotExamined, "", e.Message, "", SeeStatus(line.Commands))];
            }

            return obstacles is [];
        }
    }

    private static Remedy SeeStatus(CommandText commands) => "For the details: " + commands.ForMachine("status");

    private static IEnumerable<Finding> ObstaclesIn(ManagedState state, CommandText commands)
    {
        ObservedNode[] primaries = [.. state.Cluster.Nodes.Where(static node => node.Serves)];
        if (Layout.SlotCount - primaries.Sum(static node => node.Self.Slots.Count) is > 0 and int count)
            yield return Finding.Fault(FindingCode.NoPrimary, "", $"{count} slots have no primary that responds.", "", SeeStatus(commands));
        if (state.Cluster.Nodes.Any(static node => node.Info[OperationStatus.PauseField] == "1"))
            yield return Finding.Fault(FindingCode.ClientsPaused, "", "Applications are paused by an operation.", "", SeeStatus(commands));
        Finding[] full =
        [
            .. from node in primaries
               where node.WriteError.Split(' ')[0] == "OOM"
               select Finding.Fault(FindingCode.MemoryFull, node.Address, $"{node.Address} has reached maxmemory.", "",
                   "Raise that limit if the machines have the memory. " + SeeStatus(commands)),
        ];
        Finding[] known =
        [
            .. full,
            .. from node in primaries
               where node.Durability is { IsBelowFloor: true }
               select Finding.Fault(FindingCode.BelowFloor, node.Address, $"The shard of {node.Address} has only one copy in sync.",
                   "Writes resume when a second has caught up.", SeeStatus(commands)),
        ];
        foreach (Finding found in known.Concat(new WriteFindings(state, known, commands).All())) yield return found;
    }

    private static ManagedState Observe(CommandLine line, NodeSession node)
    {
        ClusterGoal goal = node.KnownGoal() ?? throw new MachineException("The cluster is not managed.");
        IEnumerable<Endpoint> living = node.Views().Where(static view => !view.IsGone && !view.Has("fail?") && !view.InHandshake)
            .OrderByDescending(static view => view.Slots.Has(0))
            .Select(view => view.IsMyself ? node.Node : new Endpoint(view.Host, view.Port));
        Dictionary<Endpoint, Reply[]> answers = QuickCalls.Ask(line.Machine, living, TimeoutMs,
            ["INFO", "all", "health"], ["CLUSTER", "INFO"], ["CLUSTER", "NODES"], ["CONFIG", "GET", "*"]);
        List<ObservedNode> nodes = [.. answers.Select(static answer => NodeOf(answer.Key, answer.Value)).OfType<ObservedNode>()];
        if (nodes is []) throw new MachineException("No node has reported its state and its options.");
        var status = ManagerStatus.Shown(goal, node.Known(ManagerStatus.Entry), Ambient.UnixMs, line.Commands);
        return new ManagedState(goal, status, new ObservedCluster(nodes));
    }

    private static ObservedNode? NodeOf(Endpoint address, Reply[] replies)
    {
        if (ObservedNode.Of($"{address}", $"{replies[0].Text}\n{replies[1].Text}", replies[2].Text) is not { } node) return null;
        return node with
        {
            Options = replies[3].Elements.Chunk(2).ToDictionary(static pair => pair[0].Text, static pair => pair[^1].Text),
            IsSingleShard = replies[3].Find("cluster-single-shard")?.Text == "yes",
            WriteError = node.Info["health_write_error"] ?? "",
            OtherConnections = node.Info.Number("health_other_connections") ?? 0,
        };
    }
}

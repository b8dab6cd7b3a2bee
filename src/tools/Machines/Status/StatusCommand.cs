using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad status</c> gathers what a <see cref="StatusReport"/> needs. What it cannot find out is a fault.</summary>
internal static class StatusCommand
{
    private const int FirstPauseMs = 250, LongestPauseMs = 2000;

    public static readonly MachineCommand Command = new("status", "",
        "Shows the machines, the shards, the backup and what is wrong. It ends with OK and exit code 0 only if all is well.",
        [new("--wait", "[SECONDS]", "Waits up to this long until all is well (default: 600)") { Implied = "600" }], Run);

    private static int Run(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        long deadline = Ambient.NowMs + ((line.Number("--wait", 0, int.MaxValue) ?? 0) * 1000L);
        for (int pauseMs = FirstPauseMs; ; Ambient.Sleep(pauseMs), pauseMs = Math.Min(LongestPauseMs, pauseMs * 5 / 4))
        {
            (IEnumerable<string> overview, List<Problem> problems) = Look(line, machine);
            int count = problems.Count(static problem => problem.Severity > Severity.Note);
            if (count > 0 && Ambient.NowMs < deadline) continue;
            foreach (string text in overview) line.Print(text);
            foreach (Problem problem in problems) line.Print($"{problem.Severity}: {problem.Text}\n    {problem.Remedy}");
            line.Print(count == 0 ? "OK" : count == 1 ? "1 problem" : $"{count} problems");
            return count == 0 ? 0 : 1;
        }
    }

    private static (IEnumerable<string>, List<Problem>) Look(CommandLine line, MachineDirectory machine)
    {
        bool runs = ServiceHealth.Of(machine, machine.Settings.Address).Answers;
        try
        {
            if (runs && MembershipState.Of(machine) is { Phase: not MembershipPhase.Member } state)
            {
                return ([], [new Problem(Severity.Fault, state.Text, state.Phase == MembershipPhase.Waiting
                    ? $"To print a token for that: {line.Typed("token")}" : $"To wait: {line.Typed("status --wait")}")]);
            }

            StatusReport report = Observe(line, machine);
            return ([.. report.Overview(), ""], [.. report.Problems(), .. OpenRotations(line, machine)]);
        }
        catch (MachineException e)
        {
            return ([], [new Problem(Severity.Fault, $"The cluster cannot be examined. {e.Message}", runs
                ? $"Start all machines, and see {machine.PathOf("node-*/node.log")}. If some are lost: {line.Commands.Tool("recover")}"
                : $"To start this machine: {line.Typed("service start")}")]);
        }
    }

    private static StatusReport Observe(CommandLine line, MachineDirectory machine)
    {
        using NodeSession node = NodeSession.ToCluster(machine);
        ClusterGoal goal = node.KnownGoal() ?? throw new MachineException(
            $"{node.Node} is in no managed cluster. If the manager was switched off: {line.Commands.Tool($"manage {node.Node} on")}");
        var services = goal.Machines.ToDictionary(static it => it.Name, it => Ambient.Start(() => ServiceHealth.Of(machine, it.Name)));
        var log = new ClusterLog(new ToolConsole(Stream.Null, Stream.Null, Stream.Null), line.Commands);
        var request = new ClusterRequest { Command = "doctor", Credentials = machine.Login };
        using ClusterMap? map = ClusterMap.Load(node.Node, log, request.Credentials);
        if (map is null || new Doctor(request, log).Diagnose(map) is not var (cluster, findings))
            throw new MachineException(string.Join(' ', log.Report.Errors));
        var status = ManagerStatus.Shown(goal, node.Known(ManagerStatus.Entry), Ambient.UnixMs, line.Commands);
        return new StatusReport(new ManagedState(goal, status, cluster), findings,
            services.ToDictionary(static it => it.Key, static it => Ambient.ResultOf(it.Value)),
            BackupAssignment.Parse(node.Known(BackupAssignment.Entry)), line.Typed);
    }

    private static IEnumerable<Problem> OpenRotations(CommandLine line, MachineDirectory machine) =>
        from name in Rotation.Internal.Concat([MachineSecrets.Password, MachineSecrets.Authority])
        where machine.AcceptedSecrets(name).Length > 1
        select new Problem(Severity.Note, $"The old {name} is still accepted.", Rotation.Internal.Contains(name)
            ? $"To end that: {line.Typed("rotate secrets")}"
            : $"When all clients have the new one: {line.Typed($"rotate {name} --finish")}");
}

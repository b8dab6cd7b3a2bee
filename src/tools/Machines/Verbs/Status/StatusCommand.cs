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
    private const int FirstPauseMs = 250, LongestPauseMs = 2000, HandoverMs = 2000;

    public static readonly MachineCommand Command = new("status", "",
        "Shows the health of the cluster, and how to fix each problem. It ends with OK and exit code 0 only if all is well.",
        [
            new("--wait", "[SECONDS]", "Waits up to this long until all is well (default: 600)") { Implied = "600" },
            new("--strict", "", "Also fails for a weaker or differing option, a slow member, or a missing backup"),
            new("--all", "", "Prints in full the findings that follow from another"),
            VerbRun.Json,
        ], Run)
    { Example = "--wait 120\n--strict --json" };

    private static int Run(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        long deadline = Ambient.NowMs + ((line.Number("--wait", 0, int.MaxValue) ?? 0) * 1000L);
        // A handover that takes longer holds clients up, and is reported.
        long handoverDeadline = Math.Max(deadline, Ambient.NowMs + HandoverMs);
        long? recoveryDeadline = null;
        line.ShowProgress("Examining the cluster");
        for (int pauseMs = FirstPauseMs; ; Ambient.Sleep(pauseMs), pauseMs = Math.Min(LongestPauseMs, pauseMs * 5 / 4))
        {
            Observation observation = Observe(line, machine);
            // This look may itself have waited for the command.
            if (observation.FollowsLongCommand) recoveryDeadline ??= Math.Max(deadline, Ambient.NowMs + StatusReport.LongCommandRecoveryMs);
            (IEnumerable<string> overview, List<Finding> seen, bool mayShowHandover) = observation;
            // Without the service or the cluster, no report has these.
            IEnumerable<Finding> unreported = OwnFindings.Of(machine, line.Commands)
                .Where(own => !seen.Exists(found => (found.Code, found.Subject) == (own.Code, own.Subject)));
            List<Problem> problems = Causes.Fold(TheftMark.WithoutRepetitions([.. unreported, .. seen], machine, line.Commands));
            int count = problems.Count(static problem => problem.Severity > Severity.Note);
            string verdict = count == 0 ? "OK" : count == 1 ? "1 problem" : $"{count} problems";
            // A standby needs a moment to report a change that was made in both regions.
            bool mayPass = mayShowHandover || seen.Exists(static found => found.Code == FindingCode.RevocationPending);
            if (count > 0 && Ambient.NowMs < (observation.FollowsLongCommand ? recoveryDeadline : mayPass ? handoverDeadline : deadline))
            {
                line.ShowProgress($"Waiting, {verdict}: {problems[0].Cause.Problem}");
                continue;
            }

            List<Finding> findings = [.. problems.SelectMany(static problem => problem.Findings)];
            IEnumerable<string> texts = line.Has("--all") ? findings.Select(Problem.TextOf) : problems.SelectMany(static it => it.Lines());
            foreach (string text in overview.Concat(texts)) line.Console.WriteLine(text);
            line.Print(verdict);
            line.Report.Findings = findings;
            line.Report.Results.AddRange(observation.Results);
            return count == 0 ? 0 : 1;
        }
    }

    private static Observation Observe(CommandLine line, MachineDirectory machine)
    {
        CommandText commands = line.Commands;
        string address = machine.Settings.Address;
        if (IdentityFindings.OfAddress(machine, commands) is { } unsettled) return new([], [unsettled]);
        bool runs = ServiceHealth.Of(machine, address).Answers;
        try
        {
            if (runs && SetupState.Of(machine) is { Phase: not SetupPhase.Member } state)
                return new([], [SetupFinding(state, address, commands)]);
            using NodeSession node = NodeSession.ToCluster(machine);
            if (node.KnownGoal() is not { } goal)
            {
                return new([], [Unexamined(FindingCode.NotManaged,
                    $"{node.Node} is in no managed cluster. If the manager was switched off: {commands.Tool($"manage {node.Node} on")}")]);
            }

            StatusReport report = Observe(line, machine, node, goal);
            IEnumerable<Finding> losses = LostKeys.Findings(node.Known(KeyLoss.Entry), report.IsCache, commands);
            var regions = RegionObservation.IfAny(machine, node);
            var size = new SizeFindings(new ScaleObservation(report.State, report.Services, regions?.Sizes() ?? [], commands));
            List<Finding> ofRegions = regions?.FindingsBeside(report) ?? [];
            Finding[] ofSecrets = [.. UnconfirmedSecrets.OfCluster(machine, node, commands), .. OpenRotations(commands, machine)];
            IEnumerable<Finding> ofCluster = report.Problems().Select(found => StandbyUserFindings.InTermsOfRegions(found, node));
            if (regions is not null) ofCluster = ofCluster.Select(found => regions.Explain(found, commands));
            ofCluster = new BackupDecisions(machine, node, report).Amend(ofCluster);
            ofCluster = ofCluster.Concat(SavedSecrets.Findings(machine, report.Backup, commands));
            ofCluster = ofCluster.Select(size.WithNextStep).Concat(size.All());
            var import = new ImportStatus(ImportObservation.Known(node), commands, Ambient.UnixMs);
            ofCluster = import.Amend(ofCluster);
            List<OperationStatus> operations =
                Listed(OperationObservation.Known(machine, node, report.State.Cluster).With(regions?.SharedOperations ?? []));
            operations = operations.ConvertAll(it => it with { PrintedOn = address });
            ofCluster = ofCluster.Concat(operations.Select(it => it.ToFinding(commands)).OfType<Finding>());
            ofCluster = ofCluster.Concat(operations.Select(it => it.ToPauseFinding(commands)).OfType<Finding>());
            ofCluster = ofCluster.Concat(ConflictFinding.Of(report, operations));
            IEnumerable<Finding> ofTheft = TheftRecord.Findings(machine, node, commands);
            ofCluster = ofCluster.Concat(ContainerFindings.Of(line, node, goal));
            List<Finding> findings = [.. losses, .. ofCluster, .. ofRegions, .. ofTheft, .. Beside(operations, ofSecrets, commands)];
            if (line.Has("--wait") && !line.Has("--strict")) findings = findings.ConvertAll(PendingDecisions.WhileWaiting);
            IEnumerable<string> ofOperations = operations.Select(static it => $"Work:     {it.Summary}");
            var observation = new Observation([.. report.Overview(), .. import.Overview, .. ofOperations, ""], findings,
                report.MayShowHandover || report.MayShowElection(findings) || report.State.Status.Reason == WaitReason.NewGoal)
            {
                Results = report.Results().Concat(import.Results).Concat(operations.Select(static it => it.Result)),
                FollowsLongCommand = report.FollowsLongCommand,
            };
            return node.FallbackReason is { } reason ? Unconfirmed(observation, reason, commands) : observation;
        }
        catch (MachineException e)
        {
            // A node admits no client before it has heard of the others, and it hears nothing from an older release.
            if (e.Refusal?.StartsWith("LOADING", StringComparison.Ordinal) == true
                && StopCheck.FindOutdated(machine, machine.Settings.NodesAt(address)) is { } outdated) return new([], [outdated]);
            // The primary of a single shard closes its connections when it hands over.
            return new([], [Unexamined(FindingCode.ClusterNotExamined, e.Message)], runs && machine.IsSingleShard);
        }

        Finding Unexamined(FindingCode code, string reason)
        {
            const string Problem = "The cluster cannot be examined.";
            Remedy startThis = "To start this machine: " + commands.ForMachine("service", "start");
            string logs = ContainerSettings.Of(machine) is null ? machine.PathOf("node-*/node.log") : "the logs of their containers";
            Remedy startAll = $"Start all machines, and see {logs}. If some are lost: "
                + commands.ForMachine(MachineVerbs.Recover).If(Precondition.GoneForGood);
            return runs ? Finding.Fault(code, "", Problem, reason, startAll)
                : Finding.Fault(FindingCode.ServiceStopped, address, Problem, reason, startThis);
        }
    }

    // An import has a line and a result of its own.
    private static List<OperationStatus> Listed(OperationObservation operations) =>
        OperationStatus.Of(operations.Unfinished.Where(static it => it.Kind != OperationKind.Import), Ambient.UnixMs);

    // A node's copy may lack the last command, so it cannot prove that all is well. Usually another finding names the cause.
    private static Observation Unconfirmed(Observation observation, string reason, CommandText commands)
    {
        if (observation.Findings.Exists(static found => found.Severity > Severity.Note)) return observation;
        var outdated = Finding.Fault(FindingCode.ClusterNotExamined, "", "This machine's view of the cluster may be outdated.", reason,
            "To wait: " + commands.ForMachine("status", "--wait"));
        return observation with { Findings = [outdated, .. observation.Findings], MayShowHandover = true };
    }

    /// <summary>For a machine that is no member yet.</summary>
    internal static Finding SetupFinding(SetupState state, string address, CommandText commands) => state.Phase switch
    {
        SetupPhase.Waiting =>
            Finding.Fault(FindingCode.AwaitsMachines, "", state.Text, "", "To print a token for that: " + commands.ForMachine("token")),
        SetupPhase.Failing => Finding.Fault(FindingCode.SetupFailing, address, "A step of the set-up has failed.", state.Text,
            "Fix that cause. The service repeats the step, and its log has the details."),
        _ => Finding.Fault(FindingCode.SetupUnfinished, address, state.Text, "", "To wait: " + commands.ForMachine("status", "--wait")),
    };

    private static StatusReport Observe(CommandLine line, MachineDirectory machine, NodeSession node, ClusterGoal goal)
    {
        var services = goal.Machines.ToDictionary(static it => it.Name,
            it => Ambient.Start(() => ServiceHealth.Of(machine, it.Name, line.Commands)));
        var log = new ClusterLog(new ToolConsole(Stream.Null, Stream.Null, Stream.Null), line.Commands);
        var request = new ClusterRequest { Command = "doctor", Credentials = machine.Login };
        using ClusterMap? map = ClusterMap.Load(node.Node, log, request.Credentials);
        if (map is null || new Doctor(request, log).Diagnose(map) is not var (cluster, findings))
            throw new MachineException(string.Join(' ', log.Report.Errors));
        var status = ManagerStatus.Shown(goal, node.Known(ManagerStatus.Entry), Ambient.UnixMs, line.Commands);
        BackupAssignment? backup = BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) ?? BackupTarget.FirstOf(machine);
        IMachineSystem system = MachineSystem.Current;
        return new StatusReport(new ManagedState(goal, status, cluster), findings,
            services.ToDictionary(static it => it.Key, static it => Ambient.ResultOf(it.Value)), backup, line.Commands)
        {
            BackupSharesDisk = goal.StartsAlone && backup is { IsOn: true, IsBucket: false }
                && system.DeviceOf(backup.Target) == system.DeviceOf(machine.DataFolder(0)),
            IsCache = machine.Settings.IsCache,
            Defaults = TakenDefaults.Parse(node.Known(TakenDefaults.Entry)) is { IsDone: true } taken ? taken : null,
            Roster = Roster.Parse(node.Known(Roster.Entry)),
            OwnAddress = machine.Settings.Address,
            FailedCheckEntry = node.Known(FailedCheck.Entry),
            IsStrict = line.Has("--strict"),
            AcceptsRollout = line.Has("--wait"),
        };
    }

    // A running rotation passes through these states, and their usual remedies would begin another one.
    private static IEnumerable<Finding> Beside(List<OperationStatus> operations, Finding[] ofSecrets, CommandText commands)
    {
        if (operations.Find(static it => it is { Operation.Kind: OperationKind.Rotation, IsAdvancing: true }) is not { } rotation)
            return ofSecrets;
        AdvisedCommand watch = commands.ForMachine(OperationStatus.Verb, rotation.Operation.Id).If(Precondition.Chosen);
        return ofSecrets.Select(found => found with { Remedy = "To wait for the rotation: " + watch });
    }

    private static IEnumerable<Finding> OpenRotations(CommandText commands, MachineDirectory machine) =>
        from name in Rotation.Internal.Concat([MachineSecrets.Password, MachineSecrets.Authority])
        where machine.AcceptedSecrets(name).Length > 1
        select Finding.Note(
            FindingCode.OldSecretAccepted, name, $"The old {name} is still accepted.", "", NextRound(name, commands, machine));

    private static Remedy NextRound(string name, CommandText commands, MachineDirectory machine)
    {
        if (Rotation.Internal.Contains(name)) return "To end that: " + commands.ForMachine("rotate", "secrets");
        if (name == MachineSecrets.Password && Rotation.AwaitsNewPassword(machine))
            return "Its rotation has yet to print the new one. To go on: " + commands.ForMachine("rotate", name).If(Precondition.Chosen);
        return "When all clients have the new one: " + commands.ForMachine("rotate", name, "--finish").If(Precondition.ClientsUpdated);
    }

    private sealed record Observation(IEnumerable<string> Overview, List<Finding> Findings, bool MayShowHandover = false)
    {
        public IEnumerable<(string, object?)[]> Results { get; init; } = [];

        public bool FollowsLongCommand { get; init; }
    }
}

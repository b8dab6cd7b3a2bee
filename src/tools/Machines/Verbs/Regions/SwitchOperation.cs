using System;
using System.Linq;
using System.Runtime.InteropServices;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>How the verbs begin and end the <see cref="SwitchWork"/>.</summary>
internal sealed class SwitchOperation(CommandLine line, RegionRoles roles)
{
    private const int SealWithinMs = 120_000;

    /// <summary>Checks and asks, submits the switch to the subject, and watches it. Returns the exit code.</summary>
    /// <param name="node">A session with this region.</param>
    /// <param name="former">The source.</param>
    /// <param name="tool">The options and the log.</param>
    /// <param name="flags">The options that a repetition needs too.</param>
    public int Run(NodeSession node, KnownRegion former, ToolCall tool, string[] flags)
    {
        SwitchRegion source = roles.ForSwitch(former), standby = roles.ForSwitch(roles.Subject);
        ClusterRequest options = tool.Request with { Via = tool.Request.Via ?? roles.AddressForStandbys(roles.Subject) };
        return new SwitchCommand(options, tool.Log) { Submit = Submit }.Run(source.Entrance, standby.Entrance);

        int Submit(ApprovedSwitch approved)
        {
            var request = new SwitchRequest(source, standby, approved.Stream, SwitchFence.NewToken())
            {
                Via = tool.Request.Via is null && approved.Via == standby.Entrance ? null : approved.Via,
                IsViaDefault = tool.Request.Via is null,
                SealByUnixMs = approved.Stage == SwitchStage.Begin ? Ambient.UnixMs + SealWithinMs : 0,
                AcceptsGap = options.AcceptGap,
                PatienceSeconds = options.PatienceSeconds,
            };
            if (HasOlderRegion(former, roles.Subject))
                throw new MachineException("A service of the other region has a release without this operation. Upgrade it first.");
            ReplaceFailed(node);
            var run = new OperationRun(line, node, tool.Log) { WorkHere = WorkHere };
            Operation operation = request.StoredIn(run.New(OperationKind.Switch, [standby.Label, .. flags])).SignedBy(line.Machine);
            int knownLosses = line.Report.Losses.Count;
            int exitCode = run.Run(operation);
            if (exitCode != 0) LossCheck.AdviseAfterWorker(tool.Log, line.Report.Losses.Skip(knownLosses));
            // A worker counts only its own steps, and may have taken over from another.
            if (exitCode == 0) line.Report.DoneSteps = line.Report.Steps.Count;
            return exitCode;
        }

        int WorkHere(OperationContext context)
        {
            using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, tool.Log.Interrupted);
            return SwitchWork.Run(context);
        }
    }

    public void ReplaceFailed(NodeSession node) =>
        EarlierOperations.Replace(line, node, earlier => SwitchRequest.Involves(earlier, roles.Subject.Id));

    /// <summary>Ends each switch from or to these regions, through the <see cref="RoleFence"/>. Silent machines are left out.</summary>
    public void Supersede(KnownRegion[] regions)
    {
        KnownRegion[] all = [roles.Subject, .. roles.Others], whole = Array.FindAll(all, it => roles.StatusOf(it) is not null);
        Endpoint[] members = [.. regions.Intersect(whole).Select(roles.NodeOf)];
        Endpoint[] failed = [.. members.Except(RoleFence.Raise(line.Machine, members))];
        // Each switch that could open another region beside this one reads this one's token.
        if (roles.StatusOf(roles.Subject) is { IsStandby: false } && failed.Contains(roles.NodeOf(roles.Subject)))
            throw new MachineException($"{roles.Subject.Name} has not stored the end of its switches, and stays as it is. Run this again.");
        foreach (Endpoint member in failed)
            line.Warn($"{member} has not stored this promotion. Make sure that no switch is running: {line.Typed("status")}");
        RoleFence.CloseConnections(line.Machine, all.SelectMany(it => roles.NodesOf(it).Where(node => roles.Answers(it, node.Host))));

        bool IsMeant(Operation operation) => regions.Any(region => SwitchRequest.Involves(operation, region.Id));
        foreach (Endpoint member in whole.Select(roles.NodeOf).Except(failed))
            EarlierOperations.Dismiss(line, member, IsMeant).ForEach(ended => line.Print($"The {ended.Title} ends with this command."));
    }

    /// <summary>Refuses to open a sealed subject if a switch has opened its successor since the regions were observed.</summary>
    public void RequireNoNewWriter()
    {
        if (roles.StatusOf(roles.Subject) is { IsStandby: true }) return;
        var present = new RegionRoles(line);
        // A half promoted region is writable, but the verb has not checked it as a rival.
        bool WasChecked(KnownRegion region) =>
            roles.StatusOf(region) is { IsWritable: true } && (roles.TakesWrites(region) || roles.CanSeal(roles.Subject, region));
        bool HasOpened(KnownRegion region) => present.StatusOf(region) is { IsWritable: true } && !WasChecked(region);
        bool IsOpening(KnownRegion region) =>
            roles.StatusOf(region) is { State: StandbyState.Following } && SwitchFence.MayBeOpen(present.StatusOf(region));
        if (Array.Find(present.Others, region => HasOpened(region) || IsOpening(region)) is not { } rival) return;
        throw new MachineException($"The region {present.Describe(rival)} has begun to take writes meanwhile. "
            + $"To finish the change of roles: {line.Typed($"switch {present.LabelOf(rival)}")}");
    }

    // OperationRun asks the machines of this region.
    private bool HasOlderRegion(params KnownRegion[] regions) => RunnerRequests.IsAnyTooOld(line.Machine,
        regions.Where(it => it.Id != line.Machine.Settings.Cluster).SelectMany(static it => it.Services), OperationKind.Switch);
}

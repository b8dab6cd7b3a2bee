using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

internal enum CoverageState
{
    None,

    /// <summary>Its machine is down, it fails, or the cluster is a standby.</summary>
    Stopped,

    /// <summary>It has no recent restore point in the cluster's present history.</summary>
    Behind,

    /// <summary>See <see cref="FailedCheck"/>.</summary>
    CheckFailed,
    Running,
}

/// <summary>Whether a write would reach a backup, with the sentences that say so.</summary>
internal sealed record BackupCoverage(CoverageState State, string Text)
{
    private const string NotCovered = "new writes are NOT backed up";

    public static readonly Flag NoBackup = new("--no-backup", "", "Continues even if only the former source has a backup");

    public static BackupCoverage Of(CommandLine line, ManagedState state, BackupAssignment? backup, FailedCheck? failure)
    {
        InfoFields info = state.Cluster.Nodes[0].Info;
        RegisteredReader[] current = [.. RegisteredReader.AllOf(info).Where(reader => reader.Stream == info["facts_stream"])];
        if (backup is not { IsOn: true })
        {
            return current.Any(IsSeparateBackup) ? new(CoverageState.Running, "a separate service reads the new writes.")
                : new(CoverageState.None, $"none, so {NotCovered}. To begin one: {line.Typed("backup s3://BUCKET/PREFIX")}");
        }

        ServiceHealth writer = ServiceHealth.Of(line.Machine, backup.Machine, line.Commands);
        Dictionary<string, ServiceHealth> services = new() { [backup.Machine] = writer };
        var report = new StatusReport(state, [], services, backup, line.Commands);
        if (report.IsStandby) return new(CoverageState.Stopped, "paused while this cluster is a standby.");
        Finding? problem = report.BackupProblems().FirstOrDefault(static found => found.Severity > Severity.Note);
        if (problem?.Code == FindingCode.BackupStopped)
            return new(CoverageState.Stopped, $"{NotCovered}. {problem.Problem} {problem.Remedy}");
        if (writer.IsFailing(DutyKind.Backup))
            return new(CoverageState.Stopped, $"{NotCovered}, since it fails on {backup.Machine}. For the cause: {line.Typed("status")}");
        if (failure is not null)
            return new(CoverageState.CheckFailed, $"{backup.Place} has FAILED its last check. For the cause: {line.Typed("status")}");
        return problem is null && backup.RestorableUntilMs(current) is { } untilMs
            ? new(CoverageState.Running, $"new writes go to {backup.Place}. Its latest restore point is {TimeText.Of(untilMs)}.")
            : new(CoverageState.Behind, $"{NotCovered} until {backup.Place} has caught up. To wait: {line.Typed("status --wait")}");
    }

    /// <summary>
    /// Precedes the question of a switch. Each region has its own backup, which runs only while it takes the writes. Returns whether the
    /// switch ends the only one, which the operator has then accepted.
    /// </summary>
    public static bool RequireForSwitch(CommandLine line, RegionRoles roles, KnownRegion former)
    {
        KnownRegion next = roles.Subject;
        // Once the source is sealed, a refusal would leave both regions without writes.
        if (!roles.TakesWrites(former) || AssignmentOf(next) is { IsOn: true } || AssignmentOf(former) is not { IsOn: true } ending)
            return false;
        Consent.Require(line, line.Loss(LossCode.BackupEnds,
            $"The region {next.Name} has no backup of its own, and that of {former.Name} gets no writes after the switch. "
            + $"To begin one, run this on {roles.NodeOf(next).Host}: hexad backup {Invocation.Word(ending.Target)}", NoBackup));
        return true;

        BackupAssignment? AssignmentOf(KnownRegion region)
        {
            using var node = NodeSession.ForVerb(line.Machine, [roles.NodeOf(region), .. roles.NodesOf(region)]);
            return BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
        }
    }

    private static bool IsSeparateBackup(RegisteredReader reader) =>
        reader is { IsBackup: true, IdleMs: <= BackupAssignment.SilenceMs } && !BackupAssignment.IsOwn(reader);
}

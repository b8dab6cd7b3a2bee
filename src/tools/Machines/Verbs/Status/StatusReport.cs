using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The text of <c>hexad status</c> for one observation. It does no I/O.</summary>
/// <param name="State">The goal and the nodes.</param>
/// <param name="Findings">Those of <c>doctor</c>.</param>
/// <param name="Services">By the address of their machine.</param>
/// <param name="Backup">Null if there has never been one.</param>
/// <param name="Commands">Makes the commands of remedies.</param>
internal sealed record StatusReport(ManagedState State, IReadOnlyList<Finding> Findings,
    IReadOnlyDictionary<string, ServiceHealth> Services, BackupAssignment? Backup, CommandText Commands)
{
    /// <summary>How long voters, duties and figures of load need to look normal again after a slow command.</summary>
    public const int LongCommandRecoveryMs = 10_000;

    /// <summary>Whether the cluster was set up with <c>--cache</c>.</summary>
    public bool IsCache { get; init; }

    /// <summary>Whether weaker or differing options, a slow member and the lack of a backup are risks.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Whether the caller waits for the next restart, and so accepts options that only further restarts make equal.</summary>
    public bool AcceptsRollout { get; init; }

    /// <summary>Null until an upgraded cluster has taken the present defaults.</summary>
    public TakenDefaults? Defaults { get; init; }

    /// <summary>Has the names of containers.</summary>
    public Roster Roster { get; init; } = new([]);

    /// <summary>Whether the backup goes to the file system that has the data.</summary>
    public bool BackupSharesDisk { get; init; }

    /// <summary>The entry of a <see cref="FailedCheck"/>, or null.</summary>
    public string? FailedCheckEntry { get; init; }

    /// <summary>The address of the machine on which the command runs.</summary>
    public string? OwnAddress { get; init; }

    /// <summary>
    /// Whether the nodes may have been observed while a primary handed its shard over. They are asked one after the other, so their
    /// replies can be from before and after the handover.
    /// </summary>
    public bool MayShowHandover => Cluster.Missing.Any() ? Cluster.Missing.All(MayHaveHandedOver) : Cluster.Nodes.Any(IsChangingRole);

    public bool FollowsLongCommand => Cluster.Nodes.Any(static node => node.Info.Number("long_command_age_ms") < LongCommandRecoveryMs);

    public bool IsStandby => StandbyStatus.Of(Cluster) is { IsStandby: true };

    // The cluster's own backup stays registered for a while after it is switched off.
    public bool HasSeparateBackup => Readers.Except(Backup?.ReplacedIn(Readers) ?? []).Any(static reader => reader.IsBackup);

    private ObservedCluster Cluster => State.Cluster;

    private bool HasContainers => State.Goal.Machines.Any(machine => ContainerOf(machine) is not null);

    private RegisteredReader[] Readers => [.. RegisteredReader.AllOf(Cluster.Nodes[0].Info)];

    private string DataText => Primaries.Any(primary => Cluster.Find(primary.Id) is null) ? "unknown while a primary does not respond"
        : SizeText.Of(State.DataBytes) + (State.IsFull ? ", which fills the cluster"
            : State.CapacityBytes > 0 ? $" of the {SizeText.Of(State.CapacityBytes)} that fit" : ", without a limit");

    private string ManagerText => State.Status.Phase == ManagerPhase.Idle && (HasStoppedShard || Primaries.Any(LacksCopies))
        ? "its last report is out of date" : State.Status.Text;

    private bool HasStoppedShard =>
        Findings.Any(static found => found.Code is FindingCode.ShardStopped or FindingCode.ShardLost or FindingCode.NoMajority);

    private bool ManagerFails => Findings.Any(static found => found.Code == FindingCode.ManagerFails);

    private IEnumerable<NodeView> Primaries => Cluster.Nodes[0].Views.Where(static view => view.Slots.Count > 0)
        .OrderBy(static view => Enumerable.Range(0, Layout.SlotCount).First(view.Slots.Has));

    /// <summary>The worst first. All is well if there are only notes.</summary>
    public List<Finding> Problems() =>
    [
        .. GoalProblems().Concat(State.Goal.Machines.SelectMany(ProblemsOf)).Concat(ShardProblems()).Concat(BackupProblems())
            .Concat(Findings.Where(found => !IsSaidOtherwise(found)).Select(ProblemOf))
            .Concat(new CapacityFindings(State, Services, Commands).All()).Concat(new WriteFindings(State, Findings, Commands).All())
            .Concat(DivisionStatus.Findings(State, Commands)).Concat(StartsAloneProblems())
            .Concat(RedeliveredLists.Findings(State, Defaults, IsStandby, Commands))
            .Concat(WeakSettings.Of(State, IsCache, Commands)).Select(WithStrictness)
            .OrderByDescending(static problem => problem.Severity),
    ];

    public IEnumerable<string> Overview() =>
    [
        .. Table([["MACHINE", "STATE", "PRIMARIES", "REPLICAS", "SPARES", "VERSION", HasContainers ? "CONTAINER" : ""],
            .. State.Goal.Machines.Select(RowOf)]), "",
        .. Table([ShardRow("PRIMARY", "REPLICAS", "SLOTS", "KEYS", "MEMORY"), .. Primaries.Select(RowOf)]), "",
        $"Data:     {DataText}",
        .. StandbyStatus.Of(Cluster) is { IsWritable: false } role
            ? [$"Writes:   refused ({$"{role.State}".ToLowerInvariant()}{(role.IsStandby ? $", standby of {role.Source}" : "")})"]
            : (string[])[],
        .. CommitFindings.GuaranteeOf(Cluster) is { } guarantee ? [$"Commits:  {guarantee}"] : (string[])[],
        .. StandbyLag(),
        .. DivisionStatus.Lines(State),
        .. !HasStoppedShard && RestartOrder() is [_, _, ..] order
            ? [$"Restarts: one at a time, best in the order {string.Join(", ", order)}"] : (string[])[],
        $"Backup:   {BackupText()}",
        $"Manager:  {ManagerText}",
    ];

    /// <summary>The overview for programs.</summary>
    public IEnumerable<(string, object?)[]> Results()
    {
        yield return [("kind", "cluster"), ("single_shard", Cluster.IsSingleShard), ("used", State.UsedBytes),
            ("capacity", State.CapacityBytes > 0 ? State.CapacityBytes : null), ("manager", Codes.Of(State.Status.Phase)),
            ("standby", IsStandby), ("standby_lag_ms", Standby()?.LagMs), ("restart_order", RestartOrder())];
        foreach (ManagedMachine machine in State.Goal.Machines)
        {
            (string state, int primaries, int replicas, int spares, string[] versions) = FiguresOf(machine);
            yield return [("kind", "machine"), ("name", machine.Name), ("state", state), ("primaries", primaries), ("replicas", replicas),
                ("spares", spares), ("versions", versions), ("container", ContainerOf(machine))];
        }

        foreach (NodeView primary in Primaries)
        {
            ObservedNode? node = Cluster.Find(primary.Id);
            yield return [("kind", "shard"), ("primary", node?.Address ?? primary.Address),
                ("replicas", Cluster.Replicas[primary.Id].Select(static it => it.Address)), ("slots", primary.Slots.Count),
                ("keys", node?.Keys), ("used", node?.UsedBytes),
                ("commit", node?.Durability is { IsOn: true } record ? record.OmitsOne ? "majority" : "all" : null)];
        }

        if (State.Goal.Division is { HasEnded: false } division)
            yield return [("kind", "division"), ("stage", Codes.Of(division.Stage)), ("shards", division.Shards)];
        if (Backup is not { IsOn: true }) yield break;
        yield return [("kind", "backup"), ("target", Backup.Target), ("machine", Backup.Machine), ("max_age_ms", Backup.MaxAgeMs),
            ("until_unix_ms", Backup.RestorableUntilMs(Readers))];
    }

    private static IEnumerable<string> Table(string[][] rows)
    {
        int[] widths = [.. rows[0].Select((_, column) => rows.Max(row => row[column].Length))];
        return rows.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    /// <summary>Whether a shard seems to lack its primary although all nodes answer, which they do at different moments.</summary>
    public bool MayShowElection(List<Finding> findings) =>
        !Cluster.Missing.Any() && findings.Exists(static found => found.Code == FindingCode.NoPrimary);

    // The primary of a single shard closes its connections then, also the one on which it is observed.
    private bool MayHaveHandedOver(NodeView missing) =>
        Cluster.IsSingleShard && Services.GetValueOrDefault(missing.Host) is { Answers: true };

    private bool IsChangingRole(ObservedNode node) => node.Info["paused_reason"] == "failover_in_progress"
        || node.WriteError.Split(' ')[0] is "READONLY" or "CLUSTERDOWN" or "TRYAGAIN"
        || (Cluster.IsSingleShard && node.MissingAnswer is not null) || (node.IsMember && !HasSettledRole(node));

    private bool HasSettledRole(ObservedNode member) => member.Durability!.State switch
    {
        "primary" => !member.Self.IsSlave && Cluster.Nodes.All(other => other.ViewOf(member.Id) is not { IsSlave: true }),
        "in-sync" => member.IsLinkUp == true && Cluster.Find(member.Self.MasterId) is { Durability.State: "primary" },
        // The former primary may have to catch up with its successor.
        "electing" or "syncing" => false,
        _ => true,
    };

    private Finding WithStrictness(Finding found) =>
        IsStrict && found.Code is FindingCode.WeakSetting or FindingCode.NoBackup or FindingCode.SlowMember or FindingCode.OptionDiffers
            ? found with { Severity = Severity.Risk } : found;

    private Finding ProblemOf(Finding found) => found with
    {
        Severity = SeverityOf(found),
        Remedy = found.Code == FindingCode.OptionDiffers && IsChangedByRestarts(found.Subject)
            ? "To fix it: Give it the same value in common.conf of all machines, and in any node.conf that has it. "
                + "Restart them one at a time."
            : "To fix it: " + found.Remedy,
    };

    private Severity SeverityOf(Finding found) => found.Code switch
    {
        // These follow each restart, and each step of an upgrade. Missing copies and open joins are problems of their own.
        FindingCode.ManagerWaits when State.Status.Reason is WaitReason.Returned or WaitReason.Update => Severity.Note,
        FindingCode.ManagerWaits when State.Status.Reason is WaitReason.Transfer && GroupChangeFinding.IsMoving(Cluster) => Severity.Note,
        // OK also means that the manager has nothing left to do.
        FindingCode.ManagerWorks or FindingCode.ManagerWaits or FindingCode.ManagerPaused => Severity.Risk,
        // That is usual with key groups. A shard that fills up has a finding of its own.
        FindingCode.UnevenKeys => Severity.Note,
        FindingCode.OptionDiffers when AcceptsRollout && IsChangedByRestarts(found.Subject) => Severity.Note,
        _ => found.Severity,
    };

    // Such an option is in each machine's files, so it differs until the last machine has restarted.
    private static bool IsChangedByRestarts(string option) => SharedOptions.Has(option) && !OptionComparison.IsSecret(option)
        && option is not ("cluster-single-shard" or "appendonly" or "import-mode") && NodeOptions.Find(option) is { CanBeShared: false };

    private static string Listed(IEnumerable<string> words) => string.Join(",", words.Distinct().DefaultIfEmpty("-"));

    private string[] RowOf(ManagedMachine machine)
    {
        (string state, int primaries, int replicas, int spares, string[] versions) = FiguresOf(machine);
        return [machine.Name, state, $"{primaries}", $"{replicas}", $"{spares}", Listed(versions), ContainerOf(machine) ?? ""];
    }

    private string? ContainerOf(ManagedMachine machine) => Roster.MemberAt(machine.Name) is { Name: [_, ..] name } ? name : null;

    private (string State, int Primaries, int Replicas, int Spares, string[] Versions) FiguresOf(ManagedMachine machine)
    {
        ObservedNode[] nodes = [.. State.NodesOf(machine)];
        string state = machine.State != MachineState.Active ? machine.StateName.ToLowerInvariant()
            : LivingNodes(machine) == machine.Addresses.Count ? "up" : LivingNodes(machine) == 0 ? "down" : "partly-up";
        int primaries = nodes.Count(static node => node.Serves), replicas = nodes.Count(static node => node.Self.IsSlave);
        return (state, primaries, replicas, nodes.Length - primaries - replicas, [.. nodes.Select(static node => node.Version).Distinct()]);
    }

    private string[] RowOf(NodeView primary)
    {
        string replicas = Listed(Cluster.Replicas[primary.Id].Select(static node => node.Address));
        return Cluster.Find(primary.Id) is { } node
            ? ShardRow(node.Address, replicas, $"{primary.Slots.Count}", $"{node.Keys}", SizeText.Of(node.UsedBytes ?? 0))
            : ShardRow(primary.Address, replicas, $"{primary.Slots.Count}", "?", "?");
    }

    private string[] ShardRow(string primary, string replicas, string slots, string keys, string memory) =>
        Commands.HidesSlots() ? [primary, replicas, keys, memory] : [primary, replicas, slots, keys, memory];

    // Sentinels name the machine with the primary of slot 0. If that goes last, their clients move once.
    private string[] RestartOrder() => [.. State.Goal.Machines.Where(static machine => machine.State != MachineState.Lost)
        .OrderBy(machine => State.NodesOf(machine).Any(static node => node.Serves && node.Self.Slots.Has(0)))
        .ThenBy(machine => State.NodesOf(machine).Count(static node => node.Serves)).Select(static machine => machine.Name)];

    private StandbyStatus? Standby() => IsStandby ? StandbyStatus.Of(Cluster) : Cluster.Nodes
        .Where(static node => node.Serves && node.Info["changes_standby_position"] is not null)
        .Select(static node => SourceFindings.StatusOf(node.Info)).FirstOrDefault();

    private IEnumerable<string> StandbyLag()
    {
        if (Standby() is { } standby) yield return $"Standby:  {(standby.LagMs is { } ms ? $"{ms} ms behind" : "its lag is unknown")}";
    }

    private string BackupText() => Backup is not { IsOn: true } ? HasSeparateBackup ? "by a separate service" : "none"
        : $"{Backup.Target}, written by {Backup.Machine}, "
            + (FailedCheck.Of(Backup, FailedCheckEntry) is not null ? "has failed its last check"
                : Backup.RestorableUntilMs(Readers) is { } ms ? $"latest restore point {TimeText.Of(ms)}"
                : "has not reported a restore point")
            + (IsStandby ? "; paused while this cluster is a standby" : "");

    private bool IsDown(ManagedMachine machine) => LivingNodes(machine) == 0 && !Services[machine.Name].Answers;

    private int LivingNodes(ManagedMachine machine) => State.NodesOf(machine).Count()
        + Cluster.Missing.Count(view => Cluster.IsReportedBusy(view.Id) && machine.Addresses.Contains(view.Address));

    // Their advice is for clusters that are run by hand.
    private bool IsSaidOtherwise(Finding found) => found.Code switch
    {
        FindingCode.NoBackup => true,
        FindingCode.OneCopy => State.Goal is { StartsAlone: true, Replicas: 0 },
        FindingCode.ManagerWaits => State.Status.Reason == WaitReason.FailedStep && ManagerFails,
        FindingCode.BackupBehind or FindingCode.BackupIdle or FindingCode.BackupNotUploaded =>
            BackupProblems().Any(static own => own.Code is not (FindingCode.BackupShortens or FindingCode.BackupCheckFailed)),
        FindingCode.MachineAbsent => State.Goal.Find(found.Subject) is { } machine && IsDown(machine) && found.Severity < Severity.Fault,
        _ => false,
    };

    private IEnumerable<Finding> StartsAloneProblems() => !State.Goal.StartsAlone ? []
        : new StartsAloneFindings(State, Commands).All(Backup, BackupSharesDisk, isExpendable: IsCache || IsStandby);

    private IEnumerable<Finding> GoalProblems()
    {
        if (State.Goal.WhyNotUnderstood is not { } reason) yield break;
        yield return Finding.Risk(FindingCode.UnknownGoal, "", "This machine cannot judge or repair the cluster.", reason,
            "Begin with this machine.");
    }

    private IEnumerable<Finding> ProblemsOf(ManagedMachine machine)
    {
        ServiceHealth service = Services[machine.Name];
        if (machine.State != MachineState.Lost && IsDown(machine) && machine.Name == OwnAddress)
        {
            yield return Finding.Risk(FindingCode.MachineAbsent, machine.Name, $"The machine {machine.Name} does not respond.",
                "It is this one.", "To start it: " + Commands.ForMachine("service", "start"));
        }
        else if (machine.State != MachineState.Lost && IsDown(machine) && ContainerOf(machine) is { } container)
        {
            yield return Finding.Risk(FindingCode.MachineAbsent, machine.Name, $"The machine {machine.Name} does not respond.", "",
                $"Start its container, {container}. If its volume is lost, give it an empty one: it then takes this machine's place."
                + (HasStoppedShard ? " Before that, recover the stopped shards." : "") + " If it is not to return: "
                + Commands.ForMachine("drain", machine.Name, "--lost").If(Precondition.GoneForGood, machine.Name));
        }
        else if (machine.State != MachineState.Lost && IsDown(machine))
        {
            bool needsOther = !State.Goal.StartsAlone
                && State.Goal.Machines.Count(other => other.Stays && other != machine) < ClusterGoal.FewestMachines;
            // A join and a drain wait for a shard that has stopped.
            string before = (HasStoppedShard ? ", recover the stopped shards" : "") + (needsOther ? ", let another machine join" : "");
            AdvisedCommand start = CommandText.Verbs.ForMachine("service", "start") with { Machine = machine.Name };
            yield return Finding.Risk(FindingCode.MachineAbsent, machine.Name, $"The machine {machine.Name} does not respond.", "",
                "Run '" + start + $"' there. If it is gone for good{(before.Length > 0 ? $"{before}, and then" : "")}: "
                + Commands.ForMachine("drain", machine.Name, "--lost").If(Precondition.GoneForGood, machine.Name));
        }
        else if (machine.State is not (MachineState.Active or MachineState.Unknown))
        {
            yield return machine.Stays ? Pending(FindingCode.MachineJoining, machine.Name, $"The machine {machine.Name} is joining.")
                : Pending(FindingCode.MachineLeaving, machine.Name, $"The machine {machine.Name} is being taken out.");
        }
        else if (service.Silence is not null || LivingNodes(machine) < machine.Addresses.Count)
        {
            yield return Finding.Risk(FindingCode.MachinePartlyUp, machine.Name,
                $"The machine {machine.Name} is only partly in the cluster.", "",
                service.Silence ?? "Unless it has just started, see "
                    + (ContainerOf(machine) is { } name ? $"the log of {name}." : "the files node-*/node.log in its directory."));
        }

        foreach (Finding own in service.Report?.Findings ?? []) yield return own;
        foreach (DutyFailure failure in service.Failures.Where(_ => machine.Stays))
        {
            yield return Finding.Risk(FindingCode.DutyFailing, machine.Name, $"On {machine.Name}, {failure}", "",
                "The service keeps trying. Its log has the details.");
        }
    }

    private bool LacksCopies(NodeView primary) => !Cluster.IsReportedBusy(primary.Id)
        && (Cluster.Find(primary.Id)?.Durability?.CaughtUp.Count(Cluster.Responds) ?? 0) <= State.Goal.Replicas;

    private IEnumerable<Finding> ShardProblems()
    {
        int wanted = State.Goal.Replicas + 1;
        string[] lacking = [.. Primaries.Where(LacksCopies).Select(static view => view.Address)];
        if (string.Join(", ", lacking) is [_, ..] primaries)
            yield return Pending(FindingCode.FewCopies, primaries, $"The shards of {primaries} have fewer than {wanted} copies in sync.");
        // Draining a lost machine keeps all shards, also those that have used up the spares.
        if (State.Goal.KeepsSpares && !State.Goal.Has(MachineState.Draining)
            && State.ShardCount > State.Goal.ShardsFor(State.Goal.Machines.Where(static machine => machine.Stays)))
        {
            yield return Finding.Note(FindingCode.FewSpares, "", "Too few spares are left to rebuild all copies of a lost machine.", "",
                "Let another machine join. To print a token for that: " + Commands.ForMachine("token"));
        }
    }

    public IEnumerable<Finding> BackupProblems()
    {
        if (Backup is not { IsOn: true } backup)
        {
            bool isExpected = (IsStrict && !IsCache) || (!IsStandby && Cluster.Nodes.Any(static node => node.LogsChanges));
            if (isExpected && !HasSeparateBackup)
            {
                yield return Finding.Note(FindingCode.NoBackup, "", "There is no backup.", "",
                    "To begin one: " + Commands.ForMachine("backup", Placeholder.Bucket).If(Precondition.Chosen));
            }

            yield break;
        }

        if (backup.NextAge is { } next) yield return BackupChange.NoteOf(backup, next, Commands);
        if (IsStandby) yield break;
        if (FailedCheck.Of(backup, FailedCheckEntry) is { } failure) yield return failure.ToFinding(Commands);
        Remedy move = "To move it to this machine: "
            + Commands.ForMachine("backup", Commands.Quoted(backup.Target), AdvisedFlags.Replace).If(Precondition.Chosen);
        long? ageMs = (Cluster.Nodes[0].Info.Number("server_time_usec") / 1000) - backup.RestorableUntilMs(Readers);
        long toleranceMs = backup.IsBucket ? ChangeFindings.UploadToleranceMs : ChangeFindings.BackupToleranceMs;
        if (Services.GetValueOrDefault(backup.Machine) is not { Answers: true })
        {
            yield return Finding.Risk(FindingCode.BackupStopped, backup.Machine,
                $"The backup has stopped with its machine {backup.Machine}.", "",
                !backup.IsBucket ? move
                    : HasStoppedShard ? "Another machine continues it once all shards serve again."
                    : $"Another machine continues it within {TakeoverWatch.LongestWaitMs / 60_000} minutes, or logs why it cannot.");
        }
        else if (ageMs is null || ageMs > toleranceMs || backup.ReaderIn(Readers)?.IdleMs > BackupAssignment.SilenceMs)
        {
            yield return Finding.Risk(FindingCode.BackupBehind, backup.Machine,
                ageMs is null ? "The backup has no whole snapshot yet." : $"The backup lacks the last {ageMs / 1000} s.", "",
                $"Wait, or see the service's log on {backup.Machine}.");
        }
    }

    private Finding Pending(FindingCode code, string subject, string problem) => Finding.Risk(code, subject, problem, "",
        ManagerFails ? "First fix the step that keeps failing."
        : code == FindingCode.FewCopies && State.Status.Reason == WaitReason.NoSpare && Cluster.Missing.Count == 0
            ? "Let another machine join. To print a token for that: " + Commands.ForMachine("token").If(Precondition.Chosen)
        : code == FindingCode.FewCopies && Cluster.Missing.Count > 0 && !Cluster.Spares.Any()
            ? "No machine is free for another copy. Start the absent one, or let another join. To wait: "
                + Commands.ForMachine("status", "--wait")
            : "To wait for the manager: " + Commands.ForMachine("status", "--wait"));
}

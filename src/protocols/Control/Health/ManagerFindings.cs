using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What the manager of a cluster does, and what it takes off the operator's hands.</summary>
internal sealed class ManagerFindings(ObservedCluster cluster, CommandText commands)
{
    /// <summary>Adds the state of the manager to the findings, and replaces the remedies that it would refuse or undo.</summary>
    public IEnumerable<Finding> Amend(IEnumerable<Finding> findings) => cluster.Manager is null && !commands.UsesVerbs ? findings
        : findings.Concat(cluster.Manager is { } status ? Of(status) : [])
            .Select(found => AsIntended(found) ?? found with { Remedy = OnMachine(found) ?? RemedyOf(found) });

    private string Outlook => cluster.Spares.Any() ? "The manager replaces its copies after the delay." : "No spare can take its copies.";

    private Finding? AsIntended(Finding found) => found.Code != FindingCode.OneCopy || cluster.WantedCopies != 1 ? null
        : Finding.Note(found.Code, found.Subject, "This cluster has one machine, and so one copy of its data.",
            "While the machine is down, nobody is served. If its disk is lost, only a backup has the data.",
            "To survive its loss, let two more machines join. To print a token for that: "
            + commands.ForMachine("token").If(Precondition.Chosen));

    private Remedy? OnMachine(Finding found) => commands.IsOnMachine ? new MachineRemedies(cluster, commands).Of(found) : null;

    private Remedy RemedyOf(Finding found) => found.Code switch
    {
        FindingCode.OneCopy or FindingCode.NoReplica when cluster.Manager!.Reason == WaitReason.NoSpare =>
            "No spare is left, so let another machine join. The manager shows what it lacks: " + Manage("status"),
        FindingCode.OneCopy or FindingCode.NoReplica or FindingCode.UnevenPrimaries or FindingCode.EmptyPrimary =>
            "Wait for the manager. It shows its goal, and what it lacks: " + Manage("status"),
        FindingCode.OutageRisk when cluster.Manager!.Phase != ManagerPhase.Idle => "Wait for the manager: " + Manage("status"),
        FindingCode.MachineAbsent or FindingCode.NodeAbsent when found.Severity == Severity.Risk || found.Remedy.Advises("del-node") =>
            $"Start it again. {Outlook} If its machine is gone for good, let another one join, "
            + "and then run " + CommandText.Plain.ForMachine("drain", Placeholder.Ip, "--lost").If(Precondition.GoneForGood, found.Subject)
            + " on a machine. If 'hexad create' has not made this cluster: "
            + Manage("drain", Placeholder.Machine, "lost").If(Precondition.GoneForGood, found.Subject),
        FindingCode.UnevenKeys or FindingCode.UnevenMemory when !found.Remedy.Advises("rebalance") => found.Remedy,
        FindingCode.OutageRisk or FindingCode.UnevenKeys or FindingCode.UnevenMemory =>
            Manage("pause", "1h") + ". Then: " + found.Remedy.WithoutFullStop() + ". Then: " + Manage("resume"),
        // The nodes are asked one after the other, so slots that move meanwhile seem to have no owner.
        FindingCode.UncoveredSlots =>
            "Look again. If it stays so: " + commands.ForCluster("recover", cluster.Any).If(Precondition.Persists),
        _ => found.Remedy,
    };

    private Finding[] Of(ManagerStatus status) => status.Phase switch
    {
        ManagerPhase.Working or ManagerPhase.Waiting when status.Failure.Length > 0 =>
        [
            Finding.Risk(FindingCode.ManagerFails, "", "A step of the manager keeps failing.", status.Failure.TrimEnd('.') + ".",
                "See the logs of these nodes. The manager repeats the step at least once a minute."),
            .. status.Phase == ManagerPhase.Waiting ? Of(status with { Failure = "" }) : [],
        ],
        ManagerPhase.Working => [Finding.Note(FindingCode.ManagerWorks, "", "The manager takes a step.", Sentence(status), "Wait.")],
        ManagerPhase.Waiting =>
        [
            new Finding(NeedsOperator(status.Reason) ? Severity.Risk : Severity.Note, FindingCode.ManagerWaits,
                "", $"The manager waits: {Sentence(status)}", "It goes on by itself when it can.", "If it lasts, fix that cause."),
        ],
        ManagerPhase.Paused =>
            [Finding.Note(FindingCode.ManagerPaused, "", "The manager replaces no lost copies.", Sentence(status), Manage("resume"))],
        ManagerPhase.Absent =>
        [
            Finding.Risk(FindingCode.ManagerAbsent, "", Sentence(status), "Lost copies are not replaced.",
                "Start the service on each machine, or run this there with its nodes: "
                + commands.ForCluster("manage", Placeholder.HostAndPort, "run", Placeholder.HostAndPort, Placeholder.MoreNodes)),
        ],
        _ => [],
    };

    private static bool NeedsOperator(WaitReason? reason) =>
        reason is WaitReason.NoSpare or WaitReason.NoRoom or WaitReason.FailedStep or WaitReason.UnknownGoal or WaitReason.RefusedGoal;

    private static string Sentence(ManagerStatus status) => status.Text.TrimEnd('.') + ".";

    private AdvisedCommand Manage(params Argument[] action) => commands.ForCluster("manage", [cluster.Any, .. action]);
}

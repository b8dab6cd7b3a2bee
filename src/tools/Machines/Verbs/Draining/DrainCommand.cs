using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad drain</c> changes the goal, and waits for the manager and for the machine's <see cref="RetirementDuty"/>.</summary>
internal static class DrainCommand
{
    private const int PatienceMs = 300_000, RetirementMs = 30_000, PollEveryMs = 200;

    private const string CutOffWarning = "If it returns, it stops as soon as a machine of the cluster reaches it.\n"
        + "Until then, lost machines that reach each other can form the old cluster again, and acknowledge writes that this one never "
        + "gets. Nothing here can prevent that: keep them off, or take them out of all clients and load balancers.";

    public static readonly Flag AllowEviction =
        new("--allow-eviction", "", "Lets a cache evict the keys that do not fit on the other machines");

    public static readonly MachineCommand Command = new("drain", "MACHINE", """
        Removes a machine from the cluster, after moving its data to the others. The machine then deletes its secrets, and stops.
        MACHINE is an address, or the name of a container. If this command is interrupted, the cluster finishes the drain.
        """,
        [
            new("--lost", "", "Removes a machine that will not come back"),
            new("--cancel", "", "Keeps a machine whose drain has not finished"),
            AllowEviction, UploadBacklog.AcceptGap, Consent.Yes, VerbRun.Json,
        ],
        Run)
    { Example = "10.0.0.4\n10.0.0.3 --lost" };

    private static int Run(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        var identity = new MachineIdentity(machine);
        string name = identity.AddressOf(line.Argument)
            ?? throw MachineException.Usage($"Name the machine by its IP address or its container, as '{line.Typed("status")}' lists it.");
        string container = identity.Roster.MemberAt(name)?.Name ?? "";
        bool isLost = line.Has("--lost");
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        ClusterLog log = line.Log(line.Commands);
        ManagedCluster cluster = node.Manage(log);
        if (line.Has("--cancel"))
        {
            if (!cluster.CancelDrain(name, out bool isLeaving)) return 1;
            if (!isLeaving) throw new MachineException($"{name} is not being drained.");
            line.Print($"{name} stays, and gets its share again.");
            return 0;
        }

        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is { IsOn: true, IsBucket: false } backup && backup.Machine == name)
        {
            string advice = $"The backup is written on {name}. "
                + $"Run 'hexad backup {Invocation.Word(backup.Target)} {AdvisedFlags.Replace}' on another machine";
            if (!isLost) throw new MachineException($"{advice} first, or 'hexad backup off'. Nothing was changed.");
            log.Warn($"*** {advice}.");
        }

        line.ShowProgress($"Draining {name}");
        // Other work may be waiting for the lost machine.
        if (!isLost) OperationGate.Guard(line, node, OperationKind.Drain, cluster);
        bool mayHaveBacklog = !isLost && machine.FindSecret(BackupTarget.KeySecret) is not null && node.KnownGoal()?.Find(name) is not null;
        string? rescue = mayHaveBacklog ? UploadBacklog.Await(line, name) : null;
        bool uploads = BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is { IsBucket: true } own && own.Machine == name;
        // The container of a lost machine may return with an empty volume.
        if (container.Length > 0) IdleNames.Set(node.Facts, [container], areIdle: !isLost);
        if (!cluster.Drain(name, isLost, line.Has(AllowEviction.Name)) || !AwaitRemoval(line, cluster, name)) return 1;
        if (!isLost && !Polling.Until(() => HasStopped(machine, name), RetirementMs, PollEveryMs))
            throw new MachineException($"{name} has left the cluster, but still runs with its secrets. See its service's log.");
        line.Print(isLost
            ? $"{name} is out of the cluster. {CutOffWarning}\n"
                + $"If strangers may get its disk, replace all secrets: {line.Typed($"rotate --stolen {name}")}"
            : rescue is not null ? $"{name} is out of the cluster, and has stopped. Keep its directory. {rescue}"
            : container.Length > 0 ? $"{name} is out of the cluster. Its container stays idle, and can be removed with its volume."
            : $"{name} is out of the cluster, and has stopped. Its directory can be deleted, or used for another 'hexad join'.");
        line.Print(ConnectCommand.StaleListNotice(line, name));
        if (uploads && !isLost) line.Print("It has written the backup, so first wait until 'hexad status' is OK on another machine.");
        if (isLost) RecoveryCheck.Run(line);
        return 0;
    }

    private static bool AwaitRemoval(CommandLine line, ManagedCluster cluster, string name)
    {
        // Without a quorum, a node's copy of the goal may be from before the drain.
        bool hasBegun = false;
        return cluster.Await(state =>
        {
            if (state.Goal.Find(name) is not { } leaving) return true;
            if (hasBegun && leaving.Stays) throw new MachineException($"The drain has been canceled, and {name} stays.");
            int copies = state.NodesOf(leaving).Count(static node => node.Serves || node.Self.IsSlave);
            line.ShowProgress($"Draining {name}{(copies > 0 ? $": {copies} of its nodes in use" : "")}");
            hasBegun = !leaving.Stays;
            return false;
        }, PatienceMs);
    }

    private static bool HasStopped(MachineDirectory machine, string name) =>
        name == machine.Settings.Address ? !ServiceLock.IsRunning(machine) : !ServiceHealth.Of(machine, name).Answers;
}

using System.Collections.Generic;
using System.IO;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> says about the nodes of a machine that have a <see cref="NodeTrouble"/>.</summary>
internal static class NodeTroubleFindings
{
    public static IEnumerable<Finding> Of(MachineDirectory machine, CommandText commands)
    {
        for (int index = 0; index < machine.Nodes.Count; index++)
        {
            if (NodeTrouble.Of(machine, index) is { } trouble && ServiceLock.IsRunning(machine))
                yield return FindingOf(trouble, machine, index, commands);
        }
    }

    /// <summary>The rest of a sentence that begins with the node.</summary>
    public static string Describe(NodeTrouble trouble) => trouble switch
    {
        { Kind: TroubleKind.ShutDown } => "has been stopped with SHUTDOWN.",
        { Kind: TroubleKind.DamagedData } => "has damaged data, and serves none of it.",
        { Kind: TroubleKind.DamagedIdentity } => "has damaged records, and cannot run.",
        { KeepsFailing: true } => $"has failed {trouble.FailureCount} times in a row.",
        _ => "has failed.",
    };

    private static Finding FindingOf(NodeTrouble trouble, MachineDirectory machine, int index, CommandText commands)
    {
        (string node, string folder) = ($"{machine.Nodes[index]}", machine.NodeFolder(index));
        string problem = $"The node {node} {Describe(trouble)}";
        AdvisedCommand start = commands.ForMachine("service", "start");
        if (trouble.Kind == TroubleKind.ShutDown) return Finding.Risk(FindingCode.NodeShutDown, node, problem, "", "To start it: " + start);
        if (trouble.Kind == TroubleKind.DamagedData && AwaitsReaders(machine, index))
        {
            return Finding.Risk(FindingCode.DamagedCopy, node, problem, trouble.Error,
                "It has given its slots away, and the service replaces it once the backup and each standby have read its changes."
                + "\n    If one of them cannot, let it go on without those changes: " + Mend(folder, Mending.StartEmpty, commands));
        }

        if (trouble.IsDamage)
        {
            Remedy ways = trouble.Kind == TroubleKind.DamagedData ? WaysForData(node, folder, commands) : WaysForRecords(commands);
            return Finding.Risk(FindingCode.DamagedCopy, node, problem, trouble.Error,
                "The service replaces it once the cluster serves without it, so start all machines."
                + "\n    If its shard stays stopped although another copy is good, go on with that one: "
                + $"{commands.ForMachine(MachineVerbs.Recover)}\n    If no good copy is left: " + ways);
        }

        if (trouble.HasUnfitData)
        {
            return Finding.Risk(FindingCode.NodeFailing, node, problem, trouble.Error,
                "Give it the release and the options that have written its files, which loses nothing, and run "
                + start.If(Precondition.Persists) + "\n    If that is impossible, and its shard serves without it, it copies anew after "
                + Mend(folder, Mending.StartEmpty, commands) + "\n    If no other copy is left: " + WaysForData(node, folder, commands));
        }

        string log = Path.Join(machine.DataFolder(index), "node.log");
        if (trouble is { Kind: TroubleKind.Restarted, KeepsFailing: false })
            return Finding.Note(FindingCode.NodeFailing, node, problem, trouble.Error, $"The service has started it again. See {log}.");
        return Finding.Risk(FindingCode.NodeFailing, node, problem, trouble.Error,
            $"Fix that cause; see {log}. The service keeps starting it. To try at once: " + start.If(Precondition.Persists));
    }

    private static bool AwaitsReaders(MachineDirectory machine, int index)
    {
        using var nodes = new LocalNodes(machine);
        return nodes.AwaitsReaders(machine.Nodes[index]);
    }

    private static AdvisedCommand Mend(string folder, Mending mending, CommandText commands) =>
        commands.ForMachine("mend", Path.GetFileName(folder), MendAdvice.FlagOf(mending)).If(Precondition.Chosen);

    private static Remedy WaysForData(string node, string folder, CommandText commands)
    {
        Remedy GoOn(Mending mending) => Mend(folder, mending, commands) + ", then " + MendAdvice.RecoveryFrom(node, commands);

        return "choose one way.\n    Only with a backup, whose missing writes are lost: run "
            + GoOn(Mending.StartEmpty) + ", then, unless that has caught up, " + RestoreOfBackup(commands)
            + "\n    Without a backup, load the files regardless, with values that may be wrong and writes that may be lost: run "
            + GoOn(Mending.LoadAnyway);
    }

    private static Remedy WaysForRecords(CommandText commands) =>
        "let the cluster go on without its keys, with "
        + commands.ForMachine(MachineVerbs.Recover).If(Precondition.Chosen)
        + ". The service then sets its files aside. To load its data regardless, name their directory in "
        + Restore(commands, Placeholder.Folder, "--only-slots", Placeholder.Slots)
        + ". Or restore a backup, if there is one, which loses the writes that it lacks: " + RestoreOfBackup(commands);

    // Soon after the recovery, the latest state in the backup is that of the empty shard.
    private static Remedy RestoreOfBackup(CommandText commands) =>
        Restore(commands, "--only-slots", Placeholder.Slots, "--until", Placeholder.Position) + ", with the values that recover prints.";

    private static AdvisedCommand Restore(CommandText commands, params Argument[] arguments) =>
        commands.ForMachine("restore", [.. arguments, "--merge"]).If(Precondition.Chosen);
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a backup lacks until its operator acts. These findings are <see cref="PendingDecisions"/>.</summary>
internal sealed class BackupDecisions(MachineDirectory machine, NodeSession node, StatusReport report)
{
    private CommandText Commands => report.Commands;

    /// <summary>Adds them to the other findings of the cluster.</summary>
    public IEnumerable<Finding> Amend(IEnumerable<Finding> findings) => (UnsavedKey() ?? EndedBackup()) is { } decision
        ? findings.Where(static found => found.Code != FindingCode.NoBackup).Append(decision) : findings;

    private Finding? UnsavedKey() => report.Backup is not { IsBucket: true } backup || SavedKeys.AreComplete(machine, node) ? null
        : Finding.Risk(FindingCode.BackupKeyUnsaved, "", "No copy of the backup's key is known outside the cluster.",
            "If all machines are lost, nothing can be restored.",
            $"Copy {machine.SecretFile(BackupTarget.KeySecret)} to a safe place. Then try your copy: "
            + SavedKeys.Proof(backup, report.IsStandby, Commands));

    // Any assignment is a decision, also "off".
    private Finding? EndedBackup()
    {
        if (report.Backup is not null || report.IsStandby || report.HasSeparateBackup) return null;
        if (Origin.Of(machine) is { Target: [_, ..] } origin)
        {
            Argument[] age = origin.MaxAge.Length == 0 ? [] : ["--max-age", Commands.Quoted(origin.MaxAge)];
            return Ended("This cluster writes nothing to the one from which it was built.", [Commands.Quoted(origin.Target), .. age]);
        }

        if (report.State.Cluster.Nodes[0].Info["facts_role"] != "promoted") return null;
        RegionProfile? former = node.KnownEntries(RegionProfile.CopyPrefix).Values.Select(static text => RegionProfile.Parse(text, ""))
            .FirstOrDefault(static profile => profile.BackupPlace is not null);
        return former is null ? null : Ended($"That of the region {former.Name} gets none of this region's writes.", [Placeholder.Bucket]);
    }

    private Finding Ended(string reason, Argument[] target) =>
        Finding.Risk(FindingCode.BackupNotContinued, "", "The data has had a backup, and has none now.", reason,
            "To go on: " + Commands.ForMachine("backup", target).If(Precondition.Chosen)
            + "\n    To do without, as in a rehearsal: " + Commands.ForMachine("backup", BackupAssignment.Off).If(Precondition.Chosen));
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a cluster of one or two machines does not survive.</summary>
/// <param name="state">A cluster that <see cref="ClusterGoal.StartsAlone"/>.</param>
/// <param name="commands">Makes the commands of remedies.</param>
internal sealed class StartsAloneFindings(ManagedState state, CommandText commands)
{
    private Remedy Join => "To print a token for that: " + commands.ForMachine("token").If(Precondition.Chosen);

    /// <param name="backup">Null if there has never been one.</param>
    /// <param name="sharesDisk">Whether the backup's directory is on the file system of the data.</param>
    /// <param name="isExpendable">Whether the data exists elsewhere too, as that of a cache or a standby.</param>
    public IEnumerable<Finding> All(BackupAssignment? backup, bool sharesDisk, bool isExpendable) => state.Goal.Replicas switch
    {
        0 => [OfOneMachine(backup, sharesDisk, isExpendable)],
        1 => OfTwoMachines(),
        _ => [],
    };

    private Finding OfOneMachine(BackupAssignment? backup, bool sharesDisk, bool isExpendable)
    {
        const string Problem = "This machine has the only copy of the data.";
        string address = state.Goal.Machines[0].Name;
        Remedy grow = "To survive its loss, let two more machines join. " + Join;
        if (isExpendable) return Finding.Note(FindingCode.OneCopy, address, Problem, "If its disk is lost, it starts empty.", grow);
        if (backup is { IsOn: true } && !sharesDisk)
        {
            return Finding.Note(FindingCode.OneCopy, address, Problem,
                "If its disk is lost, so are the writes that the backup lacks: usually those of the last few seconds.", grow);
        }

        Argument[] target = sharesDisk ? [Placeholder.Bucket, AdvisedFlags.Replace] : [Placeholder.Bucket];
        return Finding.Risk(FindingCode.OneCopy, address, Problem,
            "If its disk is lost, so is all data." + (sharesDisk ? " The backup is on the same disk." : ""),
            "Keep a backup on other storage: " + commands.ForMachine("backup", target).If(Precondition.Chosen)
            + "\n    Or let two more machines join. " + Join);
    }

    private IEnumerable<Finding> OfTwoMachines() =>
        from primary in state.Cluster.Nodes.Where(static node => node.Serves)
        from voter in primary.Views.Where(view => primary.Durability?.Voters is [var only] && only == view.Id)
        select Finding.Note(FindingCode.FewVoters, voter.Host, $"Of the two machines, only {voter.Host} votes.",
            AfterLossOf(voter.Id, primary.Durability!), "To survive the loss of any machine, let a third join. " + Join);

    private string AfterLossOf(string voter, DurabilityStatus record) =>
        record.Survival.HoldsWith(record.CaughtUp.Except([voter]), state.Cluster)
            ? "If it is lost, the other has the data, but serves only after 'hexad recover'."
            : "The other is down or not in sync. If this one is lost now, acknowledged writes may be lost with it.";
}

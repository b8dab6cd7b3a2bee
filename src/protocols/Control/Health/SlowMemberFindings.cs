// A member of a durable shard is slow if its median has, for 30 seconds, exceeded both 10 ms and five times that of every other member.
// Two figures are compared: the syncs that each member reports, and the confirmations that the primary times. A replica that confirms
// slowly although it syncs quickly has a slow network.
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Finds the slow member of one shard.</summary>
internal sealed class SlowMemberFindings(ObservedNode primary, ObservedNode[] members, CommandText commands)
{
    private const long MinSlowUs = 10_000;
    private const int SlowFactor = 5;

    // A write can wait for the sync that is under way, and then for its own. So a third of a wait is enough to explain it.
    private const int ExplainedDivisor = 3;

    private const string DiskRemedy = "Check its disk for other load, errors, and exhausted IOPS or burst credits.";
    private const string NetworkRemedy = "Check the round-trip time and packet loss between it and the primary, and its CPU load.";

    // With appendfsync always.
    private bool DoWritesWaitForSyncs => primary.Durability!.IsLifeStored;

    private bool CouldCommitByMajority => DoWritesWaitForSyncs
        && primary.Durability is { Commit: "all", CommitReason: "", InSync.Count: >= DurabilityStatus.FewestForMajority };

    public static IEnumerable<Finding> Of(ObservedCluster cluster, CommandText commands) => cluster.Nodes
        .Where(static node => node.Durability is { State: "primary" })
        .SelectMany(node => new SlowMemberFindings(node, [node, .. cluster.Replicas[node.Id]], commands).All());

    private static bool IsSlow(RecentLatency own, long othersUs) => own.SustainedUs > MinSlowUs && own.SustainedUs > SlowFactor * othersUs;

    private static string Ms(long us) => us < MinSlowUs ? $"{us / 1000.0:0.##} ms" : $"{us / 1000} ms";

    private IEnumerable<Finding> All() => members.Select(member => SlowSyncs(member) ?? SlowConfirmations(member)).OfType<Finding>();

    private Finding? SlowSyncs(ObservedNode member)
    {
        if (RecentLatency.OfSyncs(member) is not { } syncs) return null;
        if (OthersThan(member).Max(SyncUs) is not { } othersUs || !IsSlow(syncs, othersUs)) return null;
        string problem = $"The disk of {member.Address} is slow: a sync takes {Ms(syncs.MedianUs)}, "
            + $"and at most {Ms(othersUs)} on the other members of its shard.";
        return DoWritesWaitForSyncs ? Note(member, syncs, problem, DiskRemedy) : Finding.Note(FindingCode.SlowMember, member.Address,
            problem, "Clients do not wait for syncs, but a power failure can lose more.", DiskRemedy);
    }

    private Finding? SlowConfirmations(ObservedNode replica)
    {
        if (RecentLatency.OfConfirmations(primary, replica) is not { } confirmations || LacksComparison(replica)) return null;
        if (OthersThan(replica).Max(ConfirmationUs) is not { } othersUs || !IsSlow(confirmations, othersUs)) return null;
        (string cause, string remedy) = AwaitedSyncUs(replica) switch
        {
            null => ("disk or network", $"{DiskRemedy} {NetworkRemedy}"),
            long syncUs when syncUs >= confirmations.MedianUs / ExplainedDivisor => ("disk", DiskRemedy),
            _ => ("network", NetworkRemedy),
        };
        string problem = $"The {cause} of {replica.Address} is slow: it confirms a write after {Ms(confirmations.MedianUs)}, "
            + $"and the other members of its shard after at most {Ms(othersUs)}.";
        return Note(replica, confirmations, problem, remedy);
    }

    // The primary's own figure includes no round trip. While the other replicas are down or have just connected, the usual distance
    // between the machines would look like a fault of this one.
    private bool LacksComparison(ObservedNode replica) =>
        primary.Views.Any(view => view.MasterId == primary.Id && view.Id != replica.Id)
        && OthersThan(replica).All(other => RecentLatency.OfConfirmations(primary, other) is null);

    private Finding Note(ObservedNode member, RecentLatency slow, string problem, Remedy remedy)
    {
        (bool isFelt, string effect) = Effect(member, slow);
        if (isFelt && CouldCommitByMajority)
        {
            remedy += "\n    Majority commits hide one slow member, but a write then survives only while two copies keep their data: "
                + CommitFindings.Switch(primary, "majority", commands);
        }

        return Finding.Note(FindingCode.SlowMember, member.Address, problem, effect, remedy);
    }

    // The measured wait decides, since even a majority waits for a member that has fallen far behind.
    private (bool IsFelt, string Text) Effect(ObservedNode member, RecentLatency slow)
    {
        if (!primary.Durability!.InSync.Contains(member.Id)) return (false, "Clients do not wait for it, since it is not in sync.");
        if (RecentLatency.OfCommits(primary) is not { } commits)
        {
            return primary.Durability.OmitsOne ? (false, "Clients do not wait for it, since a majority commits.")
                : (true, "Clients wait for it when they write.");
        }

        bool isFelt = commits.MedianUs >= slow.MedianUs / ExplainedDivisor;
        return (isFelt, $"Clients {(isFelt ? "wait" : "do not wait")} for it: a commit takes {Ms(commits.MedianUs)}.");
    }

    private IEnumerable<ObservedNode> OthersThan(ObservedNode member) => members.Where(other => other.Id != member.Id);

    // If a replica has not reported its syncs, a confirmation that includes one is an upper bound.
    private long? SyncUs(ObservedNode member) =>
        (RecentLatency.OfSyncs(member) ?? (DoWritesWaitForSyncs ? RecentLatency.OfConfirmations(primary, member) : null))?.MedianUs;

    private long? ConfirmationUs(ObservedNode member) =>
        member.Id == primary.Id ? AwaitedSyncUs(primary) : RecentLatency.OfConfirmations(primary, member)?.MedianUs;

    private long? AwaitedSyncUs(ObservedNode member) => DoWritesWaitForSyncs ? RecentLatency.OfSyncs(member)?.MedianUs : 0;
}

using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// When a primary proposes that a majority commits, and when that all do again. The first needs the word of every node of the record. The
/// second needs a known obstacle, so that neither a new term nor a node that is away changes the quorum.
/// </summary>
internal sealed class QuorumPolicy(Tenure tenure, Heartbeats beats, LocalNode local, IShardHost host, IShardRouting routing)
{
    /// <summary>Why the decided record differs from <c>cluster-durable-commit</c>; empty if it does not.</summary>
    public string Reason => tenure.Decided!.Quorum == host.Quorum ? ""
        : (host.Quorum == CommitQuorum.Majority ? Obstacle() ?? Uncertainty() : null) ?? "the change waits for members or voters";

    /// <summary>What keeps the sender of an answer out of a set in which a majority commits; null if nothing does.</summary>
    public static string? WhyUnsuited(MessageTraits traits) =>
        (traits & MessageTraits.SyncsLate) != 0 ? "lacks appendonly yes or appendfsync always"
        : (traits & MessageTraits.Barred) != 0 ? "has replica-priority 0 or cluster-replica-no-failover"
        : null;

    public void Step()
    {
        if (!tenure.CanChange) return;
        string? obstacle = Obstacle();
        if (tenure.Proposed.Quorum == CommitQuorum.Majority)
        {
            if (obstacle is not null && tenure.TrySetQuorum(CommitQuorum.All))
                host.Notice($"Writes wait for all in-sync members again: {obstacle}.", EventKind.Change);
        }
        else if (obstacle is null && Uncertainty() is null && tenure.TrySetQuorum(CommitQuorum.Majority))
        {
            host.Notice("Writes wait for all in-sync members but one, while there are three or more.", EventKind.Change);
        }
    }

    private string? Obstacle()
    {
        if (host.Quorum == CommitQuorum.All) return "cluster-durable-commit is all";
        if (tenure.Proposed.Mode != ShardMode.On) return "durability is being switched";
        if (host.MinReplicas > 1) return "min-replicas-to-write is above 1";
        if (CanOneMachineCommit()) return "all in-sync members but one are on one machine";
        foreach (Peer peer in routing.Peers())
        {
            // Any node of the cluster may be needed as a voter.
            MessageTraits? traits = peer.Id == local.Myself ? local.Traits
                : tenure.Proposed.LifeOf(peer.Id).IsNone ? beats.Recent(peer.Id, host.Waits.KnownAnswerMs)?.Traits
                : beats.Find(peer.Id)?.Answer?.Traits;
            if (traits is { } known && WhyUnsuited(known) is { } why) return $"{local.Name(peer.Id)} {why}";
        }

        return null;
    }

    // Its loss would take writes that the last member has if all commit.
    private bool CanOneMachineCommit() => tenure.Proposed.InSync is { Length: >= 3 } set
        && set.CountBy(member => routing.Find(member.Node)?.Machine ?? "").Any(machine => machine.Value == set.Length - 1);

    private string? Uncertainty() =>
        tenure.Proposed.Nodes.FirstOrDefault(node => beats.Recent(node, host.Waits.KnownAnswerMs) is null) is { IsNone: false } silent
            ? $"{local.Name(silent)} does not answer" : null;
}

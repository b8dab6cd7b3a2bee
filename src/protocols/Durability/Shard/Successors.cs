using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>The one place where a primary judges whether the shard can go on without it, and with whom. Each hand-over asks here.</summary>
internal sealed class Successors(
    Tenure tenure, Heartbeats beats, InSyncPolicy inSync, LocalNode local, IShardHost host, IShardRouting routing)
{
    /// <summary>The in-sync replica that is best suited to take over; none if no such replica answers.</summary>
    public NodeId Best => Eligible is { IsNone: false } best ? best : Preferred(static answer => answer.IsAble);

    /// <summary>The same among those whose disks have had no trouble lately.</summary>
    public NodeId Eligible => Preferred(static answer => answer.Has(MessageTraits.Eligible));

    /// <summary>The same among those that have just shown that they can store.</summary>
    public NodeId Tested => Preferred(IsTested);

    /// <summary>
    /// The same for a primary that cannot pass on its last writes, and so is nobody's second. Only the furthest replica has one.
    /// </summary>
    public NodeId Furthest
    {
        get
        {
            ShardMessage[] answers =
                [.. Answering().Where(static it => it.Answer.Life == it.Member.Life).Select(static it => it.Answer)];
            if (answers.Length < (tenure.Proposed.OmitsOne ? 2 : 1)) return default;
            Position furthest = answers.Max(static answer => answer.Position);
            return Preferred(answer => IsTested(answer) && answer.Position == furthest && answers.Contains(answer));
        }
    }

    /// <summary>Whether a replica may yet be able to take over, so that a primary which shuts down has reason to wait.</summary>
    public bool MayAppear => beats.Replicas.Any(MayBecomeAble);

    /// <summary>Whether an election could follow now. Without one, the end of the term would also end the reads.</summary>
    public bool CanBeElected(bool withMyVote)
    {
        bool Votes(NodeId node) => node == local.Myself ? withMyVote : beats.Recent(node, host.Waits.RecentAnswerMs) is not null;
        ShardRecord record = tenure.Proposed;
        return record.HasMajority(Votes) && (!record.OmitsOne || record.InSync.Count(member => Votes(member.Node)) >= 2);
    }

    private static bool IsTested(ShardMessage answer) => answer.Has(MessageTraits.Eligible) && !answer.Has(MessageTraits.Untested);

    private IEnumerable<(Member Member, ShardMessage Answer)> Answering()
    {
        foreach (Member member in tenure.Proposed.InSync)
        {
            if (member.Node == local.Myself || tenure.Decided?.IsInSync(member) != true) continue;
            if (routing.Find(member.Node) is { IsGone: false } && beats.Recent(member.Node, host.Waits.RecentAnswerMs) is { } answer)
                yield return (member, answer);
        }
    }

    private NodeId Preferred(Func<ShardMessage, bool> suits) =>
        Answering().Where(replica => suits(replica.Answer)).Select(static replica => replica.Member)
            .OrderBy(member => routing.Find(member.Node)?.Priority ?? int.MaxValue)
            .ThenByDescending(LastRestartMs).ThenByDescending(tenure.Commit.OffsetOf).FirstOrDefault().Node;

    // In a rolling restart, a member that has had its turn will not have to hand over again.
    private long LastRestartMs(Member member) => local.IsStopping && !beats.CatchingUp.Contains(member.Node)
        && !inSync.IsBehind(member.Node) && local.SeenStoppingAt.TryGetValue(member.Node, out MonotonicMs at) ? at.Value : long.MinValue;

    // A replica that is away may come back in time. That is worth waiting for only if the data would otherwise be lost.
    private bool MayBecomeAble(Peer replica) =>
        (beats.Recent(replica.Id, Waits.StoppedTogetherMs) is not { } answer || answer.IsAble
            || (answer.Life.IsNone && !answer.Has(MessageTraits.Stopping)))
        && (replica.IsReachable && !replica.IsGone ? replica.KnowsRecords : !host.HasPersistence);
}

// A standby may have been promoted while this node was down, and its fence needs seconds to arrive. Decision 232 has the argument.
//
//   Unsure ─ it could serve as a primary ─▶ Asking ─ no promotion that fences, or no answer in time ─▶ Open
//      │                                       └─ such a promotion ─▶ the shard is sealed ─▶ Open
//      └─ a peer vouches, or the cluster refuses writes anyway ─▶ Open
//
// The question waits for the quorum, since machines may return hours apart. In a rolling restart, a peer vouches long before that.
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Standby;

namespace Hexad.SharedFacts;

/// <summary>Keeps a node that has started from accepting writes, until it knows that no other region has taken them over.</summary>
internal sealed class ReturnGate(
    NodeState node, ServingModule serving, CallsModule calls, StandbyModule standby, NodeCopy copy, Registry registry)
{
    private const int AskPeersEveryMs = 200;

    // Only in the state Asking.
    private PromotionInquiry? _inquiry;
    private MonotonicMs _askPeersAt;

    public bool IsClosed => (node.Conditions & (uint)NodeConditions.Returning) != 0;

    /// <summary>Whether this node's shard takes writes, so that a peer need not ask. A node without a shard knows too little.</summary>
    public bool Vouches => !IsClosed && !node.ClusterRefusesWrites && (calls.Myself.Primary ?? calls.Myself).ServesSlots;

    // A damaged copy of the document may have named regions.
    private bool MayHaveStandby => copy.IsDamaged || PromotionInquiry.HasRegions(copy.Document);

    /// <summary>Called at the start, before any client connects.</summary>
    public void Begin() => node.Set(NodeConditions.Returning, MayHaveStandby);

    public void Tick()
    {
        if (!IsClosed || node.IsLoading) return;
        if (node.ClusterRefusesWrites) Open();
        else if (calls.IsServing && calls.Myself.ServesSlots && !copy.IsDamaged) AskRegions();
        else EndInquiry();
        if (!IsClosed || node.Now.Monotonic < _askPeersAt) return;
        _askPeersAt = node.Now.Monotonic + AskPeersEveryMs;
        if (MayHaveStandby) AskPeers();
        else Open();
    }

    private void AskPeers()
    {
        foreach (ClusterNode peer in calls.Living().Where(static it => !it.IsMyself))
        {
            copy.CompareWith(peer, report =>
            {
                if (report is { MayBeSuperseded: false } && _inquiry?.Successor is null) Open();
            });
        }
    }

    private void AskRegions()
    {
        PromotionInquiry inquiry = _inquiry ??= new PromotionInquiry(node, serving, copy.Document, FencesThisShard);
        inquiry.Tick();
        if (inquiry.Successor is { } successor)
        {
            if (!standby.TryYield(successor)) return;
            node.Host.Log(LogLevel.Warning, $"The standby {successor.Host}:{successor.Port} was promoted, so this shard refuses writes.");
            Open();
        }
        else if (inquiry.HasEnded)
        {
            foreach (string region in inquiry.SilentRegions)
                node.Host.Log(LogLevel.Warning, $"The region {region} has not said whether it was promoted. This shard accepts writes.");
            Open();
        }
    }

    // A fence is only for the cluster that the promoted one has followed. A takeover there changes the era, but keeps the readers.
    private bool FencesThisShard(Transition promotion) => promotion is { Source: { } source, Fence: { } successor }
        && successor.Identity == copy.Facts.Log.Identity
        && (source.Era == copy.Facts.Log.Era || registry.All.Any(reader => reader.Id == SourceLink.NameOf(source)))
        && standby.YieldsTo(successor);

    private void Open()
    {
        EndInquiry();
        node.Set(NodeConditions.Returning, false);
    }

    private void EndInquiry()
    {
        _inquiry?.End();
        _inquiry = null;
    }
}

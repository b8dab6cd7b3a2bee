// A standby may have been promoted while this node was down, and its fence needs seconds to arrive. docs/design/regions.md has the
// argument.
//
//   Unsure ─ it could serve as a primary ─▶ Asking ─ all regions answer, and none fences it ─▶ Open
//      │                                       ├─ a promotion that fences ─▶ the shard is sealed ─▶ Open
//      │                                       └─ five seconds, after a short planned stop or without a registered standby ─▶ Open
//      └─ a peer vouches, the operator does, or the cluster refuses writes anyway ─▶ Open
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
    NodeState node, ServingModule serving, CallsModule calls, StandbyModule standby, NodeCopy copy, Registry registry, PlannedStop stop)
{
    private const int AskPeersEveryMs = 200;

    // For so long, the operator's word on any one node is passed on to the others.
    private const int WaiverMs = 10_000;

    // Only in the state Asking.
    private PromotionInquiry? _inquiry;
    private MonotonicMs _askPeersAt, _waivedUntil;
    private bool _mayGiveUp;

    public bool IsClosed => (node.Conditions & (uint)NodeConditions.Returning) != 0;

    /// <summary>Whether this node's shard takes writes, so that a peer need not ask. A node without a shard knows too little.</summary>
    public bool Vouches => !IsClosed && !node.ClusterRefusesWrites
        && ((calls.Myself.Primary ?? calls.Myself).ServesSlots || node.Now.Monotonic < _waivedUntil);

    /// <summary>Whether a region has been silent for so long that the operator should know.</summary>
    public bool WaitsInVain { get; private set; }

    // A damaged copy of the document may have named regions.
    private bool MayHaveStandby => copy.IsDamaged || PromotionInquiry.HasRegions(copy.Document);

    /// <summary>Called at the start, before any client connects.</summary>
    public void Begin() => node.Set(NodeConditions.Returning, MayHaveStandby);

    /// <summary>The operator knows that no standby was promoted.</summary>
    public void Waive()
    {
        node.Host.Log(LogLevel.Warning, "An operator has opened this region for writes, without waiting for its standby.");
        _waivedUntil = node.Now.Monotonic + WaiverMs;
        Open();
    }

    /// <summary>Called some times a second.</summary>
    public void Upkeep()
    {
        if (!IsClosed && !node.ClusterRefusesWrites && MayHaveStandby) stop.Observe();
    }

    public void Tick()
    {
        if (!IsClosed || node.IsLoading) return;
        if (node.ClusterRefusesWrites) Open();
        else if (calls.IsServing && calls.Myself.ServesSlots && !copy.IsDamaged) AskRegions();
        else EndInquiry();
        if (!IsClosed || node.Now.Monotonic < _askPeersAt) return;
        _askPeersAt = node.Now.Monotonic + AskPeersEveryMs;
        // A region may have been forgotten meanwhile.
        if (_inquiry?.IsAbout(copy.Document) == false) EndInquiry();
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
        if (_inquiry is null) _mayGiveUp = stop.WasShort;
        PromotionInquiry inquiry = _inquiry ??= new PromotionInquiry(node, serving, copy.Document, FencesThisShard);
        inquiry.Tick();
        if (inquiry.Successor is { } successor)
        {
            if (!standby.TryYield(successor)) return;
            node.Host.Log(LogLevel.Warning, $"The standby {successor.Host}:{successor.Port} was promoted, so this shard refuses writes.");
            Open();
        }
        else if (!inquiry.SilentRegions.Any()) Open();
        else if (inquiry.IsLate) Escalate(inquiry);
    }

    // A region that has never followed this one cannot succeed it: the lost source of a promoted region must not keep that closed.
    private void Escalate(PromotionInquiry inquiry)
    {
        bool opens = _mayGiveUp || !registry.All.Any(static reader => reader.Kind == ReaderKind.Standby);
        foreach (string region in opens || !WaitsInVain ? inquiry.SilentRegions : [])
        {
            node.Host.Log(LogLevel.Warning, $"The region {region} has not said whether it was promoted. "
                + (opens ? "This shard accepts writes." : $"This shard refuses writes until it does. {serving.Refusals.HowToOpen}"));
        }

        WaitsInVain = true;
        if (opens) Open();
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
        (_inquiry, WaitsInVain) = (null, false);
    }
}

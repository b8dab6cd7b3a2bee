using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Changes the list of voters of a cluster with one or two shards (docs/design/cluster.md). One or two primaries cannot replace
/// one that is lost, so replicas vote too, and every node has the list:
///
///     a primary                                            voters
///     needs another list: ASKS in a new epoch E ─────────▶ no newer list, no later epoch? promise, on disk
///     majority: the list E, unsettled ◀─────────────────── vote
///        └──────────────── in every PING and PONG ───────▶ nothing promised to a later epoch? use it, on disk
///     a majority of the old and of the new voters has it: settled. The first node that sees this adds it to its PINGs.
///
/// Until a list is settled, every decision needs a majority of the old and of the new voters. So any two majorities have a voter in common,
/// even if their nodes use different lists. If the author of a list is lost before it is settled, the next primary that asks settles it.
/// </summary>
internal sealed class VoterChange(ClusterState state, Ballot ballot, Lease lease)
{
    private const int AddMs = 3_000;
    private const int RemoveMs = 30_000;
    private const int NextMs = 10_000;
    private const int LookMs = 1_000;
    private const int JitterMs = 500;

    private readonly HashSet<NodeId> _votes = [];
    private VoterList _newest = VoterList.Unwritten;
    private NodeId[] _wanted = [];
    private MonotonicMs _wantedSince;
    private ulong _promised;
    private ulong _epoch;
    private VoterList _basis = VoterList.Unwritten;
    private MonotonicMs _lookAt;
    private long _storedWith;

    /// <summary>The voters that an operator has given up.</summary>
    public LostVoters Lost { get; } = new(state);

    private Electorate Voters => state.Voters;

    /// <summary>Checks whether another list is needed, and asks for it.</summary>
    public void Tick()
    {
        if (state.Now < _lookAt) return;
        _lookAt = state.Now + LookMs;
        // A request without a majority by now has failed.
        _epoch = 0;
        if (Lost.ConfirmLostMajority()) DropList();
        if (Rank() is not { } rank)
        {
            _wantedSince = default;
            return;
        }

        NodeId[] wanted = Want();
        if (_wantedSince.Value == 0 || !VoterList.AreSame(wanted, _wanted)) (_wanted, _wantedSince) = (wanted, state.Now);
        bool isDue = !_newest.IsSettled || !VoterList.AreSame(_newest.Members, wanted);
        // A lost node may return soon. A new one is useful at once.
        int waitMs = wanted.Length < _newest.Members.Length || Loses(wanted) ? RemoveMs : AddMs;
        if (isDue && state.Now - _wantedSince >= waitMs + rank * NextMs) Ask();
    }

    /// <summary>At the end of a step: counts the votes, and the nodes that have the list.</summary>
    public void Look()
    {
        if (_epoch != 0) LookAtVotes();
        if (!Voters.List.IsSettled) LookAtStored();
    }

    /// <summary>Voter: a primary asks for a vote to replace the list of voters. The request names the version that it has.</summary>
    public void Asked(ClusterNode primary, in BusPacket request)
    {
        if (!Voters.Has(state.Myself)) return;
        string? refusal = ballot.WhyNotNow(request) ?? ballot.WhyNotThisMajority(primary)
            ?? (request.UpdateEpoch < Voters.List.Version ? "it does not know the newest list" : null);
        if (refusal is not null)
        {
            state.Notice($"New list of voters denied to {ClusterState.Name(primary)}: {refusal}");
            return;
        }

        _promised = state.LastVoteEpoch = state.CurrentEpoch;
        state.Save(sync: true);
        state.Packets.SendVote(primary, again: true);
    }

    /// <summary>This node leaves its cluster.</summary>
    public void Reset()
    {
        (_newest, _promised, _epoch) = (VoterList.Unwritten, 0, 0);
        Voters.Follow(_newest);
    }

    /// <summary>A vote came.</summary>
    public void Voted(ClusterNode voter, ulong epoch)
    {
        if (_epoch != 0 && epoch == _epoch) _votes.Add(voter.Id);
    }

    /// <summary>A packet contains the list that its sender uses.</summary>
    public void Heard(ClusterNode sender, VoterList list)
    {
        sender.VotersVersion = list.Version;
        if (list.IsNewerThan(_newest)) _newest = list;
        if (!list.IsNewerThan(Voters.List) || (!list.IsSettled && list.Version < _promised)) return;
        Store(list);
        state.Packets.BroadcastPong();
    }

    /// <summary>nodes.conf of this version is on disk.</summary>
    public void Saved(long version)
    {
        if (version >= _storedWith) state.Myself.VotersVersion = Voters.List.Version;
    }

    /// <summary>For nodes.conf.</summary>
    public string Describe() => (_promised == 0 ? "" : $" votersPromised {_promised}")
        + (Voters.List.Version == 0 ? "" : $" voters {Voters.List.Describe()}");

    /// <summary>Reads the list that <see cref="Describe"/> has written.</summary>
    public bool TryLoad(string text)
    {
        if (VoterList.Parse(text) is not { } list) return false;
        _newest = list;
        Voters.Follow(list);
        state.Myself.VotersVersion = list.Version;
        return true;
    }

    /// <summary>Reads the promise.</summary>
    public bool TryLoadPromise(string text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _promised);

    /// <summary>
    /// Of the living primaries with slots, the one with the smallest id asks, and if it does not, the next one: it may be unable to, since
    /// a list that is not settled keeps its lease from being extended. Null if this node must not ask.
    /// </summary>
    private int? Rank()
    {
        ClusterNode me = state.Myself;
        if (!me.ServesSlots || !state.Healthy || !lease.Holds || state.Transfer.IsRunning) return null;
        int rank = 0;
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.ServesSlots && !node.IsFailed && !node.IsSuspected && node.Id.CompareTo(me.Id) < 0) rank++;
        return rank;
    }

    /// <summary>
    /// The best list now. Three and more primaries vote alone. Otherwise it is an odd number of living nodes: spread over zones, then
    /// machines, then current voters, then primaries. With fewer than three living nodes a list is useless, and the primaries vote alone.
    /// </summary>
    private NodeId[] Want()
    {
        var living = new List<ClusterNode>();
        int primaries = 0;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            bool isOurs = node.IsMyself || node.Badge is not null;
            if (node.ServesSlots && !isOurs) return [];
            primaries += node.ServesSlots ? 1 : 0;
            if (isOurs && !node.InHandshake && !node.IsFailed && !node.IsSuspected && node.HasAddress && !Lost.Has(node)) living.Add(node);
        }

        var chosen = new List<ClusterNode>();
        int count = VoterList.CountFor(primaries, living.Count);
        while (chosen.Count < count)
        {
            ClusterNode best = living[0];
            foreach (ClusterNode node in living) if (Compare(node, best, chosen) < 0) best = node;
            living.Remove(best);
            chosen.Add(best);
        }

        NodeId[] ids = [.. chosen.ConvertAll(static node => node.Id)];
        Array.Sort(ids);
        return ids;
    }

    private int Compare(ClusterNode one, ClusterNode other, List<ClusterNode> chosen)
    {
        int order = Crowding(one, chosen).CompareTo(Crowding(other, chosen));
        if (order == 0) order = Voters.Has(other).CompareTo(Voters.Has(one));
        if (order == 0) order = other.ServesSlots.CompareTo(one.ServesSlots);
        return order == 0 ? one.Id.CompareTo(other.Id) : order;
    }

    private static long Crowding(ClusterNode node, List<ClusterNode> chosen) =>
        node.Location.Crowding(chosen.ConvertAll(static other => other.Location));

    private bool Loses(NodeId[] wanted) => Array.Exists(_newest.Members, id => Array.IndexOf(wanted, id) < 0);

    // Primaries that do this at the same time get the same voters. The next list then needs a majority of them.
    private void DropList()
    {
        state.Notice("Most voters have been taken over or forgotten, so their list ends", EventKind.Change);
        state.CurrentEpoch = state.Rules.NextEpoch(Math.Max(state.CurrentEpoch, _newest.Version));
        Store(new VoterList(state.CurrentEpoch, [], null));
        state.Packets.BroadcastPong();
    }

    private void Ask()
    {
        state.CurrentEpoch = state.Rules.NextEpoch(Math.Max(state.CurrentEpoch, _newest.Version));
        (_epoch, _basis) = (state.CurrentEpoch, _newest);
        _lookAt += state.SeededRandom.Below(JitterMs);
        _votes.Clear();
        if (Voters.Has(state.Myself) && !Voters.IsInDoubt(state.Myself))
        {
            _promised = state.LastVoteEpoch = _epoch;
            _votes.Add(state.Myself.Id);
        }

        state.Save(sync: true);
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsMyself && node.Badge is not null) state.Packets.SendVoterRequest(node, _newest.Version);
    }

    private void LookAtVotes()
    {
        // Another list has become known since. Voters would refuse one that is not based on it.
        if (_newest != _basis || !state.Myself.IsPrimary || !lease.Holds) return;
        if (!Voters.Count(_votes, _basis).IsMajority) return;
        VoterList list = _basis.IsSettled ? new VoterList(_epoch, _wanted, _basis.Members) : _basis with { Version = _epoch };
        _epoch = 0;
        Store(list);
        state.Packets.BroadcastPong();
    }

    private void LookAtStored()
    {
        Electorate.Tally tally = Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.VotersVersion == Voters.List.Version) tally.Add(node);
        if (!tally.IsMajority) return;
        Store(Voters.List with { Former = null });
        state.Packets.BroadcastPong();
    }

    private void Store(VoterList list)
    {
        Voters.Follow(list);
        if (list.IsNewerThan(_newest)) _newest = list;
        _storedWith = state.Outbox.Version + 1;
        state.Save(sync: true);
        if (list.IsSettled) state.Notice($"Voters in epoch {list.Version}: {(list.Members.Length == 0 ? "the masters" : list.Describe())}",
            EventKind.Change);
    }
}

using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// Which nodes a primary wants as voters, and how it gets there: it adds one that has answered, and then removes one. The spread over
/// zones counts most, then that over machines. A lost voter stays only while no machine without a voter has a node to offer, and
/// the others are on fewer than three machines.
/// </summary>
internal sealed class VoterPolicy(Tenure tenure, Heartbeats beats, LocalNode local, IShardHost host, IShardRouting routing)
{
    private MonotonicMs _lookAt;
    private Stamp _looked;

    /// <summary>Three voters, or five for a shard of four or more members; fewer if there are no more nodes.</summary>
    public static ImmutableArray<NodeId> Choose(
        ShardId shard, NodeId primary, IReadOnlyList<Peer> peers, ImmutableArray<NodeId> voters, Func<Peer, bool> isLost)
    {
        List<Peer> left = [.. peers.Where(peer => voters.Contains(peer.Id) || peer.Id == primary || (peer.KnowsRecords && !isLost(peer)))];
        int members = peers.Count(peer => peer.Id == primary || peer.Primary == primary);
        int count = members >= 4 && left.Count >= 5 ? 5 : Math.Min(3, left.Count);
        var chosen = new List<Peer>();
        while (chosen.Count < count)
        {
            // While a zone is down, a third machine in the other zones lets the shard survive the loss of one more machine.
            bool hasFreeMachine = left.Exists(peer => !isLost(peer) && chosen.TrueForAll(other => other.Machine != peer.Machine));
            // Beside a lost voter, the loss of a machine with two of the five would stop the shard.
            bool avoidsLost = hasFreeMachine || chosen.Where(peer => !isLost(peer)).DistinctBy(static peer => peer.Machine).Count() >= 3;
            List<Location> taken = chosen.ConvertAll(static other => other.Location);
            // The last criterion spreads the witnesses of different shards over the cluster.
            Peer best = left.MinBy(peer => (peer.Id != primary, avoidsLost && isLost(peer), peer.Location.Crowding(taken), isLost(peer),
                peer.Primary != primary, !voters.Contains(peer.Id), peer.Id.Value.GetHashCode() ^ shard.Value.GetHashCode(), peer.Id));
            chosen.Add(best);
            left.Remove(best);
        }

        return [.. chosen.Select(static peer => peer.Id)];
    }

    public void Step()
    {
        ShardRecord record = tenure.Proposed;
        // An operator who removes nodes does not wait: a forgotten voter must be replaced before the next one goes.
        bool isUrgent = _looked != record.Stamp || beats.Guests.Count > 0 || record.Voters.Any(voter => routing.Find(voter) is null);
        if (!tenure.CanChange || (host.Now < _lookAt && !isUrgent)) return;
        ImmutableArray<NodeId> wanted = KeepsSingleVoter(record) ? record.Voters
            : Choose(record.Shard, local.Myself, routing.Peers(), record.Voters, IsLost);
        beats.Guests = [.. wanted.Except(record.Voters)];
        (_lookAt, _looked) = (host.Now + Waits.ChooseVotersMs, record.Stamp);
        NodeId added = beats.Guests.FirstOrDefault(guest => beats.Recent(guest, host.Waits.RecentAnswerMs)?.Stamp == record.Stamp);
        NodeId removed = record.Voters.Length <= wanted.Length ? default
            : record.Voters.Except(wanted).MinBy(voter => beats.Find(voter)?.HeardAt ?? default);
        if (!removed.IsNone && Propose(record.Voters.Remove(removed))) host.Notice($"{local.Name(removed)} is no voter any more.");
        else if (!added.IsNone && Propose(record.Voters.Add(added))) host.Notice($"{local.Name(added)} becomes a voter.");
    }

    // With two voters, the loss of either would stop the shard. So the second is added only when the third can follow at once.
    private bool KeepsSingleVoter(ShardRecord record)
    {
        if (!host.StartsAlone || record.Voters.Length > 1) return false;
        int inSync = record.InSync.Count(it => it.Node == local.Myself || beats.Recent(it.Node, host.Waits.RecentAnswerMs) is not null);
        return routing.Peers().Count(peer => !IsLost(peer)) < 3 || inSync < Math.Min(3, host.WantedCopies ?? 3);
    }

    // A proposal cannot be taken back, and no other change is possible until it is decided.
    private bool Propose(ImmutableArray<NodeId> voters) =>
        beats.HasMajority(tenure.Proposed with { Voters = voters }, host.Waits.RecentAnswerMs) && tenure.TrySetVoters(voters);

    private bool IsLost(Peer peer)
    {
        if (peer.Id == local.Myself) return false;
        Contact? contact = beats.Find(peer.Id);
        long silentMs = contact?.SilentMs ?? 0;
        return tenure.Proposed.Voters.Contains(peer.Id) ? silentMs > Waits.LostVoterMs
            : peer.IsGone || !peer.IsReachable || (silentMs > host.Waits.KnownAnswerMs && host.Now - contact!.SentAt < Waits.LostVoterMs);
    }
}

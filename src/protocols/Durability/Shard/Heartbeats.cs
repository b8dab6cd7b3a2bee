using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What a primary knows of another node from the answers to its heartbeats.</summary>
internal sealed class Contact(MonotonicMs since)
{
    /// <summary>Its last answer.</summary>
    public ShardMessage? Answer { get; set; }

    /// <summary>The time of that answer, or of the first heartbeat.</summary>
    public MonotonicMs HeardAt { get; set; } = since;

    /// <summary>When it last got a heartbeat.</summary>
    public MonotonicMs SentAt { get; set; } = since;

    /// <summary>When it got the first heartbeat after an answer. The time before, in which it was not asked, is no silence.</summary>
    public MonotonicMs AskedAt { get; set; } = since;

    /// <summary>Until when its answers may be old ones, which have waited in the network during a long silence.</summary>
    public MonotonicMs DoubtfulUntil { get; set; }

    /// <summary>When its host has last reported it as busy; null if it has answered since.</summary>
    public MonotonicMs? BusyAt { get; set; }

    /// <summary>For how long it has left heartbeats unanswered.</summary>
    public long SilentMs => SentAt - (HeardAt > AskedAt ? HeardAt : AskedAt);
}

/// <summary>A primary's heartbeats to voters and members. They carry the newest record to each node until it has stored it.</summary>
internal sealed class Heartbeats(Tenure tenure, Voter own, LocalNode local, IShardHost host, IShardRouting routing)
{
    private readonly Dictionary<NodeId, Contact> _contacts = [];
    private readonly Dictionary<NodeId, ReplicationOffset> _entries = [];
    private News _sent;
    private MonotonicMs _stalledUntil;

    public MonotonicMs NextAt { get; private set; }

    /// <summary>Nodes that get heartbeats although they are neither voters nor replicas: those that are to become voters.</summary>
    public IReadOnlyList<NodeId> Guests { get; set; } = [];

    /// <summary>Whether members are to test their disks, since no replica confirms and one of them may have to take over.</summary>
    public bool AsksForTest { get; set; }

    /// <summary>Whether no more are sent, so that the voters regard the primary as lost.</summary>
    public bool HasEnded { get; set; }

    /// <summary>The latest term that a node has promised.</summary>
    public Term LatestPromise { get; private set; }

    /// <summary>Whether a node has a record of a later term.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>The nodes that replicate this one, as far as gossip knows.</summary>
    public IEnumerable<Peer> Replicas => routing.Peers().Where(peer => peer.Primary == local.Myself);

    /// <summary>The replicas of the set that have yet to confirm the marker, or the commit offset of their entry.</summary>
    public IEnumerable<NodeId> CatchingUp => !tenure.Proposed.OmitsOne ? [] : tenure.Proposed.InSync
        .Where(member => member.Node != local.Myself
            && tenure.Commit.OffsetOf(member) < _entries.GetValueOrDefault(member.Node, tenure.Commit.Marker))
        .Select(static member => member.Node);

    /// <summary>Whether enough voters answer for a proposal to be decided.</summary>
    public bool HearsMajority => HasMajority(tenure.Proposed, host.Waits.RecentAnswerMs);

    /// <summary>Whether this node has been paused lately: answers that look recent may have waited in its sockets since before.</summary>
    private bool WasStalled => IsOverdue || host.Now < _stalledUntil;

    private bool IsOverdue => NextAt.Value != 0 && host.Now - NextAt > host.Waits.OverdueHeartbeatMs;

    /// <summary>A replica has been proposed for the set.</summary>
    public void Entered(NodeId replica) => _entries[replica] = tenure.Commit.Committed;

    public Contact? Find(NodeId node) => _contacts.GetValueOrDefault(node);

    /// <summary>The last answer of a node, if it is not older than this.</summary>
    public ShardMessage? Recent(NodeId node, long maxAgeMs) =>
        Find(node) is { } contact && host.Now - contact.HeardAt <= maxAgeMs ? contact.Answer : null;

    public bool HasMajority(ShardRecord record, long maxAgeMs) =>
        record.HasMajority(voter => Recent(voter, maxAgeMs) is { } answer && answer.Term == tenure.Term);

    /// <summary>Whether a node works on a slow command, and will answer afterwards.</summary>
    public bool IsBusy(NodeId node) => Find(node)?.BusyAt is { } at && host.Now - at < host.Waits.BusyReportMs;

    /// <summary>Whether no record can be decided until busy voters answer again, as while all replicas apply a slow write.</summary>
    public bool AwaitsBusyVoters()
    {
        bool Answers(NodeId voter) => !IsBusy(voter) && Recent(voter, host.Waits.RecentAnswerMs) is not null;
        return !tenure.Proposed.HasMajority(Answers) && tenure.Proposed.HasMajority(voter => Answers(voter) || IsBusy(voter));
    }

    /// <summary>Whether a majority has confirmed the term with answers that are recent, and do not only look so.</summary>
    public bool IsConfirmed(ShardRecord record) => !WasStalled && record.HasMajority(voter =>
        Recent(voter, host.Waits.RecentAnswerMs)?.Term == tenure.Term && host.Now >= Find(voter)!.DoubtfulUntil);

    public void Answered(NodeId sender, ShardMessage answer)
    {
        tenure.Stored(sender, answer.Stamp);
        if (answer.Term > LatestPromise) LatestPromise = answer.Term;
        IsReplaced |= answer.Stamp.Term > tenure.Term;
        if (Find(sender) is not { } contact) return;
        bool isLate = contact.HeardAt <= contact.AskedAt && host.Now - contact.AskedAt > host.Waits.RecentAnswerMs;
        if (isLate) contact.DoubtfulUntil = host.Now + host.Waits.DistrustMs;
        (contact.Answer, contact.HeardAt, contact.BusyAt) = (answer, host.Now, null);
    }

    /// <summary>Sends heartbeats if they are due, or if there is news.</summary>
    public void Step(bool isServing)
    {
        var news = new News(tenure.Proposed.Stamp, tenure.IsSettled, isServing, Guests.Count,
            AsksForTest || local.Health.IsSuspect, CatchingUp.Count(), tenure.IsUnfenced);
        if ((host.Now < NextAt && _sent == news) || !MayAnnounce()) return;
        if (IsOverdue) _stalledUntil = host.Now + host.Waits.DistrustMs;
        (NextAt, _sent) = (host.Now + host.Waits.HeartbeatMs, news);
        foreach (NodeId node in tenure.Proposed.Nodes.Union(Replicas.Select(static peer => peer.Id)).Union(Guests)) Send(node);
        foreach ((NodeId node, _) in _contacts.Where(entry => host.Now - entry.Value.SentAt > Waits.ForgetContactMs).ToArray())
            _contacts.Remove(node);
    }

    public void Send(NodeId node)
    {
        if (!MayAnnounce()) return;
        if (Find(node) is not { } contact) _contacts.Add(node, contact = new Contact(host.Now));
        if (contact.HeardAt >= contact.SentAt) contact.AskedAt = host.Now;
        contact.SentAt = host.Now;
        // A record has no addresses, and its nodes need each other just when this one is gone.
        routing.Introduce(node, tenure.Proposed.Nodes);
        local.Send(node, new ShardMessage(MessageKind.Heartbeat, tenure.Proposed.Shard)
        {
            Traits = (_sent.IsServing ? MessageTraits.Serving : 0) | (_sent.AsksForTest ? MessageTraits.AsksForTest : 0)
                | (tenure.IsUnfenced ? MessageTraits.Unfenced : 0)
                | (CatchingUp.Contains(node) ? MessageTraits.CatchingUp
                    : tenure.Decided?.LifeOf(node).IsNone == false ? MessageTraits.InSync : 0),
            Term = tenure.Term,
            Stamp = tenure.Proposed.Stamp,
            Record = contact.Answer?.Stamp == tenure.Proposed.Stamp ? null : tenure.Proposed,
        });
    }

    // A founder that restarts with the offer on its disk must be sure that nobody has seen a later record.
    private bool MayAnnounce() =>
        !HasEnded && own.MayAnnounce(tenure.Term)
        && (tenure.Decided?.Mode != ShardMode.Offered || own.Disk.Stamp >= tenure.Proposed.Stamp);

    /// <summary>The facts whose change is sent at once, instead of with the next regular heartbeat.</summary>
    private readonly record struct News(
        Stamp Stamp, bool IsSettled, bool IsServing, int GuestCount, bool AsksForTest, int CatchingUpCount, bool IsUnfenced);
}

using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Keeps links up, pings, and finds out who does not answer.
///
/// Suspected: a ping is unanswered and nothing came for a node timeout. Or, fast: the machine refuses connections where a
/// healthy process listened, and the replicas have lost it too (<see cref="Refused"/>); then the timeout need not be waited for.
/// Failed: a majority of the primaries with slots suspects. Only then does anything happen.
///
/// Each voter pings a node only now and then (<see cref="PingPace"/>), but one of them soon does. So the first that has waited for a node
/// timeout notifies the others, and they join it if they have heard nothing for as long, and have waited for half of it themselves.
/// </summary>
internal sealed class FailureDetector(ClusterState state)
{
    private const int Collectors = 8;
    private const int LongestCalmMs = 1_000;
    private const int RandomPingMs = 1_000;
    private const int RandomPingTries = 5;
    private const int MovedMs = 1_000;
    private const int DetourEveryMs = 3_000;
    private const int RefusalsApartMs = 100;
    private const int MinConnectMs = 500;

    private readonly Dialer _dialer = new(state);
    private readonly List<ClusterNode> _collectors = [];
    private MonotonicMs _nextRandomPing;
    private MonotonicMs _nodesDue;
    private MonotonicMs _calmUntil;
    private (long Links, long News) _seen;
    private int _turns;

    /// <summary>How many links were closed because too much waited in them.</summary>
    public long BufferLimitExceeded { get; private set; }

    /// <summary>How many suspicions came from refusals, and how many from silence.</summary>
    public long FastSuspicions { get; private set; }
    public long SlowSuspicions { get; private set; }

    /// <summary>When <see cref="Tick"/> has something to do next, as far as it knew when it was last called.</summary>
    public MonotonicMs NextDue { get; private set; }

    /// <summary>The bus address that this node had before it started, until another node answers.</summary>
    public (string Host, int Port)? FormerEndpoint { get; set; }

    /// <summary>Sends the pings that are due, and looks after every node unless all is calm.</summary>
    public void Tick()
    {
        state.Gossip.Tick();
        LookForNews();
        _dialer.OpenQueued();
        (long Links, long News) seen = (state.Links.Version, state.Packets.NewsVersion);
        bool limitsBuffers = state.Options.ClusterLinkSendBufferLimitBytes != 0;
        if (state.Now >= _calmUntil || seen != _seen || state.Pace.IsHurried || limitsBuffers) LookAtAll(limitsBuffers);
        _seen = seen;
        state.Pace.Beat(_turns);
        NextDue = state.Pace.NextDue < _nodesDue ? state.Pace.NextDue : _nodesDue;
        PingOneAtRandom();
    }

    /// <summary>
    /// While all peers read short packets and answer, the next look is for a ping that must not wait, or after a sixteenth of the node
    /// timeout.
    /// </summary>
    private void LookAtAll(bool limitsBuffers)
    {
        long timeoutMs = state.NodeTimeoutMs;
        (_nodesDue, _calmUntil, _turns) = (new MonotonicMs(long.MaxValue), state.Now + Math.Min(timeoutMs / 16, LongestCalmMs), 0);
        bool isUneasy = false;
        foreach (ClusterNode node in state.Nodes.Snapshot())
        {
            if (node.IsMyself) continue;
            if (limitsBuffers) LimitBuffer(node.Link);
            if (limitsBuffers) LimitBuffer(node.InboundLink);
            if (node.InHandshake && state.Now - node.CreatedAt > Math.Max(1_000, timeoutMs) && !_dialer.AwaitsFirstAnswer(node.Link))
            {
                state.RemoveNode(node);
                continue;
            }

            GiveUpConnecting(node);
            Connect(node);
            if (!node.InHandshake) Watch(node);
            MonotonicMs due = DueOf(node);
            if (due < _nodesDue) _nodesDue = due;
            _turns += state.Pace.HasTurns(node) ? 1 : 0;
            isUneasy |= !node.IsFailed && IsLate(node);
            bool owesAnswer = node.PingSent.Value != 0 && node.PingSent < state.Now;
            if (owesAnswer || node.Link is not { ReadsShortPackets: true }) _calmUntil = state.Now;
            else if (due < _calmUntil && (!state.Pace.IsQuiet(node) || state.Records.IsPartner(node))) _calmUntil = due;
        }

        state.Pace.IsUneasy = isUneasy;
        if (_nodesDue < _calmUntil) _nodesDue = _calmUntil;
    }

    private bool IsLate(ClusterNode node) => node.PingSent.Value != 0 && state.Now - node.PingSent > state.NodeTimeoutMs / 4;

    private void LookForNews()
    {
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node is not { InHandshake: false, Link.ReadsShortPackets: true }) continue;
            state.Packets.LookForNews(node.Link);
            return;
        }
    }

    /// <inheritdoc cref="Dialer.Connect"/>
    public void Connect(ClusterNode node) => _dialer.Connect(node);

    /// <summary>A connection led nowhere, or to another node: the next one follows after a short pause.</summary>
    public void ConnectLater(ClusterNode node, ClusterLink failed)
    {
        _dialer.GaveUp(node, failed);
        ChooseWay(node, failed);
    }

    /// <summary>The connection stands: the first packet on it is a ping, or MEET to a node that has to get to know us.</summary>
    public void LinkUp(ClusterLink link)
    {
        link.Up = true;
        if (link.Node is not { } node) return;
        state.Records.HavePeersChanged = true;
        NoteRefusal(node, link, false);
        MonotonicMs waitingSince = node.PingSent;
        bool meet = (node.Flags & NodeFlags.Meet) != 0;
        state.Packets.SendGossip(link, meet ? PacketType.Meet : PacketType.Ping);
        if (waitingSince.Value != 0) node.PingSent = waitingSince;
    }

    /// <summary>A connection broke, or did not come about.</summary>
    public void LinkLost(ClusterLink link, LinkRefusal? refusal)
    {
        ClusterNode? node = link.Node;
        bool wasUp = link.Up;
        state.Links.Remove(link);
        if (node is null) return;
        state.Records.HavePeersChanged |= wasUp;
        if (!link.Inbound) NoteRefusal(node, link, refusal == LinkRefusal.Refused);
        if ((wasUp || link.Inbound) && node.LinkLostAt.Value == 0) node.LinkLostAt = state.Now;
        if (link.Inbound)
        {
            // Both directions closed tell more than one: look again at once.
            if (node.Link is null) node.NextConnectAt = state.Now;
            Connect(node);
            return;
        }

        ChooseWay(node, link);
        _dialer.Lost(node, link, refusal);
        if (refusal is not null && node.PingSent.Value == 0) node.PingSent = state.Now;
        if (refusal == LinkRefusal.Refused) Refused(node);
        else node.ForgetRefusals();
        if (wasUp) Connect(node);
    }

    /// <summary>Any packet came from the node: it lives, whatever it says.</summary>
    public void Heard(ClusterNode node)
    {
        node.DataReceived = state.Now;
        (node.BusyAt, node.BusyMs) = (null, 0);
        node.LinkLostAt = default;
        state.Records.SetRefuses(node, false);
        node.ForgetRefusals();
    }

    /// <summary>A PONG came on the link that we opened.</summary>
    public void Answered(ClusterNode node, ClusterLink link, in BusPacket pong)
    {
        bool givesLease = pong.Badge is not { } badge || (badge.HexadFlags & HexadFlags.NoLease) == 0;
        if (givesLease && link.PingSent > node.AnsweredPingSent) node.AnsweredPingSent = link.PingSent;
        _dialer.Answered(node, link);
        link.PingSent = default;
        state.HasNewAnswer |= state.Voters.Has(node);
        node.PongReceived = state.Now;
        node.PingSent = default;
        state.Records.HavePeersChanged |= !node.HadHealthyLink || node.IsSuspected || node.IsFailed;
        node.HadHealthyLink = true;
        FormerEndpoint = null;
        if (node.IsSuspected)
        {
            node.Clear(NodeFlags.Suspected);
            node.FailedFast = false;
            state.Gossip.Note(node);
            state.HealthDue = true;
            state.Save();
        }
        else if (node.IsFailed)
        {
            UndoFailure(node);
        }
    }

    /// <summary>A voter has reported a node.</summary>
    public void Reported(ClusterNode node)
    {
        _calmUntil = default;
        if (node is { PingSent.Value: not 0, IsSuspected: false, IsFailed: false }) SuspectIfSilent(node);
        else FailIfMajority(node);
    }

    /// <summary>Marks a node as failed if this node suspects it and enough others do.</summary>
    private void FailIfMajority(ClusterNode node)
    {
        if (!node.IsSuspected || node.IsFailed) return;
        Electorate.Tally suspecting = node.Reports.Count(state);
        suspecting.Add(state.Myself);
        if (!suspecting.IsMajority) return;
        state.Notice($"Marking node {ClusterState.Name(node)} as failing (quorum reached).", EventKind.Trouble);
        MarkFailed(node);
        state.Packets.BroadcastFail(node);
    }

    /// <summary>FAIL: another node saw the majority.</summary>
    public void FailReported(ClusterNode node, ClusterNode reporter, bool fast)
    {
        if (node.IsFailed || node.IsMyself) return;
        state.Notice($"FAIL message received from {ClusterState.Name(reporter)} about {ClusterState.Name(node)}");
        node.FailedFast |= fast;
        MarkFailed(node);
    }

    private void MarkFailed(ClusterNode node)
    {
        node.Clear(NodeFlags.Suspected);
        node.Set(NodeFlags.Failed);
        node.FailedAt = state.Now;
        state.Gossip.Note(node);
        state.HealthDue = true;
        state.ElectionDue = true;
        state.Save();
    }

    /// <summary>
    /// A node that answers has not failed. Only a replica goes on believing it of its primary for two node timeouts, as in Redis: it may
    /// reach the primary while the majority does not, and then has to be elected. If the primary refused connections, its process has
    /// started again.
    /// </summary>
    private void UndoFailure(ClusterNode node)
    {
        bool mayBeLost = node == state.Myself.Primary && !node.FailedFast && state.Now - node.FailedAt <= state.NodeTimeoutMs * 2;
        if (mayBeLost) return;
        state.Notice($"Clear FAIL state for node {ClusterState.Name(node)}: it is reachable again.", EventKind.Change);
        node.Clear(NodeFlags.Failed);
        node.FailedFast = false;
        state.Gossip.Note(node);
        state.HealthDue = true;
        state.Save();
    }

    private void LimitBuffer(ClusterLink? link)
    {
        ulong limitBytes = state.Options.ClusterLinkSendBufferLimitBytes;
        if (link is null || (ulong)link.QueuedBytes <= limitBytes) return;
        state.Log(ClusterLogLevel.Warning,
            $"Freeing cluster link({(link.Inbound ? "from" : "to")} node {link.Node?.Id}, used memory: {link.QueuedBytes}) " +
            "due to exceeding send buffer memory limit.");
        state.Close(link);
        BufferLimitExceeded++;
    }

    /// <summary>A connection that does not come about is tried anew: the first packets of the old one may have been lost.</summary>
    private void GiveUpConnecting(ClusterNode node)
    {
        if (node.Link is not { Up: false } link) return;
        if (state.Now - link.CreatedAt <= Math.Max(MinConnectMs, state.Records.LinkTimeoutMsOf(node) / 2)) return;
        if (node.PingSent.Value == 0) node.PingSent = state.Now;
        NoteRefusal(node, link, false);
        if (_dialer.AwaitsFirstAnswer(link)) return;
        state.Close(link);
        ConnectLater(node, link);
    }

    // A detour may lead to any other process, so it says nothing about the node until that answers.
    private void NoteRefusal(ClusterNode node, ClusterLink link, bool refuses)
    {
        if (!link.IsDetour) state.Records.SetRefuses(node, refuses);
    }

    /// <summary>
    /// If the node never answered on the link that has ended, it may have moved, and the next connection goes to its host name; but only
    /// now and then: the name may be meant for clients, and lead nowhere itself. Without a name, and while no node has answered since the
    /// start, it goes to the former address of this node: a member may have got that. The pause between such detours begins when one has
    /// failed, so one that hangs leaves time for the node's address.
    /// </summary>
    private void ChooseWay(ClusterNode node, ClusterLink ended)
    {
        if (node.InHandshake || node.PongReceived >= ended.CreatedAt) return;
        if (ended.IsDetour) node.DetourFailedAt = state.Now;
        if (state.Now - node.PongReceived < MovedMs || state.Now - node.DetourFailedAt < DetourEveryMs) return;
        node.Detour = node.Hostname.Length > 0 ? (node.Hostname, node.BusPort) : FormerEndpoint;
    }

    private void Watch(ClusterNode node)
    {
        long timeoutMs = Math.Max(state.Records.LinkTimeoutMsOf(node), node.Link?.PatienceMs ?? 0);
        long silentMs = state.Now - node.DataReceived;
        long unansweredMs = node.PingSent.Value == 0 ? 0 : state.Now - node.PingSent;
        if (node.Link is { } link && state.Now - link.CreatedAt > timeoutMs && unansweredMs > timeoutMs / 2 &&
            (silentMs > timeoutMs / 2 || unansweredMs > timeoutMs) && !_dialer.AwaitsFirstAnswer(link))
        {
            // Half a timeout without an answer: perhaps only the connection is dead. Its successor pings at once. A node
            // that speaks on its own link but does not answer on ours is given the whole timeout: without a way to it,
            // no vote of ours would ever arrive there.
            state.Close(link);
            ChooseWay(node, link);
            Connect(node);
        }

        if (node.PingSent.Value == 0 && node.Link is not null && state.Now - node.PongReceived >= state.Pace.IntervalMs(node))
        {
            if (node.Link.Up) state.Packets.SendGossip(node.Link, PacketType.Ping);
            else node.PingSent = state.Now;
        }

        if (node == state.Myself.Primary) ReplicaReported(state.Myself);
        if (node.PingSent.Value == 0 || node.IsSuspected || node.IsFailed) return;
        SuspectIfSilent(node);
    }

    private void SuspectIfSilent(ClusterNode node)
    {
        long timeoutMs = state.NodeTimeoutMs, unansweredMs = state.Now - node.PingSent;
        if (state.SilenceMs(node) <= timeoutMs || unansweredMs <= timeoutMs / 2) return;
        if (unansweredMs <= timeoutMs && !node.Reports.HasVoter(state)) return;
        SlowSuspicions++;
        Suspect(node, fast: false);
    }

    /// <summary>When there is something to do about a node next; connections that hang are looked at now and then only.</summary>
    private MonotonicMs DueOf(ClusterNode node)
    {
        if (node.Link is null && node.HasAddress) return _dialer.IsQueued(node) ? new MonotonicMs(long.MaxValue) : node.NextConnectAt;
        if (node.InHandshake || !node.HasAddress) return new MonotonicMs(long.MaxValue);
        if (node.PingSent.Value == 0) return node.PongReceived + state.Pace.IntervalMs(node);
        long timeoutMs = state.NodeTimeoutMs;
        MonotonicMs anew = node.PingSent + (timeoutMs / 2 + 1);
        MonotonicMs suspect = (node.PingSent > node.DataReceived ? node.PingSent : node.DataReceived) + (timeoutMs + 1);
        if (state.Now < anew) return anew;
        return state.Now < suspect ? suspect : new MonotonicMs(long.MaxValue);
    }

    /// <summary>
    /// A refusal may mean that the machine lives and the process does not: we had a healthy link to that address, both
    /// directions are closed, nothing came since, and it is refused twice, 100 ms apart. A firewall that resets the bus port of a
    /// living primary looks the same. So the primary's replicas are asked: their replication links use another port.
    /// </summary>
    private void Refused(ClusterNode node)
    {
        if (!state.Options.ClusterFastSuspicion || !state.Voters.Has(state.Myself)) return;
        if ((!node.ServesSlots && !node.Is(HexadFlags.Member)) || node.IsSuspected || node.IsFailed) return;
        if (!node.HadHealthyLink || node.InboundLink is not null)
        {
            node.ForgetRefusals();
            return;
        }

        if (node.FirstRefusalAt.Value == 0) node.FirstRefusalAt = state.Now;
        if (state.Now - node.FirstRefusalAt < RefusalsApartMs) return;
        // No election follows from the failure of a durable shard's member without slots. Clients and operators learn of it sooner.
        if (!node.ServesSlots) Suspect(node, fast: true);
        else if (node.ReplicasAskedAt.Value == 0) PingReplicas(node);
    }

    private void PingReplicas(ClusterNode primary)
    {
        primary.ReplicasAskedAt = state.Now;
        foreach (ClusterNode replica in primary.ReplicaList) state.Packets.SendGossip(replica.Link, PacketType.Ping);
    }

    /// <summary>A replica has said how it stands: if its primary refuses connections, that may decide whether it is dead.</summary>
    public void ReplicaReported(ClusterNode replica)
    {
        if (replica.Primary is not { ReplicasAskedAt.Value: not 0 } primary || primary.IsSuspected || primary.IsFailed) return;
        if (!IsLostToReplicas(primary)) return;
        FastSuspicions++;
        Suspect(primary, fast: true);
    }

    /// <summary>
    /// Whether every replica that can be reached, this node included, has said since it was asked that it has no replication link, and one
    /// that may take over had one until we lost the primary, and was refused since then: a broken network does not refuse. Replicas without
    /// a badge cannot say so: then the node timeout decides.
    /// </summary>
    private bool IsLostToReplicas(ClusterNode primary)
    {
        bool lost = false;
        foreach (ClusterNode replica in primary.ReplicaList)
        {
            if (replica.IsMyself)
            {
                HexadFlags mine = state.Packets.MyStanding();
                if ((mine & HexadFlags.InSync) != 0) return false;
                lost |= (mine & HexadFlags.IsEligible) != 0 && (mine & HexadFlags.PrimaryRefuses) != 0;
                continue;
            }

            if (replica.Badge is null || replica.IsFailed || replica.IsSuspected || replica.Link is not { Up: true }) continue;
            if (replica.BadgeReceived < primary.ReplicasAskedAt || replica.Is(HexadFlags.InSync)) return false;
            // Its word may have overtaken the primary's last one by a little.
            lost |= replica.Is(HexadFlags.IsEligible) && replica.Is(HexadFlags.PrimaryRefuses) && replica.SyncLostAt.Value != 0
                && primary.DataReceived - replica.SyncLostAt < RefusalsApartMs;
        }

        return lost;
    }

    /// <summary>
    /// This node suspects. The first voter to notice a silence notifies all others, so that they can join it. Any other suspicion goes at
    /// once to a few voters, which count them and send FAIL, and to the rest with the next PING.
    /// </summary>
    private void Suspect(ClusterNode node, bool fast)
    {
        node.Set(NodeFlags.Suspected);
        node.FailedFast = fast;
        state.Gossip.Note(node);
        state.HealthDue = true;
        state.Log(ClusterLogLevel.Debug, $"*** NODE {node.Id} possibly failing");
        FailIfMajority(node);
        if (!node.IsSuspected || !state.Voters.Has(state.Myself)) return;
        bool isFirst = !fast && !node.Reports.HasVoter(state);
        FindCollectors();
        foreach (ClusterNode voter in state.Nodes.Each)
        {
            if (!state.Voters.Has(voter) || voter.IsMyself || voter == node) continue;
            if (isFirst || voter.Link is not { ReadsShortPackets: true } || _collectors.Contains(voter))
                state.Packets.SendSuspicion(voter.Link, node);
        }
    }

    /// <summary>The voters with the smallest ids among those that answer, so that all nodes choose much the same.</summary>
    private void FindCollectors()
    {
        _collectors.Clear();
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (IsLate(node) || node is not { Link.Up: true, IsSuspected: false, IsFailed: false } || !state.Voters.Has(node)) continue;
            int at = _collectors.Count;
            while (at > 0 && _collectors[at - 1].Id.CompareTo(node.Id) > 0) at--;
            if (at < Collectors) _collectors.Insert(at, node);
            if (_collectors.Count > Collectors) _collectors.RemoveAt(Collectors);
        }
    }

    /// <summary>As Redis: once a second, of five nodes picked at random, the one that has been silent longest.</summary>
    private void PingOneAtRandom()
    {
        if (state.Now < _nextRandomPing || state.Nodes.Count == 0) return;
        _nextRandomPing = state.Now + RandomPingMs;
        ClusterNode? oldest = null;
        for (int i = 0; i < RandomPingTries; i++)
        {
            ClusterNode node = state.Nodes.Random(state.SeededRandom);
            if (node.IsMyself || node.InHandshake || node.PingSent.Value != 0 || node.Link is not { Up: true }) continue;
            if (oldest is null || node.PongReceived < oldest.PongReceived) oldest = node;
        }

        if (oldest is not null) state.Packets.SendBroadPing(oldest.Link!);
    }
}

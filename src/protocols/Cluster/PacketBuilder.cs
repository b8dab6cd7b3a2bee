using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Makes and sends this node's packets: the header that says how it stands, and the gossip about others (<see cref="GossipChoice"/>).
/// A PING or PONG is short if the last one on its link has the same <see cref="SelfDescription"/>, and the other end reads that form.
/// </summary>
internal sealed class PacketBuilder(ClusterState state)
{
    private const int MaxFirstClaimBytes = 4_096;

    private readonly List<ExtensionData> _extensions = [];
    private byte[] _buffer = [];
    private byte[] _description = [];
    private (byte[]? Description, HexadFlags Standing) _news;
    private ulong _sequence;

    /// <summary>Grows when the description or the status of this node has changed.</summary>
    public long NewsVersion { get; private set; }

    /// <summary>Sends PING, PONG or MEET.</summary>
    public void SendGossip(ClusterLink? link, PacketType type, HexadFlags add = HexadFlags.None)
    {
        if (link is not { Up: true }) return;
        bool isBrief = link is { ReadsShortPackets: true, HasIntroduced: true, Node: not null };
        Send(link, type, add, isBrief ? state.Gossip.Brief() : state.Gossip.Broad());
    }

    /// <summary>Sends a PING with broad gossip, whatever the other end reads: nodes that have missed news catch up by these.</summary>
    public void SendBroadPing(ClusterLink link) => Send(link, PacketType.Ping, HexadFlags.None, state.Gossip.Broad());

    /// <summary>Notifies a voter that this node has begun to suspect another.</summary>
    public void SendSuspicion(ClusterLink? link, ClusterNode suspect)
    {
        if (link is { ReadsShortPackets: true }) Send(link, PacketType.Pong, HexadFlags.None, state.Gossip.Only(suspect));
        else SendGossip(link, PacketType.Pong);
    }

    /// <summary>Sends an unasked PONG with gossip about these nodes.</summary>
    public void SendIntroduction(ClusterLink link, List<ClusterNode> nodes) =>
        Send(link, PacketType.Pong, HexadFlags.None, state.Gossip.Only(nodes));

    /// <summary>Updates <see cref="NewsVersion"/> by what the next packet on a link would say.</summary>
    public void LookForNews(ClusterLink link)
    {
        FillExtensions(link);
        PacketHeader header = Header();
        byte[] description = Describe(header);
        HexadFlags standing = header.Badge!.Value.HexadFlags;
        if (standing != _news.Standing || !AreSame(description, _news.Description)) NewsVersion++;
        _news = (description, standing);
    }

    private void Send(ClusterLink link, PacketType type, HexadFlags add, List<GossipEntry> gossip)
    {
        if (!link.Inbound && type == PacketType.Ping && link.Node is { PingSent.Value: 0 } node) node.PingSent = state.Now;
        if (type != PacketType.Pong && link.PingSent.Value == 0) link.PingSent = state.Now;
        // The first PING on a link lacks the extensions that only Hexad nodes get, and its receiver may not know this node yet.
        if (type == PacketType.Ping && link.ReadsShortPackets) link.PingedVersion = NewsVersion;
        if (type == PacketType.Pong && GivesNoLease(link.Node)) add |= HexadFlags.NoLease;
        FillExtensions(link);
        link.HasIntroduced = true;
        PacketHeader header = Header(add: add);
        byte[]? description = link.ReadsShortPackets ? Describe(header) : null;
        if (description is not null && type != PacketType.Meet && AreSame(description, link.SentDescription))
        {
            state.Outbox.Send(link, type, PacketWriter.ShortGossip(type, header, link.SentDescriptionIn, gossip));
            return;
        }

        (link.SentDescription, link.SentDescriptionIn) = (description, _sequence);
        state.Outbox.Send(link, type, PacketWriter.Gossip(type, header, gossip, _extensions));
    }

    // Links share the array while the description stays the same.
    private byte[] Describe(in PacketHeader header)
    {
        ReadOnlySpan<byte> description = PacketWriter.Describe(header, _extensions, ref _buffer);
        if (!description.SequenceEqual(_description)) _description = description.ToArray();
        return _description;
    }

    private static bool AreSame(byte[] one, byte[]? other) => one == other || one.AsSpan().SequenceEqual(other);

    private bool GivesNoLease(ClusterNode? to) =>
        state.Voters.IsInDoubt(state.Myself)
        || (to is not null && (Succession.MayBeReplaced(state, to) || to.VotersVersion < state.Voters.List.Version));

    /// <summary>Sends an unasked PONG on every link: news that nobody should wait for.</summary>
    public void BroadcastPong()
    {
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (!node.IsMyself && !node.InHandshake) SendGossip(node.Link, PacketType.Pong);
        }
    }

    /// <summary>The same for this node's replicas alone.</summary>
    public void SendPongToReplicas()
    {
        foreach (ClusterNode replica in state.Myself.ReplicaList) SendGossip(replica.Link, PacketType.Pong);
    }

    public void BroadcastFail(ClusterNode failed)
    {
        HexadFlags add = failed.FailedFast ? HexadFlags.FastFailure : HexadFlags.None;
        Broadcast(PacketType.Fail, PacketWriter.Fail(Header(add: add), failed.Id));
    }

    /// <summary>Asks all for their vote; those in <paramref name="silent"/>, who did not answer the last time, on both links.</summary>
    public void BroadcastVoteRequest(bool force, IReadOnlyList<ClusterNode> silent)
    {
        MessageFlags flags = force ? MessageFlags.ForceVote : MessageFlags.None;
        Broadcast(PacketType.VoteRequest, PacketWriter.Bare(PacketType.VoteRequest, Header(flags)));
        foreach (ClusterNode voter in silent)
            state.Outbox.Send(voter.InboundLink, PacketType.VoteRequest, PacketWriter.Bare(PacketType.VoteRequest, Header(flags)));
    }

    /// <summary>
    /// Votes. Who asks again may not have got our last vote, since our link to it may be dead unnoticed: it gets this one on its own link
    /// too.
    /// </summary>
    public void SendVote(ClusterNode candidate, bool again)
    {
        state.Outbox.Send(candidate.Link, PacketType.Vote, PacketWriter.Bare(PacketType.Vote, Header()));
        if (again) state.Outbox.Send(candidate.InboundLink, PacketType.Vote, PacketWriter.Bare(PacketType.Vote, Header()));
    }

    public void SendManualFailoverStart(ClusterNode primary) =>
        state.Outbox.Send(primary.Link, PacketType.ManualFailoverStart, PacketWriter.Bare(PacketType.ManualFailoverStart, Header()));

    /// <summary>Tells a node who owns slots that it takes for its own or for someone else's.</summary>
    public void SendUpdate(ClusterLink? link, ClusterNode owner)
    {
        Span<byte> slots = stackalloc byte[SlotSet.Bytes];
        state.Slots.WriteClaimed(owner, slots);
        state.Outbox.Send(link, PacketType.Update, PacketWriter.Update(Header(), owner.Id, owner.ConfigEpoch, slots));
    }

    /// <summary>
    /// Asks a voter to make this node the owner of slots that <paramref name="source"/> owns in <paramref name="sourceEpoch"/>. On both
    /// links, since ours may be dead unnoticed.
    /// </summary>
    public void SendSlotRequest(ClusterNode voter, ClusterNode source, ulong sourceEpoch, SlotSet slots)
    {
        foreach (ClusterLink? link in (ClusterLink?[])[voter.Link, voter.InboundLink])
        {
            PacketHeader header = Header(add: HexadFlags.SlotRequest);
            state.Outbox.Send(link, PacketType.Update, PacketWriter.Update(header, source.Id, sourceEpoch, slots.Bits));
        }
    }

    /// <summary>Asks a node for its vote for a change of the list of voters that has this version.</summary>
    public void SendVoterRequest(ClusterNode voter, ulong version)
    {
        PacketHeader header = Header(add: HexadFlags.VoterRequest);
        state.Outbox.Send(voter.Link, PacketType.Update, PacketWriter.Update(header, state.Myself.Id, version, new SlotSet().Bits));
    }

    /// <summary>Sends a published message to all nodes, or only to those of the channel's shard.</summary>
    public void SendPublish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded)
    {
        PacketType type = sharded ? PacketType.PublishShard : PacketType.Publish;
        byte[]? full = null, light = null;
        HexId shard = sharded ? (state.Slots.Owner(SlotIndex.Of(channel).Value) ?? state.Myself).ShardId : default;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node.IsMyself || node.InHandshake || (sharded && node.ShardId != shard)) continue;
            byte[] packet = (node.Flags & NodeFlags.LightHeaders) != 0
                ? light ??= PacketWriter.LightPublish(type, channel, message)
                : full ??= PacketWriter.Publish(type, Header(), channel, message);
            state.Outbox.Send(node.Link, type, packet);
        }
    }

    private void Broadcast(PacketType type, byte[] packet)
    {
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (!node.IsMyself && !node.InHandshake) state.Outbox.Send(node.Link, type, packet);
        }
    }

    private PacketHeader Header(MessageFlags flags = MessageFlags.None, HexadFlags add = HexadFlags.None)
    {
        ClusterNode me = state.Myself;
        ClusterNode owner = me is { IsReplica: true, Primary: { } primary } ? primary : me;
        NodeOptions options = state.Options;
        bool tls = options.TlsCluster;
        flags |= MessageFlags.ExtensionData;
        if (me.IsPrimary && state.ManualFailover.IsRunning) flags |= MessageFlags.Paused;
        return new PacketHeader
        {
            Sender = me.Id,
            Primary = me.Primary?.Id ?? default,
            Slots = owner.Slots.Bits,
            CurrentEpoch = state.CurrentEpoch,
            ConfigEpoch = owner.ConfigEpoch,
            Offset = state.Replication.Offset,
            Address = options.ClusterAnnounceIp ?? "",
            Port = (ushort)(tls ? options.AnnouncedTlsPort : options.AnnouncedPort),
            OtherPort = (ushort)(tls ? options.AnnouncedPort : options.AnnouncedTlsPort),
            BusPort = (ushort)options.AnnouncedBusPort,
            Flags = me.Flags | NodeFlags.LightHeaders | NodeFlags.Extensions,
            MessageFlags = flags,
            ClusterDown = !state.Healthy,
            Badge = new HexadStatus(MyStanding() | add, HistoryOf(state.Replication.History), state.Incarnation, ++_sequence),
        };
    }

    /// <summary>The part of a replication id that fits into a badge.</summary>
    internal static ulong HistoryOf(ReplicationId id)
    {
        Span<byte> text = stackalloc byte[HexId.TextLength];
        id.Value.Write(text);
        ulong history = 0;
        foreach (byte digit in text[..16]) history = (history << 4) | (uint)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
        return history;
    }

    /// <summary>How this node stands, for its badge.</summary>
    public HexadFlags MyStanding()
    {
        HexadFlags standing = HexadStatus.Capabilities;
        if (state.Stopping) standing |= HexadFlags.Stopping;
        if (state.KeepsFacts) standing |= HexadFlags.KeepsFacts;
        if (state.Shards is not null) standing |= HexadFlags.KnowsRecords;
        if (state.Role.IsMember) standing |= HexadFlags.Member;
        if (state.Myself.IsPrimary)
            return standing | (HasNothing() ? HexadFlags.Empty : HexadFlags.None)
                | (state.Comeback.IsOpen ? HexadFlags.ComingBack : HexadFlags.None)
                | (state.IsElected ? HexadFlags.Elected : HexadFlags.None)
                | (state.Transfer.IsAsking ? HexadFlags.Claiming : HexadFlags.None)
                | (state.Transfer.IsUnconfirmed ? HexadFlags.Unconfirmed : HexadFlags.None)
                | (state.Transfer.IsInDoubt ? HexadFlags.InDoubt : HexadFlags.None);
        if (!state.Replication.HasData) standing |= HexadFlags.Empty;
        if (state.Replication.PrimaryLinkUp) standing |= HexadFlags.InSync;
        if (state.Replication.IsLoading) standing |= HexadFlags.Loading;
        if (state.Replication.PrimaryRefuses) standing |= HexadFlags.PrimaryRefuses;
        if (state.Replication.DiskFails) standing |= HexadFlags.DiskFails;
        if (state.Replication.IsStoringImport) standing |= HexadFlags.StoringImport;
        if (state.Now < state.CountsVotesUntil) standing |= HexadFlags.CountsVotes;
        if (Election.IsEligible(state)) standing |= HexadFlags.IsEligible;
        return standing;
    }

    // A primary that is still loading its file does not know yet.
    private bool HasNothing() => state.Neighbours.HasNoKeys && !state.Replication.IsLoading;

    private void FillExtensions(ClusterLink link)
    {
        FillExtensions(link.Node);
        AddGenerations(link);
    }

    /// <summary>
    /// Host names go to everyone, as Redis 7.0 knows only them; the rest only to nodes that said that they know
    /// extensions, since Redis 7.0 logs a warning for each one it does not know. The addresses for clients go to Hexad and Valkey 8, which
    /// both know light headers: Redis 8 would take the first of them for its internal secret.
    /// </summary>
    private void FillExtensions(ClusterNode? to)
    {
        _extensions.Clear();
        ClusterNode me = state.Myself;
        if (me.Hostname.Length > 0) _extensions.Add(ExtensionData.Hostname(me.Hostname));
        if (state.SingleShard.ExtensionFor(to) is { } layout) _extensions.Add(layout);
        if (state.KeyGroups.ExtensionFor(to) is { } groups) _extensions.Add(groups);
        if (to is null || (to.Flags & NodeFlags.Extensions) == 0) return;
        if (to.Badge is not null && me.Announced.Machine.Length > 0) _extensions.Add(ExtensionData.Machine(me.Announced.Machine));
        // Redis and older releases of Valkey log every extension that they do not know. A node that names its own zone knows this one.
        if (me.Zone.Length > 0 && (to.Badge is not null || (to.Zone.Length > 0 && ZoneText.IsPlain(me.Zone))))
            _extensions.Add(ExtensionData.Zone(me.Zone));
        if (to is { Badge: not null, InHandshake: false } && me.CallToken is { } token) _extensions.Add(ExtensionData.CallToken(token));
        if (me.HumanName.Length > 0) _extensions.Add(ExtensionData.HumanName(me.HumanName));
        bool knowsAddresses = (to.Flags & NodeFlags.LightHeaders) != 0;
        if (knowsAddresses) AddClientAddresses(me.Announced);
        if (to.Badge is not null && state.Voters.List.Version > 0) _extensions.Add(ExtensionData.Voters(state.Voters.List.Describe()));
        if (to.Badge is not null && to.Primary == me && state.Slots.IsMoving)
            _extensions.Add(ExtensionData.SlotMoves(SlotMoves.Describe(state.Slots)));
        state.Nodes.WriteForgotten(_extensions, state.Time.Wall);
        _extensions.Add(ExtensionData.Shard(me.ShardId));
    }

    private void AddGenerations(ClusterLink link)
    {
        if (link.Node is not { KnowsRecords: true }) return;
        if (state.Myself.Claim is { } claim && (link.HasIntroduced || claim.Text.Length <= MaxFirstClaimBytes))
            _extensions.Add(ExtensionData.DurableClaim(claim.Text));
        if (state.DurableSlots.EndedText is { Length: > 0 } ended && (link.HasIntroduced || ended.Length <= MaxFirstClaimBytes))
            _extensions.Add(ExtensionData.EndedGenerations(ended));
    }

    private void AddClientAddresses(Announcement mine)
    {
        if (mine.ClientAddressV4.Length > 0) _extensions.Add(ExtensionData.ClientAddressV4(mine.ClientAddressV4));
        if (mine.ClientAddressV6.Length > 0) _extensions.Add(ExtensionData.ClientAddressV6(mine.ClientAddressV6));
        if (mine.ClientPort != 0) _extensions.Add(ExtensionData.ClientPort(ExtensionType.ClientPort, mine.ClientPort));
        if (mine.ClientTlsPort != 0) _extensions.Add(ExtensionData.ClientPort(ExtensionType.ClientTlsPort, mine.ClientTlsPort));
    }
}

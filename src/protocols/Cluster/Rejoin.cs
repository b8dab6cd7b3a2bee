using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// A node of a single shard that returns with an empty directory has a new id, and knows nobody.
///
///     members                                          new node
///     PING to the lost member's address ─────────────▶ is taken for a member: it does not call itself a primary
///     keep the address, and try again   ◀───────────── PONG with another id, and of no shard
///     the primary, while it serves: PING "join" ─────▶ has no keys and no slots? MEET, and then replicates the primary
///
/// Only a primary that serves invites, so the new node is never needed to choose one, and has nothing that a copy could destroy. The lost
/// member stays known, since its directory may come back.
/// </summary>
internal sealed class Rejoin(ClusterState state)
{
    private const string Invitation = " join";
    private bool _wasPinged;
    private bool _isInvited;
    private bool _wasReset;

    /// <summary>Whether this node is new, and members have looked for one of theirs at its address.</summary>
    public bool IsTakenForMember => _wasPinged && IsNew;

    /// <summary>Whether an operator has taken this node out of its shard, and has not put it into another one.</summary>
    public bool HasLeft => _wasReset && IsNew;

    private bool IsNew => state.SingleShard.Layout is { Id.IsNone: true } && state.Nodes.Count == 1 && state.Myself.Slots.Count == 0;

    /// <summary>Another node has answered at a member's address. Returns whether it is a new one that could join this shard.</summary>
    public bool AnsweredFor(ClusterNode member, in BusPacket packet)
    {
        bool isNew = state.SingleShard.Layout is { Id.IsNone: false } own
            && SingleShardRules.LayoutIn(packet) is { Id.IsNone: true } other && other.Databases == own.Databases;
        // With another host name, it has only inherited the address, and may be meant for another shard.
        member.IsReplacedByNewNode = isNew && SingleShardRules.TextIn(packet, ExtensionType.Hostname) == member.Hostname;
        return isNew;
    }

    /// <summary>
    /// Whether the node that has answered for a member has joined under its host name. The search for that member has to end then: the
    /// heir would take each attempt for a new link of this node, and close the one that it has.
    /// </summary>
    public bool IsHeir(ClusterNode member, in BusPacket packet) => state.SingleShard.Layout is not null
        && state.Nodes.Find(packet.Sender) is { IsMyself: false, Hostname.Length: > 0 } heir && heir.Hostname == member.Hostname;

    /// <summary>What follows the other fields of the extension for a member.</summary>
    public string InvitationFor(ClusterNode member) =>
        member is { IsReplacedByNewNode: true, InboundLink: null } && state.Myself.ServesSlots && state.Healthy ? Invitation : "";

    /// <summary>A stranger has sent PING.</summary>
    public void Pinged(ClusterLink link, in BusPacket packet, Handshake handshake)
    {
        if (!IsNew || SingleShardRules.LayoutIn(packet) is not { Id.IsNone: false }) return;
        _wasPinged = true;
        if (_wasReset || state.Replication.IsLoading || !state.Neighbours.HasNoKeys
            || !SingleShardRules.TextIn(packet, ExtensionType.SingleShard).EndsWith(Invitation, System.StringComparison.Ordinal))
            return;
        _isInvited = handshake.Start(packet.Address.Length > 0 ? packet.Address : link.PeerAddress, packet.Port, packet.BusPort);
    }

    /// <summary>An operator has taken this node out of its shard, and decides where it goes.</summary>
    public void Reset() => (_wasReset, _wasPinged, _isInvited) = (true, false, false);

    /// <summary>At the end of a step: an invited node becomes a replica as soon as it knows the primary.</summary>
    public void Look(SlotClaims claims)
    {
        if (!_isInvited || state.Slots.Owner(0) is not { } primary) return;
        _isInvited = false;
        if (primary.IsMyself || state.Myself.IsReplica || !state.Neighbours.HasNoKeys) return;
        state.Notice($"This node is empty, and has the address of a lost member of a single shard. Joining that shard as a new replica " +
            $"of {ClusterState.Name(primary)}.");
        claims.SetMyPrimary(primary);
    }
}

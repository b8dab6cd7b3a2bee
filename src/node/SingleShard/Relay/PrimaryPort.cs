using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>The connections of <c>primary-port</c> that have not become sessions of this node.</summary>
internal sealed class PrimaryPort(NodeState node, ServingModule serving, ClusterModule cluster, IRelayEnd shard) : IRelay
{
    private const int LookEveryMs = 20, TokenBytes = 20, MaxSurplus = 64;
    private readonly SortedDictionary<long, Passage> _passages = [];
    private readonly SortedSet<long> _waiting = [];
    private readonly List<Passage> _surplus = [];
    private readonly Queue<(Endpoint Client, MonotonicMs At)> _cutOff = [];
    private ILookup<Endpoint, Passage>? _byClient;
    private (string? PrimaryRun, bool IsServing) _seen;
    private MonotonicMs _nextLook;
    private long _lastId;
    private long _busyPrimaryMs;
    private MonotonicMs _tickedAt;

    /// <summary>When a connection that waits has to be looked at.</summary>
    public MonotonicMs NextWake => _waiting.Count == 0 ? new MonotonicMs(long.MaxValue) : _nextLook;

    /// <inheritdoc/>
    public bool HasClients => _passages.Values.Any(static passage => passage.IsRelaying);

    /// <summary>The clock for the timeouts of waiting connections. It stands still while this node or the primary is busy.</summary>
    internal MonotonicMs WaitClock => new(node.Now.Monotonic.Value - node.BusyMs - _busyPrimaryMs);

    /// <summary>Whether this node takes the connections itself.</summary>
    internal bool IsServing => shard.IsServing;

    /// <summary>The other node that is the primary, while it is not thought to have failed.</summary>
    internal ClusterNode? Target =>
        cluster.IsStarted && cluster.Machine.Slots.Owner(0) is { IsMyself: false, IsFailed: false, Services: not null } primary
            ? primary
            : null;

    /// <summary>Identifies its process. After a power failure it can be the primary again, and has closed no connection.</summary>
    internal string? TargetRun => Target?.Services!.RelayToken;

    /// <summary>Whether there is no election to wait for. A load balancer may send clients here for some seconds more.</summary>
    internal bool HasLeftShard => cluster.IsStarted && cluster.Machine.HasLeftShard;

    internal UnreachablePrimary Unreachable { get; } = new(node, cluster);

    internal Redelivery Redelivery => shard.Redelivery;

    internal string Token => cluster.Machine.Myself.Services!.RelayToken;

    /// <summary>A client or a relay has connected.</summary>
    public void Accept(Link link)
    {
        if (serving.Sessions.LacksTls(link))
        {
            // The session table refuses it, with the number of the right port.
            serving.Sessions.Accept(link);
            return;
        }

        // A relayed client needs two connections.
        bool hasRoom = serving.Sessions.HasRoomFor(link, IsServing ? 1 : 2);
        var passage = new Passage(node, serving, this, link, ++_lastId, hasRoom ? Admission.Granted : Admission.NeedsLogin);
        link.Owner = passage;
        // A relayed client goes to a thread together with its connection to the primary.
        link.StaysOnLoop = true;
        link.KeepAliveSeconds = node.Options.TcpKeepaliveSeconds;
        _passages.Add(passage.Id, passage);
        _byClient = null;
        Wait(passage);
        if (hasRoom) serving.Sessions.OtherLinks += 2;
        else TakeSurplus(passage);
    }

    /// <inheritdoc/>
    public long DeliveredTo(Endpoint client)
    {
        if (_cutOff.Any(cut => cut.Client == client)) return 0;
        _byClient ??= _passages.Values.ToLookup(static passage => passage.Client.Remote);
        // The primary's output begins with the byte that accepts the preamble.
        return _byClient[client].Select(passage => node.Host.DeliveredBytes(passage.Client) + 1).DefaultIfEmpty(IRelay.Everything).Min();
    }

    /// <summary>A relayed connection has ended in a way that may have cost its client a reply.</summary>
    internal void NoteCutOff(Endpoint client) => _cutOff.Enqueue((client, node.Now.Monotonic));

    /// <summary>A secret for this run of the node.</summary>
    internal static string NewToken(NodeState node)
    {
        Span<byte> secret = stackalloc byte[TokenBytes];
        node.Host.FillSecret(secret);
        return Convert.ToHexStringLower(secret) + node.RunId;
    }

    internal void Tick()
    {
        if (Target?.IsBusy(node.Now.Monotonic) == true) _busyPrimaryMs += WaitClock - _tickedAt;
        _tickedAt = WaitClock;
        while (_cutOff.Count > 0 && node.Now.Monotonic - _cutOff.Peek().At >= node.Options.RedeliveryWindowMs) _cutOff.Dequeue();
        if (_waiting.Count == 0 || node.Now.Monotonic < _nextLook) return;
        _nextLook = node.Now.Monotonic + LookEveryMs;
        foreach (long id in _waiting.ToList()) _passages.GetValueOrDefault(id)?.Continue();
    }

    /// <summary>If the primary has changed, ends the relayed connections and lets the waiting ones go on.</summary>
    internal void Look()
    {
        if (_seen == (TargetRun, IsServing)) return;
        _seen = (TargetRun, IsServing);
        Unreachable.PrimaryChanged();
        foreach (Passage passage in _passages.Values.ToList()) passage.PrimaryChanged();
    }

    internal void Disconnect(Predicate<Link> isConcerned)
    {
        foreach (Passage passage in _passages.Values.Where(passage => isConcerned(passage.Client)).ToList()) passage.Disconnect();
    }

    /// <summary>The member that has announced this token, or null. The time that a wrong one takes does not depend on the token.</summary>
    internal ClusterNode? MemberWith(string token) => !cluster.IsStarted ? null : cluster.Machine.Nodes.All.FirstOrDefault(member =>
        member.Services is { } services
        && CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(services.RelayToken), Encoding.Latin1.GetBytes(token)));

    /// <summary>
    /// Whether a relay is trusted with the names in the certificate of its client, which can make that any user. Anybody can announce a
    /// token on a bus without a secret, so there its own certificate must be one with which a replica has logged in.
    /// </summary>
    internal bool MayNameUsers(Link relay) =>
        node.Options.TlsAuthClientsUser == TlsUserField.Off || !BusGreeting.NeedsNoSecret(node.Options)
        || (relay.PeerNames is { } own && serving.Sessions.All.Any(session => (session.Flags & SessionFlags.Replica) != 0
            && session.Link!.PeerNames is { } names && names.CommonName == own.CommonName && names.Uris.SequenceEqual(own.Uris)));

    internal void Wait(Passage passage)
    {
        if (_waiting.Count == 0) _nextLook = node.Now.Monotonic + LookEveryMs;
        _waiting.Add(passage.Id);
    }

    internal void EndWait(Passage passage) => _waiting.Remove(passage.Id);

    internal void Forget(Passage passage)
    {
        _byClient = null;
        EndWait(passage);
        if (_passages.Remove(passage.Id) && !_surplus.Remove(passage)) serving.Sessions.OtherLinks -= 2;
    }

    // The tools get in beyond maxclients, as on the ordinary port. The oldest connection that has not logged in makes room.
    private void TakeSurplus(Passage passage)
    {
        _surplus.Add(passage);
        if (serving.Sessions.ManagementUser is null) passage.RefuseAsSurplus();
        else if (_surplus.Count > MaxSurplus) _surplus.First(static each => each.Admission == Admission.NeedsLogin).RefuseAsSurplus();
    }
}

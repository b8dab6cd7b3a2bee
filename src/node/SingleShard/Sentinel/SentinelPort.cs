using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>Accepts the connections of the sentinel port, and publishes the events that they subscribe to.</summary>
internal sealed class SentinelPort
{
    private const string Denied = "-DENIED Redis is running in protected mode, and the sentinel port has no password: it accepts "
        + "connections from the loopback interface only. Set sentinel-password, or protected-mode no.\r\n";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly SentinelAccess _access;
    private readonly ShardView _view;
    private readonly RequestedFailover? _failover;
    private readonly SentinelCommands _commands;
    private readonly SentinelClients _clients;
    private readonly Dictionary<ClusterNode, Health> _known = [];
    private readonly HashSet<ClusterNode> _sentinels = [];
    private (int Begun, int Aborted) _requests;
    private ClusterNode? _primary;
    private Endpoint? _sourcePrimary;
    private bool _hasRefusedWrites;
    private bool _wasIsolated;
    private long _nextLookMs;

    internal SentinelPort(NodeState node, ServingModule serving, SentinelAccess access, ShardView view, RequestedFailover? failover)
    {
        (_node, _serving, _access, _view, _failover) = (node, serving, access, view, failover);
        _clients = new SentinelClients(node, serving);
        _requests = Requests;
        _commands = new SentinelCommands(node, serving, access, view, failover, _clients);
    }

    private enum Health
    {
        Up,
        Suspected,
        Failed,
    }

    private (int Begun, int Aborted) Requests => _failover is null ? default : (_failover.Begun, _failover.Aborted);

    /// <summary>A client has connected.</summary>
    public void Accept(Link link)
    {
        var client = new SentinelClient(_node, _serving, _commands, _clients, link) { User = _access.UserOf(link) };
        client.IsLoggedIn = client.User is not null || !_access.RequiresLogin;
        link.Owner = client;
        link.KeepAliveSeconds = _node.Options.TcpKeepaliveSeconds;
        bool hasRoom = _serving.Sessions.HasRoomFor(link, 1);
        _clients.Add(client);
        if (!hasRoom) client.Refuse("-ERR max number of clients reached\r\n");
        // Ruby's client passes an error on to the application, and asks the next sentinel only after a closed connection.
        else if (_access.AwaitsUsers) client.Close(CloseMode.AfterFlush);
        else if (client.User is null && !_access.Admits(link)) client.Refuse(Denied);
    }

    public void Disconnect(Func<SentinelClient, bool> isConcerned)
    {
        foreach (SentinelClient client in _clients.All.Where(isConcerned).ToList()) client.Close(CloseMode.AfterFlush);
    }

    /// <summary>Publishes what has changed since the last time.</summary>
    internal void Look()
    {
        _clients.Tick();
        if (_view.Primary == _primary && _node.Now.Monotonic.Value < _nextLookMs) return;
        _nextLookMs = _node.Now.Monotonic.Value + _view.LookEveryMs;
        _view.Refresh();
        if (_access.SharesLogins) Disconnect(_access.HasLostUser);
        if (_view.Primary is { } primary) PublishChanges(primary);
        // A client that listens to one sentinel would wait here in vain for the next master.
        if (_view.IsIsolated && !_wasIsolated) Disconnect(static client => client.IsSubscribed);
        _wasIsolated = _view.IsIsolated;
    }

    private void PublishChanges(ClusterNode primary)
    {
        ClusterNode old = _primary ?? primary;
        if (_requests.Begun != Requests.Begun) Publish("+try-failover", old, old);
        if (_requests.Aborted != Requests.Aborted) Publish("-failover-abort-slave-timeout", old, old);
        _requests = Requests;
        bool hasMoved = !_view.HaveSameAddress(old, primary);
        if (hasMoved) Switch(old, primary);
        // Clients that listen to the sentinels of both sides learn of a promotion in this way.
        bool isNewToClients = !_node.ClusterRefusesWrites && _hasRefusedWrites && !hasMoved;
        if (isNewToClients) PublishSwitch(primary, primary);
        (_primary, _hasRefusedWrites) = (primary, _node.ClusterRefusesWrites);
        PublishSourcePrimary(primary);
        foreach (ClusterNode member in _view.Members) LookAt(member, primary);
        if (_known.Count == _view.Members.Count()) return;
        foreach (ClusterNode gone in _known.Keys.Except(_view.Members).ToList())
        {
            _known.Remove(gone);
            _sentinels.Remove(gone);
        }
    }

    // As Redis: all replicas are announced anew, and so is the failure of the old primary, which is one of them now.
    private void Switch(ClusterNode old, ClusterNode primary)
    {
        // It may have failed and been replaced within one iteration.
        LookAt(old, old);
        Publish("+new-epoch", _ => $"{primary.ConfigEpoch}");
        Publish("+promoted-slave", primary, old);
        Publish("+failover-end", old, old);
        if (!_node.ClusterRefusesWrites && !_view.IsIsolated) PublishSwitch(old, primary);
        foreach (ClusterNode member in _view.Members.Where(member => member != primary)) Publish("+slave", member, primary);
        if (_view.IsDown(old)) Publish("+sdown", old, primary);
    }

    private void PublishSwitch(ClusterNode old, ClusterNode primary) =>
        Publish("+switch-master", link => $"{_view.Name} {Place(old, link)} {Place(primary, link)}");

    // Jedis asks only once, and then relies on this event.
    private void PublishSourcePrimary(ClusterNode own)
    {
        if (!_node.ClusterRefusesWrites) _sourcePrimary = null;
        if (_view.SourcePrimary is not { } next || next == _sourcePrimary) return;
        string? old = _sourcePrimary is { } last ? $"{last.Address} {last.Port}" : null;
        Publish("+switch-master", link => $"{_view.Name} {old ?? Place(own, link)} {next.Address} {next.Port}");
        _sourcePrimary = next;
    }

    private void LookAt(ClusterNode member, ClusterNode primary)
    {
        if (_view.IsOtherSentinel(member) && _sentinels.Add(member))
            PublishOfSentinel("+sentinel", member, primary);
        Health now = member.IsFailed ? Health.Failed : _view.IsShownDown(member) ? Health.Suspected : Health.Up;
        bool isKnown = _known.TryGetValue(member, out Health before);
        if (isKnown && before == now) return;
        _known[member] = now;
        if (!isKnown && member != primary) Publish("+slave", member, primary);
        if (member == primary && before == Health.Failed) Publish("-odown", member, primary);
        if (before == Health.Up != (now == Health.Up))
        {
            string channel = now == Health.Up ? "-sdown" : "+sdown";
            Publish(channel, member, primary);
            if (_sentinels.Contains(member)) PublishOfSentinel(channel, member, primary);
        }

        if (member == primary && now == Health.Failed)
            Publish("+odown", link => $"{Subject(member, primary, link)} #quorum {_view.Quorum}/{_view.Quorum}");
    }

    private string Place(ClusterNode member, Link link) => $"{_view.AddressOf(member, link).Address} {_view.AddressOf(member, link).Port}";

    private string Subject(ClusterNode member, ClusterNode primary, Link link) => member == primary
        ? $"master {_view.Name} {Place(member, link)}"
        : $"slave {_view.AddressOf(member, link)} {Place(member, link)} @ {_view.Name} {Place(primary, link)}";

    private void Publish(string channel, ClusterNode member, ClusterNode primary)
    {
        if (member == primary || _view.HasReplicas) Publish(channel, link => Subject(member, primary, link));
    }

    private void PublishOfSentinel(string channel, ClusterNode member, ClusterNode primary) => Publish(channel, link =>
        $"sentinel {_view.IdOf(member)} {_view.AddressOf(member, link).Address} {_view.SentinelPortOf(member)} "
        + $"@ {_view.Name} {Place(primary, link)}");

    private void Publish(string channel, Func<Link, string> message)
    {
        foreach (SentinelClient client in _clients.All.ToList()) client.Deliver(channel, message);
    }
}

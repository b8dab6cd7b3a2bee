using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>The connections of the sentinel port, and the events that they subscribe to.</summary>
public sealed class SentinelPort
{
    private const string Denied = "-DENIED Redis is running in protected mode, and the sentinel port has no password: it accepts "
        + "connections from the loopback interface only. Set sentinel-password, or protected-mode no.\r\n";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly SentinelAccess _access;
    private readonly ShardView _view;
    private readonly SentinelCommands _commands;
    private readonly SortedDictionary<long, SentinelClient> _clients = [];
    private readonly Dictionary<ClusterNode, Health> _known = [];
    private ClusterNode? _primary;
    private long _lastId;
    private long _lookedAtMs = -1;

    internal SentinelPort(NodeState node, ServingModule serving, SentinelAccess access, ShardView view, RequestedFailover failover)
    {
        (_node, _serving, _access, _view) = (node, serving, access, view);
        _commands = new SentinelCommands(node, access, view, failover, () => _clients.Count);
    }

    private enum Health
    {
        Up,
        Suspected,
        Failed,
    }

    /// <summary>A client has connected.</summary>
    public void Accept(Link link)
    {
        var client = new SentinelClient(_node, _serving, _commands, link, ++_lastId, Forget) { IsLoggedIn = !_access.HasPassword };
        link.Owner = client;
        link.KeepAliveSeconds = _node.Options.TcpKeepaliveSeconds;
        bool hasRoom = _serving.Sessions.HasRoomFor(link, 1);
        _clients.Add(client.Id, client);
        _serving.Sessions.OtherLinks++;
        if (!hasRoom) client.Refuse("-ERR max number of clients reached\r\n");
        else if (!_access.Admits(link)) client.Refuse(Denied);
    }

    /// <summary>Publishes what has changed since the last time. Without a change, it looks once in a millisecond at most.</summary>
    internal void Look()
    {
        if (_node.Options.SentinelPort == 0 || (_view.Primary == _primary && _lookedAtMs == _node.Now.Monotonic.Value)) return;
        _lookedAtMs = _node.Now.Monotonic.Value;
        if (_view.Primary is not { } primary) return;
        if (_primary is { } old && old != primary)
        {
            // It may have failed and been replaced within one iteration.
            LookAt(old, old);
            Publish("+failover-end", link => Subject(old, old, link));
            Publish("+switch-master", link => $"{_view.Name} {Place(old, link)} {Place(primary, link)}");
            Publish("+slave", link => Subject(old, primary, link));
        }

        _primary = primary;
        foreach (ClusterNode member in _view.Members) LookAt(member, primary);
        if (_known.Count == _view.Members.Count()) return;
        foreach (ClusterNode gone in _known.Keys.Except(_view.Members).ToList()) _known.Remove(gone);
    }

    private void LookAt(ClusterNode member, ClusterNode primary)
    {
        Health now = member.IsFailed ? Health.Failed : _view.IsDown(member) ? Health.Suspected : Health.Up;
        bool isKnown = _known.TryGetValue(member, out Health before);
        if (isKnown && before == now) return;
        _known[member] = now;
        Announce(member, primary, isKnown ? before : null, now);
    }

    private void Announce(ClusterNode member, ClusterNode primary, Health? before, Health now)
    {
        if (before is null && member != primary) Publish("+slave", link => Subject(member, primary, link));
        if (before is null or Health.Up && now != Health.Up) Publish("+sdown", link => Subject(member, primary, link));
        if (member == primary && now == Health.Failed)
            Publish("+odown", link => $"{Subject(member, primary, link)} #quorum {_view.Quorum}/{_view.Quorum}");
        if (member == primary && before == Health.Failed) Publish("-odown", link => Subject(member, primary, link));
        if (before is Health.Suspected or Health.Failed && now == Health.Up) Publish("-sdown", link => Subject(member, primary, link));
    }

    private string Place(ClusterNode member, Link link) => $"{_view.AddressOf(member, link).Address} {_view.AddressOf(member, link).Port}";

    private string Subject(ClusterNode member, ClusterNode primary, Link link) => member == primary
        ? $"master {_view.Name} {Place(member, link)}"
        : $"slave {_view.AddressOf(member, link)} {Place(member, link)} @ {_view.Name} {Place(primary, link)}";

    private void Publish(string channel, Func<Link, string> message)
    {
        foreach (SentinelClient client in _clients.Values.ToList()) client.Deliver(channel, message);
    }

    private void Forget(SentinelClient client)
    {
        if (_clients.Remove(client.Id)) _serving.Sessions.OtherLinks--;
    }
}

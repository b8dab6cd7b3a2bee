using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>The shard in the terms of Sentinel: one master, its replicas, and the other nodes as sentinels.</summary>
internal class ShardView(NodeState node, ClusterModule cluster)
{
    public const int DefaultPriority = 100, FailoverTimeoutMs = 180_000;

    private const string Sentinel = "sentinel";

    /// <summary>How often to look for events while the primary stays the same.</summary>
    public virtual int LookEveryMs => 1;

    /// <summary>Whether the members besides the primary are shown as its replicas.</summary>
    public virtual bool HasReplicas => true;

    /// <summary>Whether this sentinel can learn nothing that its clients need.</summary>
    public virtual bool IsIsolated => false;

    public virtual string RunId => node.RunId.ToString();

    /// <summary>The name by which clients ask for the primary.</summary>
    public string Name => node.Options.SentinelMasterName;

    public ClusterNode Myself => cluster.Machine.Myself;

    /// <summary>The primary as far as this node knows; null before the shard has been created.</summary>
    public virtual ClusterNode? Primary => cluster.IsStarted ? cluster.Machine.Slots.Owner(0) : null;

    /// <summary>What a standby names in place of its own primary; null for nothing.</summary>
    public Endpoint? SourcePrimary => node.ClusterRefusesWrites ? node.SourcePrimary : null;

    /// <summary>All known nodes, but for lost ones whose address is unknown or another member's by now.</summary>
    public virtual IEnumerable<ClusterNode> Members => Known.Where(member => member.IsReachable && !(IsDown(member) && HasHeir(member)));

    /// <summary>A primary that has been replaced counts as a replica before it knows that itself.</summary>
    public IEnumerable<ClusterNode> Replicas =>
        HasReplicas ? Members.Where(member => member != Primary && (member.IsReplica || IsDown(member))) : [];

    public IEnumerable<ClusterNode> Sentinels => Members.Where(IsOtherSentinel);

    /// <summary>How many nodes have to agree that the primary has failed.</summary>
    public virtual int Quorum => (Voters.Count() / 2) + 1;

    /// <summary>How many of those who vote are in touch with this node, itself included.</summary>
    public virtual int Usable => Voters.Count(static voter => !voter.IsMissing);

    public string NoQuorum => $"NOQUORUM {Usable} usable Sentinels. Not enough available Sentinels to reach the specified quorum for this "
        + "master. Not enough available Sentinels to reach the majority and authorize a failover";

    protected NodeState Node => node;

    protected ClusterModule Cluster => cluster;

    private IEnumerable<ClusterNode> Known => cluster.Machine.Nodes.All.Where(static member => !member.InHandshake);

    // Before the list of voters is agreed on, all members stand for it.
    private IEnumerable<ClusterNode> Voters =>
        cluster.Machine.Voters.Members is { Length: > 0 } ids ? Known.Where(member => ids.Contains(member.Id)) : Known;

    /// <summary>Updates what depends on time, before each look for events.</summary>
    public virtual void Refresh()
    {
    }

    public virtual bool IsOtherSentinel(ClusterNode member) => !member.IsMyself && SentinelPortOf(member) > 0;

    public virtual int SentinelPortOf(ClusterNode member) => member.Services?.SentinelPort ?? 0;

    public virtual NodeId IdOf(ClusterNode member) => member.Id;

    /// <summary>Whether clients have no reason to move from one to the other.</summary>
    public virtual bool HaveSameAddress(ClusterNode one, ClusterNode other) => one == other;

    /// <summary>
    /// A node that has lost the primary and the majority cannot know the successor: without an answer, the client asks the next sentinel.
    /// </summary>
    public virtual bool MayBeOutdated(ClusterNode primary) =>
        node.ClusterRefusesWrites || (IsDown(primary) && (primary.IsMyself || Usable < Quorum));

    /// <summary>Whether clients should not use a node. A primary that has lost its majority says so of itself.</summary>
    public virtual bool IsDown(ClusterNode member) =>
        member.IsMyself ? member == Primary && !cluster.IsServingPrimary : member.IsSuspected || member.IsFailed;

    /// <summary>The same for clients, who must not use the primary of a standby either. They then ask the next sentinel.</summary>
    public bool IsShownDown(ClusterNode member) => IsDown(member) || (member == Primary && (node.ClusterRefusesWrites || IsIsolated));

    /// <summary>Whether a replica gets its primary's stream.</summary>
    public bool IsLinked(ClusterNode replica) => replica.IsMyself ? cluster.IsInTouchWithPrimary : replica.IsInTouch;

    public long OffsetOf(ClusterNode member) => member.IsMyself ? cluster.Offset.Value : member.Offset.Value;

    public long SilentMs(ClusterNode member) => member.IsMyself ? 0 : node.Now.Monotonic - member.HeardAt;

    /// <summary>Where the client of a link reaches a node.</summary>
    public Endpoint AddressOf(ClusterNode member, Link link)
    {
        var view = new ClientView(link.UsesTls, link.Remote.Address.Contains(':', StringComparison.Ordinal));
        string host = HostOf(member, view);
        return new Endpoint(host.Length == 0 && member.IsMyself ? link.Local.Address : host, PortOf(member, view));
    }

    /// <summary>What the sentinels of a standby pass on; null unless this one names a primary.</summary>
    public Referral? Refer()
    {
        if (Primary is not { IsReachable: true } primary || MayBeOutdated(primary)) return null;
        var view = new ClientView(node.UsesTlsOnOtherPorts, false);
        return new Referral(new Endpoint(HostOf(primary, view), PortOf(primary, view)),
            [.. Members.Select(member => HostOf(member, view)).Where(static host => host.Length > 0).Distinct().Take(Referral.MaxHosts)]);
    }

    public List<(string Field, object Value)> DescribePrimary(ClusterNode primary, Link link) =>
    [
        .. Describe(Name, primary, SourcePrimary ?? AddressOf(primary, link),
            SourcePrimary is null ? FlagsOf(primary, "master") : "master"),
        .. Role(primary, "master"),
        ("config-epoch", primary.ConfigEpoch), ("num-slaves", Replicas.Count()), ("num-other-sentinels", Sentinels.Count()),
        ("quorum", Quorum), ("failover-timeout", FailoverTimeoutMs), ("parallel-syncs", 1),
    ];

    public List<(string Field, object Value)> DescribeReplica(ClusterNode replica, Link link)
    {
        Endpoint at = AddressOf(replica, link), primary = AddressOf(Primary!, link);
        return
        [
            .. Describe(at.ToString(), replica, at, FlagsOf(replica, "slave")), .. Role(replica, "slave"), ("master-link-down-time", 0),
            ("master-link-status", IsLinked(replica) ? "ok" : "err"), ("master-host", primary.Address), ("master-port", primary.Port),
            ("slave-priority", replica.MayBeElected ? replica.Services?.Priority ?? DefaultPriority : 0),
            ("slave-repl-offset", OffsetOf(replica)), ("replica-announced", 1),
        ];
    }

    /// <summary>
    /// A node that reaches no majority of the sentinels shows none as down. Clients such as node-redis 5 forget those that are, and would
    /// keep asking only the nodes that are cut off.
    /// </summary>
    public List<List<(string Field, object Value)>> DescribeSentinels(Link link)
    {
        ClusterNode[] others = [.. Sentinels];
        bool hasMajority = 2 * (others.Count(member => FlagsOf(member, Sentinel) == Sentinel) + 1) > others.Length + 1;
        return [.. others.Select(member => DescribeSentinel(member, link, hasMajority ? FlagsOf(member, Sentinel) : Sentinel))];
    }

    protected virtual int PortOf(ClusterNode member, ClientView client) => client.PortOf(member);

    private string HostOf(ClusterNode member, ClientView client) =>
        node.Options.ClusterEndpointType == EndpointType.HostName && member.Hostname is [_, ..] name ? name : client.AddressOf(member);

    private bool HasHeir(ClusterNode lost) => lost != Primary && Known.Any(other => !IsDown(other) && other.Hostname == lost.Hostname
        && (other.Port, other.TlsPort) == (lost.Port, lost.TlsPort) && (lost.Hostname.Length > 0 || other.Address == lost.Address));

    private List<(string Field, object Value)> Role(ClusterNode member, string role) =>
        [("info-refresh", SilentMs(member)), ("role-reported", role), ("role-reported-time", SilentMs(member))];

    private List<(string Field, object Value)> DescribeSentinel(ClusterNode member, Link link, string flags) =>
    [
        .. Describe(IdOf(member).ToString(), member, AddressOf(member, link) with { Port = SentinelPortOf(member) }, flags),
        ("last-hello-message", SilentMs(member)), ("voted-leader", "?"), ("voted-leader-epoch", 0),
    ];

    private string FlagsOf(ClusterNode member, string role)
    {
        string down = !IsShownDown(member) ? "" : role == "master" && member.IsFailed ? "s_down,o_down," : "s_down,";
        return down + role + (member.IsMyself || member.Link is { Up: true } ? "" : ",disconnected");
    }

    private List<(string Field, object Value)> Describe(string name, ClusterNode member, Endpoint at, string flags)
    {
        long waitingMs = member.PingSent.Value == 0 ? 0 : node.Now.Monotonic - member.PingSent;
        return
        [
            ("name", name), ("ip", at.Address), ("port", at.Port), ("runid", IdOf(member)), ("flags", flags), ("link-pending-commands", 0),
            ("link-refcount", 1), ("last-ping-sent", waitingMs), ("last-ok-ping-reply", SilentMs(member)),
            ("last-ping-reply", SilentMs(member)), ("down-after-milliseconds", node.Options.ClusterNodeTimeoutMs),
        ];
    }
}

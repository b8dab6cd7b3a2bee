using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>
/// A cluster of any shape, for sentinels that name <c>primary-port</c>. Each machine is one sentinel, and one of its nodes stands for it.
/// Every machine serves all keys, so the choice of the master only saves a hop, and an outdated one does no harm.
/// </summary>
internal sealed class MachineView(NodeState node, ClusterModule cluster) : ShardView(node, cluster)
{
    // Most elections end within this time, so clients move once and not twice.
    private const int ElectionMs = 2000;

    private MonotonicMs? _stoppedSince;
    private ClusterNode? _substitute;

    public override int LookEveryMs => 100;

    /// <summary>The primary of slot 0; while that shard is stopped, the first other primary that serves.</summary>
    public override ClusterNode? Primary => _substitute ?? base.Primary;

    public override IEnumerable<ClusterNode> Members => base.Members.GroupBy(PlaceOf)
        .Select(machine => machine.MinBy(member => (member != Primary, IsDown(member), member.Id))!);

    /// <summary>Every <c>primary-port</c> has the role of a master, and clients refuse a replica that says so.</summary>
    public override bool HasReplicas => false;

    public override int Quorum => (Members.Count() / 2) + 1;

    public override int Usable => Members.Count(static member => !member.IsMissing);

    public override bool IsIsolated => Cluster.Reach.State == ReachState.Isolated;

    public override string RunId => IdOf(Myself).ToString();

    public override void Refresh()
    {
        if (base.Primary is { } owner && Cluster.Reach.Serves(owner))
        {
            (_stoppedSince, _substitute) = (null, null);
            return;
        }

        _stoppedSince ??= Node.Now.Monotonic;
        if (Node.Now.Monotonic - _stoppedSince < ElectionMs) return;
        _substitute = base.Members.Where(Cluster.Reach.Serves).MinBy(static member => member.Address, StringComparer.Ordinal);
    }

    public override bool IsOtherSentinel(ClusterNode member) => SentinelPortOf(member) > 0 && PlaceOf(member) != PlaceOf(Myself);

    public override bool HaveSameAddress(ClusterNode one, ClusterNode other) => PlaceOf(one) == PlaceOf(other);

    public override NodeId IdOf(ClusterNode member) =>
        base.Members.Where(other => HaveSameAddress(member, other)).Append(member).Min(static other => other.Id);

    // A machine whose primary waits for an election still passes commands on.
    public override bool IsDown(ClusterNode member) => member.IsMissing;

    public override bool MayBeOutdated(ClusterNode primary) => IsShownDown(primary);

    // Only the nodes of a single shard announce their ports. In other clusters, all have the same numbers.
    public override int SentinelPortOf(ClusterNode member) =>
        Cluster.Machine.Layout is not null && member.Services is { } services ? services.SentinelPort
        : SentinelModule.AnnouncedPort(Node.Options);

    protected override int PortOf(ClusterNode member, ClientView client) =>
        Node.Options.SentinelPortTarget == SentinelTarget.PrimaryPortPlain ? Node.Options.PrimaryPortPlain : PlaceOf(member).Port;

    private (string Address, int Port) PlaceOf(ClusterNode member) =>
        (member.Address, member.Services?.PrimaryPort ?? Node.Options.PrimaryPort);
}

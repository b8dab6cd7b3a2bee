// The replicas of a shard that gets slots. If one of them is elected without the keys, they are gone: the source has dropped them. So
// every replica that could be elected must have them before the slots change hands, unless the operator forces the migration.
//
// A replication connection does not say which node it belongs to. Acknowledgements on it only set the pace of the copy; the proof that a
// certain replica has the keys is the offset in its packets on the cluster bus.
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Replication;
using Hexad.Serving;

namespace Hexad.Migration;

/// <summary>What an import needs to know about the replicas of this node.</summary>
internal sealed class TargetReplicas(NodeState node, ReplicationModule replication, ClusterModule cluster, bool isForced)
{
    // Replicas acknowledge once a second.
    private const int AcknowledgementMs = 1_000;
    private const int SilentMs = 3 * AcknowledgementMs;
    private const string Missing = "a replica of the target is missing";

    private readonly Dictionary<ClusterNode, (MonotonicMs At, int PauseMs)> _asked = [];
    private ReplicationOffset _askedFor;

    /// <summary>Whether a replica will have the keys.</summary>
    public bool Any => Awaited.Count > 0 || Followers(default) > 0;

    private ClusterMachine Machine => cluster.Machine;

    private List<ClusterNode> Awaited => isForced ? [] : new List<ClusterNode>(Machine.Myself.Replicas).FindAll(MayBeElected);

    /// <summary>
    /// Why slots must not be moved to a primary, as far as this node knows; or null. A predecessor that is cut off counts, too: it becomes
    /// a replica when it hears of the election. One whose process has ended does not, since it has to synchronize after its start.
    /// </summary>
    public static string? WhyUnsafe(ClusterMachine machine, ClusterNode target)
    {
        if (machine.IsDurable(target)) return null;
        var missing = new List<ClusterNode>();
        foreach (ClusterNode member in machine.Nodes.All)
        {
            if (member == target || !member.IsMissing || !member.MayBeElected) continue;
            bool isPredecessor = member.IsPrimary && member.ShardId == target.ShardId && !member.ServesSlots;
            if (member.Primary == target || (isPredecessor && !member.HasEnded)) missing.Add(member);
        }

        return missing.Count == 0 ? null : Refusal(Missing, missing);
    }

    /// <summary>
    /// Why this node must not begin an import, or null: no replica is connected, and one has been silent on the bus for repl-timeout.
    /// With a long node timeout, nobody suspects it yet. While any replica is connected, a silent one may be that one, and is waited for.
    /// </summary>
    public static string? WhyCutOff(NodeState node, ReplicationModule replication, ClusterModule cluster)
    {
        if (replication.Primary.Table.All.Count > 0 || cluster.Machine.IsDurable(cluster.Machine.Myself)) return null;
        // The timeout counts from the last acknowledgement, which may be older than the last packet on the bus.
        long limitMs = Math.Max(AcknowledgementMs, node.Options.ReplTimeoutSeconds * 1000L - AcknowledgementMs);
        List<ClusterNode> silent = new List<ClusterNode>(cluster.Machine.Myself.Replicas)
            .FindAll(replica => replica.MayBeElected && node.Now.Monotonic - replica.HeardAt > limitMs);
        return silent.Count == 0 ? null : Refusal(Missing, silent);
    }

    /// <summary>The text of a refusal.</summary>
    public static string Refusal(string what, List<ClusterNode> replicas)
    {
        string names = string.Join(", ", replicas.ConvertAll(static replica =>
            $"{replica.Id} ({replica.Address}:{(replica.Port != 0 ? replica.Port : replica.TlsPort)})"));
        return FaultCode.Add($"{what}: {names}. It could be elected without the keys. Bring it back, or remove it with " +
            $"{ForeignText.ForgetAdvice} To accept the risk, add FORCE to the command", FaultCode.ReplicaMissing);
    }

    /// <summary>Whether all replicas that are connected and not silent have acknowledged an offset.</summary>
    public bool HaveAcknowledged(ReplicationOffset offset) =>
        Followers(offset) >= Math.Min(Followers(default), Machine.Myself.Replicas.Count);

    /// <summary>The replicas that could be elected and have not reported an offset yet. They are asked for theirs.</summary>
    /// <param name="offset">The offset.</param>
    /// <param name="isStored">Whether they must also have the imported keys in their files.</param>
    public List<ClusterNode> Lacking(ReplicationOffset offset, bool isStored = false)
    {
        if (offset > _askedFor)
        {
            _asked.Clear();
            _askedFor = offset;
        }

        List<ClusterNode> lacking = Awaited.FindAll(replica =>
            !replica.HasReached(replication.History.Id, offset) || (isStored && replica.IsStoringImport));
        foreach (ClusterNode replica in lacking) Ask(replica);
        return lacking;
    }

    // A durable shard removes a missing replica from its in-sync set, and elects no other.
    private bool MayBeElected(ClusterNode replica) =>
        cluster.Shards?.Leading is { } record ? !record.LifeOf(replica.Id).IsNone : replica.MayBeElected;

    // The first answers decide how long clients wait for the slots. A replica that needs minutes is asked less often.
    private void Ask(ClusterNode replica)
    {
        const int MaxPauseMs = 100;
        MonotonicMs now = node.Now.Monotonic;
        if (_asked.TryGetValue(replica, out (MonotonicMs At, int PauseMs) last) && now - last.At < last.PauseMs) return;
        _asked[replica] = (now, Math.Clamp(2 * last.PauseMs, 1, MaxPauseMs));
        Machine.Operate(node.Now, op =>
        {
            op.Ping(replica);
            return true;
        });
    }

    private int Followers(ReplicationOffset from)
    {
        int count = 0;
        foreach (Replica replica in replication.Primary.Table.All)
        {
            bool follows = replica.Stage == ReplicaStage.Online && node.Now.Monotonic - replica.AcknowledgedAt <= SilentMs;
            if (follows && replica.Acknowledged >= from) count++;
        }

        return count;
    }
}

// A durable primary whose script does not end gives way after cluster-durable-script-timeout:
//
//   overdue ─▶ an in-sync replica is asked to take over ─┬─ the script has not written ─▶ it is killed
//                                                        └─ it has ─▶ the replica serves ─▶ the script ends, and this node drops its data
//
// The data stays until the successor serves, since it may be the last copy. Without a replica that can take over, the script goes on.
using Hexad.Clustering;
using Hexad.DurableNode;
using Hexad.Scripting;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>Ends scripts that keep a durable shard from serving.</summary>
internal sealed class OverdueScripts
{
    private const string Killed = "Script killed after cluster-durable-script-timeout: a replica takes over";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly DurableModule _durable;

    public OverdueScripts(NodeState node, ServingModule serving, ClusterModule cluster, DurableModule durable)
    {
        (_node, _serving, _cluster, _durable) = (node, serving, cluster, durable);
    }

    /// <summary>Time passes in the middle of a script.</summary>
    public void Tick()
    {
        AtomicRun run = _serving.Atomic;
        int timeoutMs = _node.Options.ClusterDurableScriptTimeoutMs;
        if (timeoutMs == 0 || run.DurationMs < timeoutMs || run.StopReason is not null || _durable.Machine is not { } shard) return;
        // A successor would have to apply the same writes of the source.
        if (_node.IsStandby && _serving.LongScripts.Running!.Caller == _serving.Part.Session && run.HasWritten) return;
        shard.GiveWay("a script has run for longer than cluster-durable-script-timeout");
        if (!shard.HasGivenWay) return;
        if (run.TryKill(Killed))
        {
            _cluster.Warn($"The script {_serving.LongScripts.Running!.Name} has written nothing, and is killed.");
        }
        else if (!_cluster.Machine.Myself.ServesSlots)
        {
            _cluster.Warn($"The script {_serving.LongScripts.Running!.Name} is ended. Its writes cannot be undone, so this node drops " +
                "its data, and copies that of the new primary.");
            run.Discard(Killed);
        }
        else return;

        // Clients wait until the term has ended.
        _serving.LongScripts.Later(shard.Tick);
    }
}

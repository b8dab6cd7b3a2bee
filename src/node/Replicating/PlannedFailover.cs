// FAILOVER: a primary hands its role over to one of its replicas, without losing writes.
//
//   writes paused ─▶ a replica has caught up ─▶ PSYNC … FAILOVER to it ─▶ +CONTINUE ─▶ writes resume (and get READONLY)
//                         │                                    │
//                    timeout ─▶ cancelled, or forced     refused ─▶ cancelled: this node is the primary again
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Replicating;

/// <summary>The FAILOVER command, which is not available in cluster mode.</summary>
public sealed class PlannedFailover
{
    private const int LookEveryMs = 10;

    private enum Stage
    {
        None,
        WaitsForReplica,
        Asks,
    }

    private readonly NodeState _node;
    private readonly ReplicationModule _replication;
    private readonly PauseSwitch _pause;
    private MonotonicMs _until;
    private string _host = "";
    private int _port;
    private bool _forced;
    private Stage _stage;

    internal PlannedFailover(NodeState node, ServingModule serving, ReplicationModule replication)
    {
        _node = node;
        (_replication, _pause) = (replication, new PauseSwitch(serving.Pause, "failover_in_progress"));
    }

    /// <summary>Whether a failover is in progress.</summary>
    public bool IsOn => _stage != Stage.None;

    /// <summary>Whether the next PSYNC asks the replica to become the primary.</summary>
    internal bool Asks => _stage == Stage.Asks;

    /// <summary>The state as INFO shows it.</summary>
    internal string StateName => _stage switch
    {
        Stage.WaitsForReplica => "waiting-for-sync",
        Stage.Asks => "failover-in-progress",
        _ => "no-failover",
    };

    internal MonotonicMs NextWake => _stage == Stage.WaitsForReplica ? _node.Now.Monotonic + LookEveryMs : new MonotonicMs(long.MaxValue);

    /// <summary>Begins a failover to one replica, or, with an empty <paramref name="host"/>, to the first that has caught up.</summary>
    internal void Begin(string host, int port, bool forced, long timeoutMs)
    {
        (_host, _port, _forced) = (host, port, forced);
        _until = timeoutMs > 0 ? _node.Now.Monotonic + timeoutMs : new MonotonicMs(long.MaxValue);
        _stage = Stage.WaitsForReplica;
        Log(host.Length > 0 ? $"FAILOVER requested to {host}:{port}." : "FAILOVER requested to any replica.");
        _pause.HoldWrites();
    }

    internal void Tick()
    {
        if (_stage != Stage.WaitsForReplica) return;
        if (_node.Now.Monotonic >= _until)
        {
            if (!_forced)
            {
                Abort("Replica never caught up before timeout");
                return;
            }

            Log($"FAILOVER to {_host}:{_port} time out exceeded, failing over.");
            Ask();
            return;
        }

        foreach (Replica replica in _replication.Primary.Table.All)
        {
            bool meant = _host.Length == 0 || (replica.KnownAddress == _host && replica.Port == _port);
            if (!meant || replica.Stage != ReplicaStage.Online || replica.Acknowledged < _replication.Offset) continue;
            (_host, _port) = (replica.KnownAddress, replica.Port);
            Log($"Failover target {_host}:{_port} is synced, failing over.");
            Ask();
            return;
        }
    }

    /// <summary>The replica has accepted: it is the primary now.</summary>
    internal void Accepted() => Clear();

    /// <summary>Cancels the failover. If this node follows the replica already, it becomes the primary again.</summary>
    internal void Abort(string why)
    {
        if (!IsOn) return;
        Log(_host.Length > 0 ? $"FAILOVER to {_host}:{_port} aborted: {why}" : $"FAILOVER to any replica aborted: {why}");
        bool asked = Asks;
        _stage = Stage.None;
        if (asked) _replication.Lead();
        Clear();
    }

    private void Ask()
    {
        _stage = Stage.Asks;
        _replication.Follow(_host, _port);
    }

    private void Clear()
    {
        _stage = Stage.None;
        _pause.End();
    }

    private void Log(string text) => _node.Host.Log(LogLevel.Notice, text);
}

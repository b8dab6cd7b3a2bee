using Hexad.Access;
using Hexad.Clustering;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>The sentinel of a cluster node. With other options it is another sentinel, whose clients have to connect anew.</summary>
public sealed class SentinelModule(
    ServingModule serving, UserTable users, Permissions permissions, TlsModule tls, ClusterModule cluster, SingleShardModule? shard)
{
    private readonly NodeState _node = serving.State;
    private (int Port, SentinelTarget Target) _options;
    private SentinelPort? _port;

    /// <summary>A client has connected. Its port may have been closed during its handshake.</summary>
    public void Accept(Link link)
    {
        FollowOptions();
        if (_port is not null && link.Listener!.At.Port == _options.Port) _port.Accept(link);
        else link.Close(_node.Host, CloseMode.Now);
    }

    /// <summary>Publishes what the cluster has decided in this iteration.</summary>
    public void EndBatch()
    {
        FollowOptions();
        if (cluster.IsStarted) _port?.Look();
    }

    internal static int AnnouncedPort(NodeOptions options) =>
        options is { SentinelPort: > 0, SentinelAnnouncePort: > 0 } ? options.SentinelAnnouncePort : options.SentinelPort;

    private void FollowOptions()
    {
        if (_options == (_node.Options.SentinelPort, _node.Options.SentinelPortTarget)) return;
        _options = (_node.Options.SentinelPort, _node.Options.SentinelPortTarget);
        _port?.Disconnect(static _ => true);
        ShardView view = _options.Target == SentinelTarget.Port ? new ShardView(_node, cluster) : new MachineView(_node, cluster);
        _node.OwnReferral = _options.Port == 0 ? static () => null : view.Refer;
        var access = new SentinelAccess(_node, users, permissions, tls);
        _port = _options.Port == 0 ? null : new SentinelPort(_node, serving, access, view, shard?.Failover);
    }
}

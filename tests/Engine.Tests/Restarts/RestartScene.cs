using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Restarts;

/// <summary>A cluster of either shape. At first, node 0 is the primary of the key b, and node 1 is not.</summary>
internal sealed class RestartScene
{
    public RestartScene(bool isSharded, bool isDurable = true, string lists = "all")
    {
        Net = isSharded ? PortScene.Start(replicas: 1, isDurable, Configure).Net : new ShardScene(isDurable, Configure).Net;

        void Configure(NodeOptions options)
        {
            (options.RedeliveryWindowMs, options.RedeliveryLists) = (60_000, lists);
            (options.AppendOnly, options.AutoFailoverOnShutdown) = (true, true);
            options.PrimaryPortUnknownOutcome = UnknownOutcome.Close;
        }
    }

    public NodeNet Net { get; }

    /// <summary>Runs in each millisecond of a wait.</summary>
    public Action? Load { get; set; }

    public NetHost this[int node] => Net.Hosts[node];

    public NetClient Connect(int node, int machine = 1) => ShardScene.Relayed(this[node], $"127.0.0.{machine}");

    public string Ask(int node, string line) => Ask(Connect(node), line);

    public string Ask(NetClient client, string line) =>
        NetScene.Await(Net, client, line).Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();

    public bool HasLogged(string text) => Net.Hosts.Any(host => host.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    public void Run(int durationMs)
    {
        long endMs = Net.NowMs + durationMs;
        Until(() => Net.NowMs >= endMs);
    }

    public void Stop(int node)
    {
        NetHost host = this[node];
        host.Step(() => host.Node.StopRequested(host.Time, StopReason.Terminate));
        Until(() => !host.IsUp);
    }

    public void Restart(int node, Action<NodeOptions>? change = null)
    {
        NetHost host = this[node];
        Stop(node);
        Run(200);
        host.Change = change ?? host.Change;
        host.Boot();
        Run(3000);
    }

    /// <summary>Restarts the nodes of a single shard as those of a sharded cluster.</summary>
    public void Convert()
    {
        Assert.Equal("+OK", Ask(this[0].Connect(), "CLUSTER SINGLE-SHARD CONVERT FORCE"));
        Run(1000);
        foreach (int node in (int[])[2, 0, 1])
            Restart(node, static options => (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16));
    }

    private void Until(Func<bool> isDone) => Assert.True(Net.RunUntil(() =>
    {
        Load?.Invoke();
        return isDone();
    }, 30_000) >= 0);
}

using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Keyspace;
using Xunit;
using static Hexad.Engine.Tests.Growth.ValueScene;

namespace Hexad.Engine.Tests.Growth;

/// <summary>What waits to be freed is bounded, also within a script, where no slice runs.</summary>
public sealed class FreeingTests
{
    private const long BoundBytes = 12 << 20;

    private readonly NodeNet _net = new();

    [Theory]
    [MemberData(nameof(ValueScene.Types), MemberType = typeof(ValueScene))]
    public void A_script_that_replaces_a_value_again_and_again_leaves_few_of_them(string type)
    {
        NetHost host = Node(isCluster: false);
        long bytes = Build(host, type, type == "string" ? 3 << 20 : 400 << 10);
        AssertBounded(host, 3 * BoundBytes / bytes, "redis.call('COPY', 'k', 'copy') redis.call('UNLINK', 'copy')");
    }

    [Fact]
    public void A_script_that_replaces_a_document_leaves_few_of_them()
    {
        NetHost host = Node(isCluster: false);
        Build(host, "ReJSON-RL", 400 << 10);
        AssertBounded(host, 100, "redis.call('JSON.SET', 'k', '$', ARGV[1])", host.Connect().Run("JSON.GET k").Split("\r\n")[1]);
    }

    [Theory]
    [InlineData(false, "redis.call('SETRANGE', 'k', 400000, 'x') redis.call('FLUSHALL', 'ASYNC')")]
    [InlineData(true, "redis.call('FLUSHALL', 'ASYNC')")]
    public void A_script_that_flushes_again_and_again_leaves_few_databases(bool isCluster, string body) =>
        AssertBounded(Node(isCluster), 100, body);

    [Fact]
    public void Removing_many_large_values_frees_none_of_them_at_once()
    {
        NetHost host = Node(isCluster: false);
        foreach (string key in (string[])["a", "b", "c"]) Build(host, "set", 5 << 20, key);
        Assert.Equal(":3\r\n", host.Connect().Run("UNLINK a b c"));
        Assert.Equal(3, host.Node.State.Databases.PendingFreeCount);
    }

    private NetHost Node(bool isCluster)
    {
        NetHost host = _net.Add(7001, options => options.ClusterEnabled = isCluster);
        _net.Run(100);
        if (!isCluster) return host;
        host.Connect().Run("CLUSTER ADDSLOTSRANGE 0 16383");
        _net.Await(() => NetScene.Machine(host).IsHealthy);
        return host;
    }

    private static void AssertBounded(NetHost host, long times, string body, string argument = "")
    {
        Databases databases = host.Node.State.Databases;
        long before = databases.UsedBytes;
        Assert.Equal(":1\r\n", host.Connect().Call("EVAL", $"for i = 1, {times} do {body} end return 1", "0", argument));
        Assert.InRange(Math.Max(0, databases.UsedBytes - before), 0, BoundBytes);
        databases.Validate();
    }
}

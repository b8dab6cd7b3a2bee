using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>The source of a migration starts again from a file that still has the keys that have moved.</summary>
public sealed class RestartedSourceTests
{
    // In slot 3300.
    private const string Key = "b";

    private readonly NodeNet _net = NetScene.Three();
    private readonly byte[] _dump;

    public RestartedSourceTests()
    {
        Assert.Equal("+OK\r\n", NetScene.Await(_net, Source.Connect(), $"SET {Key} v"));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, Source.Connect(), "SAVE"));
        _dump = Source.Disk["dump.rdb"];
        Move(to: Target, from: Source);
    }

    private NetHost Source => _net.Hosts[0];

    private NetHost Target => _net.Hosts[1];

    [Fact]
    public void It_drops_them_when_it_has_heard_their_owner()
    {
        Source.Kill();
        Target.Kill();
        Source.Disk["dump.rdb"] = _dump;
        Source.Boot();
        _net.Run(1_000);
        Assert.Equal(1, Source.Node.State.Databases[0].KeyCount);
        Target.Boot();
        Assert.True(_net.RunUntil(() => Source.Node.State.Databases[0].KeyCount == 0, 20_000) >= 0);
        Assert.DoesNotContain(Source.Lines, static line => line.Contains("other nodes own", StringComparison.Ordinal));
    }

    [Fact]
    public void It_keeps_them_if_the_slot_has_come_back()
    {
        Move(to: Source, from: Target);
        Source.Kill();
        Source.Boot();
        _net.Run(10_000);
        Assert.Equal("$1\r\nv\r\n", Source.Connect().Run($"GET {Key}"));
    }

    private void Move(NetHost to, NetHost from)
    {
        to.Connect().Run("CLUSTER MIGRATION IMPORT 3300 3300");
        Assert.True(_net.RunUntil(() =>
            from.Node.State.Databases[0].KeyCount == 0 && to.Node.State.Databases[0].KeyCount == 1, 20_000) >= 0);
        _net.Run(1_000);
    }
}

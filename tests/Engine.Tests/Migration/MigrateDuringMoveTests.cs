using System;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>MIGRATE to a server outside the cluster, while the slot of its key moves to another shard.</summary>
public sealed class MigrateDuringMoveTests
{
    private static readonly int Slot = SlotIndex.Of("a"u8).Value;
    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _outside;
    private readonly NetClient _source, _target;

    public MigrateDuringMoveTests()
    {
        _outside = _net.Add(7100, static options => options.ClusterEnabled = false);
        (_source, _target) = (_net.Hosts[2].Connect(), _net.Hosts[0].Connect());
        _net.Run(100);
        _source.Run("MSET {a}1 v {a}2 v");
    }

    [Fact]
    public void The_slot_moves_after_the_key_has_left_and_before_the_next_MIGRATE()
    {
        _outside.ReceivesAtMs = _net.NowMs + 1_500;
        _source.Send("MIGRATE 127.0.0.1 7100 {a}1 0 60000\r\n"u8.ToArray());
        _target.Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        _net.Run(1_000);
        NetClient late = _net.Hosts[2].Connect();
        late.Run("MIGRATE 127.0.0.1 7100 {a}2 0 60000");
        _net.Run(3_000);
        Assert.Equal("+OK\r\n", _source.Read());
        Assert.StartsWith("-MOVED", late.Read(), StringComparison.Ordinal);
        Assert.Equal("*2\r\n$-1\r\n$1\r\nv\r\n", _target.Run("MGET {a}1 {a}2"));
        Assert.Equal(":1\r\n", _outside.Connect().Run("DBSIZE"));
    }

    [Fact]
    public void The_move_fails_and_says_why_if_MIGRATE_does_not_end()
    {
        _outside.IsFrozen = true;
        _source.Run("MIGRATE 127.0.0.1 7100 {a}1 0 600000");
        _target.Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        _net.Run(20_000);
        NetClient other = _net.Hosts[2].Connect();
        Assert.Contains($"MIGRATE still waits for its target with a key of slot {Slot}", other.Run("CLUSTER MIGRATION STATUS ALL"),
            StringComparison.Ordinal);
        Assert.Equal("$1\r\nv\r\n", other.Run("GET {a}1"));
    }
}

using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Migration;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>CLUSTER MIGRATESLOTS between nodes whose user may run nothing but CLUSTER SYNCSLOTS.</summary>
public sealed class OfferTests
{
    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _source;
    private readonly NetHost _target;

    public OfferTests()
    {
        (_source, _target) = (_net.Hosts[0], _net.Hosts[1]);
        foreach (NetHost host in _net.Hosts)
        {
            host.Connect().Run("ACL SETUSER node on >secret +cluster|syncslots");
            host.Connect().Run("CONFIG SET masteruser node masterauth secret");
        }
    }

    [Fact]
    public void The_slots_move()
    {
        string command = $"CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE {NetScene.Id(_target)}";
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _source.Connect(), command));
        Assert.Equal(SlotTaskState.Completed, AwaitEnd().State);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" FORCE")]
    public void That_user_cannot_begin_a_migration(string option)
    {
        NetClient client = _target.Connect();
        client.Run("AUTH node secret");
        client.Run($"CLUSTER SYNCSLOTS OFFER {new string('1', 40)} 0-9{option}");
        Assert.EndsWith("has not offered these slots", AwaitEnd().Message, StringComparison.Ordinal);
        Assert.True(NetScene.Machine(_source).Myself.Slots.Has(0));
    }

    [Fact]
    public void Its_report_for_the_dashboard_has_no_commands_of_other_clients()
    {
        NetClient client = _target.Connect();
        client.Run("CONFIG SET slowlog-log-slower-than 0");
        client.Run("ECHO private");
        Assert.Contains("private", client.Run("CLUSTER REPORT"));
        string report = client.Run("CLUSTER SYNCSLOTS REPORT");
        Assert.Contains("\"figures\"", report);
        Assert.DoesNotContain("private", report);
    }

    private SlotTask AwaitEnd()
    {
        Assert.True(_net.RunUntil(() => _target.Node.SlotMigrations!.Tasks is [{ IsOver: true }], 10_000) >= 0);
        return _target.Node.SlotMigrations!.Tasks[0];
    }
}

using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>INFO health on the second of three nodes. The key b is in slot 3300 of the first, and c is its own.</summary>
public sealed class HealthSectionTests
{
    private const string Trim = "TRIMSLOTS RANGES 1 3300 3300";

    private readonly NodeNet _net = NetScene.Three();
    private readonly NetClient _client;

    public HealthSectionTests() => _client = _net.Hosts[1].Connect();

    [Fact]
    public void Keys_are_neither_reported_nor_trimmed_while_their_slot_is_imported()
    {
        _client.Run($"CLUSTER SETSLOT 3300 IMPORTING {NetScene.Id(_net.Hosts[0])}");
        _net.Run(200);
        _client.Run("ASKING");
        Assert.Equal("+OK\r\n", _client.Run("SET b moved"));
        // The reply of Redis 8.8.
        Assert.Equal("-ERR the slot 3300 is served by this node\r\n", _client.Run(Trim));
        Assert.Contains("health_stray_slots:\r\n", _client.Run("INFO health"));

        _client.Run("CLUSTER SETSLOT 3300 STABLE");
        Assert.Contains("health_stray_slots:3300\r\n", _client.Run("INFO health"));
        Assert.Equal("+OK\r\n", _client.Run(Trim));
        Assert.Contains("health_stray_slots:\r\n", _client.Run("INFO health"));
    }

    [Theory]
    [InlineData("CONFIG SET maxmemory 1")]
    [InlineData("CONFIG SET min-replicas-to-write 1")]
    [InlineData("CLUSTER DELSLOTS 6000")]
    public void The_reported_error_is_the_one_that_a_write_gets(string change)
    {
        Assert.Contains("health_write_error:\r\n", _client.Run("INFO health"));
        _client.Run(change);
        _net.Run(200);
        string health = _client.Run("INFO health");
        Assert.Contains($"health_write_error:{_client.Run("SET c 1")[1..]}", health);
    }
}

using System.Linq;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>On a machine, clients give way when its memory runs out, long before their own limit.</summary>
public sealed class BufferBudgetTests
{
    private const int Megabyte = 1 << 20;

    private readonly TestNode _node = new(static options => options.ClientPortsManaged = true);
    private readonly TestClient _client;

    public BufferBudgetTests()
    {
        _client = _node.Connect();
        _client.Run("CONFIG SET maxmemory 1gb maxmemory-clients 25%");
        _client.Run($"SETRANGE large {4 * Megabyte} x");
    }

    [Theory]
    [InlineData(1000, 10)]
    [InlineData(30, 6)]
    [InlineData(-50, 3)]
    public void Slow_readers_keep_what_is_spare_and_always_a_little(int spareMegabytes, int keptCount)
    {
        _node.Host.Spare = (long)spareMegabytes * Megabyte;
        TestClient[] readers = SlowReaders();
        Assert.Equal(":1\r\n", _client.Run("DBSIZE"));
        Assert.Equal(keptCount, readers.Count(static reader => !reader.IsClosed));
    }

    [Fact]
    public void They_are_closed_when_another_process_takes_the_room()
    {
        TestClient[] readers = SlowReaders();
        _node.Host.Spare = 0;
        _node.Pass(500);
        Assert.Equal(3, readers.Count(static reader => !reader.IsClosed));
    }

    [Theory]
    [InlineData(1000, false)]
    [InlineData(20, true)]
    public void One_reply_stops_growing_where_the_room_ends(int spareMegabytes, bool isClosed)
    {
        _node.Host.Spare = (long)spareMegabytes * Megabyte;
        _client.Run("CONFIG SET maxmemory-clients 0");
        _client.Call(["MGET", .. Enumerable.Repeat("large", 10)]);
        Assert.Equal(isClosed, _client.IsClosed);
    }

    private TestClient[] SlowReaders()
    {
        TestClient[] readers = [.. Enumerable.Range(0, 10).Select(_ => _node.Connect())];
        foreach (TestClient reader in readers) reader.Send(TestClient.Encode("GET", "large"));
        return readers;
    }
}

using System.Collections.Generic;
using System.Linq;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Among many clients, quiet ones are checked rarely, and all limits hold for them.</summary>
public sealed class IdleClientTests
{
    private readonly TestNode _node = new();
    private readonly List<TestClient> _clients;

    public IdleClientTests() => _clients = [.. Enumerable.Range(0, 2_500).Select(_ => _node.Connect())];

    [Fact]
    public void Only_active_clients_make_background_tasks_more_frequent()
    {
        _node.Pass(500);
        Assert.Contains("\r\nhz:20\r\n", _clients[0].Run("INFO server"));
        _node.Pass(2_000);
        Assert.Contains("\r\nhz:10\r\n", _clients[0].Run("INFO server"));
    }

    [Fact]
    public void Each_is_closed_when_its_timeout_has_passed()
    {
        _clients[0].Run("CONFIG SET timeout 5");
        _node.Pass(3_000);
        foreach (TestClient client in _clients[..300]) client.Run("PING");
        _node.Pass(1_900);
        Assert.Empty(_node.Host.Closed);
        _node.Pass(400);
        Assert.Equal(2_200, _node.Host.Closed.Count);
        _node.Pass(2_600);
        Assert.Equal(2_200, _node.Host.Closed.Count);
        _node.Pass(400);
        Assert.Equal(2_500, _node.Host.Closed.Count);
    }

    [Fact]
    public void A_client_is_not_idle_while_it_takes_a_long_reply_but_when_it_has_stopped()
    {
        TestClient client = _clients[0];
        client.Run("SETRANGE long 100000 x");
        client.Run("CONFIG SET timeout 2");
        client.Send(TestClient.Encode("GET", "long"));
        for (int second = 0; second < 5; second++)
        {
            client.Link.Output.Consume(1000);
            _node.Pass(1_000);
        }

        Assert.False(client.IsClosed);
        _node.Pass(1_500);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void What_a_quiet_client_is_sent_is_counted()
    {
        _clients[1].Run("SUBSCRIBE news");
        _node.Pass(3_000);
        _clients[0].Call("PUBLISH", "news", new string('x', 100_000));
        _clients[1].Read();
        _node.Pass(2_100);
        Assert.Matches(@"total_net_output_bytes:100\d\d\d\r\n", _clients[0].Run("INFO stats"));
    }
}

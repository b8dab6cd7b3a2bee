using System.Collections.Generic;
using System.Linq;
using System.Net.Sockets;

using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The loop reads several clients before the node gets the bytes of the first.</summary>
public sealed class InputGroupTests
{
    private readonly int _port = FreePorts.Take(1);
    private readonly List<Link> _links = [];

    public static TheoryData<string> Grounds => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void The_node_is_shown_16_clients_at_a_time(string ground)
    {
        using ScriptedNode node = Start(ground);
        node.OnForesee = static (n, count) => n.Note($"sees {count}");
        Echo(node, [.. Enumerable.Repeat(10, 20)]);
        Assert.Equal(["sees 16", "sees 4"], [node.Next(), node.Next()]);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Each_client_gets_its_own_bytes_whatever_their_length(string ground)
    {
        using ScriptedNode node = Start(ground);
        Echo(node, [1, 9000, 3, 40_000, 5, 16_384, 7]);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_has_been_read_is_delivered_once_in_the_middle_of_a_step(string ground)
    {
        using ScriptedNode node = Start(ground);
        node.OnReceivedInPlace = static (n, link, bytes) =>
        {
            n.Host.Pump();
            link.Output.Write(bytes);
            n.Send(link);
        };
        Echo(node, [.. Enumerable.Range(1, 20)]);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Nothing_is_delivered_of_a_client_that_the_node_has_closed_meanwhile(string ground)
    {
        using ScriptedNode node = Start(ground);
        Socket[] clients = Connect(node, 3);
        node.OnReceived = (n, _, _) =>
        {
            n.Note("received");
            _links.ForEach(link => n.Host.Close(link, CloseMode.Now));
            n.Do(static later => later.Note("over"));
        };
        node.InOneWake(() => clients.ToList().ForEach(static client => client.Send([1])));
        Assert.Equal(["received", "over"], [node.Next(), node.Next()]);
        foreach (Socket client in clients) client.Dispose();
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_has_been_read_of_a_client_that_is_paused_meanwhile_comes_before_its_later_bytes(string ground)
    {
        using ScriptedNode node = Start(ground);
        Socket[] clients = Connect(node, 2);
        Link? paused = null;
        node.OnReceived = (n, link, bytes) =>
        {
            if (paused is null) n.Host.SetReading(paused = _links.Find(other => other != link)!, false);
            n.Note($"got {bytes[0]}");
        };
        node.InOneWake(() => clients.ToList().ForEach(static client => client.Send([1])));
        Assert.Equal("got 1", node.Next());
        node.InOneWake(() => clients[_links.IndexOf(paused!)].Send([2]));
        node.Do(n =>
        {
            n.Note("resumed");
            n.Host.SetReading(paused!, true);
            n.Host.Pump();
        });
        Assert.Equal(["resumed", "got 1", "got 2"], [node.Next(), node.Next(), node.Next()]);
        foreach (Socket client in clients) client.Dispose();
    }

    private ScriptedNode Start(string ground) => new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port))
    {
        OnOpened = (n, link) =>
        {
            _links.Add(link);
            n.Note("opened");
        },
    }.Start();

    private Socket[] Connect(ScriptedNode node, int count)
    {
        Socket[] clients = [.. Enumerable.Range(0, count).Select(_ => ScriptedNode.Client("127.0.0.1", _port))];
        Assert.All(clients, _ => Assert.Equal("opened", node.Next()));
        return clients;
    }

    private void Echo(ScriptedNode node, int[] lengths)
    {
        Socket[] clients = Connect(node, lengths.Length);
        byte[][] requests = [.. lengths.Select(static (length, i) => Enumerable.Repeat((byte)i, length).ToArray())];
        node.InOneWake(() => Assert.All(clients, (client, i) => Assert.Equal(lengths[i], client.Send(requests[i]))));
        Assert.All(clients, (client, i) => Assert.Equal(requests[i], ScriptedNode.Read(client, lengths[i])));
        foreach (Socket client in clients) client.Dispose();
    }
}

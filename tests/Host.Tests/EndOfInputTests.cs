using System;
using System.IO;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Serving;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>A client that ends its side of the connection right after a request still gets the reply.</summary>
public sealed class EndOfInputTests : TlsScene
{
    [Theory]
    [MemberData(nameof(Grounds))]
    public async Task A_request_that_comes_together_with_close_notify_is_answered(string ground)
    {
        using ScriptedNode node = Start(ground);
        using SslStream client = await RequestAndEnd(node);
        Assert.Equal("ping"u8.ToArray(), Rest(client));
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public async Task Close_notify_waits_while_the_node_does_not_read(string ground)
    {
        Link? paused = null;
        using ScriptedNode node = Start(ground, n => n.OnReceived = (self, link, _) =>
        {
            self.Host.SetReading(paused = link, false);
            self.Note("paused");
        });
        using SslStream client = await RequestAndEnd(node);
        Assert.Equal("paused", node.Next());
        node.Do(n =>
        {
            paused!.Output.Write("late"u8);
            n.Send(paused);
            n.Host.SetReading(paused, true);
        });
        Assert.Equal("late"u8.ToArray(), Rest(client));
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_reply_that_waits_for_the_disk_is_sent_after_the_end_of_the_input(string ground)
    {
        Link? held = null;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", Port));
        node.OnReceived = (self, link, bytes) =>
        {
            (held = link).Output.Write(bytes);
            self.Note("held");
        };
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", Port);
        client.Send("ping"u8);
        Assert.Equal("held", node.Next());
        client.Shutdown(SocketShutdown.Send);

        // The loop has seen the end once it has served a later connection.
        using Socket later = ScriptedNode.Client("127.0.0.1", Port);
        later.Shutdown(SocketShutdown.Send);
        Assert.Equal("closed ClosedByPeer", node.Next());
        node.Do(n => n.Send(held!));
        Assert.Equal("ping"u8.ToArray(), ScriptedNode.Read(client, 4));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Replies_that_are_still_being_made_are_sent_after_the_end_of_the_input(string ground)
    {
        Link? asked = null;
        SlowOwner owner = new();
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", Port));
        node.OnReceived = (self, link, _) =>
        {
            (asked = link).Owner = owner;
            self.Note("asked");
        };
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", Port);
        client.Send("ping"u8);
        Assert.Equal("asked", node.Next());
        client.Shutdown(SocketShutdown.Send);

        // The loop has seen the end once it has served a later connection.
        using Socket later = ScriptedNode.Client("127.0.0.1", Port);
        later.Shutdown(SocketShutdown.Send);
        Assert.Equal("closed ClosedByPeer", node.Next());
        foreach (bool hasMore in (bool[])[true, false])
        {
            node.Do(n =>
            {
                owner.IsAnswering = hasMore;
                asked!.Output.Write("pong"u8);
                n.Send(asked);
            });
            Assert.Equal("pong"u8.ToArray(), ScriptedNode.Read(client, 4));
        }

        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    // The loop is kept busy meanwhile, so that it finds both in one read.
    private async Task<SslStream> RequestAndEnd(ScriptedNode node)
    {
        node.OnOpened = (self, _) => self.Note("opened");
        SslStream client = Connect();
        Assert.Equal("opened", node.Next());
        SemaphoreSlim sent = new(0);
        node.Do(n =>
        {
            n.Note("busy");
            sent.Wait();
        });
        Assert.Equal("busy", node.Next());
        client.Write("ping"u8);
        await client.ShutdownAsync();
        sent.Release();
        return client;
    }

    private static byte[] Rest(Stream stream)
    {
        using MemoryStream rest = new();
        stream.CopyTo(rest);
        return rest.ToArray();
    }

    // A scripted node takes the events of its links itself.
    private sealed class SlowOwner : ILinkOwner
    {
        public bool IsAnswering { get; set; } = true;

        public void Opened(Link link) => throw new NotSupportedException();

        public void Received(Link link, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Drained(Link link) => throw new NotSupportedException();

        public void Closed(Link link, LinkFault fault) => throw new NotSupportedException();
    }
}

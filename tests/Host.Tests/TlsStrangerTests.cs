using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Host.Loop;
using Hexad.Options;
using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Peers that do not finish their handshakes.</summary>
public sealed class TlsStrangerTests : TlsScene
{
    private const int HelloMs = 100;

    // Handshakes never reach an I/O thread.
    public static new TheoryData<string> Grounds => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Who_speaks_no_TLS_is_disconnected_and_unknown_to_the_node(string ground)
    {
        using ScriptedNode node = Start(ground, n => n.OnOpened = (self, _) => self.Note("opened"));
        // Plain text, an empty record, one longer than any may be, and a handshake that is none.
        foreach (byte[] garbage in (byte[][])["PING\r\n"u8.ToArray(), [22, 3, 1, 0, 0], [22, 3, 1, 255, 255, 1],
            [22, 3, 1, 0, 6, 1, 255, 255, 255, 0, 0], [.. new byte[100_000]]])
        {
            using Socket stranger = ScriptedNode.Client("127.0.0.1", Port);
            try
            {
                stranger.Send(garbage);
                if (garbage.Length == 5) continue;
                while (stranger.Receive(new byte[100]) > 0)
                {
                }
            }
            catch (SocketException e)
            {
                // A reset that follows an orderly end is a broken pipe.
                Assert.Contains(e.SocketErrorCode, (SocketError[])[SocketError.ConnectionReset, SocketError.Shutdown]);
            }
        }

        using SslStream client = Connect();
        Assert.Equal("opened", node.Next());
    }

    [Theory]
    [MemberData(nameof(TlsScene.Grounds), MemberType = typeof(TlsScene))]
    public void A_client_that_sends_plain_text_gets_the_cause_however_much_it_sends(string ground)
    {
        using ScriptedNode node = Start(ground);
        foreach (byte[] request in (byte[][])["ping\r\n"u8.ToArray(), [.. "*1\r\n$8000000\r\n"u8, .. new byte[8_000_000]]])
        {
            using Socket client = ScriptedNode.Client("127.0.0.1", Port);
            client.Send(request);
            using var reader = new StreamReader(new NetworkStream(client));
            Assert.Matches("^ERR This port requires TLS[^\n]*\r\n$", reader.ReadToEnd());
        }
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Peers_that_leave_while_a_worker_has_their_handshake_do_no_harm(string ground)
    {
        using ScriptedNode node = Start(ground, n => n.OnOpened = (self, _) => self.Note("opened"));
        byte[] hello = Hello();
        for (int i = 0; i < 300; i++)
        {
            using Socket hasty = ScriptedNode.Client("127.0.0.1", Port);
            hasty.Send(hello);
            // Half of them with a reset.
            if (i % 2 == 0) hasty.LingerState = new LingerOption(true, 0);
        }

        using SslStream client = Connect();
        Assert.Equal("opened", node.Next());
    }

    [Fact]
    public void A_hello_whose_sender_has_given_up_gets_no_handshake()
    {
        using ScriptedNode node = Start("epoll");
        byte[] hello = Hello();
        using Socket gone = ScriptedNode.Client("127.0.0.1", Port);
        // On the loop's thread, so that the node reads nothing before both have come.
        node.Do(_ =>
        {
            gone.Send(hello);
            gone.Shutdown(SocketShutdown.Send);
        });
        Assert.Equal(0, gone.Receive(new byte[100]));
    }

    [Fact]
    public void Silent_strangers_who_come_back_at_once_do_not_keep_others_out()
    {
        HostLimits.Raise();
        var clock = new ManualClock();
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, _) => self.Note("opened"), clock: clock);
        List<Socket> silent = Strangers(1000);
        for (int round = 0; round < 4; round++)
        {
            // They have all places and nearly the whole backlog. The client behind them waits only as long as one may be silent.
            silent.AddRange(Strangers(500));
            using SslStream client = Connect(afterHello: _ => clock.Advance(HelloMs));
            Assert.Equal("opened", NextOpened(node));
        }

        foreach (Socket socket in silent) socket.Dispose();
    }

    [Fact]
    public void Thousands_of_clients_may_connect_before_the_first_begins_its_handshake()
    {
        HostLimits.Raise();
        using ScriptedNode node = new("epoll", new ManualClock(), maxClients: 20_000,
            new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = true });
        node.OnOpened = (self, _) => self.Note("opened");
        node.Start();
        LoadCertificates(node, TlsClientAuth.No);
        var waiting = new List<Socket>();
        for (int i = 0; i < 2000; i++) waiting.Add(ScriptedNode.Client("127.0.0.1", Port));
        using SslStream client = Connect();
        Assert.Equal("opened", node.Next());
        Assert.DoesNotContain(waiting, static socket => socket.Poll(0, SelectMode.SelectRead));
        foreach (Socket socket in waiting) socket.Dispose();
    }

    [Fact]
    public void Strangers_on_thePort_for_clients_take_no_place_of_a_node()
    {
        HostLimits.Raise();
        using ScriptedNode node = new("epoll",
            new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = true },
            new Listener { Kind = LinkKind.BusInbound, At = new Endpoint("127.0.0.1", Port + 1), UsesTls = true });
        node.OnOpened = (self, link) => self.Note($"{link.Kind}");
        node.Start();
        LoadCertificates(node, TlsClientAuth.No);
        var silent = new List<Socket>();
        for (int i = 0; i < 1000; i++) silent.Add(ScriptedNode.Client("127.0.0.1", Port));
        node.Do(n => n.Host.Connect(Outgoing(n, Port + 1)));
        Assert.Equal(["BusInbound", "BusOutbound"], new[] { node.Next(), node.Next() }.Order());
        Assert.DoesNotContain(silent, static socket => socket.Poll(0, SelectMode.SelectRead));
        foreach (Socket socket in silent) socket.Dispose();
    }

    [Fact]
    public void A_slow_client_keeps_its_place_until_another_needs_it()
    {
        HostLimits.Raise();
        var clock = new ManualClock();
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, _) => self.Note("opened"), clock: clock);
        List<Socket> silent = Strangers(998);
        // The node accepts in order, so it has all of those. They count as slow after that. The next client takes the last place.
        using SslStream first = Connect();
        Assert.Equal("opened", node.Next());
        silent.AddRange(Strangers(1));
        clock.Advance(3 * HelloMs);
        using SslStream client = Connect();
        Assert.Equal("opened", node.Next());
        Assert.DoesNotContain(silent, static socket => socket.Poll(0, SelectMode.SelectRead));

        silent.Add(ScriptedNode.Client("127.0.0.1", Port));
        using SslStream another = Connect();
        Assert.Equal("opened", node.Next());
        Assert.Equal(0, silent[0].Receive(new byte[1]));
        Assert.DoesNotContain(silent.Skip(1), static socket => socket.Poll(0, SelectMode.SelectRead));
        foreach (Socket socket in silent) socket.Dispose();
    }

    [Fact]
    public void Strangers_who_send_their_handshake_in_tiny_pieces_do_not_keep_others_out()
    {
        HostLimits.Raise();
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, _) => self.Note("opened"));
        byte[] hello = Hello();
        List<Socket> slow = Strangers(1100);
        int sent = 0;
        void SendNext()
        {
            Assert.True(sent < 40, "The strangers have kept their places");
            foreach (Socket socket in slow) socket.Send(hello.AsSpan(sent, 1), SocketFlags.None, out _);
            sent++;
        }

        SendNext();
        // Nobody comes after the client, so it keeps its place however slow it is.
        using SslStream client = Connect(afterHello: socket =>
        {
            while (!socket.Poll(TimeSpan.FromMilliseconds(500), SelectMode.SelectRead)) SendNext();
        });
        Assert.Equal("opened", node.Next());
        foreach (Socket socket in slow) socket.Dispose();
    }

    private List<Socket> Strangers(int count) => [.. Enumerable.Range(0, count).Select(_ => ScriptedNode.Client("127.0.0.1", Port))];
}

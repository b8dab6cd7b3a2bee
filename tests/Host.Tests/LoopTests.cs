using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;

using Hexad.Core;
using Hexad.Host.Sockets;
using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The event loop over both grounds, with a scripted node in it and real sockets around it.</summary>
[SupportedOSPlatform("linux")]
public sealed class LoopTests
{
    private readonly int _port = FreePorts.Take(3);

    public static TheoryData<string> Grounds => ScriptedNode.GroundsOfClients;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_comes_in_pieces_is_answered_in_order(string ground)
    {
        using ScriptedNode node = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port)).Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        var sent = new List<byte>();
        for (int size = 1; size < 5000; size = (size * 2) + 1)
        {
            byte[] piece = [.. Enumerable.Range(size, size).Select(i => (byte)i)];
            client.Send(piece);
            sent.AddRange(piece);
        }

        Assert.Equal(sent, ScriptedNode.Read(client, sent.Count));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_slow_reader_gets_a_huge_reply_whole_and_the_node_hears_that_it_is_drained(string ground)
    {
        const int size = 24 * 1024 * 1024;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnReceived = (n, link, _) =>
        {
            var chunk = new byte[1 << 20];
            for (int i = 0; i < size / chunk.Length; i++)
            {
                Array.Fill(chunk, (byte)i);
                link.Output.Write(chunk);
            }

            link.WantsDrained = true;
            n.Send(link);
        };
        node.OnDrained = (n, _) => n.Note("drained");
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        client.Send([1]);
        using Socket other = ScriptedNode.Client("127.0.0.1", _port);
        byte[] all = ScriptedNode.Read(client, size);
        for (int i = 0; i < size; i += 1 << 16) Assert.Equal((byte)(i >> 20), all[i]);
        Assert.Equal("drained", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_reader_that_is_as_fast_as_the_node_does_not_keep_it_from_the_others(string ground)
    {
        const int Size = 256 * 1024 * 1024;
        Link? served = null;
        long sentBefore = 0, mostSent = 0;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnReceived = (n, link, _) =>
        {
            served = link;
            link.Output.Write(new byte[Size]);
            link.WantsDrained = true;
            n.Send(link);
        };
        node.OnEndBatch = _ =>
        {
            if (served is null) return;
            mostSent = Math.Max(mostSent, served.Output.Sent - sentBefore);
            sentBefore = served.Output.Sent;
        };
        node.OnDrained = (n, _) => n.Note("drained");
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        client.Send([1]);
        ScriptedNode.Read(client, Size);
        Assert.Equal("drained", node.Next());
        Assert.InRange(mostSent, 1, 2 * 1024 * 1024);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Who_wakes_a_loop_that_has_ended_writes_into_nobodys_file(string ground)
    {
        SocketLayer sockets = ground == "epoll" ? new EpollSockets() : new PortableSockets();
        sockets.Dispose();
        // The lowest free descriptors are given out again: one of these files has that of the loop.
        FileStream[] files =
            [.. Enumerable.Range(0, 64)
                .Select(_ => new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1,
                    FileOptions.DeleteOnClose))];
        for (int i = 0; i < 3; i++) sockets.Wake();
        Assert.All(files, file => Assert.Equal(0, file.Length));
        foreach (FileStream file in files) file.Dispose();
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_goes_to_replicas_is_sent_before_the_replies_of_the_same_iteration(string ground)
    {
        Link? replica = null;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnReceived = (n, link, bytes) =>
        {
            if (bytes[0] == 1)
            {
                replica = link;
                link.SendsFirst = true;
                n.Note("replica");
                return;
            }

            foreach (Link each in new[] { link, replica! })
            {
                each.Output.Write([0]);
                each.WantsDrained = true;
                n.Send(each);
            }
        };
        node.OnDrained = (n, link) => n.Note(link == replica ? "sent to the replica" : "sent to the client");
        node.Start();
        using Socket first = ScriptedNode.Client("127.0.0.1", _port);
        first.Send([1]);
        Assert.Equal("replica", node.Next());
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        client.Send([2]);
        Assert.Equal("sent to the replica", node.Next());
        Assert.Equal("sent to the client", node.Next());
    }

    [Theory]
    [InlineData("epoll", 3000)]
    [InlineData("portable", 200)]
    public void Many_connections_are_served_at_once(string ground, int count)
    {
        HostLimits.Raise();
        using ScriptedNode node = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port)).Start();
        Socket[] clients = [.. Enumerable.Range(0, count).Select(_ => ScriptedNode.Client("127.0.0.1", _port))];
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < count; i++) clients[i].Send(BitConverter.GetBytes(i));
            for (int i = 0; i < count; i++) Assert.Equal(i, BitConverter.ToInt32(ScriptedNode.Read(clients[i], 4)));
        }

        foreach (Socket client in clients) client.Dispose();
        for (int i = 0; i < count; i++) Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_refused_connection_is_told_from_other_failures(string ground)
    {
        using ScriptedNode node = new ScriptedNode(ground).Start();
        node.Do(n => n.Host.Connect(new Link(LinkKind.BusOutbound, n.Pool) { Remote = new Endpoint("127.0.0.1", _port + 1) }));
        Assert.Equal("closed Refused", node.Next());
        node.Do(n => n.Host.Connect(new Link(LinkKind.BusOutbound, n.Pool) { Remote = new Endpoint("no such host", _port) }));
        Assert.Equal("closed BadAddress", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_name_is_looked_up_and_a_connection_that_is_closed_meanwhile_is_not_opened(string ground)
    {
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        server.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        server.Listen(1);
        var at = new Endpoint("localhost", ((IPEndPoint)server.LocalEndPoint!).Port);
        using ScriptedNode node = new ScriptedNode(ground) { OnOpened = static (n, _) => n.Note("open") }.Start();
        node.Do(n =>
        {
            var dropped = new Link(LinkKind.BusOutbound, n.Pool) { Remote = at };
            n.Host.Connect(dropped);
            n.Host.Close(dropped, CloseMode.Now);
            n.Host.Connect(new Link(LinkKind.BusOutbound, n.Pool) { Remote = at });
        });
        using Socket accepted = server.Accept();
        Assert.Equal("open", node.Next());
        Assert.False(server.Poll(100_000, SelectMode.SelectRead));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_connect_that_nobody_answers_times_out(string ground)
    {
        // A full accept queue makes the kernel drop the handshake, like a silent machine.
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, _port + 2));
        silent.Listen(1);
        using ScriptedNode node = new ScriptedNode(ground).Start();
        node.Do(n =>
        {
            for (int i = 0; i < 8; i++)
                n.Host.Connect(new Link(LinkKind.BusOutbound, n.Pool) { Remote = new Endpoint("127.0.0.1", _port + 2),
                    ConnectTimeoutMs = 200 });
        });
        Assert.Equal("closed TimedOut", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_connection_leaves_from_the_address_it_was_given(string ground)
    {
        using ScriptedNode server = new(ground, ScriptedNode.Tcp("127.0.0.3", _port));
        server.OnOpened = (n, link) => n.Note($"from {link.Remote.Address} to {link.Local}");
        server.Start();
        using ScriptedNode node = new ScriptedNode(ground).Start();
        node.OnOpened = (n, link) => n.Note($"open {link.Local.Address}");
        node.Do(n => n.Host.Connect(new Link(LinkKind.BusOutbound, n.Pool)
        {
            Remote = new Endpoint("127.0.0.3", _port),
            Local = new Endpoint("127.0.0.2", 0),
        }));
        Assert.Equal("open 127.0.0.2", node.Next());
        Assert.Equal($"from 127.0.0.2 to 127.0.0.3:{_port}", server.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_port_in_use_is_reported_in_the_systems_words(string ground)
    {
        using ScriptedNode first = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port)).Start();
        using ScriptedNode second = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port)).Start(expectedListeners: 0);
        Assert.Equal("not listening: Address already in use", second.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_unix_socket_serves_and_has_its_mode(string ground)
    {
        string path = Path.Combine(Path.GetTempPath(), $"hexad-test-{ground}-{Environment.ProcessId}.sock");
        var listener = new Listener { Kind = LinkKind.Client, At = new Endpoint(path, 0), IsUnix = true, UnixMode = 0x180 };
        using (ScriptedNode node = new ScriptedNode(ground, listener).Start())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
            using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = 20_000 };
            client.Connect(new UnixDomainSocketEndPoint(path));
            client.Send("PING"u8);
            Assert.Equal("PING", Encoding.ASCII.GetString(ScriptedNode.Read(client, 4)));
        }

        Assert.False(File.Exists(path));
    }

    // CVE-2023-45145: whoever connected before the file had its mode was let in.
    [Theory]
    [MemberData(nameof(Grounds))]
    public void Nobody_can_connect_to_a_unix_socket_before_it_has_its_mode(string ground)
    {
        string path = Path.Combine(Path.GetTempPath(), $"hexad-early-{ground}-{Environment.ProcessId}.sock");
        using SocketLayer sockets = ground == "epoll" ? new EpollSockets() : new PortableSockets();
        SocketError Connect()
        {
            using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                client.Connect(new UnixDomainSocketEndPoint(path));
                return SocketError.Success;
            }
            catch (SocketException e)
            {
                return e.SocketErrorCode;
            }
        }

        var early = SocketError.Success;
        sockets.Listen(Hexad.Host.Sockets.SocketAddress.Unix(path), 1, () => early = Connect());
        Assert.Equal(SocketError.ConnectionRefused, early);
        Assert.Equal(SocketError.Success, Connect());
        File.Delete(path);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_unix_socket_belongs_to_the_group_that_was_asked_for_or_is_not_opened(string ground)
    {
        string path = Path.Combine(Path.GetTempPath(), $"hexad-group-{ground}-{Environment.ProcessId}.sock");
        string id = Shell.Run("id", ["-gn"]).Output.Trim();
        var owned = new Listener { Kind = LinkKind.Client, At = new Endpoint(path, 0), IsUnix = true, UnixMode = 0x1E4, UnixGroup = id };
        using (ScriptedNode node = new ScriptedNode(ground, owned).Start())
            Assert.Equal(id, Shell.Run("stat", ["-c", "%G", path]).Output.Trim());
        var stranger = new Listener { Kind = LinkKind.Client, At = new Endpoint(path, 0), IsUnix = true, UnixGroup = "no-such-group" };
        using ScriptedNode other = new ScriptedNode(ground, stranger).Start(expectedListeners: 0);
        Assert.Equal("not listening: the group 'no-such-group' (unixsocketgroup) does not exist", other.Next());
        Assert.False(File.Exists(path));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_reset_is_told_from_an_orderly_end(string ground)
    {
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnOpened = (n, _) => n.Note("open");
        node.Start();
        ScriptedNode.Client("127.0.0.1", _port).Dispose();
        Assert.Equal("open", node.Next());
        Assert.Equal("closed ClosedByPeer", node.Next());
        Socket rude = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        rude.LingerState = new LingerOption(true, 0);
        rude.Dispose();
        Assert.Equal("closed Reset", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_link_closed_after_its_flush_sends_everything_first(string ground)
    {
        const int size = 8 * 1024 * 1024;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnReceived = (n, link, _) =>
        {
            link.Output.Write(new byte[size]);
            link.Output.Release(link.Output.Written);
            n.Host.Close(link, CloseMode.AfterFlush);
        };
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        client.Send([1]);
        ScriptedNode.Read(client, size);
        Assert.Equal(0, client.Receive(new byte[1]));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_paused_link_is_not_read_until_it_is_resumed(string ground)
    {
        Link? paused = null;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port)) { TakesNotesOfBytes = true };
        node.OnOpened = (n, link) =>
        {
            if (paused is not null) return;
            paused = link;
            n.Host.SetReading(link, false);
            n.Note("paused");
        };
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("paused", node.Next());
        client.Send("abc"u8);
        using Socket other = ScriptedNode.Client("127.0.0.1", _port);
        other.Send("x"u8);
        Assert.Equal("got 1", node.Next());
        node.Do(n => n.Host.SetReading(paused!, true));
        Assert.Equal("got 3", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_link_paused_after_its_bytes_were_reported_hears_them_when_it_is_resumed(string ground)
    {
        var links = new List<Link>();
        Link? paused = null;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port)) { TakesNotesOfBytes = true };
        node.OnOpened = (n, link) =>
        {
            links.Add(link);
            n.Note("open");
        };
        node.OnReceived = (n, link, _) =>
        {
            if (paused is not null) return;
            paused = links.Find(other => other != link)!;
            n.Host.SetReading(paused, false);
        };
        node.Start();
        using Socket first = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        using Socket second = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        node.InOneWake(() =>
        {
            first.Send("abc"u8);
            second.Send("abc"u8);
            second.Shutdown(SocketShutdown.Send);
            first.Shutdown(SocketShutdown.Send);
        });
        Assert.Equal("got 3", node.Next());
        Assert.Equal("closed ClosedByPeer", node.Next());
        node.Do(n => n.Host.SetReading(paused!, true));
        Assert.Equal("got 3", node.Next());
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void The_end_that_comes_together_with_the_last_bytes_is_heard_after_their_reply(string ground)
    {
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnOpened = (n, _) => n.Note("open");
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        node.InOneWake(() =>
        {
            client.Send("abc"u8);
            client.Shutdown(SocketShutdown.Send);
        });
        Assert.Equal("abc"u8, ScriptedNode.Read(client, 3));
        Assert.Equal(0, client.Receive(new byte[1]));
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Bytes_that_fill_every_read_of_a_wake_are_followed_by_the_rest_and_the_end(string ground)
    {
        long total = 0;
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnReceived = (n, link, bytes) =>
        {
            total += bytes.Length;
            link.Output.Write(BitConverter.GetBytes(total));
            n.Send(link);
        };
        node.Start();
        foreach (int pieces in (int[])[1, 2, 3, 4, 5, 8, 9, 40])
        {
            total = 0;
            using Socket client = ScriptedNode.Client("127.0.0.1", _port);
            client.Send(new byte[pieces * 64 * 1024]);
            client.Shutdown(SocketShutdown.Send);
            byte[] reply;
            do reply = ScriptedNode.Read(client, sizeof(long));
            while (BitConverter.ToInt64(reply) < pieces * 64 * 1024);
            Assert.Equal(0, client.Receive(new byte[1]));
            Assert.Equal("closed ClosedByPeer", node.Next());
        }
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Bytes_behind_an_urgent_one_are_heard(string ground)
    {
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnOpened = (n, _) => n.Note("open");
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        node.InOneWake(() =>
        {
            client.Send("abc"u8);
            client.Send("!"u8, SocketFlags.OutOfBand);
            client.Send("def"u8);
        });
        Assert.Equal("abcdef"u8, ScriptedNode.Read(client, 6));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_long_step_serves_by_pumping_what_was_reported_before_it_began(string ground)
    {
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        bool released = false;
        node.OnOpened = (n, _) => n.Note("open");
        node.OnReceived = (n, link, bytes) =>
        {
            if (bytes[0] == (byte)'R') released = true;
            if (bytes[0] == (byte)'L')
            {
                // An I/O thread reports when it gets a processor, which no number of pumps ensures.
                Processes.Patience.Until(() =>
                {
                    n.Host.Pump();
                    return released;
                }, "the other client is served", limitMs: 15_000);
                n.Note("served within");
            }

            link.Output.Write(bytes);
            n.Send(link);
        };
        node.Start();
        using Socket busy = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        using Socket other = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("open", node.Next());
        node.InOneWake(() =>
        {
            busy.Send("L"u8);
            other.Send("R"u8);
        });
        Assert.Equal("served within", node.Next());
        Assert.Equal((byte)'R', ScriptedNode.Read(other, 1)[0]);
        Assert.Equal((byte)'L', ScriptedNode.Read(busy, 1)[0]);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_long_step_can_serve_others_by_pumping(string ground)
    {
        using ScriptedNode node = new(ground, ScriptedNode.Tcp("127.0.0.1", _port));
        bool released = false;
        node.OnReceived = (n, link, bytes) =>
        {
            if (bytes[0] == (byte)'R') released = true;
            if (bytes[0] == (byte)'L')
            {
                n.Note("long step");
                while (!released) n.Host.Pump();
            }

            link.Output.Write(bytes);
            n.Send(link);
        };
        node.Start();
        using Socket busy = ScriptedNode.Client("127.0.0.1", _port);
        using Socket other = ScriptedNode.Client("127.0.0.1", _port);
        busy.Send("L"u8);
        Assert.Equal("long step", node.Next());
        other.Send("R"u8);
        Assert.Equal((byte)'R', ScriptedNode.Read(other, 1)[0]);
        Assert.Equal((byte)'L', ScriptedNode.Read(busy, 1)[0]);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void The_node_is_woken_when_it_asked_for_it_and_not_before(string ground)
    {
        using ScriptedNode node = new ScriptedNode(ground).Start();
        long asked = 0;
        node.OnTick = n => n.Note(n.Host.Ticks() / 1_000_000 >= asked ? "in time" : "early");
        node.Do(n =>
        {
            asked = (n.Host.Ticks() / 1_000_000) + 30;
            n.Wake = new MonotonicMs(asked);
        });
        Assert.Equal("in time", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_stop_reaches_the_node_and_its_exit_code_comes_back(string ground)
    {
        using ScriptedNode node = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", _port)).Start();
        node.Stop();
        Assert.Equal("stop Terminate", node.Next());
        node.Join();
        Assert.Equal(7, node.ExitCode);
    }

    [Fact]
    public void Serving_a_request_allocates_nothing()
    {
        using ScriptedNode node = new("epoll", ScriptedNode.Tcp("127.0.0.1", _port));
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", _port);
        byte[] request = new byte[40];
        Exchange(1000);
        long before = Allocated();
        Exchange(1000);
        long after = Allocated();
        // Asking twice costs two notes of their own; a single byte a request would be a thousand.
        Assert.InRange(after - before, 0, 900);

        void Exchange(int times)
        {
            for (int i = 0; i < times; i++)
            {
                client.Send(request);
                ScriptedNode.Read(client, request.Length);
            }
        }

        long Allocated()
        {
            node.Do(n => n.Note(GC.GetAllocatedBytesForCurrentThread().ToString()));
            return long.Parse(node.Next());
        }
    }
}

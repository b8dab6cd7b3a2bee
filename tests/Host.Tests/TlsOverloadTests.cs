using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Host.Encryption;
using Hexad.Host.Loop;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Tls;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>A node whose handshake worker does not keep up.</summary>
public sealed class TlsOverloadTests : TlsScene
{
    private const byte HandshakeRecord = 22;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_client_that_leaves_while_its_hello_waits_is_dropped_at_once(string ground)
    {
        using ScriptedNode node = Start(ground);
        using var worker = new HeldWorker(node, HandshakeWorkers.ClientsThreadName);
        byte[] hello = Hello();
        using Socket gone = ScriptedNode.Client("127.0.0.1", Port), patient = ScriptedNode.Client("127.0.0.1", Port);
        gone.Send(hello);
        worker.AwaitWork();
        patient.Send(hello.AsSpan(0, 10));
        gone.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, gone.Receive(new byte[1]));

        patient.Send(hello.AsSpan(10));
        worker.Dispose();
        Assert.Equal([HandshakeRecord], ScriptedNode.Read(patient, 1));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_request_runs_although_its_client_ends_right_after_the_handshake(string ground)
    {
        using ScriptedNode node = Start(ground);
        for (int i = 0; i < 10; i++)
        {
            Socket? socket = null;
            using SslStream client = Connect(afterHello: connected => socket = connected);
            client.Write("PING"u8);
            socket!.Shutdown(SocketShutdown.Send);
            Assert.Equal("PING"u8, Read(client, 4));
        }
    }

    [Fact]
    public void A_crowd_at_one_port_leaves_places_at_the_others()
    {
        HostLimits.Raise();
        using ScriptedNode node = new("epoll", new ManualClock(), maxClients: 0,
            new Listener { Kind = LinkKind.Sentinel, At = new Endpoint("127.0.0.1", Port + 1), UsesTls = true },
            new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = true });
        node.OnOpened = static (self, _) => self.Note("opened");
        node.Start();
        LoadCertificates(node, TlsClientAuth.No);
        // The clock stands still, so none of them counts as slow.
        List<Socket> crowd = [.. Enumerable.Range(0, 1100).Select(_ => ScriptedNode.Client("127.0.0.1", Port + 1))];
        using SslStream tool = Connect();
        Assert.Equal("opened", node.Next());
        foreach (Socket socket in crowd) socket.Dispose();
    }

    [Fact]
    public void The_connections_of_a_relay_do_not_use_the_worker_of_the_bus()
    {
        using ScriptedNode node = Start("epoll", static n => n.OnOpened = static (self, link) => self.Note($"{link.Kind}"));
        using var worker = new HeldWorker(node, HandshakeWorkers.NodesThreadName);
        node.Do(n => n.Host.Connect(
            new Link(LinkKind.AsClient, n.Pool) { Remote = new Endpoint("127.0.0.1", Port), UsesTls = true, IsForRelayedClient = true }));
        Assert.Equal(["AsClient", "Client"], new[] { node.Next(), node.Next() }.Order());
    }

    [Fact]
    public void The_hellos_of_a_relay_go_newest_first_and_leave_turns_to_the_ports()
    {
        using ScriptedNode node = Start("epoll");
        using TlsContext context = TlsContext.Create(new TlsContextOptions { VerifiesServer = false });
        LinkState StateOf(Link link) =>
            new() { Socket = -1, Link = link, Tls = new TlsLink(TlsConnection.Connect(context, serverName: null), node.Pool) };
        LinkState[] all =
        [
            .. Enumerable.Range(0, 3).Select(_ => StateOf(new Link(LinkKind.AsClient, node.Pool) { IsForRelayedClient = true })),
            StateOf(new Link(LinkKind.Client, node.Pool) { Listener = ScriptedNode.Tcp("127.0.0.1", Port) }),
        ];
        using var queued = new ManualResetEventSlim();
        using var done = new CountdownEvent(all.Length);
        Exception? crash = null;
        using var workers = new HandshakeWorkers(() => done.Signal(), new Threads.BackgroundThreads(e => crash = e), queued.Wait);
        for (int i = 0; i < all.Length; i++) workers.Continue(all[i], nowMs: i * 1000);
        queued.Set();
        Assert.True(done.WaitHandle.WaitOne(TimeSpan.FromSeconds(20)), $"The worker has not finished: {crash}");

        List<int> order = [];
        while (workers.TryTake(out LinkState? state)) order.Add(Array.IndexOf(all, state));
        foreach (LinkState state in all) state.Tls!.Release();
        Assert.Equal([2, 3, 1, 0], order);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_relay_spends_nothing_on_a_connection_that_the_primary_has_closed(string ground)
    {
        using var primary = new TcpListener(IPAddress.Loopback, Port + 1);
        primary.Start();
        using ScriptedNode node = Start(ground);
        using var worker = new HeldWorker(node, HandshakeWorkers.ClientsThreadName);
        var at = new Endpoint("127.0.0.1", Port + 1);
        node.Do(n => n.Host.Connect(new Link(LinkKind.AsClient, n.Pool) { Remote = at, UsesTls = true, IsForRelayedClient = true }));
        worker.AwaitWork();
        primary.AcceptSocket().Dispose();
        Assert.StartsWith("closed", node.Next(), StringComparison.Ordinal);
    }

    /// <summary>Keeps a worker from beginning, until this is disposed of.</summary>
    private sealed class HeldWorker : IDisposable
    {
        private readonly TaskCompletionSource _started = new(), _released = new();

        public HeldWorker(ScriptedNode node, string name) => node.OnWorkerStart = () =>
        {
            if (Thread.CurrentThread.Name != name) return;
            _started.SetResult();
            _released.Task.Wait();
        };

        public void AwaitWork() => Assert.True(_started.Task.Wait(TimeSpan.FromSeconds(20)), "The worker has got no handshake");

        public void Dispose() => _released.TrySetResult();
    }
}

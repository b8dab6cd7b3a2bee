using System;
using System.Collections.Generic;
using System.IO;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Threading;

using Hexad.Host.Busy;
using Hexad.Options;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The node echoes. After the byte <see cref="Spin"/> it spins until the test lets it go on.</summary>
public sealed class BusyWatchTests : TlsScene
{
    private const byte Spin = 1, Sign = 2;

    private volatile bool _mayGoOn;

    public static MatrixTheoryData<string, bool> GroundsAndTls => new(["epoll", "portable"], [false, true]);

    [Theory]
    [MemberData(nameof(GroundsAndTls))]
    public void Signs_of_life_overtake_the_output_of_a_busy_node(string ground, bool usesTls)
    {
        using ScriptedNode node = StartWatched(ground, usesTls);
        using X509Certificate2 certificate = Load(Certificates.Issue("peer", commonName: "peer"));
        using Stream peer = usesTls ? Connect(Options(certificate)) : Open(Port);
        WhileBusy(peer, () => Assert.Equal(Sign, peer.ReadByte()));

        int next = peer.ReadByte();
        while (next == Sign) next = peer.ReadByte();
        Assert.Equal(Spin, next);
        node.Do(static _ => { });
        Assert.Equal("was busy", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_probe_is_answered_meanwhile_and_another_request_afterwards(string ground)
    {
        byte[] other = "GET /metrics HTTP/1.0\r\n\r\n"u8.ToArray();
        using ScriptedNode node = StartWatched(ground, usesTls: false);
        using Stream peer = Open(Port);
        using var scraper = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 };
        WhileBusy(peer, () =>
        {
            scraper.Connect("127.0.0.1", Port + 1);
            scraper.Send(other);
            using var probe = new StreamReader(Open(Port + 1), Encoding.ASCII);
            probe.BaseStream.Write("GET /health/machine?writable HTTP/1.1\r\nHost: a\r\n\r\n"u8);
            Assert.Matches("(?s)^HTTP/1.1 200 OK\r\n.*\r\n\r\nserving\n$", probe.ReadToEnd());
        });
        Assert.Equal(other, ScriptedNode.Read(scraper, other.Length));
    }

    [Fact]
    public void A_thread_that_waits_does_not_work_although_another_one_does()
    {
        const int IntervalMs = 100;
        using var ended = new ManualResetEventSlim(initialState: false, spinCount: 0);
        ThreadActivity? waiting = null;
        var thread = new Thread(() =>
        {
            Volatile.Write(ref waiting, new ThreadActivity());
            ended.Wait(TestContext.Current.CancellationToken);
        });
        thread.Start();
        SpinWait.SpinUntil(() => Volatile.Read(ref waiting) is not null && thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
        var own = new ThreadActivity();
        _ = (waiting!.HasWorked(IntervalMs), own.HasWorked(IntervalMs));
        for (int spins = 1000; !own.HasWorked(IntervalMs); spins = checked(spins * 2)) Thread.SpinWait(spins);
        bool hasWorked = waiting.HasWorked(IntervalMs);
        ended.Set();
        thread.Join();
        Assert.False(hasWorked);
    }

    private static NetworkStream Open(int port) => new(ScriptedNode.Client("127.0.0.1", port), ownsSocket: true);

    private void WhileBusy(Stream peer, Action check)
    {
        try
        {
            peer.Write([Spin]);
            Assert.Equal(Sign, peer.ReadByte());
            check();
        }
        finally
        {
            _mayGoOn = true;
        }
    }

    private ScriptedNode StartWatched(string ground, bool usesTls)
    {
        var bus = new Listener { Kind = LinkKind.BusInbound, At = new Endpoint("127.0.0.1", Port), UsesTls = usesTls };
        var web = new Listener { Kind = LinkKind.Web, At = new Endpoint("127.0.0.1", Port + 1) };
        var node = new ScriptedNode(ground, bus, web)
        {
            BusyPlan = new BusyPlan(20, long.MaxValue, new Dictionary<string, string> { ["/health/machine?writable"] = "serving\n" }),
            OnReceived = (self, link, bytes) =>
            {
                link.Output.Write(bytes);
                self.Send(link);
                if (bytes is not [Spin]) return;
                link.SignOfLife = static () => [Sign];
                self.OnWasBusy = static busy => busy.Note("was busy");
                while (!_mayGoOn) Thread.SpinWait(100);
            },
        };
        LoadCertificates(node.Start(), TlsClientAuth.Optional);
        return node;
    }
}

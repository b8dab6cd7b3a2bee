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

/// <summary>Encrypted connections over the real loop, with .NET's own TLS as the other side.</summary>
public sealed class TlsTests : TlsScene
{
    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_comes_in_records_of_any_size_is_answered_in_order(string ground)
    {
        using ScriptedNode node = Start(ground);
        using SslStream client = Connect();
        var sent = new List<byte>();
        for (int size = 1; size < 200_000; size = (size * 2) + 1)
        {
            byte[] piece = [.. Enumerable.Range(size, size).Select(i => (byte)i)];
            client.Write(piece);
            sent.AddRange(piece);
        }

        Assert.Equal(sent, Read(client, sent.Count));
    }

    [Fact]
    public void Serving_a_request_allocates_nothing()
    {
        const int RequestCount = 1000;
        Assert.SkipUnless(Core.Platform.IsNative, "The portable host uses the TLS of .NET");
        using ScriptedNode node = Start("epoll");
        using SslStream client = Connect();
        long before = AllocatedAfterRequests();
        // Asking costs a few objects; a single byte for each request would be more.
        Assert.InRange(AllocatedAfterRequests() - before, 0, RequestCount - 1);

        long AllocatedAfterRequests()
        {
            for (int i = 0; i < RequestCount; i++)
            {
                client.Write(new byte[40]);
                Read(client, 40);
            }

            return node.Ask(GC.GetAllocatedBytesForCurrentThread);
        }
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_comes_during_a_long_step_follows_the_records_that_were_read_before_it(string ground)
    {
        const int FirstBytes = 40_000;
        byte[] sent = [.. Enumerable.Range(0, FirstBytes + 1000).Select(static i => (byte)(i % 251))];
        Action? duringStep = null;
        using ScriptedNode node = Start(ground, n => n.OnReceived = (self, link, bytes) =>
        {
            link.Output.Write(bytes);
            Interlocked.Exchange(ref duringStep, null)?.Invoke();
            self.Send(link);
        });
        using SslStream client = Connect();
        client.Write([0]);
        Read(client, 1);
        duringStep = () =>
        {
            client.Write(sent.AsSpan(FirstBytes));
            node.Host.Pump();
        };
        node.InOneWake(() => client.Write(sent.AsSpan(0, FirstBytes)));
        Assert.Equal(sent, Read(client, sent.Length));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void What_OpenSSL_has_already_is_delivered_when_the_node_reads_again(string ground)
    {
        Link? stopped = null;
        int received = 0;
        using ScriptedNode node = Start(ground, n => n.OnReceived = (self, link, bytes) =>
        {
            received += bytes.Length;
            if (stopped is null) self.Host.SetReading(stopped = link, false);
            self.Note($"{received}");
        });
        using SslStream client = Connect();
        // Several records in one segment: the node stops after the first, and nothing more comes from the socket.
        const int Size = 40_000;
        client.Write(new byte[Size]);
        string last = node.Next();
        node.Do(n => n.Host.SetReading(stopped!, true));
        while (last != $"{Size}") last = node.Next();
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_slow_reader_gets_a_huge_reply_whole_and_the_node_hears_that_it_is_drained(string ground)
    {
        const int Size = 8 * 1024 * 1024;
        using ScriptedNode node = Start(ground, n =>
        {
            n.OnReceived = (self, link, _) =>
            {
                for (int i = 0; i < Size / 4096; i++) link.Output.Write(Enumerable.Repeat((byte)i, 4096).ToArray());
                link.WantsDrained = true;
                self.Send(link);
            };
            n.OnDrained = (self, _) => self.Note("drained");
        });
        using SslStream client = Connect();
        client.Write([1]);
        byte[] all = Read(client, Size);
        for (int i = 0; i < Size; i += 4096) Assert.Equal((byte)(i / 4096), all[i]);
        Assert.Equal("drained", node.Next());
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Held_bytes_are_not_encrypted_before_they_may_leave(string ground)
    {
        Link? held = null;
        using ScriptedNode node = Start(ground, n => n.OnReceived = (self, link, _) =>
        {
            held = link;
            link.Output.Write("sent"u8);
            link.Output.Release(link.Output.Written);
            link.Output.Write("held"u8);
            self.Host.Flush(link);
            self.Note("written");
        });
        using SslStream client = Connect();
        client.Write([1]);
        Assert.Equal("written", node.Next());
        Assert.Equal("sent"u8, Read(client, 4));
        // The receipt of an I/O thread follows its bytes.
        Patience.Until(() => node.Ask(() => held!.Output.Sent) >= 4, "the node knows what has been sent");
        node.Do(n =>
        {
            n.Note($"{held!.Output.Length} left");
            held.Output.Clear();
            held.Output.Write("next"u8);
            n.Send(held);
        });
        Assert.Equal("4 left", node.Next());
        Assert.Equal("next"u8, Read(client, 4));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public async Task The_end_of_a_connection_is_said_on_both_sides(string ground)
    {
        using ScriptedNode node = Start(ground, n => n.OnReceived = (self, link, bytes) =>
        {
            link.Output.Write("bye"u8);
            self.Send(link);
            self.Host.Close(link, CloseMode.AfterFlush);
        });
        using (SslStream client = Connect())
        {
            client.Write([1]);
            Assert.Equal("bye"u8, Read(client, 3));
            Assert.Equal(0, client.Read(new byte[1]));
        }

        using SslStream leaving = Connect();
        await leaving.ShutdownAsync();
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Fact]
    public void The_node_gets_the_names_of_a_verified_certificate_also_when_the_session_is_resumed()
    {
        var found = new List<bool>();
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, link) =>
        {
            found.Add(((LinkState)link.HostState!).Tls!.Connection.IsResumed);
            self.Note($"{link.PeerNames?.CommonName} {string.Join(' ', link.PeerNames?.Uris ?? [])}");
        });
        using X509Certificate2 certificate = Load(Certificates.Issue("alice", "urn:team:a"));
        SslClientAuthenticationOptions options = Options(certificate);
        for (int i = 0; i < 3; i++)
        {
            using SslStream client = Connect(options);
            Assert.Equal("alice urn:team:a", NextOpened(node));
            // The ticket follows the handshake.
            client.Write([1]);
            Read(client, 1);
        }

        Assert.Equal(!PortableHost.IsUsed, found.Contains(true));
    }

    // Redis cut the name at the zero byte, and took the client for the user "admin".
    [Fact]
    public void A_name_with_a_zero_byte_is_not_the_name_before_it()
    {
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, link) => self.Note(link.PeerNames!.CommonName!));
        using X509Certificate2 certificate = Load(Certificates.Issue("mallory", commonName: "admin\0.example"));
        using SslStream client = Connect(Options(certificate));
        Assert.Equal("admin\0.example", node.Next());
    }

    // CVE-2026-56684: a client closed another one whose bytes were decrypted already, but not delivered yet.
    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_client_can_close_others_that_have_sent_something_in_the_same_moment(string ground)
    {
        var open = new List<Link>();
        using ScriptedNode node = Start(ground, n =>
        {
            n.OnOpened = (self, link) =>
            {
                open.Add(link);
                self.Note("opened");
            };
            n.OnReceived = (self, link, _) =>
            {
                foreach (Link other in open)
                    if (other != link) self.Host.Close(other, CloseMode.Now);
                open.RemoveAll(other => other != link);
                self.Note("received");
            };
        });
        var clients = new List<SslStream>();
        for (int i = 0; i < 20; i++)
        {
            clients.Add(Connect());
            Assert.Equal("opened", node.Next());
        }

        node.InOneWake(() =>
        {
            // Several records each: the rest of the first one is with OpenSSL when the others go.
            foreach (SslStream client in clients) client.Write(new byte[40_000]);
        });
        Assert.Equal("received", node.Next());
        foreach (SslStream client in clients) client.Dispose();
        using SslStream last = Connect();
        string note = NextOpened(node);
        while (note == "received") note = NextOpened(node);
        Assert.Equal("opened", note);
    }

    [Fact]
    public void A_reload_ends_the_sessions_of_earlierCertificates()
    {
        Assert.SkipWhen(PortableHost.IsUsed, "The portable host resumes no sessions");
        var resumed = new List<bool>();
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, link) =>
        {
            resumed.Add(((LinkState)link.HostState!).Tls!.Connection.IsResumed);
            self.Note("opened");
        });
        SslClientAuthenticationOptions options = Options(null);
        void Visit()
        {
            using SslStream client = Connect(options);
            Assert.Equal("opened", NextOpened(node));
            client.Write([1]);
            Read(client, 1);
        }

        Visit();
        Visit();
        Assert.Equal([false, true], resumed);
        LoadCertificates(node, TlsClientAuth.Optional);
        Visit();
        Visit();
        Assert.Equal([false, true, false, true], resumed);
    }

    [Theory]
    [InlineData(LinkKind.Client, TlsClientAuth.No, LinkKind.BusInbound)]
    [InlineData(LinkKind.Client, TlsClientAuth.Optional, LinkKind.BusInbound)]
    [InlineData(LinkKind.Web, TlsClientAuth.Yes, LinkKind.Client)]
    public void A_session_without_a_certificate_is_not_resumed_at_a_port_that_requires_one(
        LinkKind open, TlsClientAuth authentication, LinkKind guarded)
    {
        using ScriptedNode node = new("epoll", null, maxClients: 0,
            new Listener { Kind = open, At = new Endpoint("127.0.0.1", Port), UsesTls = true },
            new Listener { Kind = guarded, At = new Endpoint("127.0.0.1", Port + 1), UsesTls = true });
        node.Start();
        LoadCertificates(node, authentication);
        SslClientAuthenticationOptions options = Options(null);
        void Visit(int port)
        {
            using var client = new SslStream(new LateConnection(port, null));
            client.AuthenticateAsClient(options);
            client.Write([1]);
            if (client.Read(new byte[1]) == 0) throw new IOException("refused");
        }

        Visit(Port);
        Assert.ThrowsAny<Exception>(() => Visit(Port + 1));
        Visit(Port);
        Assert.Equal(1, node.FailedHandshakes);
    }

    [Fact]
    public void Without_a_certificate_of_the_authority_nobody_is_let_in()
    {
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, _) => self.Note("opened"), TlsClientAuth.Yes);
        using var others = new Certificates("Another CA");
        using X509Certificate2 wrong = Load(others.Issue("mallory")), right = Load(Certificates.Issue("alice"));
        foreach (X509Certificate2? certificate in (X509Certificate2?[])[null, wrong])
        {
            Assert.ThrowsAny<Exception>(() =>
            {
                // With TLS 1.3, the client learns of the refusal when it reads.
                using SslStream refused = Connect(Options(certificate));
                refused.Write([1]);
                if (refused.Read(new byte[1]) == 0) throw new IOException("refused");
            });
        }

        using SslStream client = Connect(Options(right));
        Assert.Equal("opened", node.Next());
        Assert.Equal(2, node.FailedHandshakes);
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Nodes_connect_to_each_other_and_learn_when_the_other_side_has_no_TLS(string ground)
    {
        var clock = new ManualClock();
        using ScriptedNode node = new(ground, clock, maxClients: 0,
            new Listener { Kind = LinkKind.BusInbound, At = new Endpoint("127.0.0.1", Port), UsesTls = true },
            new Listener { Kind = LinkKind.BusInbound, At = new Endpoint("127.0.0.1", Port + 1) });
        node.OnOpened = (self, link) =>
        {
            self.Note(link.Listener is null ? "connected" : "accepted");
            if (link.Listener is null) link.Output.Write("hello"u8);
            link.Output.Release(link.Output.Written);
        };
        node.OnReceived = (self, link, bytes) =>
        {
            self.Note($"{link.Kind} got {bytes.Length}");
            if (link.Listener is null || !link.UsesTls) return;
            link.Output.Write(bytes);
            self.Send(link);
        };
        node.Start();
        LoadCertificates(node, TlsClientAuth.No);
        node.Do(n => n.Host.Connect(Outgoing(n, Port)));
        Assert.Equal(["accepted", "connected"], new[] { node.Next(), node.Next() }.Order());
        Assert.Equal("BusInbound got 5", node.Next());
        Assert.Equal("BusOutbound got 5", node.Next());

        // The plain side gets the beginning of a handshake as data, and does not answer it.
        node.Do(n => n.Host.Connect(Outgoing(n, Port + 1, timeoutMs: 200)));
        Assert.Equal("accepted", node.Next());
        Assert.StartsWith("BusInbound got", node.Next());
        // The handshake outlasts the timeout for connecting. The loop has looked at its deadlines before the last of these iterations.
        clock.Advance(20_000);
        for (int i = 0; i < 3; i++)
        {
            node.Do(static n => n.Note("waiting"));
            Assert.Equal("waiting", node.Next());
        }

        clock.Advance(10_000);
        Assert.Equal(["closed ClosedByPeer", "closed TimedOut"], new[] { node.Next(), node.Next() }.Order());
    }

    [Theory]
    [InlineData("localhost", "localhost", true)]
    [InlineData("127.0.0.1", "127.0.0.1", true)]
    [InlineData("localhost", "127.0.0.1", false)]
    [InlineData("127.0.0.2", "127.0.0.1", false)]
    [InlineData("other.example", "localhost", false)]
    public void A_link_that_checks_the_host_name_opens_only_if_the_certificate_has_it(string certified, string host, bool opens)
    {
        using ScriptedNode node = Start("portable", static it => it.OnOpened = static (self, link) =>
        {
            if (link.Listener is null) self.Note("connected");
        });
        node.Do(n => n.Host.Submit(Work(TlsClientAuth.No, certified)));
        Assert.Equal("done", node.Next());
        node.Do(n => n.Host.Connect(
            new Link(LinkKind.AsClient, n.Pool) { Remote = new Endpoint(host, Port), UsesTls = true, ChecksHostName = true }));
        Assert.Equal(opens ? "connected" : "closed Tls", node.Next());
    }

    [Theory]
    [InlineData("nosuch.crt", null, null, "Failed to load certificate: ")]
    [InlineData(null, "TLSv9", null, "Invalid tls-protocols specified.")]
    [InlineData(null, null, "no cipher", "Failed to configure ciphers: no cipher")]
    public void Settings_that_cannot_be_used_are_refused_and_the_earlier_ones_remain(string? certificate, string? protocols,
        string? ciphers, string error)
    {
        using ScriptedNode node = Start("epoll", n => n.OnOpened = (self, _) => self.Note("opened"));
        TlsWork work = Work(TlsClientAuth.Optional);
        work = new TlsWork
        {
            Worker = Worker.State,
            Settings = work.Settings with
            {
                CertificateFile = certificate ?? work.Settings.CertificateFile, Protocols = protocols, Ciphers = ciphers,
            },
        };
        node.Do(n => n.Host.Submit(work));
        Assert.Equal("done", node.Next());
        Assert.StartsWith(PortableHost.IsUsed && ciphers is not null ? "The option tls-ciphers needs Linux" : error, work.Error);
        using SslStream client = Connect();
        Assert.Equal("opened", node.Next());
    }

    [Fact]
    public void A_key_with_a_password_and_unchanged_files_are_recognized()
    {
        using ScriptedNode node = Start("epoll");
        (string certificate, string key) = Certificates.Issue("locked", password: "secret");
        TlsWork Load(string? password, bool onlyIfChanged)
        {
            var work = new TlsWork
            {
                Worker = Worker.State,
                OnlyIfChanged = onlyIfChanged,
                Settings = new TlsSettings
                {
                    CertificateFile = certificate, KeyFile = key, KeyPassword = password, AuthorityFile = Certificates.Authority,
                },
            };
            node.Do(n => n.Host.Submit(work));
            Assert.Equal("done", node.Next());
            return work;
        }

        Assert.StartsWith("Failed to load private key: ", Load(null, false).Error);
        Assert.StartsWith("Failed to load private key: ", Load("wrong", false).Error);
        TlsWork loaded = Load("secret", false);
        Assert.Null(loaded.Error);
        using X509Certificate2 expected = X509CertificateLoader.LoadCertificateFromFile(certificate);
        Assert.Equal(expected.SerialNumber, loaded.Server!.Serial);
        Assert.Equal(new DateTimeOffset(expected.NotAfter).ToUnixTimeSeconds(), loaded.Server.ExpiresAtSeconds);
        Assert.True(Load("secret", true).IsUnchanged);
        Certificates.Issue("locked", password: "secret");
        Assert.False(Load("secret", true).IsUnchanged);
    }

    // False if the connection is closed.
}

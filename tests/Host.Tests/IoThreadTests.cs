using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Core;
using Hexad.Host.Threads;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>What only a loop with I/O threads does. The tests of the loop and of TLS run with threads, too.</summary>
public sealed class IoThreadTests : TlsScene
{
    private static readonly byte[] Pattern = [.. Enumerable.Range(0, 12_000_000).Select(static i => (byte)(i % 251))];
    private readonly List<Link> _links = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_that_becomes_a_replica_returns_to_the_loop_and_loses_no_byte_in_either_direction(bool usesTls)
    {
        using ScriptedNode node = Listen(usesTls);
        var threads = new SortedSet<int>();
        long received = 0;
        node.OnReceived = (n, link, bytes) =>
        {
            threads.Add(link.IoThread);
            link.SendsFirst = (received += bytes.Length) > Pattern.Length / 2;
            link.Output.Write(bytes);
            n.Send(link);
        };
        using Stream client = Open(node, usesTls);
        // Nothing is read before all is written, so the thread gives the connection back with loans that it could not send.
        await client.WriteAsync(Pattern, TestContext.Current.CancellationToken);
        Assert.True(Pattern.AsSpan().SequenceEqual(Read(client, Pattern.Length)));
        client.WriteByte(7);
        Assert.Equal(7, client.ReadByte());
        Assert.Equal([0, 1], threads);
    }

    [Fact]
    public void No_reply_leaves_before_the_stream_of_a_replica_that_is_on_its_way_back()
    {
        using ScriptedNode node = Listen(usesTls: false);
        using Stream client = Open(node, usesTls: false);
        bool isReplyEarly = false;
        node.Do(n => n.OnEndBatch = _ =>
            isReplyEarly |= _links[0].Output.Sent + _links[0].Output.LentBytes > _links.Skip(1).Sum(static link => link.Output.Sent));
        for (int round = 0; round < 20; round++)
        {
            using Stream replica = Open(node, usesTls: false);
            node.Do(n =>
            {
                _links[^1].SendsFirst = true;
                foreach (Link link in (Link[])[_links[0], _links[^1]])
                {
                    link.Output.Write([1]);
                    n.Send(link);
                }
            });
            Assert.Equal((1, 1), (client.ReadByte(), replica.ReadByte()));
        }

        Assert.False(isReplyEarly);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_stops_reading_at_each_input_gets_none_meanwhile_and_then_all_of_it_and_its_end(bool usesTls)
    {
        using ScriptedNode node = Listen(usesTls);
        using var received = new MemoryStream();
        (bool isStopped, long mostHeld) = (false, 0);
        node.OnReceived = (n, link, bytes) =>
        {
            Assert.False(isStopped);
            received.Write(bytes);
            n.Host.SetReading(link, !(isStopped = true));
            n.Do(later =>
            {
                mostHeld = Math.Max(mostHeld, link.HeldInput?.Length ?? 0);
                later.Host.SetReading(link, !(isStopped = false));
            });
        };
        using (Stream client = Open(node, usesTls))
        {
            // A client that closes with unread session tickets would reset the connection.
            node.Do(n => Reply(n, _links[0], [1]));
            Assert.Equal(1, client.ReadByte());
            await client.WriteAsync(Pattern, TestContext.Current.CancellationToken);
        }

        Assert.Equal("closed ClosedByPeer", node.Next());
        Assert.True(Pattern.AsSpan().SequenceEqual(received.ToArray()));
        Assert.InRange(mostHeld, 0, 512 * 1024);
    }

    [Fact]
    public async Task The_bytes_that_started_a_long_step_stay_intact_while_others_send_more_than_all_blocks_hold()
    {
        using ScriptedNode node = Listen(usesTls: false);
        long pumped = 0;
        node.OnReceivedInPlace = (n, _, bytes) =>
        {
            if (!bytes.SequenceEqual("long"u8))
            {
                pumped += bytes.Length;
                return;
            }

            n.Note("began");
            for (; pumped < Pattern.Length; Thread.Yield()) n.Host.Pump();
            n.Note(Encoding.ASCII.GetString(bytes));
        };
        // The first and the third share a thread.
        using Stream first = Open(node, usesTls: false), second = Open(node, usesTls: false), third = Open(node, usesTls: false);
        first.Write("long"u8);
        Assert.Equal("began", node.Next());
        await third.WriteAsync(Pattern, TestContext.Current.CancellationToken);
        Assert.Equal("long", node.Next());
    }

    [Fact]
    public void A_client_that_does_not_read_keeps_its_output_counted_and_holds_up_nobody_on_its_thread()
    {
        using ScriptedNode node = Listen(usesTls: false);
        using Stream slow = Open(node, usesTls: false), second = Open(node, usesTls: false), third = Open(node, usesTls: false);
        node.Do(n =>
        {
            for (int i = 0; i < 4; i++) Reply(n, _links[0], Pattern);
        });
        for (byte i = 0; i < 20; i++)
        {
            third.WriteByte(i);
            Assert.Equal(i, third.ReadByte());
        }

        node.Do(n =>
        {
            n.Note($"{_links[0].IoThread == _links[2].IoThread} {_links[0].Output.Length > 2 * Pattern.Length}");
            n.Host.Close(_links[0], CloseMode.Now);
        });
        Assert.Equal("True True", node.Next());
        node.Stop();
        node.Join();
        Assert.Equal(0, node.Pool.RentedBytes);
    }

    [Fact]
    public void Output_for_more_connections_than_a_ring_has_slots_reaches_all()
    {
        using ScriptedNode node = Listen(usesTls: false);
        Stream[] clients = [.. Enumerable.Range(0, 300).Select(_ => Open(node, usesTls: false))];
        node.Do(n =>
        {
            // Eight segments, and so eight loans, for each of the 150 connections of a thread.
            var part = new Wire.OutputQueue(n.Pool);
            foreach (Link link in _links)
            {
                for (int i = 0; i < 8; i++)
                {
                    part.Write(Pattern.AsSpan(i * 10_000, 10_000));
                    link.Output.TakeAll(part);
                }

                n.Send(link);
            }
        });
        foreach (Stream client in clients)
        {
            Assert.True(Pattern.AsSpan(0, 80_000).SequenceEqual(Read(client, 80_000)));
            client.Dispose();
        }
    }

    [Fact]
    public void A_request_wakes_the_loop_when_receipts_have_just_filled_the_ring()
    {
        using ScriptedNode node = Listen(usesTls: false);
        Stream[] clients = [.. Enumerable.Range(0, 2 * IoThread.RingItems / ThreadedLinks.MaxLoans).Select(_ => Open(node, false))];
        foreach (Stream client in clients) Echo(client);
        node.Do(n =>
        {
            foreach (Link link in _links)
            {
                // Each byte gets its own segment, and so its own loan and receipt.
                for (int i = 0; i < ThreadedLinks.MaxLoans; i++)
                {
                    link.Output.Reserve(1024 * 1024);
                    link.Output.Advance(1);
                }

                n.Send(link);
            }
        });
        foreach (Stream client in clients) Read(client, ThreadedLinks.MaxLoans);
        Echo(clients[0]);
        foreach (Stream client in clients) client.Dispose();
    }

    [Fact]
    public void Clients_that_fill_all_blocks_take_turns_with_the_others_on_their_thread()
    {
        using ScriptedNode node = Listen(usesTls: false);
        var reads = new Dictionary<Link, int>();
        Stream[] clients = [.. Enumerable.Range(0, 32).Select(_ => Open(node, usesTls: false))];
        // A thread that has yet to adopt the others would find the request first.
        foreach (Stream client in clients) Echo(client);
        node.OnReceivedInPlace = (n, link, _) =>
        {
            if (link == _links[0]) n.Note($"{reads.Values.Max()}");
            reads[link] = reads.GetValueOrDefault(link) + 1;
        };
        node.InOneWake(() =>
        {
            // Every other connection is on the first one's thread.
            for (int i = 2; i < clients.Length; i += 2)
            {
                Socket socket = ((NetworkStream)clients[i]).Socket;
                socket.Blocking = false;
                socket.Send(Pattern, SocketFlags.None, out _);
            }

            clients[0].WriteByte(1);
        });
        // Two reads were on their way, and two more can pass while the request waits for its turn and for the node.
        Assert.InRange(int.Parse(node.Next()), 1, 4);
        foreach (Stream client in clients) client.Dispose();
    }

    [Fact]
    public void A_call_takes_one_iteration_of_the_loop_also_while_another_client_does_not_read()
    {
        const int Calls = 200;
        using ScriptedNode node = Listen(usesTls: false);
        using Stream stuck = Open(node, usesTls: false), client = Open(node, usesTls: false);
        int withoutCause = 0;
        (long Stuck, long Client) before = default;
        node.Do(n =>
        {
            Reply(n, _links[0], Pattern);
            n.OnEndBatch = _ =>
            {
                (long, long) now = (_links[0].Output.Sent, _links[1].Output.Written);
                if (now == before) withoutCause++;
                before = now;
            };
        });
        for (int i = 0; i < Calls; i++) Echo(client);
        node.Do(n =>
        {
            n.Host.Close(_links[0], CloseMode.Now);
            n.Note($"{withoutCause}");
        });
        // A bell that is rung just as the loop finds the work by itself wakes it once more.
        Assert.InRange(int.Parse(node.Next()), 0, Calls / 10);
    }

    [Fact]
    public void The_node_sees_the_requests_of_several_connections_before_it_gets_them()
    {
        using ScriptedNode node = Listen(usesTls: false);
        using Stream first = Open(node, usesTls: false), second = Open(node, usesTls: false), third = Open(node, usesTls: false);
        (int foreseen, int received) = (0, 0);
        node.OnForesee = (_, count) => (foreseen, received) = (count, 0);
        node.OnReceived = (n, link, bytes) =>
        {
            received++;
            Reply(n, link, bytes);
        };
        Processes.Patience.Until(() =>
        {
            node.InOneWake(() =>
            {
                first.WriteByte(7);
                third.WriteByte(8);
            });
            return (first.ReadByte(), third.ReadByte()) == (7, 8) && foreseen > 0;
        }, "two requests arrive together");
        Assert.Equal((2, 2), (foreseen, received));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_relay_passes_bytes_both_ways_without_the_node_which_hears_only_of_the_end(bool usesTls)
    {
        using ScriptedNode node = Listen(usesTls, staysOnLoop: true);
        node.TakesNotesOfBytes = true;
        using Stream one = Open(node, usesTls), other = Open(node, usesTls);
        node.Do(n =>
        {
            (_links[0].RelaysTo, _links[1].RelaysTo) = (_links[1], _links[0]);
            foreach (Link link in _links) Reply(n, link, [1]);
        });
        Assert.Equal((1, 1), (one.ReadByte(), other.ReadByte()));
        other.WriteByte(2);
        Assert.Equal(2, one.ReadByte());
        Task writing = Task.Run(() =>
        {
            one.Write(Pattern);
            one.Dispose();
        }, TestContext.Current.CancellationToken);
        Assert.True(Pattern.AsSpan().SequenceEqual(Read(other, Pattern.Length)));
        await writing;
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Fact]
    public void A_node_that_asks_for_Drained_after_long_output_was_lent_is_woken_for_it()
    {
        const int Size = 1024 * 1024;
        using ScriptedNode node = Listen(usesTls: false);
        node.OnDrained = static (n, _) => n.Note("drained");
        using Stream client = Open(node, usesTls: false);
        using var socket = new Socket(new SafeSocketHandle(_links[0].Descriptor, ownsHandle: false)) { SendBufferSize = Size / 16 };
        node.Do(n =>
        {
            _links[0].Output.Reserve(Size);
            Reply(n, _links[0], Pattern.AsSpan(0, Size));
        });
        Assert.Equal(0, client.ReadByte());
        node.Ask(() => _links[0].WantsDrained = true);
        Read(client, Size - 1);
        Assert.Equal("drained", node.Next());
    }

    [Fact]
    public void A_closed_connection_is_not_reported_to_its_thread_while_something_else_refers_to_its_socket()
    {
        using ScriptedNode node = Listen(usesTls: false);
        using Stream first = Open(node, usesTls: false), second = Open(node, usesTls: false), third = Open(node, usesTls: false);
        // As a child process has between fork and exec.
        using var copy = new SafeSocketHandle(Duplicate(_links[0].Descriptor), ownsHandle: true);
        node.Ask(() =>
        {
            node.Host.Close(_links[0], CloseMode.Now);
            return true;
        });
        Echo(third);
        first.WriteByte(1);
        Echo(third);
    }

    [Theory]
    [InlineData("*2\r\n$3\r\nGET\r\n$5\r\nhello\r\n", "hello")]
    [InlineData("*12\r\n$4\r\nMSET\r\n$10\r\n0123456789\r\n$1", "0123456789")]
    [InlineData("*1\r\n$4\r\nPING\r\n$1\r\nx\r\n", "")]
    [InlineData("*2\r\n$3\r\nGET\r\n$99999999999\r\nhello\r\n", "")]
    [InlineData("*2\r\n$-3\r\nGET\r\n$5\r\nhello\r\n", "")]
    [InlineData("GET hello\r\n", "")]
    public void The_key_to_fetch_ahead_is_the_first_argument_or_none_wherever_the_bytes_end(string request, string key)
    {
        byte[] bytes = Encoding.ASCII.GetBytes(request);
        Assert.Equal(key, Encoding.ASCII.GetString(Foresight.LikelyKey(bytes)));
        for (int length = 0; length < bytes.Length; length++)
            Assert.Contains(Encoding.ASCII.GetString(Foresight.LikelyKey(bytes.AsSpan(0, length))), (string[])["", key]);
    }

    [DllImport("libc", EntryPoint = "dup")]
    private static extern int Duplicate(int descriptor);

    private static void Reply(ScriptedNode node, Link link, ReadOnlySpan<byte> bytes)
    {
        link.Output.Write(bytes);
        node.Send(link);
    }

    private static void Echo(Stream client)
    {
        client.WriteByte(7);
        Assert.Equal(7, client.ReadByte());
    }

    private static byte[] Read(Stream stream, int count)
    {
        var bytes = new byte[count];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private ScriptedNode Listen(bool usesTls, bool staysOnLoop = false)
    {
        Assert.SkipUnless(Platform.IsNative, "The portable host has no I/O threads");
        var listener = new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = usesTls };
        var node = new ScriptedNode("threads", listener)
        {
            OnOpened = (n, link) =>
            {
                link.StaysOnLoop = staysOnLoop;
                _links.Add(link);
                n.Note("opened");
            },
        };
        node.Start();
        if (usesTls) LoadCertificates(node, TlsClientAuth.No);
        return node;
    }

    private Stream Open(ScriptedNode node, bool usesTls)
    {
        Stream stream = usesTls ? Connect() : new NetworkStream(ScriptedNode.Client("127.0.0.1", Port), ownsSocket: true);
        Assert.Equal("opened", NextOpened(node));
        return stream;
    }
}

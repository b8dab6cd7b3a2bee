using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Tasks;

using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The end of a client's input passes a relay, and the replies come back.</summary>
public sealed class RelayEndTests : TlsScene
{
    private static readonly byte[] Pattern = [.. Enumerable.Range(0, 3_000_000).Select(static i => (byte)(i % 251))];
    private readonly List<Link> _links = [];
    private readonly List<Socket> _sockets = [];

    public static MatrixTheoryData<string, bool> Relays => new(Platform.IsNative ? ["epoll", "threads", "portable"] : ["portable"],
        [false, true]);

    [Theory]
    [MemberData(nameof(Relays))]
    public async Task The_primary_gets_the_requests_and_their_end_and_the_client_gets_the_replies(string ground, bool usesTls)
    {
        using ScriptedNode node = Listen(ground, usesTls);
        using Stream client = Open(node, usesTls), primary = Open(node, usesTls);
        node.Ask(() => (_links[0].RelaysTo, _links[1].RelaysTo, _links[0].PassesEndTo) = (_links[1], _links[0], _links[1]));
        client.WriteByte(1);
        Assert.Equal(1, primary.ReadByte());
        Task asking = SendAndEnd(client, _sockets[0], Pattern);
        Assert.True(Pattern.AsSpan().SequenceEqual(Rest(primary)));
        await asking;

        Task replying = SendAndEnd(primary, _sockets[1], Pattern);
        var replies = new byte[Pattern.Length];
        client.ReadExactly(replies);
        await replying;
        Assert.True(Pattern.AsSpan().SequenceEqual(replies));
        Assert.Equal("closed ClosedByPeer", node.Next());
        Assert.Equal((true, false), node.Ask(() => (_links[0].Descriptor >= 0, _links[1].Descriptor >= 0)));
    }

    [Theory]
    [MemberData(nameof(Relays))]
    public async Task Replies_that_the_relay_does_not_read_yet_outlast_the_end_of_both_directions(string ground, bool usesTls)
    {
        using ScriptedNode node = Listen(ground, usesTls);
        using Stream client = Open(node, usesTls), primary = Open(node, usesTls);
        node.Ask(() =>
        {
            node.Host.SetReading(_links[1], false);
            return _links[0].PassesEndTo = _links[1];
        });
        await SendAndEnd(client, _sockets[0], [1]);
        Assert.Equal([1], Rest(primary));
        await SendAndEnd(primary, _sockets[1], [2]);
        // The loop has seen the end once it has served a later connection.
        using Stream later = Open(node, usesTls);
        node.Do(n => n.Host.SetReading(_links[1], true));
        Assert.Equal(2, client.ReadByte());
        Assert.Equal("closed ClosedByPeer", node.Next());
    }

    [Theory]
    [MemberData(nameof(Relays))]
    public void A_lingering_connection_with_unread_requests_delivers_all_replies_and_ends_without_a_reset(string ground, bool usesTls)
    {
        using ScriptedNode node = Listen(ground, usesTls);
        using Stream client = Open(node, usesTls);
        node.Ask(() =>
        {
            node.Send(_links[0]);
            return (_links[0].StaysOnLoop, _links[0].Lingers) = (false, true);
        });
        // An I/O thread has the connection once the loop has served a later one.
        using Stream later = Open(node, usesTls);
        node.Ask(() =>
        {
            node.Host.SetReading(_links[0], false);
            _links[0].Output.Write(Pattern);
            node.Send(_links[0]);
            return true;
        });
        Assert.Equal(Pattern[0], client.ReadByte());
        client.WriteByte(1);
        node.Do(n => n.Host.Close(_links[0], CloseMode.AfterFlush));
        Assert.True(Pattern.AsSpan(1).SequenceEqual(Rest(client)));
    }

    private static Task SendAndEnd(Stream stream, Socket socket, byte[] bytes) => Task.Run(async () =>
    {
        await stream.WriteAsync(bytes);
        if (stream is SslStream encrypted) await encrypted.ShutdownAsync();
        socket.Shutdown(SocketShutdown.Send);
    });

    private static byte[] Rest(Stream stream)
    {
        using MemoryStream rest = new();
        stream.CopyTo(rest);
        return rest.ToArray();
    }

    private ScriptedNode Listen(string ground, bool usesTls)
    {
        var listener = new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = usesTls };
        ScriptedNode node = new ScriptedNode(ground, listener)
        {
            OnOpened = (n, link) =>
            {
                link.StaysOnLoop = true;
                _links.Add(link);
                n.Note("opened");
            },
            OnReceived = (n, link, bytes) =>
            {
                Link other = _links[1 - _links.IndexOf(link)];
                other.Output.Write(bytes);
                n.Send(other);
            },
        }.Start();
        if (usesTls) LoadCertificates(node, TlsClientAuth.No);
        return node;
    }

    private Stream Open(ScriptedNode node, bool usesTls)
    {
        if (!usesTls) _sockets.Add(ScriptedNode.Client("127.0.0.1", Port));
        Stream stream = usesTls ? Connect(afterHello: _sockets.Add) : new NetworkStream(_sockets[^1], ownsSocket: true);
        Assert.Equal("opened", node.Next());
        return stream;
    }
}

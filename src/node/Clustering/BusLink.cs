using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>
/// One link of the cluster bus on its way between host and machine: cuts the byte stream into packets. Whole packets are
/// handed over where the host read them; only the beginning of one whose end has not come is kept.
/// </summary>
internal sealed class BusLink(NodeState node, ServingModule serving, ClusterModule part, BusEffects effects, long id, Link link)
    : ILinkOwner
{
    // Published messages may fill a link up to here; what comes on top of it waits its turn, and gossip, votes and the rest go
    // before it. So a flood of messages never delays by more than this what the nodes judge each other by.
    private const int MessageRoomBytes = 256 * 1024;

    // What waits for a node that is suspected, or has taken no byte for this long.
    private const int StalledMessageBytes = 16 << 20, StalledMs = 1_000;

    private readonly Queue<byte[]> _messages = new();
    private long _messageBytes;
    private long _sentBefore;
    private MonotonicMs _progressAt;
    private bool _hasDropped;

    private readonly InputBuffer _input = new();
    private readonly BusGreeting _greeting = new(node, bytes =>
    {
        link.Output.Write(bytes);
        serving.Commit.Send(link);
    });

    private Stage _stage = link.Kind == LinkKind.BusOutbound ? Stage.Connecting : Stage.Greeting;
    private BusKeys? _keys;
    private SignsOfLife? _signs;
    private int _packetsSinceTick;

    private enum Stage
    {
        Connecting,
        Greeting,
        Greeted,
    }

    /// <inheritdoc cref="IClusterEffects.HasBegunTls"/>
    public bool HasBegunTls => Link.UsesTls && (Link.IsInHandshake || _stage != Stage.Connecting);

    /// <summary>Whether it has a secret other than cluster-bus-secret.</summary>
    public bool HasOtherSecret =>
        _keys is not null ? !_keys.AreCurrent : _greeting.Secret is { } named && named != node.Options.ClusterBusSecret;

    /// <summary>The number by which the machine knows it.</summary>
    public long Id { get; } = id;

    public Link Link { get; } = link;

    /// <summary>Where the other end is.</summary>
    public string Address { get; } = link.Remote.Address;

    /// <summary>Whether a whole packet has come from it.</summary>
    public bool HasSpoken { get; private set; }

    /// <summary>Whether it has used up a stranger's share of this tick.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Bytes that wait to be sent.</summary>
    public long QueuedBytes => Link.Output.Length + _messageBytes;

    /// <summary>Bytes of its buffers in both directions.</summary>
    public long BufferedBytes => Link.Output.Capacity + _messageBytes + _input.Capacity;

    /// <summary>Whether more messages wait than a node gets that does not answer.</summary>
    public bool IsBacklogged => _messageBytes > StalledMessageBytes;

    /// <summary>Sends a packet, or keeps a published message back while the link is full.</summary>
    public void Send(byte[] packet)
    {
        if ((Link.Output.Length < MessageRoomBytes && _messages.Count == 0) || !IsMessage(packet))
        {
            Write(packet);
        }
        else
        {
            if (_messages.Count == 0) (_sentBefore, _progressAt) = (Link.Output.Sent, node.Now.Monotonic);
            _messages.Enqueue(packet);
            _messageBytes += packet.Length;
            Link.WantsDrained = true;
        }

        serving.Commit.Send(Link);
    }

    /// <summary>Drops the oldest messages of a backlog if the node does not answer, or if it takes a quarter of the machine.</summary>
    public void LimitBacklog(bool isSuspected)
    {
        if (Link.Output.Sent != _sentBefore) (_sentBefore, _progressAt) = (Link.Output.Sent, node.Now.Monotonic);
        bool isStalled = isSuspected || node.Now.Monotonic - _progressAt >= StalledMs;
        if (!IsBacklogged || (!isStalled && _messageBytes <= 2 * serving.Services.Propagation.AssuredBytes)) return;
        while (IsBacklogged) _messageBytes -= _messages.Dequeue().Length;
        if (_hasDropped) return;
        _hasDropped = true;
        part.Warn($"The node at {Link.Remote} does not take published messages. All but the last {StalledMessageBytes >> 20} MB are "
            + "dropped.", EventKind.Trouble);
    }

    /// <summary>The machine closed it: nothing more is taken from it.</summary>
    public bool IsClosed { get; set; }

    public void Opened(Link link)
    {
        if (IsClosed) return;
        Invariant.That(_stage == Stage.Connecting);
        _stage = Stage.Greeting;
        if (_greeting.Begin()) EndGreeting();
    }

    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (_stage != Stage.Greeted)
        {
            _input.Append(bytes);
            if (Greet()) ReadOn();
            return;
        }

        if (_input.Length == 0)
        {
            int used = HandOverAll(bytes);
            if (!IsClosed) _input.Append(bytes[used..]);
            return;
        }

        _input.Append(bytes);
        ReadOn();
    }

    /// <summary>Goes on with a stranger whose share of the last tick was used up.</summary>
    public void Resume()
    {
        _packetsSinceTick = 0;
        if (!IsPaused) return;
        IsPaused = false;
        ReadOn();
        if (!IsClosed && !IsPaused) node.Host.SetReading(Link, true);
    }

    public void Drained(Link link)
    {
        if (IsClosed) return;
        while (Link.Output.Length < MessageRoomBytes && _messages.TryDequeue(out byte[]? packet))
        {
            _messageBytes -= packet.Length;
            Write(packet);
        }

        Link.WantsDrained = _messages.Count > 0;
        serving.Commit.Send(Link);
    }

    public void Closed(Link link, LinkFault fault)
    {
        if (IsClosed) return;
        IsClosed = true;
        effects.Forget(Id);
        if (_stage != Stage.Greeted && Link.Kind == LinkKind.BusOutbound && fault == LinkFault.ClosedByPeer)
            effects.Strangers.Warn($"{Address} closed the connection at once: it may not know the cluster-bus-secret of this node");
        if (fault == LinkFault.Refused) part.Machine.LinkRefused(node.Now, Id, LinkRefusal.Refused);
        else if (fault is LinkFault.Unreachable or LinkFault.TimedOut or LinkFault.BadAddress)
            part.Machine.LinkRefused(node.Now, Id, LinkRefusal.Unreachable);
        else part.Machine.LinkDown(node.Now, Id);
    }

    /// <summary>Closes the connection at once.</summary>
    public void Refuse()
    {
        Link.Close(node.Host, CloseMode.Now);
        Closed(Link, LinkFault.Other);
    }

    private bool HandOver(ReadOnlySpan<byte> packet)
    {
        if (SignsOfLife.IsSign(packet))
        {
            part.Machine.PeerIsBusy(node.Now, Id);
            return true;
        }

        if (part.Unwanted.Type >= 0 && (int)PacketTypes.Of(packet) == part.Unwanted.Type)
        {
            node.Host.Log(LogLevel.Warning, $"Dropping a packet that matches the debug filter ({PacketTypes.Of(packet)})");
            part.Machine.Dropped(PacketTypes.Of(packet));
            if (part.Unwanted.ClosesLink) Refuse();
            return !IsClosed;
        }

        // From the moment when this is taken, the replication offset must not move, and a running script may still move it.
        if (serving.LongScripts.IsServing && PacketTypes.Of(packet) == PacketType.ManualFailoverStart)
        {
            byte[] copy = packet.ToArray();
            serving.LongScripts.Later(() => HandOver(copy));
            return true;
        }

        bool goesOn = part.Machine.Receive(node.Now, Id, packet);
        HasSpoken |= goesOn;
        if (Link.SignOfLife is null && part.Machine.FindLink(Id) is { ReadsSignsOfLife: true }) Link.SignOfLife = _signs!.Next;
        return goesOn;
    }

    private bool TryVerify(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> code) =>
        SignsOfLife.IsSign(packet) ? _signs!.TryReceive(code) : _keys?.TryReceive(packet, code) != false;

    /// <summary>Whether the link was closed because the packet that has begun is longer than a stranger needs.</summary>
    private bool IsRefused(int length)
    {
        if (effects.Strangers.MayTake(this, length)) return false;
        node.Host.Log(LogLevel.Verbose,
            $"{Address} is no known node and announces a bus packet of {length} bytes: the connection is closed");
        Refuse();
        return true;
    }

    /// <summary>The secrets have changed: the connection follows them, or ends if it would not be accepted any more.</summary>
    public void SecretsChanged()
    {
        if (_stage != Stage.Greeted && _greeting.Secret is null) return;
        if (_keys?.AreAccepted ?? _greeting.Accepts(_greeting.Secret)) _keys?.RequestCurrent();
        else Refuse();
    }

    private void Write(byte[] packet)
    {
        Link.Output.Write(packet);
        if (_keys is not null) Link.Output.Write(_keys.Sign(packet));
    }

    private bool Greet()
    {
        BusGreeting.Result result = _greeting.Read(_input.Waiting, out int used);
        _input.Consume(used);
        if (result == BusGreeting.Result.Refused)
        {
            effects.Strangers.Warn(string.IsNullOrEmpty(node.Options.ClusterBusSecret)
                ? $"{Address} uses a cluster-bus-secret, but this node has none: the connection is closed"
                : $"{Address} does not know the cluster-bus-secret of this node: the connection is closed");
            Refuse();
        }

        if (result != BusGreeting.Result.Done) return false;
        EndGreeting();
        return true;
    }

    private void EndGreeting()
    {
        Invariant.That(_stage == Stage.Greeting);
        _stage = Stage.Greeted;
        _signs = new SignsOfLife(_greeting);
        if (_greeting.Secret is { } secret) _keys = new BusKeys(node.Options, _greeting, secret, Send);
        // The secret may have changed during the greeting.
        _keys?.RequestCurrent();
        if (Link.Kind == LinkKind.BusOutbound) part.Machine.LinkUp(node.Now, Id);
    }

    private void ReadOn()
    {
        int used = HandOverAll(_input.Waiting);
        if (IsClosed) _input.Release();
        else _input.Consume(used);
    }

    /// <summary>Hands over the packets that are whole, up to a stranger's share; returns how many bytes they took.</summary>
    private int HandOverAll(ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (used < bytes.Length && !IsClosed && !IsPaused)
        {
            ReadOnlySpan<byte> rest = bytes[used..];
            PacketFault fault = BusPacket.TryMeasure(rest, out int length);
            int total = length + (_keys is null ? 0 : BusSeal.Bytes);
            bool isWhole = fault == PacketFault.None && rest.Length >= total;
            if (!isWhole && (IsRefused(length) || fault is PacketFault.None or PacketFault.Incomplete)) break;

            if (isWhole && !TryVerify(rest[..length], rest[length..total]))
            {
                effects.Strangers.Warn($"A packet from {Address} has a wrong signature: the connection is closed");
                Refuse();
                break;
            }

            // On a fault the machine sees it too, and closes the link. It skips a RekeyPacket.
            if (!HandOver(isWhole ? rest[..length] : rest)) break;
            used += total;
            if (++_packetsSinceTick < BusStrangers.PacketsPerTick || !effects.Strangers.IsStranger(this)) continue;
            IsPaused = true;
            node.Host.SetReading(Link, false);
        }

        return used;
    }

    private static bool IsMessage(ReadOnlySpan<byte> packet) => PacketTypes.Of(packet) is PacketType.Publish or PacketType.PublishShard;
}

using System;
using System.Buffers.Binary;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// Cuts what a process sends or reads on a bus link into whole messages (signature, then the length of the whole as a big-endian
/// number) and shows each to the watcher before it leaves or is given to the node. Judging by the wire is independent of the node's own
/// view of itself. With a cluster-bus-secret, a greeting comes before the first message, and a signature after each.
/// </summary>
internal sealed class BusTap(World world, Process process, Link link, bool outgoing, BusTap? otherWay)
{
    private const int LengthAt = 4;
    private const int Prefix = 8;
    private const int BytesOfWhoConnects = 64, BytesOfWhoAccepts = 48, SignatureBytes = 16;
    private byte[] _rest = [];
    private byte[] _expanded = [];
    private SelfDescription? _description;
    private bool _isOpen;
    private int _signatureBytes;
    private int _greetingBytes;

    /// <summary>Whether the first bytes on a connection are a greeting.</summary>
    public static bool IsGreeting(ReadOnlySpan<byte> bytes) => bytes.StartsWith("HexadBus"u8);

    public void Passing(Socket socket, ReadOnlySpan<byte> bytes)
    {
        if (world.Watcher is not { } watcher) return;
        if (_rest.Length == 0)
        {
            Cut(socket, bytes, watcher);
            return;
        }

        byte[] all = [.. _rest, .. bytes];
        _rest = [];
        Cut(socket, all, watcher);
    }

    private void Cut(Socket socket, ReadOnlySpan<byte> bytes, IWatcher watcher)
    {
        if (!_isOpen && bytes.Length >= Prefix) Open(bytes);
        if (_greetingBytes > 0)
        {
            int greeted = Math.Min(_greetingBytes, bytes.Length);
            _greetingBytes -= greeted;
            bytes = bytes[greeted..];
        }

        while (bytes.Length >= Prefix)
        {
            int length = (int)BinaryPrimitives.ReadUInt32BigEndian(bytes[LengthAt..]);
            if (length < Prefix || length + _signatureBytes > bytes.Length) break;
            ReadOnlySpan<byte> message = bytes[..length];
            bytes = bytes[(length + _signatureBytes)..];
            if (RekeyPacket.StepOf(message) != RekeyStep.None || SignsOfLife.IsSign(message)) continue;
            bool isRead = TryRead(message, out BusPacket packet);
            if (outgoing && isRead) process.OldMessages.Remember(socket, packet.Bytes);
            if (!isRead)
                watcher.BusMessageUnreadable(process, outgoing);
            else if (outgoing) watcher.BusMessageSent(process, socket, packet, packet.IsLight ? default : packet.Sender);
            else watcher.BusMessageCame(process, link, packet, packet.IsLight ? default : packet.Sender);
        }

        if (bytes.Length > 0) _rest = bytes.ToArray();
    }

    /// <summary>Watchers see a short packet as the full one that it stands for.</summary>
    private bool TryRead(ReadOnlySpan<byte> bytes, out BusPacket packet)
    {
        packet = default;
        if (BusPacket.TryRead(bytes, out BusPacket read) != PacketFault.None) return false;
        if (read.IsShort) return _description is not null && _description.TryExpand(read, ref _expanded, out packet);
        if (PacketTypes.IsGossip(read.Type)) _description = SelfDescription.Of(read);
        packet = read;
        return true;
    }

    /// <summary>The side that connects speaks first, and decides for both directions.</summary>
    private void Open(ReadOnlySpan<byte> first)
    {
        _isOpen = true;
        if (otherWay is null ? !IsGreeting(first) : otherWay._signatureBytes == 0) return;
        _signatureBytes = SignatureBytes;
        _greetingBytes = otherWay is null ? BytesOfWhoConnects : BytesOfWhoAccepts;
    }
}

using System;
using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Hexad.Clustering;

/// <summary>
/// Signs the packets of one connection of the cluster bus after its greeting: each is followed by a code of its number and its bytes. So
/// somebody who passes a greeting on between two nodes cannot add, change, repeat or leave out a packet.
/// </summary>
public sealed class BusSeal(byte[] sends, byte[] receives)
{
    /// <summary>The length of a code.</summary>
    public const int Bytes = 16;

    private long _sent, _received;

    public byte[] SendingKey { private get; set; } = sends;

    public byte[] ReceivingKey { private get; set; } = receives;

    /// <summary>The code of the next packet that is sent.</summary>
    public ReadOnlySpan<byte> Sign(ReadOnlySpan<byte> packet) => Code(SendingKey, _sent++, packet);

    /// <summary>Whether this is the code of the next packet that is received.</summary>
    public bool IsValid(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> code) =>
        CryptographicOperations.FixedTimeEquals(Code(ReceivingKey, _received++, packet), code);

    private static ReadOnlySpan<byte> Code(byte[] key, long number, ReadOnlySpan<byte> packet)
    {
        var data = new byte[8 + packet.Length];
        BinaryPrimitives.WriteInt64BigEndian(data, number);
        packet.CopyTo(data.AsSpan(8));
        return HMACSHA256.HashData(key, data).AsSpan(0, Bytes);
    }
}

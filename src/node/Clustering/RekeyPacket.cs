using System;
using Hexad.Core;

namespace Hexad.Clustering;

/// <summary>The steps of <see cref="BusKeys"/>.</summary>
public enum RekeyStep : byte
{
    /// <summary>Any other packet.</summary>
    None,
    Request,
    Switch,
}

/// <summary>A packet that changes the secret of its connection.</summary>
public static class RekeyPacket
{
    private const int Length = 24;

    // "RCmb", length (4 bytes), version 1 (2), unused (2), the light type 0x4858 (2), unused (1). The step and the secret's id follow.
    private static ReadOnlySpan<byte> Header => [0x52, 0x43, 0x6D, 0x62, 0, 0, 0, Length, 0, 1, 0, 0, 0xC8, 0x58, 0];

    public static byte[] Write(RekeyStep step, ReadOnlySpan<byte> secretId)
    {
        byte[] packet = [.. Header, (byte)step, .. secretId];
        Invariant.That(packet.Length == Length);
        return packet;
    }

    public static RekeyStep StepOf(ReadOnlySpan<byte> packet) =>
        packet.Length == Length && packet.StartsWith(Header) ? (RekeyStep)packet[Header.Length] : RekeyStep.None;

    public static ReadOnlySpan<byte> SecretIdOf(ReadOnlySpan<byte> packet) => packet[(Header.Length + 1)..];
}

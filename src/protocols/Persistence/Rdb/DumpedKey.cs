// A key in a reply to DEBUG DUMP-SCAN. One string has many, so that its reader needs no objects for each.
//
//   deadline i64  memory i64  key length i32  payload length i32  key  payload        little end first
using System;
using System.Buffers;
using System.Buffers.Binary;

namespace Hexad.Persistence.Rdb;

/// <summary>A key with its replies to PEXPIRETIME, MEMORY USAGE and DUMP. The payload is empty if it has been left out.</summary>
public readonly ref struct DumpedKey(ReadOnlySpan<byte> name, long deadlineMs, long memoryBytes, ReadOnlySpan<byte> payload)
{
    private const int MemoryAt = 8, NameLengthAt = 16, PayloadLengthAt = 20, HeadBytes = 24;

    public ReadOnlySpan<byte> Name { get; } = name;

    public long DeadlineMs { get; } = deadlineMs;

    public long MemoryBytes { get; } = memoryBytes;

    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <summary>Its size when it is written.</summary>
    public int Length => HeadBytes + Name.Length + Payload.Length;

    /// <summary>Reads the key with which these bytes begin.</summary>
    public static DumpedKey Read(ReadOnlySpan<byte> bytes)
    {
        int payloadAt = HeadBytes + BinaryPrimitives.ReadInt32LittleEndian(bytes[NameLengthAt..]);
        return new DumpedKey(bytes[HeadBytes..payloadAt], BinaryPrimitives.ReadInt64LittleEndian(bytes),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[MemoryAt..]),
            bytes.Slice(payloadAt, BinaryPrimitives.ReadInt32LittleEndian(bytes[PayloadLengthAt..])));
    }

    public void WriteTo(ArrayBufferWriter<byte> buffer)
    {
        Span<byte> to = buffer.GetSpan(Length);
        BinaryPrimitives.WriteInt64LittleEndian(to, DeadlineMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[MemoryAt..], MemoryBytes);
        BinaryPrimitives.WriteInt32LittleEndian(to[NameLengthAt..], Name.Length);
        BinaryPrimitives.WriteInt32LittleEndian(to[PayloadLengthAt..], Payload.Length);
        Name.CopyTo(to[HeadBytes..]);
        Payload.CopyTo(to[(HeadBytes + Name.Length)..]);
        buffer.Advance(Length);
    }
}

// A segment of a continuous backup is a run of blocks. Numbers are little-endian, and the checksums are the CRC-64 of RDB files.
//
//   head   era 8   after 16   through 16   contents 1   length of the body 4   checksum of the body 8   checksum of the head 8
//   body   deflated:  count 4   (stamp 8   slot 2   database 2   kind 1   length 4   the command as RESP)*
//
// The contents are 0 for writes, 1 if there is a flush among them, and 2 for a SettingsRecord. Such a block ends where it begins, and has
// the count 0, behind which earlier releases do not read:   Unix time 8   length 4   the settings
//
// Each block begins at the position where the one before has ended, so none can be missing, repeated or foreign without notice.
using System;
using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Generic;
using System.IO;
using System.IO.Compression;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>The numbers are stored.</summary>
public enum ChangeKind : byte
{
    Write = 0,
    FlushDatabase = 1,
    FlushAll = 2,
}

/// <summary>A change as a continuous backup keeps it, with the command in RESP.</summary>
public readonly record struct SavedChange(long Stamp, int Slot, int Database, ChangeKind Kind, byte[] Command)
{
    /// <summary>The slot of a flush in a single shard.</summary>
    public const int AllSlots = ushort.MaxValue;

    /// <summary>Encodes a command.</summary>
    public static byte[] Encode(params IReadOnlyList<byte[]> arguments)
    {
        const int MaxLineBytes = 16;
        var bytes = new ArrayBufferWriter<byte>(MaxLineBytes + arguments.Sum(static argument => argument.Length + MaxLineBytes));
        Line('*', arguments.Count);
        foreach (byte[] argument in arguments)
        {
            Line('$', argument.Length);
            bytes.Write(argument);
            bytes.Write("\r\n"u8);
        }

        return bytes.WrittenSpan.ToArray();

        void Line(char type, int number)
        {
            Span<byte> line = bytes.GetSpan(MaxLineBytes - 2);
            line[0] = (byte)type;
            Utf8Formatter.TryFormat(number, line[1..], out int digits);
            bytes.Advance(1 + digits);
            bytes.Write("\r\n"u8);
        }
    }
}

/// <summary>The head of a block, which has all changes behind one position and up to another.</summary>
internal sealed record ChangeBlock(long Era, ChangePosition After, ChangePosition Through, bool HasFlush, int BodyBytes, ulong BodyChecksum)
{
    public const int HeadBytes = 61;

    private const int BufferBytes = 1 << 16;

    private enum Contents : byte
    {
        Writes = 0,
        WritesAndFlushes = 1,
        Settings = 2,
    }

    /// <summary>Whether it has a <see cref="SettingsRecord"/>, and no changes.</summary>
    public bool HasSettings { get; private init; }

    /// <summary>Writes a block, and returns its length.</summary>
    public static long Write(Stream file, long era, ChangePosition after, ChangePosition through, IReadOnlyList<SavedChange> changes)
    {
        using var packed = new MemoryStream();
        using (var body = new BinaryWriter(new BufferedStream(new DeflateStream(packed, CompressionLevel.Fastest, true), BufferBytes)))
        {
            body.Write(changes.Count);
            foreach (SavedChange change in changes)
            {
                body.Write(change.Stamp);
                body.Write((ushort)change.Slot);
                body.Write((ushort)change.Database);
                body.Write((byte)change.Kind);
                body.Write(change.Command.Length);
                body.Write(change.Command);
            }
        }

        bool hasFlush = changes.Any(static change => change.Kind != ChangeKind.Write);
        return Write(file, era, after, through, hasFlush ? Contents.WritesAndFlushes : Contents.Writes, packed);
    }

    /// <summary>Writes a block with settings, and returns its length.</summary>
    public static long WriteSettings(Stream file, long era, ChangePosition position, SettingsRecord record)
    {
        using var packed = new MemoryStream();
        using (var body = new BinaryWriter(new DeflateStream(packed, CompressionLevel.Optimal, leaveOpen: true)))
        {
            body.Write(0);
            body.Write(record.UnixMs);
            body.Write(record.Settings.Length);
            body.Write(record.Settings);
        }

        return Write(file, era, position, position, Contents.Settings, packed);
    }

    private static long Write(Stream file, long era, ChangePosition after, ChangePosition through, Contents contents, MemoryStream packed)
    {
        ReadOnlySpan<byte> bytes = packed.GetBuffer().AsSpan(0, (int)packed.Length);
        byte[] head = new byte[HeadBytes];
        using var fields = new BinaryWriter(new MemoryStream(head));
        foreach (long number in (long[])[era, after.Stamp, after.Number, through.Stamp, through.Number]) fields.Write(number);
        fields.Write((byte)contents);
        fields.Write(bytes.Length);
        fields.Write(Crc64.Of(bytes));
        fields.Write(Crc64.Of(head.AsSpan(..^sizeof(ulong))));
        file.Write(head);
        file.Write(bytes);
        return HeadBytes + bytes.Length;
    }

    /// <summary>Reads a head; null if it is damaged, or the file does not have the whole block.</summary>
    public static ChangeBlock? Read(Stream file)
    {
        byte[] head = new byte[HeadBytes];
        if (file.ReadAtLeast(head, HeadBytes, throwOnEndOfStream: false) < HeadBytes
            || Crc64.Of(head.AsSpan(..^sizeof(ulong))) != BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(^sizeof(ulong)))) return null;
        using var fields = new BinaryReader(new MemoryStream(head));
        long era = fields.ReadInt64();
        ChangePosition after = new(fields.ReadInt64(), fields.ReadInt64()), through = new(fields.ReadInt64(), fields.ReadInt64());
        var contents = (Contents)fields.ReadByte();
        var block = new ChangeBlock(era, after, through, contents == Contents.WritesAndFlushes, fields.ReadInt32(), fields.ReadUInt64())
        {
            HasSettings = contents == Contents.Settings,
        };
        return block.BodyBytes >= 0 && block.BodyBytes <= file.Length - file.Position ? block : null;
    }

    /// <summary>Reads the body that follows this head; null if it is damaged.</summary>
    public List<SavedChange>? ReadChanges(Stream file)
    {
        using BinaryReader? body = ReadBody(file);
        if (body is null) return null;
        List<SavedChange> changes = [];
        for (int count = body.ReadInt32(); changes.Count < count;)
        {
            changes.Add(new SavedChange(
                body.ReadInt64(), body.ReadUInt16(), body.ReadUInt16(), (ChangeKind)body.ReadByte(), body.ReadBytes(body.ReadInt32())));
        }

        return changes;
    }

    /// <summary>Reads the body that follows a head with <see cref="HasSettings"/>; null if it is damaged.</summary>
    public SettingsRecord? ReadSettings(Stream file)
    {
        using BinaryReader? body = ReadBody(file);
        if (body?.ReadInt32() != 0) return null;
        long unixMs = body.ReadInt64();
        return new SettingsRecord(body.ReadBytes(body.ReadInt32()), unixMs);
    }

    private BinaryReader? ReadBody(Stream file)
    {
        byte[] bytes = new byte[BodyBytes];
        file.ReadExactly(bytes);
        if (Crc64.Of(bytes) != BodyChecksum) return null;
        return new BinaryReader(new BufferedStream(new DeflateStream(new MemoryStream(bytes), CompressionMode.Decompress), BufferBytes));
    }
}

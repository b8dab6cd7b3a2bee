using System;
using System.Buffers.Binary;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>Writes the parts of strings, lists, sets, sorted sets and hashes as the commands that add them.</summary>
public static class ValueCommands
{
    private const int MaxItems = 256;

    /// <summary>Begins a command whose first argument is a key, and which has this many more.</summary>
    public static void Begin(CommandEncoder to, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, int more)
    {
        to.Begin(2 + more);
        to.Add(name);
        to.Add(key);
    }

    internal static void OfString(SnapshotRecord part, CommandEncoder to)
    {
        Begin(to, part.IsFirst ? "SET"u8 : "APPEND"u8, part.Key, 1);
        if (part.Encoding == ObjectEncoding.Int) to.Add(BinaryPrimitives.ReadInt64LittleEndian(part.Value));
        else to.Add(part.Value);
    }

    internal static void OfList(SnapshotRecord part, CommandEncoder to)
    {
        if (part.Encoding == ObjectEncoding.Listpack)
        {
            Pack(to, "RPUSH"u8, part.Key, part.Value);
            return;
        }

        for (var reader = new ElementReader(part.Value); !reader.IsAtEnd;)
        {
            if (reader.Byte() == (byte)ListNodeKind.Packed)
            {
                Pack(to, "RPUSH"u8, part.Key, reader.Bytes());
                continue;
            }

            Begin(to, "RPUSH"u8, part.Key, 1);
            to.Add(reader.Bytes());
        }
    }

    internal static void OfSet(SnapshotRecord part, CommandEncoder to)
    {
        if (part.Encoding == ObjectEncoding.Listpack)
        {
            Pack(to, "SADD"u8, part.Key, part.Value);
        }
        else if (part.Encoding == ObjectEncoding.IntegerSet)
        {
            int count = IntegerSet.CountOf(part.Value);
            Begin(to, "SADD"u8, part.Key, count);
            for (int i = 0; i < count; i++) to.Add(IntegerSet.At(part.Value, i));
        }
        else
        {
            for (var reader = new ElementReader(part.Value); !reader.IsAtEnd;)
            {
                int count = CountAhead(reader, strings: 1, hasNumber: false);
                Begin(to, "SADD"u8, part.Key, count);
                for (int i = 0; i < count; i++) to.Add(reader.Bytes());
            }
        }
    }

    // The score comes first in the command, and last in a part.
    internal static void OfSortedSet(SnapshotRecord part, CommandEncoder to)
    {
        Span<byte> digits = stackalloc byte[PackedScore.MaxBytes + DecimalText.MaxBytes];
        ReadOnlySpan<byte> bytes = part.Value;
        if (part.Encoding == ObjectEncoding.Listpack)
        {
            Begin(to, "ZADD"u8, part.Key, Listpack.Count(bytes));
            for (int at = Listpack.First(bytes); at != Listpack.None;)
            {
                ListpackElement member = Listpack.Read(bytes, at, out at);
                to.Add(Listpack.Read(bytes, at, out at).WriteText(digits));
                to.Add(member.WriteText(digits));
            }

            return;
        }

        for (var reader = new ElementReader(bytes); !reader.IsAtEnd;)
        {
            int count = CountAhead(reader, strings: 1, hasNumber: true);
            Begin(to, "ZADD"u8, part.Key, 2 * count);
            for (int i = 0; i < count; i++)
            {
                ReadOnlySpan<byte> member = reader.Bytes();
                to.Add(digits[..NumberText.DoubleOf17Digits(reader.Double(), digits)]);
                to.Add(member);
            }
        }
    }

    internal static void OfHash(SnapshotRecord part, CommandEncoder to)
    {
        if (part.Encoding == ObjectEncoding.Listpack) Pack(to, "HSET"u8, part.Key, part.Value);
        else if (part.Encoding == ObjectEncoding.ListpackWithExpiry) ExpiringFields(to, part.Key, part.Value);
        else Fields(to, part.Key, new ElementReader(part.Value));
    }

    private static void Pack(CommandEncoder to, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, ReadOnlySpan<byte> pack)
    {
        Span<byte> digits = stackalloc byte[DecimalText.MaxBytes];
        Begin(to, name, key, Listpack.Count(pack));
        for (int at = Listpack.First(pack); at != Listpack.None;) to.Add(Listpack.Read(pack, at, out at).WriteText(digits));
    }

    private static int CountAhead(ElementReader reader, int strings, bool hasNumber)
    {
        int count = 0;
        for (; !reader.IsAtEnd && count < MaxItems; count++)
        {
            for (int i = 0; i < strings; i++) reader.Bytes();
            if (hasNumber) reader.Int64();
        }

        return count;
    }

    private static void Fields(CommandEncoder to, ReadOnlySpan<byte> key, ElementReader reader)
    {
        while (!reader.IsAtEnd)
        {
            int count = CountAhead(reader, strings: 2, hasNumber: true);
            ElementReader again = reader;
            Begin(to, "HSET"u8, key, 2 * count);
            for (int i = 0; i < count; i++)
            {
                to.Add(reader.Bytes());
                to.Add(reader.Bytes());
                reader.Int64();
            }

            for (int i = 0; i < count; i++)
            {
                ReadOnlySpan<byte> field = again.Bytes();
                again.Bytes();
                ExpireField(to, key, field, again.Int64());
            }
        }
    }

    private static void ExpiringFields(CommandEncoder to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> pack)
    {
        Span<byte> digits = stackalloc byte[DecimalText.MaxBytes];
        Begin(to, "HSET"u8, key, 2 * ExpiringPack.CountOf(pack));
        for (int at = Listpack.First(pack); at != Listpack.None;)
        {
            to.Add(Listpack.Read(pack, at).WriteText(digits));
            to.Add(ExpiringPack.ValueAt(pack, at, out _, out at).WriteText(digits));
        }

        for (int at = Listpack.First(pack); at != Listpack.None;)
        {
            ReadOnlySpan<byte> field = Listpack.Read(pack, at).WriteText(digits);
            ExpiringPack.ValueAt(pack, at, out long expiryMs, out at);
            ExpireField(to, key, field, expiryMs);
        }
    }

    // Fields that expire are few among many, or all: one command for each keeps it simple.
    private static void ExpireField(CommandEncoder to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, long expiryMs)
    {
        if (expiryMs == 0) return;
        Begin(to, "HPEXPIREAT"u8, key, 4);
        to.Add(expiryMs);
        to.Add("FIELDS"u8);
        to.Add(1);
        to.Add(field);
    }
}

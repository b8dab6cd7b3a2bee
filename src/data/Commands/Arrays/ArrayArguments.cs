using System;
using System.Buffers.Text;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What the commands for arrays have in common: their key, indexes and limits. Each method replies if it returns false.</summary>
internal static class ArrayArguments
{
    private static ReadOnlySpan<byte> InvalidIndex => "ERR invalid array index"u8;

    /// <summary>The structure of all arrays.</summary>
    public static SparseArrays Arrays(in CommandContext call) => (SparseArrays)call.Db.Collections.Of(ObjectType.Array);

    /// <summary>Finds the array of argument 1 for reading; the root is 0 if there is no such key.</summary>
    public static bool TryRoot(in CommandContext call, out nint root)
    {
        EntryRef entry = call.Find(call[1]);
        bool holds = call.Holds(entry, ObjectType.Array);
        root = holds && entry.Found ? entry.Root : 0;
        return holds;
    }

    public static bool TryIndex(in CommandContext call, int at, out ulong index, ulong most = SparseArrays.MaxIndex) =>
        Check(call, TryParse(call[at], out index) && index <= most, InvalidIndex);

    /// <summary>Checks the arguments from 2 on, or every second of them.</summary>
    public static bool AreIndexes(in CommandContext call, int step = 1)
    {
        for (int i = 2; i < call.Count; i += step)
            if (!TryIndex(call, i, out _)) return false;
        return true;
    }

    /// <summary>An index that has been checked.</summary>
    public static ulong IndexAt(in CommandContext call, int at)
    {
        _ = TryParse(call[at], out ulong index);
        return index;
    }

    public static bool TryLimit(in CommandContext call, int at, out long limit) =>
        call.TryLong(at, out limit) && Check(call, limit > 0, "ERR LIMIT must be positive"u8);

    public static bool HasArity(in CommandContext call, bool fits)
    {
        if (!fits) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        return fits;
    }

    public static bool Check(in CommandContext call, bool holds, ReadOnlySpan<byte> error)
    {
        if (!holds) call.Reply.Error(error);
        return holds;
    }

    /// <summary>Replies with an index. As Redis: one that needs all 64 bits is a big number.</summary>
    public static void Unsigned(this ReplyWriter reply, ulong index)
    {
        if (index <= long.MaxValue)
        {
            reply.Integer((long)index);
            return;
        }

        Span<byte> digits = stackalloc byte[DecimalText.MaxBytes];
        Utf8Formatter.TryFormat(index, digits, out int length);
        reply.BigNumber(digits[..length]);
    }

    // As Redis: spaces, a plus sign and zeros may precede the digits.
    private static bool TryParse(ReadOnlySpan<byte> text, out ulong index)
    {
        if (StreamId.TryNumber(text, out index)) return true;
        text = text.TrimStart(" \t\n\v\f\r"u8);
        bool isNegative = text.StartsWith("-"u8);
        if (isNegative || text.StartsWith("+"u8)) text = text[1..];
        while (text.Length > 1 && text[0] == '0') text = text[1..];
        return StreamId.TryNumber(text, out index) && (!isNegative || index == 0);
    }
}

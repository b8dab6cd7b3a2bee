// The arguments that SCAN, SSCAN, HSCAN and ZSCAN have in common: a cursor, MATCH and COUNT.
using System;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The arguments of one step of a scan.</summary>
internal ref struct ScanArguments
{
    public ulong Cursor;

    /// <summary>The approximate number of elements to visit, at least one.</summary>
    public long Count;

    /// <summary>HSCAN and ZSCAN: whether to return only the names of fields, or only the members.</summary>
    public bool NamesOnly;

    private ReadOnlySpan<byte> _pattern;
    private bool _matchesAll;

    /// <summary>Whether an element matches the pattern.</summary>
    public readonly bool Matches(ReadOnlySpan<byte> text) => _matchesAll || Glob.Matches(_pattern, text);

    /// <summary>The maximum number of buckets to visit: most are empty after a large table has lost most of its elements.</summary>
    public readonly long Steps => Count > long.MaxValue / 10 ? long.MaxValue : Count * 10;

    /// <summary>Reads the cursor. Replies with an error and returns false if it is none.</summary>
    public static bool TryCursor(scoped ref CommandContext call, int index, out ScanArguments scan)
    {
        scan = new ScanArguments { Count = 10, _matchesAll = true };
        if (TryCursor(call[index], out scan.Cursor)) return true;
        call.Reply.Error(ErrorReplies.InvalidCursor);
        return false;
    }

    /// <summary>
    /// Reads the options from argument <paramref name="from"/> on. Replies with an error and returns false if they are wrong. <paramref
    /// name="namesOnly"/> is the keyword for <see cref="NamesOnly"/>, if there is one.
    /// </summary>
    public static bool TryOptions(scoped ref CommandContext call, int from, ref ScanArguments scan, ReadOnlySpan<byte> namesOnly = default)
    {
        for (int i = from; i < call.Count; i++)
        {
            bool more = i + 1 < call.Count;
            if (more && call.IsKeyword(i, "COUNT"u8))
            {
                if (!call.TryLong(++i, out scan.Count)) return false;
                if (scan.Count >= 1) continue;
            }
            else if (more && call.IsKeyword(i, "MATCH"u8))
            {
                scan._pattern = call[++i];
                scan._matchesAll = Glob.IsAll(scan._pattern);
                continue;
            }
            else if (!namesOnly.IsEmpty && call.IsKeyword(i, namesOnly))
            {
                scan.NamesOnly = true;
                continue;
            }

            call.Reply.Error(ErrorReplies.Syntax);
            return false;
        }

        return true;
    }

    /// <summary>The reply if the key does not exist.</summary>
    public static void ReplyNothing(ReplyWriter reply)
    {
        reply.Array(2);
        reply.Bulk("0"u8);
        reply.Array(0);
    }

    /// <summary>Begins a reply. The caller writes the elements, counts them, and ends the array.</summary>
    public static void BeginReply(ReplyWriter reply, ulong cursor)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(cursor, digits, out int length);
        reply.Array(2);
        reply.Bulk(digits[..length]);
    }

    // As Redis, which refuses a negative integer and leaves the rest to strtoull: leading blanks and a sign are allowed.
    internal static bool TryCursor(ReadOnlySpan<byte> argument, out ulong cursor)
    {
        cursor = 0;
        if (NumberText.TryInt64(argument, out long signed) && signed < 0) return false;
        argument = argument.TrimStart(" \t\n\v\f\r"u8);
        if (argument.IsEmpty) return false;
        bool negative = argument[0] == '-';
        if (argument[0] is (byte)'-' or (byte)'+') argument = argument[1..];
        if (argument.IsEmpty) return false;
        foreach (byte b in argument)
        {
            uint digit = (uint)(b - '0');
            if (digit > 9 || cursor > (ulong.MaxValue - digit) / 10) return false;
            cursor = cursor * 10 + digit;
        }

        if (negative) cursor = 0 - cursor;
        return true;
    }
}

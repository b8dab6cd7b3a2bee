using System;
using System.Text;
using Hexad.Commands;
using Hexad.Lua;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// Replies with what a script has returned: the reverse of <see cref="ReplyToLua"/>. Numbers lose their fraction, a list ends at its first
/// nil, and true is 1 unless the script has asked for RESP3.
/// </summary>
internal readonly ref struct LuaToReply(ReplyWriter reply, ReplyFields fields, bool scriptUsesResp3)
{
    // As deep as Redis lets scripts nest them: 8000 places on its stack of values, four a level.
    public const int DeepestTable = 2000;

    public void Write(Value value) => Write(value, 0);

    private void Write(in Value value, int depth)
    {
        if (reply.IsCut) return;
        switch (value.Kind)
        {
            case ValueKind.String:
                reply.Bulk(value.AsString!.Span);
                break;
            case ValueKind.Number:
                reply.Integer(ToInteger(value.Number));
                break;
            case ValueKind.Boolean when scriptUsesResp3:
                reply.Boolean(value.IsTruthy);
                break;
            case ValueKind.Boolean when value.IsTruthy:
                reply.Integer(1);
                break;
            case ValueKind.Table when depth >= DeepestTable:
                reply.Error("ERR reached lua stack limit"u8);
                break;
            case ValueKind.Table:
                Write(value.AsTable!, depth);
                break;
            default:
                reply.Null();
                break;
        }
    }

    private void Write(Table table, int depth)
    {
        if (table[fields.Error].AsString is { } error)
        {
            ReadOnlySpan<byte> text = ErrorReplies.UpToZero(error.Span);
            if (table[fields.IsCounted].IsTruthy) reply.InnerError(text);
            else reply.Error(text);
        }
        else if (table[fields.Ok].AsString is { } status) reply.Simple(OneLine(ErrorReplies.UpToZero(status.Span)));
        else if (table[fields.Double] is { IsNumber: true } number) reply.Double(number.Number);
        else if (table[fields.BigNumber].AsString is { } digits) reply.BigNumber(OneLine(digits.Span));
        else if (table[fields.Verbatim].AsTable is { } verbatim && verbatim[fields.Format].AsString is { } format
            && verbatim[fields.String].AsString is { } text)
            reply.Verbatim(text.Span, Format(format.Span));
        else if (table[fields.Map].AsTable is { } map) WriteMap(map, depth);
        else if (table[fields.Set].AsTable is { } set) WriteSet(set, depth);
        else WriteList(table, depth);
    }

    private void WriteMap(Table map, int depth)
    {
        reply.Map(CountOf(map));
        int cursor = 0;
        while (!reply.IsCut && map.Advance(ref cursor, out Value key, out Value value))
        {
            Write(key, depth + 1);
            Write(value, depth + 1);
        }
    }

    private void WriteSet(Table set, int depth)
    {
        reply.Set(CountOf(set));
        int cursor = 0;
        while (!reply.IsCut && set.Advance(ref cursor, out Value member, out _)) Write(member, depth + 1);
    }

    private void WriteList(Table list, int depth)
    {
        int count = 0;
        while (!list[count + 1].IsNil) count++;
        reply.Array(count);
        for (int i = 1; i <= count && !reply.IsCut; i++) Write(list[i], depth + 1);
    }

    private static int CountOf(Table table)
    {
        int count = 0, cursor = 0;
        while (table.Advance(ref cursor, out _, out _)) count++;
        return count;
    }

    private static long ToInteger(double number) =>
        number is >= -9.2233720368547758e18 and < 9.2233720368547758e18 ? (long)number : long.MinValue;

    // Three characters, whatever the script gave.
    private static byte[] Format(ReadOnlySpan<byte> format)
    {
        byte[] three = "   "u8.ToArray();
        format[..Math.Min(3, format.Length)].CopyTo(three);
        return three;
    }

    private static ReadOnlySpan<byte> OneLine(ReadOnlySpan<byte> text)
    {
        if (!text.ContainsAny("\r\n"u8)) return text;
        byte[] line = text.ToArray();
        Flatten(line);
        return line;
    }

    private static void Flatten(Span<byte> line)
    {
        foreach (ref byte b in line)
            if (b is (byte)'\r' or (byte)'\n') b = (byte)' ';
    }
}

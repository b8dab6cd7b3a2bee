using System;
using System.Buffers.Text;
using System.Globalization;
using Hexad.Core;
using Hexad.Lua;

namespace Hexad.Scripting;

/// <summary>
/// Makes Lua values of a reply of one of our own commands.
/// <code>
///   RESP2   :1  $3 foo  *2 …        1   "foo"   {…}
///           +OK  -ERR x  $-1 *-1    {ok="OK"}   {err="ERR x"}   false
///   RESP3   _  #t  ,1.5  (123       nil   true   {double=1.5}   {big_number="123"}
///           %1 k v  ~1 m  =7 txt:…  {map={k=v}}   {set={m=true}}   {verbatim_string={string=…, format="txt"}}
/// </code>
/// Replies nest as deeply as commands make them, so the recursion is bounded.
/// </summary>
internal ref struct ReplyToLua(LuaState state, ReplyFields fields, ReadOnlySpan<byte> reply)
{
    private readonly ReadOnlySpan<byte> _reply = reply;
    private int _at;

    public Value Read()
    {
        byte type = _reply[_at++];
        ReadOnlySpan<byte> line = Line();
        switch (type)
        {
            case (byte)':':
                return (double)Integer(line);
            case (byte)'$':
                int length = (int)Integer(line);
                return length < 0 ? Value.False : state.NewString(Take(length));
            case (byte)'*' or (byte)'>':
                int count = (int)Integer(line);
                return count < 0 ? Value.False : List(count);
            case (byte)'+':
                return Single(fields.Ok, state.NewString(line));
            case (byte)'-':
                return Error(line);
            case (byte)'_':
                return Value.Nil;
            case (byte)'#':
                return line[0] == (byte)'t';
            case (byte)',':
                return Single(fields.Double, Double(line));
            case (byte)'(':
                return Single(fields.BigNumber, state.NewString(line));
            case (byte)'%':
                return Map((int)Integer(line));
            case (byte)'~':
                return Set((int)Integer(line));
            case (byte)'|':
                // Scripts get the reply that the attribute belongs to.
                for (int left = 2 * (int)Integer(line); left > 0; left--) Read();
                return Read();
            case (byte)'=':
                return Verbatim(Take((int)Integer(line)));
            default:
                Invariant.Unreachable($"a command replied with type {(char)type}");
                return default;
        }
    }

    private Value Error(ReadOnlySpan<byte> text)
    {
        Table error = state.NewTable(hashCapacity: 2);
        error[fields.Error] = state.NewString(text);
        error[fields.IsCounted] = true;
        return error;
    }

    private Value Single(LuaString field, Value value)
    {
        Table table = state.NewTable(hashCapacity: 1);
        table[field] = value;
        return table;
    }

    private Value List(int count)
    {
        Table list = state.NewTable(listCapacity: count);
        for (int i = 1; i <= count; i++) list[i] = Read();
        return list;
    }

    private Value Map(int pairs)
    {
        Table map = state.NewTable(hashCapacity: pairs);
        for (int i = 0; i < pairs; i++)
        {
            Value key = Read();
            map[key] = Read();
        }

        return Single(fields.Map, map);
    }

    private Value Set(int count)
    {
        Table set = state.NewTable(hashCapacity: count);
        for (int i = 0; i < count; i++) set[Read()] = true;
        return Single(fields.Set, set);
    }

    private Value Verbatim(ReadOnlySpan<byte> text)
    {
        Table verbatim = state.NewTable(hashCapacity: 2);
        verbatim[fields.String] = state.NewString(text[4..]);
        verbatim[fields.Format] = state.NewString(text[..3]);
        return Single(fields.Verbatim, verbatim);
    }

    private static double Double(ReadOnlySpan<byte> digits)
    {
        if (digits.SequenceEqual("inf"u8)) return double.PositiveInfinity;
        if (digits.SequenceEqual("-inf"u8)) return double.NegativeInfinity;
        return double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out double value) ? value : double.NaN;
    }

    private static long Integer(ReadOnlySpan<byte> digits)
    {
        if (digits.Length == 1) return digits[0] - '0';
        bool isRead = Utf8Parser.TryParse(digits, out long value, out int used) && used == digits.Length;
        Invariant.That(isRead);
        return value;
    }

    private ReadOnlySpan<byte> Line()
    {
        ReadOnlySpan<byte> line = _reply[_at..];
        line = line[..line.IndexOf((byte)'\r')];
        _at += line.Length + 2;
        return line;
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        ReadOnlySpan<byte> bytes = _reply.Slice(_at, length);
        _at += length + 2;
        return bytes;
    }
}

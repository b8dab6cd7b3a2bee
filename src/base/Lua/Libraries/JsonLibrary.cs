using System;
using Hexad.Lua.Runtime;

namespace Hexad.Lua.Libraries;

/// <summary>What a script has set on its instance of "cjson".</summary>
internal sealed class JsonSettings
{
    public int EncodeDepth = 1000, DecodeDepth = 1000;
    public int Precision = 14;
    public bool ConvertsSparse;
    public int SparseRatio = 2, SparseSafe = 10;
    public bool KeepsBuffer = true;
    public InvalidNumbers EncodeInvalid = InvalidNumbers.Refused;
    public bool DecodesInvalid = true;
    public bool MarksArrays;
}

internal enum InvalidNumbers : byte
{
    Refused,
    Written,
    Null,
}

/// <summary>The table "cjson".</summary>
internal static class JsonLibrary
{
    /// <summary>The field of a metatable that makes a table an array, even an empty one.</summary>
    public static ReadOnlySpan<byte> ArrayMark => "__is_cjson_array"u8;

    public static void Open(LuaState state)
    {
        // One null for all instances: scripts compare with it.
        Value none = new UserData();
        state.Globals[state.Constant("cjson")] = Create(state, none);
    }

    private static Table Create(LuaState state, Value none)
    {
        var settings = new JsonSettings();
        var table = new Table(state);
        Library.Add(state, table, "encode", call => Encode(call, settings, none));
        Library.Add(state, table, "decode", call => Decode(call, settings, none));
        Library.Add(state, table, "encode_sparse_array", call => SetSparse(call, settings));
        Library.Add(state, table, "encode_max_depth", call => SetInteger(call, ref settings.EncodeDepth, 1, int.MaxValue));
        Library.Add(state, table, "decode_max_depth", call => SetInteger(call, ref settings.DecodeDepth, 1, int.MaxValue));
        Library.Add(state, table, "encode_number_precision", call => SetInteger(call, ref settings.Precision, 1, 14));
        Library.Add(state, table, "encode_keep_buffer", call => SetFlag(call, ref settings.KeepsBuffer));
        Library.Add(state, table, "encode_invalid_numbers", call => SetInvalid(call, settings));
        Library.Add(state, table, "decode_invalid_numbers", call => SetFlag(call, ref settings.DecodesInvalid));
        Library.Add(state, table, "decode_array_with_array_mt", call => SetFlag(call, ref settings.MarksArrays));
        Library.Add(state, table, "new", call => call.Return(Create(call.State, none)));
        table[state.Constant("null")] = none;
        table[state.Constant("_NAME")] = state.Constant("cjson");
        table[state.Constant("_VERSION")] = state.Constant("2.1.0");
        return table;
    }

    private static int Encode(Call call, JsonSettings settings, Value none)
    {
        if (call.Count != 1) call.FailArgument(1, "expected 1 argument");
        var writer = new JsonWriter(call, settings, none, new ByteBuffer(call.State));
        writer.Write(call[1], 0);
        return call.Return(call.State.NewString(writer.Written));
    }

    private static int Decode(Call call, JsonSettings settings, Value none)
    {
        if (call.Count != 1) call.FailArgument(1, "expected 1 argument");
        LuaString text = call.Text(1);
        if (text.Span is [0, _, ..] or [_, 0, ..]) call.Fail("JSON parser does not support UTF-16 or UTF-32");
        return call.Return(new JsonReader(call, settings, none, text.Span).ReadDocument());
    }

    private static void CheckCount(Call call, int most)
    {
        if (call.Count > most) call.FailArgument(most + 1, "found too many arguments");
    }

    private static int SetInteger(Call call, ref int setting, int least, int most)
    {
        CheckCount(call, 1);
        ReadInteger(call, 1, ref setting, least, most);
        return call.Return(setting);
    }

    private static void ReadInteger(Call call, int number, ref int setting, int least, int most)
    {
        if (call[number].IsNil) return;
        long value = call.Integer(number);
        // As the original, which names the first argument whichever it is.
        if (value < least || value > most) call.FailArgument(1, $"expected integer between {least} and {most}");
        setting = (int)value;
    }

    private static int SetFlag(Call call, ref bool setting)
    {
        CheckCount(call, 1);
        if (!call[1].IsNil) setting = Option(call, "") == 1;
        return call.Return(setting);
    }

    private static int SetInvalid(Call call, JsonSettings settings)
    {
        CheckCount(call, 1);
        if (!call[1].IsNil) settings.EncodeInvalid = (InvalidNumbers)Option(call, "null");
        return settings.EncodeInvalid == InvalidNumbers.Null
            ? call.Return(call.State.Constant("null"))
            : call.Return(settings.EncodeInvalid == InvalidNumbers.Written);
    }

    private static int SetSparse(Call call, JsonSettings settings)
    {
        CheckCount(call, 3);
        if (!call[1].IsNil) settings.ConvertsSparse = Option(call, "") == 1;
        ReadInteger(call, 2, ref settings.SparseRatio, 0, int.MaxValue);
        ReadInteger(call, 3, ref settings.SparseSafe, 0, int.MaxValue);
        return call.Return(settings.ConvertsSparse, settings.SparseRatio, settings.SparseSafe);
    }

    // false or "off", true or "on", or one more word: 0, 1, 2.
    private static int Option(Call call, string more)
    {
        if (call[1].Ref is Tag and not null && !call[1].IsNumber) return call[1].IsTruthy ? 1 : 0;
        string text = call.Text(1).ToString();
        if (text == "off") return 0;
        if (text == "on") return 1;
        if (text != more || text.Length == 0) call.FailArgument(1, $"invalid option '{text}'");
        return 2;
    }
}

internal readonly ref struct JsonWriter(Call caller, JsonSettings settings, Value none, ByteBuffer result)
{
    // Whatever a script sets: the recursion has to stay within the stack.
    private const int MaxLevels = 1000;

    private readonly Call _call = caller;

    public ReadOnlySpan<byte> Written => result.Written;

    public void Write(Value value, int level)
    {
        _call.State.ChargeWork(1);
        switch (value.Ref)
        {
            case LuaString text:
                WriteText(text.Span);
                break;
            case null:
                result.Append("null"u8);
                break;
            case Tag tag:
                if (tag == Tag.Number) WriteNumber(value.Number);
                else result.Append(tag == Tag.True ? "true"u8 : "false"u8);
                break;
            case Table table:
                WriteTable(table, level + 1);
                break;
            default:
                if (value.Equals(none)) result.Append("null"u8);
                else Refuse(value, "type not supported");
                break;
        }
    }

    private void Refuse(Value value, string why) => _call.Fail($"Cannot serialise {value.TypeName}: {why}");

    private void WriteTable(Table table, int level)
    {
        if (level > Math.Min(settings.EncodeDepth, MaxLevels)) _call.Fail($"Cannot serialise, excessive nesting ({level})");
        bool isMarked = IsMarkedAsArray(table);
        int length = isMarked ? table.Length : ArrayLength(table);
        if (isMarked || length > 0)
        {
            result.Append((byte)'[');
            for (int i = 1; i <= length; i++)
            {
                if (i > 1) result.Append((byte)',');
                Write(table.Get(i), level);
            }

            result.Append((byte)']');
            return;
        }

        byte separator = (byte)'{';
        int cursor = 0;
        while (table.Advance(ref cursor, out Value key, out Value value))
        {
            result.Append(separator);
            separator = (byte)',';
            if (key.Ref is LuaString name)
            {
                WriteText(name.Span);
            }
            else
            {
                if (!key.IsNumber) Refuse(key, "table key must be a number or string");
                result.Append((byte)'"');
                WriteNumber(key.Number);
                result.Append((byte)'"');
            }

            result.Append((byte)':');
            Write(value, level);
        }

        if (separator == '{') result.Append(separator);
        result.Append((byte)'}');
    }

    private bool IsMarkedAsArray(Table table) =>
        table.Metatable is { } metatable && metatable[_call.State.Constant(JsonLibrary.ArrayMark)].IsTruthy;

    // The largest key if all are positive whole numbers without too many gaps; else -1.
    private int ArrayLength(Table table)
    {
        int cursor = 0;
        long largest = 0, count = 0;
        while (table.Advance(ref cursor, out Value key, out _))
        {
            if (!key.IsNumber || key.Number < 1 || Math.Floor(key.Number) != key.Number) return -1;
            largest = Math.Max(largest, (long)Math.Min(key.Number, long.MaxValue / 2));
            count++;
        }

        bool isSparse = settings.SparseRatio > 0 && largest > count * settings.SparseRatio && largest > settings.SparseSafe;
        if (!isSparse && largest <= int.MaxValue) return (int)largest;
        if (!settings.ConvertsSparse) Refuse(table, "excessively sparse array");
        return -1;
    }

    private void WriteNumber(double number)
    {
        if (!double.IsFinite(number))
        {
            if (settings.EncodeInvalid == InvalidNumbers.Refused) Refuse(number, "must not be NaN or Inf");
            if (settings.EncodeInvalid == InvalidNumbers.Null) result.Append("null"u8);
            else result.Append(double.IsNaN(number) ? "nan"u8 : number > 0 ? "inf"u8 : "-inf"u8);
            return;
        }

        result.Advance(settings.Precision == 14
            ? NumberFormat.Write(number, result.Reserve(NumberFormat.MaxBytes))
            : FloatFormat.General(number, settings.Precision, keepZeros: false, result.Reserve(NumberFormat.MaxBytes)));
    }

    private void WriteText(ReadOnlySpan<byte> text)
    {
        result.Append((byte)'"');
        int plain = 0;
        for (int i = 0; i < text.Length; i++)
        {
            byte c = text[i];
            if (c is >= 32 and not ((byte)'"' or (byte)'\\' or (byte)'/' or 127)) continue;
            result.Append(text[plain..i]);
            plain = i + 1;
            result.Append((byte)'\\');
            int known = "\"\\/\b\f\n\r\t"u8.IndexOf(c);
            if (known >= 0)
            {
                result.Append("\"\\/bfnrt"u8[known]);
                continue;
            }

            result.Append("u00"u8);
            result.Append("01234567"u8[c >> 4]);
            result.Append("0123456789abcdef"u8[c & 15]);
        }

        result.Append(text[plain..]);
        result.Append((byte)'"');
    }
}

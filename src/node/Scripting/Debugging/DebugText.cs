using System;
using System.Globalization;
using System.Text;
using Hexad.Lua;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>
/// Values and replies as the debugger shows them:
/// <code>
///   Lua     12  "text"  true  nil  {1; 2}  {["name"]=1}  "function@0x5500…"
///   reply   12  "text"  "+OK"  "-ERR …"  NULL  [1,2]  {k => v}  ~(m)  (null)  #true  (double) 1.5
/// </code>
/// </summary>
internal static class DebugText
{
    private const int DeepestTable = 10;

    public static string Of(LuaState state, Value value)
    {
        var text = new StringBuilder();
        Append(text, state, value, 1);
        return text.ToString();
    }

    /// <summary>A reply of one of our own commands, so it is well formed.</summary>
    public static string OfReply(ReadOnlySpan<byte> reply)
    {
        var text = new StringBuilder();
        Append(text, ref reply);
        return text.ToString();
    }

    private static void Append(StringBuilder text, LuaState state, Value value, int depth)
    {
        if (value.AsTable is { } table) Append(text, state, table, depth);
        else if (value.AsString is { } words) QuotedText.Append(text, words.Span);
        else if (value.Kind is ValueKind.Nil or ValueKind.Boolean or ValueKind.Number) text.Append(state.ToText(value));
        else text.Append('"').Append(state.ToText(value).ToString().Replace(": ", "@", StringComparison.Ordinal)).Append('"');
    }

    private static void Append(StringBuilder text, LuaState state, Table table, int depth)
    {
        if (depth >= DeepestTable)
        {
            text.Append("<max recursion level reached! Nested table?>");
            return;
        }

        int count = 0, cursor = 0;
        while (table.Advance(ref cursor, out _, out _)) count++;
        bool isList = count == table.Length;
        text.Append('{');
        cursor = 0;
        for (int i = 0; table.Advance(ref cursor, out Value key, out Value value); i++)
        {
            if (i > 0) text.Append("; ");
            if (!isList)
            {
                text.Append('[');
                Append(text, state, key, depth + 1);
                text.Append("]=");
            }

            Append(text, state, value, depth + 1);
        }

        text.Append('}');
    }

    private static void Append(StringBuilder text, ref ReadOnlySpan<byte> reply)
    {
        ReadOnlySpan<byte> whole = reply[..reply.IndexOf((byte)'\r')];
        byte type = whole[0];
        string line = Encoding.Latin1.GetString(whole[1..]);
        reply = reply[(whole.Length + 2)..];
        switch (type)
        {
            case (byte)'+' or (byte)'-':
                QuotedText.Append(text, whole);
                return;
            case (byte)'$' or (byte)'*' when line == "-1":
                text.Append("NULL");
                return;
            case (byte)'$' or (byte)'=':
                int length = int.Parse(line, CultureInfo.InvariantCulture);
                QuotedText.Append(text, reply[..length]);
                reply = reply[(length + 2)..];
                return;
            case (byte)'*' or (byte)'>':
                AppendItems(text, ref reply, line, "[", "]");
                return;
            case (byte)'~':
                AppendItems(text, ref reply, line, "~(", ")");
                return;
            case (byte)'%':
                AppendItems(text, ref reply, line, "{", "}", isMap: true);
                return;
            case (byte)'_':
                text.Append("(null)");
                return;
            case (byte)'#':
                text.Append(line == "t" ? "#true" : "#false");
                return;
            default:
                text.Append(type == (byte)',' ? "(double) " : "").Append(line);
                return;
        }
    }

    private static void AppendItems(
        StringBuilder text, ref ReadOnlySpan<byte> reply, string count, string begin, string end, bool isMap = false)
    {
        text.Append(begin);
        for (int i = 0; i < int.Parse(count, CultureInfo.InvariantCulture); i++)
        {
            if (i > 0) text.Append(',');
            Append(text, ref reply);
            if (!isMap) continue;
            text.Append(" => ");
            Append(text, ref reply);
        }

        text.Append(end);
    }
}

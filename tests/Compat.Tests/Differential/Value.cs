using System;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>A reply as a tree that keeps the RESP type of every node.</summary>
/// <param name="Text">The content; for an aggregate, the length as it was sent.</param>
internal sealed record Value(char Kind, string Text, Value[] Items)
{
    public bool IsError => Kind == '-';

    public bool IsNull => Kind == '_' || (Text == "-1" && Kind == '*') || Kind == NullBulk;

    private static char NullBulk => '!';

    public static Value Parse(string reply)
    {
        int at = 0;
        return Parse(reply, ref at);
    }

    /// <summary>The same aggregate with its items sorted, in groups of this size.</summary>
    public Value Sorted(int group = 1) => this with
    {
        Items = [.. Items.Chunk(group).OrderBy(items => items[0].ToString(), StringComparer.Ordinal).SelectMany(items => items)],
    };

    /// <summary>The same aggregate with each item replaced.</summary>
    public Value Map(Func<Value, int, Value> replace) => this with { Items = [.. Items.Select(replace)] };

    /// <summary>The same map or flat list of pairs, without these fields.</summary>
    public Value Without(params string[] fields) => Items.Length == 0 ? this : this with
    {
        Text = "",
        Items = [.. Items.Chunk(2).Where(pair => !fields.Contains(pair[0].Text)).SelectMany(pair => pair)],
    };

    /// <summary>The value of a field of a map or a flat list of pairs.</summary>
    public Value? Field(string name) => Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[^1];

    /// <summary>Only the types and lengths, and the texts of errors.</summary>
    public Value Shape() => IsError || IsNull ? this : new Value(Kind, "", [.. Items.Select(item => item.Shape())]);

    public override string ToString() => Kind switch
    {
        '*' or '~' or '%' or '>' when !IsNull => $"{Kind}[{string.Join(' ', Items.Select(item => item.ToString()))}]",
        '$' or '=' => Kind + Call.Quoted(Text),
        _ => Kind == NullBulk ? "$-1" : Kind + Text,
    };

    private static Value Parse(string reply, ref int at)
    {
        int end = reply.IndexOf("\r\n", at, StringComparison.Ordinal);
        (char kind, string text) = (reply[at], reply[(at + 1)..end]);
        at = end + 2;
        if (kind is '$' or '=')
        {
            if (text == "-1") return new Value(NullBulk, "", []);
            text = reply.Substring(at, int.Parse(text));
            at += text.Length + 2;
        }

        int count = kind is '*' or '~' or '%' or '>' ? Math.Max(0, int.Parse(text)) * (kind == '%' ? 2 : 1) : 0;
        Value[] items = new Value[count];
        for (int i = 0; i < count; i++) items[i] = Parse(reply, ref at);
        return new Value(kind, text, items);
    }
}

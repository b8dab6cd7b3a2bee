using System.Globalization;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>Names the records of one shard, from switching durability on to switching it off. It is not the shard id of gossip.</summary>
public readonly record struct ShardId(HexId Value)
{
    public bool IsNone => Value.IsNone;

    public static bool TryParse(string text, out ShardId shard)
    {
        bool isValid = HexId.TryParse(text, out HexId value);
        shard = new ShardId(value);
        return isValid;
    }

    public override string ToString() => Value.ToString();
}

/// <summary>A random id for "this member has everything that it has confirmed". As text: 16 hexadecimal digits.</summary>
public readonly record struct Life(ulong Value)
{
    public bool IsNone => Value == 0;

    public static Life Next(SeededRandom random) => new(random.Next() | 1);

    public static bool TryParse(string text, out Life life)
    {
        bool isValid = ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong value);
        life = new Life(value);
        return isValid && text.Length == 16;
    }

    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);
}

/// <summary>A node in one of its lives. As text: <c>node/life</c>.</summary>
public readonly record struct Member(NodeId Node, Life Life)
{
    public static bool TryParse(string text, out Member member)
    {
        member = default;
        if (text.Split('/') is not [var first, var second] || !Fields.TryNode(first, out NodeId node)
            || !Life.TryParse(second, out Life life)) return false;
        member = new Member(node, life);
        return true;
    }

    public override string ToString() => $"{Node}/{Life}";
}

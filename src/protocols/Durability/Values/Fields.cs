using System;
using System.Collections.Immutable;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>Parses the parts that the texts of this project have in common.</summary>
internal static class Fields
{
    // A count near the end of its range would leave no room for the next one.
    private const long MaxCount = 1L << 62;

    public delegate bool Parser<T>(string text, out T value);

    public static bool TryCount(string text, out long count) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count < MaxCount;

    public static bool TryNode(string text, out NodeId node)
    {
        bool isValid = HexId.TryParse(text, out HexId value);
        node = new NodeId(value);
        return isValid;
    }

    public static bool TryTermAndCount(string text, out Term term, out long count)
    {
        (term, count) = (default, 0);
        return text.Split(':') is [var first, var second] && Term.TryParse(first, out term) && TryCount(second, out count);
    }

    public static bool TryList<T>(string text, char separator, Parser<T> parse, out ImmutableArray<T> list)
    {
        list = [];
        string[] parts = text.Split(separator, StringSplitOptions.RemoveEmptyEntries);
        var items = new T[parts.Length];
        for (int i = 0; i < parts.Length; i++)
            if (!parse(parts[i], out items[i])) return false;
        list = [.. items];
        return true;
    }

    /// <summary>The value of <c>name=value</c>; for another name, a text that no parser accepts.</summary>
    public static string ValueOf(string field, string name) =>
        field.StartsWith(name + "=", StringComparison.Ordinal) ? field[(name.Length + 1)..] : "?";
}

using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The fields of INFO and CLUSTER INFO. A field that a server has not reported is null.</summary>
public sealed class InfoFields
{
    private readonly Dictionary<string, string> _values = [];

    /// <summary>Reads lines of the form <c>name:value</c>. Of two with one name, the first counts.</summary>
    public InfoFields(string text)
    {
        foreach (Range range in text.AsSpan().SplitAny("\r\n"))
        {
            ReadOnlySpan<char> line = text.AsSpan(range);
            int colon = line.IndexOf(':');
            if (colon < 0) continue;
            (string name, string value) = (line[..colon].ToString(), line[(colon + 1)..].ToString());
            if (!_values.TryAdd(name, value)) continue;
            if (name is not ['d', 'b', >= '0' and <= '9', ..]) continue;
            foreach (string[] pair in value.Split(',').Select(static pair => pair.Split('=')))
            {
                if (pair is ["keys", var keys]) Keys += NumberIn(keys) ?? 0;
                if (pair is ["expires", var expiring]) HasExpiringKeys |= NumberIn(expiring) > 0;
            }
        }
    }

    /// <summary>The number of keys in all databases.</summary>
    public long Keys { get; }

    public bool HasExpiringKeys { get; }

    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <summary>Null for any text but an integer.</summary>
    public static long? NumberIn(string? text) => long.TryParse(text, out long number) ? number : null;

    public long? Number(string name) => NumberIn(this[name]);

    /// <summary>The items of a list with commas; none if the field is missing.</summary>
    public string[] List(string name) => this[name]?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Hexad.Control;

/// <summary>Lines of a name and an escaped value. What is absent or invalid has its default, so later releases can add lines.</summary>
public sealed record EntryFields(string Text)
{
    public static EntryFields None { get; } = new("");

    private string[] Lines => Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public string? this[string name]
    {
        get
        {
            foreach (Range range in Text.AsSpan().Split('\n'))
            {
                ReadOnlySpan<char> line = Text.AsSpan(range);
                if (line.StartsWith(name) && line[name.Length..] is [' ', .. var value]) return Uri.UnescapeDataString(value);
            }

            return null;
        }
    }

    /// <summary>Leaves out null and false.</summary>
    public static string Encode(params (string Name, object? Value)[] fields) => None.EncodeWith(fields);

    /// <summary>Like <see cref="Encode"/>, and keeps what a later release has written: other lines, and choices that are unknown.</summary>
    public string EncodeWith(params (string Name, object? Value)[] fields)
    {
        IEnumerable<string> known =
            from field in fields
            where field.Value is not (null or false)
            select $"{field.Name} {Uri.EscapeDataString(TextOf(field.Name, field.Value))}";
        return string.Join('\n', known.Concat(Lines.Where(line => !Array.Exists(fields, field => field.Name == NameOf(line)))));
    }

    public bool Has(string name) => this[name] is not null;

    public long? Number(string name) => InfoFields.NumberIn(this[name] ?? "");

    public T Choice<T>(string name) where T : struct, Enum =>
        Enum.TryParse(this[name], out T value) && Enum.IsDefined(value) ? value : default;

    /// <summary>The fields with a prefix, by the rest of their names.</summary>
    public Dictionary<string, string> Under(string prefix) => Lines.Select(NameOf).Distinct()
        .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
        .ToDictionary(name => name[prefix.Length..], name => this[name] ?? "");

    /// <summary>The lines that another text lacks.</summary>
    public EntryFields Beyond(string known) => new(string.Join('\n', Lines.Except(known.Split('\n'))));

    public EntryFields Without(string prefix) =>
        new(string.Join('\n', Lines.Where(line => !line.StartsWith(prefix, StringComparison.Ordinal))));

    private static string NameOf(string line) => line.Split(' ', 2)[0];

    // An unknown choice was read as the default. If it is that still, nobody has changed it.
    private string TextOf(string name, object value) =>
        value is Enum choice && choice.ToString("D") == "0" && this[name] is { } stored && !Enum.IsDefined(choice.GetType(), stored)
            ? stored
            : Convert.ToString(value, CultureInfo.InvariantCulture)!;
}

using System;
using System.Globalization;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Lines of a name and an escaped value. What is absent or invalid has its default, so later releases can add lines.</summary>
internal sealed class EntryFields(string text)
{
    private readonly ILookup<string, string> _values = text.Split('\n').Select(static line => line.Split(' ', 2))
        .Where(static words => words.Length == 2).ToLookup(static words => words[0], static words => Uri.UnescapeDataString(words[1]));

    public string? this[string name] => _values[name].FirstOrDefault();

    /// <summary>Leaves out null and false.</summary>
    public static string Encode(params (string Name, object? Value)[] fields) => string.Join('\n',
        from field in fields
        where field.Value is not (null or false)
        select $"{field.Name} {Uri.EscapeDataString(Convert.ToString(field.Value, CultureInfo.InvariantCulture)!)}");

    public bool Has(string name) => _values.Contains(name);

    public long? Number(string name) => InfoFields.NumberIn(this[name] ?? "");

    public T Choice<T>(string name) where T : struct, Enum =>
        Enum.TryParse(this[name], out T value) && Enum.IsDefined(value) ? value : default;
}

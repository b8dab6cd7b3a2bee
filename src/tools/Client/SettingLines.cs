using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

namespace Hexad.Client;

/// <summary>A line of machine.conf, with its number from 1.</summary>
public sealed record SettingLine(int Number, string Name, string Value);

/// <summary>The lines of machine.conf. A bad value is an <see cref="IOException"/> that names file, line and what to write.</summary>
/// <param name="text">The text of the file.</param>
/// <param name="source">The name of the file.</param>
/// <param name="accepted">The settings with which the service has started last, if they are known.</param>
public sealed class SettingLines(string text, string source, MachineSettings? accepted = null)
{
    public IReadOnlyList<SettingLine> All { get; } =
        [.. text.Replace("\r\n", "\n", StringComparison.Ordinal).Split('\r', '\n').Select(Parse).OfType<SettingLine>()];

    /// <summary>The line that counts: the last one with this name.</summary>
    public SettingLine? Find(string name) => All.LastOrDefault(line => line.Name == name);

    public string Text(string name) => Find(name)?.Value ?? throw Invalid(name, "is missing");

    public bool Flag(string name) => Text(name).ToLowerInvariant() switch
    {
        "yes" => true,
        "no" => false,
        _ => throw Invalid(name, "needs yes or no"),
    };

    public long Number(string name, long max, string meaning) =>
        long.TryParse(Text(name), CultureInfo.InvariantCulture, out long number) && number >= 1 && number <= max
            ? number : throw Invalid(name, $"needs {meaning}");

    public IOException Invalid(string name, string fault)
    {
        string place = Find(name) is { } line ? $"{source}, line {line.Number}" : source;
        string way = accepted is null ? "Correct the file. The other machines have one like it."
            : accepted.ValueOf(name) is { } value ? $"To go on as before, write: {name} {value}".TrimEnd()
            : "To go on as before, remove the line.";
        return new IOException($"{place}: the line '{name}' {fault}. {way}");
    }

    private static SettingLine? Parse(string line, int index)
    {
        string[] words = line.Split('#')[0].Replace('"', ' ').Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
        return words is [var name, .. var value] ? new SettingLine(index + 1, name.ToLowerInvariant(), string.Join(' ', value)) : null;
    }
}

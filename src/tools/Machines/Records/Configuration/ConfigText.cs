using System;
using System.Collections.Generic;
using System.IO;
using System.IO.Enumeration;
using System.Linq;

using Hexad.Client;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Reads configuration files, and their single lines, as the server does.</summary>
internal static class ConfigText
{
    /// <summary>Null if there is no such file.</summary>
    public static string? Read(string file) => Files.Exists(file) ? TextFile.Read(Files.ReadAllBytes(file)) : null;

    /// <summary>The same for a file of the operator. Throws <see cref="IOException"/> if the server would refuse its encoding.</summary>
    public static string? ReadEdited(string file) => Files.Exists(file) ? TextFile.Read(Files.ReadAllBytes(file), file) : null;

    public static string[] Lines(string text) => text.Length == 0 ? [] : text.TrimEnd('\n').Split('\n');

    public static string Join(IEnumerable<string> lines) => string.Concat(lines.Select(static line => line + "\n"));

    /// <summary>The directive in lower case, and its arguments. A comment has none, and neither has a line with open quotes.</summary>
    public static string[] Words(string line) => !line.TrimStart().StartsWith('#') && ConfigTokens.Split(line) is [var name, .. var rest]
        ? [name.ToLowerInvariant(), .. rest] : [];

    public static OptionRow? OptionOf(string line) => Words(line) is [var name, ..] ? NodeOptions.Find(name) : null;

    /// <summary>The value that a line gives its option, as CONFIG GET shows it; null if it sets none.</summary>
    public static string? ValueOf(string line)
    {
        var options = new NodeOptions();
        return OptionOf(line) is { } row && options.SetFromFile(row, Words(line).AsSpan(1)) is null ? options.GetText(row) : null;
    }

    /// <summary>The files of an <c>include</c>. Of the patterns it knows * and ? in the file's name; others match nothing.</summary>
    public static IReadOnlyList<ConfigFileText> ReadIncluded(string path)
    {
        if (path.Contains('\0') || !path.AsSpan().ContainsAny("*?[") || Files.Exists(path)) return [ReadOne(path)];
        return [.. Files.ListVisible(Path.GetDirectoryName(path) ?? "").Order(StringComparer.Ordinal)
            .Where(file => FileSystemName.MatchesSimpleExpression(Path.GetFileName(path), Path.GetFileName(file), ignoreCase: false))
            .Select(ReadOne)];
    }

    private static ConfigFileText ReadOne(string path)
    {
        try
        {
            return !path.Contains('\0') && Read(path) is { } text ? new ConfigFileText(path, text, null)
                : new ConfigFileText(path, null, "No such file") { IsMissing = true };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new ConfigFileText(path, null, e.Message);
        }
    }
}

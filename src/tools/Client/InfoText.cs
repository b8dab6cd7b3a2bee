using System;
using System.Collections.Generic;

namespace Hexad.Client;

/// <summary>Reads fields of the replies to INFO and CLUSTER INFO, which have lines of the form <c>name:value</c>.</summary>
public static class InfoText
{
    /// <summary>The value of a field; null if it is missing.</summary>
    public static string? Field(string report, string name)
    {
        string label = name + ":";
        for (int at = 0; (at = report.IndexOf(label, at, StringComparison.Ordinal)) >= 0; at++)
        {
            if (at > 0 && report[at - 1] is not ('\r' or '\n')) continue;
            ReadOnlySpan<char> rest = report.AsSpan(at + label.Length);
            return (rest.IndexOfAny('\r', '\n') is >= 0 and var end ? rest[..end] : rest).ToString();
        }

        return null;
    }

    /// <summary>The databases that have keys, as INFO keyspace lists them.</summary>
    public static List<int> Databases(string report)
    {
        var found = new List<int>();
        foreach (ReadOnlySpan<char> line in report.AsSpan().EnumerateLines())
        {
            int end = line.IndexOf(':');
            if (end > 2 && line.StartsWith("db") && int.TryParse(line[2..end], out int database)) found.Add(database);
        }

        return found;
    }

    /// <summary>A number in the line of a database, such as <c>db0:keys=5,expires=1</c>; 0 if it is missing.</summary>
    public static long KeyCount(string report, int database, string name)
    {
        foreach (string pair in Field(report, $"db{database}")?.Split(',') ?? [])
            if (pair.Split('=') is [var found, var value] && found == name) return CNumber.Integer(value);
        return 0;
    }

    /// <summary>The number at the start of a field; 0 if it is missing.</summary>
    public static long Number(string report, string name) => Field(report, name) is { } value ? CNumber.Integer(value) : 0;
}

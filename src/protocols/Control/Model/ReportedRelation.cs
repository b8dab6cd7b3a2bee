using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A line <c>related_keysN</c> of INFO: keys of several slots that calls use together. All names stay escaped.</summary>
internal sealed class ReportedRelation(string line)
{
    private const int LongIdLength = 8, MaxNumberedPrefixes = 3;

    private readonly ILookup<string, string> _fields =
        line.Split(',').Select(static field => field.Split('=', 2)).ToLookup(static pair => pair[0], static pair => pair[^1]);

    /// <summary>Empty if no key group would mend the calls, or if they are hidden.</summary>
    public string[] Prefixes => field ??= List("prefixes");

    /// <summary>Whether the observer may not read these keys.</summary>
    public bool IsHidden => _fields.Contains("hidden");

    public string[] Strains => List("strains");

    public string[] Calls => List("calls");

    public string[] ExampleKeys => List("keys");

    /// <summary>From a single shard: about how many keys the prefixes have.</summary>
    public long? KeyCount => InfoFields.NumberIn(_fields["key_count"].FirstOrDefault());

    /// <summary>From a single shard: whether a group would take keys out of the slot of their hash tag.</summary>
    public bool HasTaggedKeys => _fields["tagged"].Contains("1");

    /// <summary>The latest refusals of each call.</summary>
    public IEnumerable<(string Call, long MsAgo)> Refusals =>
        List("refused_calls").Zip(List("refused_ms_ago").Select(InfoFields.NumberIn).OfType<long>());

    public static IEnumerable<ReportedRelation> AllOf(InfoFields info, string name = "related_keys")
    {
        for (int index = 0; info[$"{name}{index}"] is { } text; index++) yield return new ReportedRelation(text);
    }

    // A few short numbers may be versions or tenants, which stay.
    public static HashSet<string> IdPrefixes(IEnumerable<ReportedRelation> relations)
    {
        string[] all = [.. relations.SelectMany(static relation => relation.Prefixes).Distinct()];
        string[] numbered = Array.FindAll(all, static prefix => HexWordOf(prefix)?.Any(char.IsAsciiDigit) == true);
        HashSet<string> ids = [.. all.Where(static prefix => HexWordOf(prefix)?.Length >= LongIdLength)];
        if (numbered.Length > MaxNumberedPrefixes) ids.UnionWith(numbered);
        return ids;
    }

    /// <summary>The estimated memory of a prefix's keys that are in no group; null if this line does not have it.</summary>
    public long? BytesOf(string prefix) => InfoFields.NumberIn(Prefixes.Zip(List("bytes")).FirstOrDefault(it => it.First == prefix).Second);

    private static string? HexWordOf(string prefix) =>
        prefix.TrimEnd(':', '_', '-', '.', '/') is { Length: > 0 } word && word.All(char.IsAsciiHexDigit) ? word : null;

    private string[] List(string name) => _fields[name].FirstOrDefault()?.Split('|') ?? [];
}

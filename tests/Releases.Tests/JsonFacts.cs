// A tool's JSON document is compared as a set of lines, one for each value:
//
//   .ok = true
//   .result[machine 127.0.0.2].state = "up"
//   .findings[risk node-down].problem = String
//
// An element of an array is known by what it describes, since its position may change. Of sentences, ids and measured values only the
// type counts. A later program may add members, kinds of results and warnings, but no value to a member that the release has.
// Notes are left out, since some depend on the computer and its load. A script asks for those that it causes with "findings".
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Hexad.Releases.Tests;

/// <summary>What a script can rely on in the JSON document of a tool.</summary>
internal static partial class JsonFacts
{
    private static readonly string[] Identifying = ["kind", "severity", "code", "action", "name", "node"];

    /// <summary>The facts of both documents, without the additions that are allowed.</summary>
    public static (string[] Release, string[] Candidate) ToCompare(string release, string candidate)
    {
        Fact[] before = FactsOf(release);
        HashSet<string> known = [.. before.Select(static fact => fact.Path)];
        HashSet<string> kinds = [.. known.Select(KindOf)];
        bool IsCompared(string path) => known.Contains(path) || NewProblem().IsMatch(path) || kinds.Contains(KindOf(path));
        return (Lines(before), Lines(FactsOf(candidate).Where(fact => IsCompared(fact.Path))));
    }

    // One more element of a known kind, such as a machine, is a difference.
    private static string KindOf(string path) => ElementName().Replace(path, "]");

    private static string[] Lines(IEnumerable<Fact> facts) =>
        [.. facts.Select(static fact => $"{fact.Path} = {fact.Value}").Distinct().Order(StringComparer.Ordinal)];

    private static Fact[] FactsOf(string output)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(output);
            return [.. FactsOf("", document.RootElement)];
        }
        catch (JsonException)
        {
            return [new Fact("", $"no document: {output}")];
        }
    }

    private static IEnumerable<Fact> FactsOf(string path, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject()
            .SelectMany(member => FactsOf($"{path}.{member.Name}", member.Value)).Prepend(new Fact(path, "Object")),
        JsonValueKind.Array => value.EnumerateArray().Where(static element => !IsNote(element))
            .SelectMany(element => FactsOf($"{path}[{IdentityOf(element)}]", element)).Prepend(new Fact(path, "Array")),
        _ when Sentence().IsMatch(path) || Measured().IsMatch(path) || Placement().IsMatch(path) => [new Fact(path, $"{value.ValueKind}")],
        _ => [new Fact(path, WithoutIds(value.GetRawText()))],
    };

    private static bool IsNote(JsonElement element) => IdentityOf(element).StartsWith("note ", StringComparison.Ordinal);

    private static string IdentityOf(JsonElement element) => element.ValueKind != JsonValueKind.Object ? "" : WithoutIds(string.Join(' ',
        Identifying.Where(name => element.TryGetProperty(name, out _)).Select(name => element.GetProperty(name))));

    private static string WithoutIds(string text) => RandomId().Replace(text, "ID");

    [GeneratedRegex(@"\.(text|message|problem|reason|remedy|description|warnings\[\]|errors\[\])$")]
    private static partial Regex Sentence();

    [GeneratedRegex(@"[._](unix_ms|lag_ms|watched_ms|until|position|undo|used|bytes|versions\[\])$")]
    private static partial Regex Measured();

    // Elections decide these.
    [GeneratedRegex(@"\[(machine \S+|shard|backup)\]\.(primary|primaries|replicas|replicas\[\]|machine)$")]
    private static partial Regex Placement();

    [GeneratedRegex(@"^\.(errors\[\]|findings\[[^\]]*\])$")]
    private static partial Regex NewProblem();

    [GeneratedRegex(@" [^\[\]]*\]$")]
    private static partial Regex ElementName();

    // The dump of a shard is named after the node that has written it.
    [GeneratedRegex(@"(redis-node-[\d.]+-\d+-)?[0-9a-f]{40}")]
    private static partial Regex RandomId();

    private sealed record Fact(string Path, string Value);
}

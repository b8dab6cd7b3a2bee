using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A line <c>related_keysN</c> of INFO: keys of several slots that calls use together. All names stay escaped.</summary>
internal sealed class ReportedRelation(string line)
{
    private readonly ILookup<string, string> _fields =
        line.Split(',').Select(static field => field.Split('=', 2)).ToLookup(static pair => pair[0], static pair => pair[^1]);

    /// <summary>Empty if no key group would mend the calls, or if they are hidden.</summary>
    public string[] Prefixes => field ??= List("prefixes");

    /// <summary>Whether the observer may not read these keys.</summary>
    public bool IsHidden => _fields.Contains("hidden");

    public string[] Strains => List("strains");

    public string[] Calls => List("calls");

    public string[] ExampleKeys => List("keys");

    /// <summary>The latest refusals of each call.</summary>
    public IEnumerable<(string Call, long MsAgo)> Refusals =>
        List("refused_calls").Zip(List("refused_ms_ago").Select(InfoFields.NumberIn).OfType<long>());

    public static IEnumerable<ReportedRelation> AllOf(InfoFields info)
    {
        for (int index = 0; info[$"related_keys{index}"] is { } text; index++) yield return new ReportedRelation(text);
    }

    /// <summary>The estimated memory of a prefix's keys that are in no group; null if this line does not have it.</summary>
    public long? BytesOf(string prefix) => InfoFields.NumberIn(Prefixes.Zip(List("bytes")).FirstOrDefault(it => it.First == prefix).Second);

    private string[] List(string name) => _fields[name].FirstOrDefault()?.Split('|') ?? [];
}

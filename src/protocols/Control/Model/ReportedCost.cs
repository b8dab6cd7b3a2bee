using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>A line <c>call_costN</c>: a frequent call with keys in several slots, and the memory of the values that it reads.</summary>
/// <param name="Call">Its command, function or SHA-1, escaped.</param>
/// <param name="Bytes">The average for one call.</param>
/// <param name="PerSecond">Its rate in its most costly ten seconds.</param>
public sealed record ReportedCost(string Call, long Bytes, long PerSecond)
{
    public long Database { get; private init; }

    /// <summary>The largest key of one such call; null if that is unknown or hidden.</summary>
    public byte[]? Key { get; private init; }

    public static IEnumerable<ReportedCost> AllOf(InfoFields info)
    {
        for (int index = 0; info[$"call_cost{index}"] is { } line; index++)
        {
            ILookup<string, string> fields =
                line.Split(',').Select(static field => field.Split('=', 2)).ToLookup(static pair => pair[0], static pair => pair[^1]);
            long Number(string name) => InfoFields.NumberIn(fields[name].FirstOrDefault()) ?? 0;
            yield return new ReportedCost(fields["call"].FirstOrDefault(""), Number("bytes"), Number("per_second"))
            {
                Database = Number("database"),
                Key = fields["key"].Select(KeyGroup.Unescape).FirstOrDefault(),
            };
        }
    }
}

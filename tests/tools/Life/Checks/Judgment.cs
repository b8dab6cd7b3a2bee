// Decides whether the writes of a life explain some contents.
//
// A write is certain if it was acknowledged, or if any of its effects shows: so a transaction must be whole. Each cell must have the value
// of a write that no certain write to that cell has followed. Writes that were under way together may take effect in any order.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Life;

/// <param name="isNeeded">Whether the contents must have a write, if that was acknowledged.</param>
/// <param name="isTooLate">Whether a write began after the time of the contents.</param>
internal sealed class Judgment(Write[] writes, Contents contents, Func<Write, bool> isNeeded, Func<Write, bool> isTooLate)
{
    private readonly ILookup<(Key Key, string Cell), Effect> _effects =
        writes.SelectMany(static write => write.Effects).ToLookup(static effect => (effect.Key, effect.Cell));

    public IEnumerable<string> Objections() => contents.Cells.Select(key => FaultOfValues(key.Key, key.Value))
        .Concat(contents.Cells.Where(static key => key.Key.IsSequence).Select(key => FaultOfOrder(key.Key, key.Value)))
        .Concat(_effects.Select(cell => MissingEffect([.. cell], contents.ValueOf(cell.Key.Key, cell.Key.Cell))))
        .OfType<string>();

    private string? FaultOfValues(Key key, (string Cell, string Value)[] cells)
    {
        HashSet<string> seen = [];
        foreach ((string cell, string value) in cells)
        {
            if (!seen.Add(cell)) return $"has {cell} twice in {key}";
            if (WriterOf(key, cell, value) is not { } write) return $"has {cell} = {value} in {key}, which nobody has written";
            if (write.Outcome == WriteOutcome.Refused) return $"has the refused {write}";
            if (isTooLate(write)) return $"has the later {write}";
        }

        return null;
    }

    private string? FaultOfOrder(Key key, (string Cell, string Value)[] cells)
    {
        Write? youngest = null;
        Dictionary<int, Write> lastOfPipelines = [];
        foreach ((string cell, string value) in cells)
        {
            if (cell == Key.Expiration || WriterOf(key, cell, value) is not { } write) continue;
            foreach (Write? ahead in (Write?[])[youngest, lastOfPipelines.GetValueOrDefault(write.Pipeline)])
                if (ahead is not null && write.Precedes(ahead)) return $"has {ahead.Name} before {write.Name} in {key}";
            lastOfPipelines[write.Pipeline] = write;
            if (youngest is null || write.Number > youngest.Number) youngest = write;
        }

        return null;
    }

    private string? MissingEffect(Effect[] effects, string? value)
    {
        Effect[] certain = Array.FindAll(effects, IsCertain);
        if (certain.Length == 0 || Array.FindLast(effects, Explains) is not null) return null;
        Effect missing = certain.Last(effect => effect.Value != value);
        string what = IsDue(missing.Write) ? "lacks the acknowledged" : "has a part of the transaction";
        return $"{what} {missing.Write}: {missing.Cell} in {missing.Key} is {value ?? "absent"}, not {missing.Value ?? "absent"}";

        bool Explains(Effect effect) => effect.Value == value && IsPossible(effect)
            && !certain.Any(later => later.Value != value && effect.Write.Precedes(later.Write));
    }

    // A deletion leaves no trace, so the rest of its transaction has to tell whether it has run.
    private bool IsPossible(Effect effect) => effect.Write.Outcome != WriteOutcome.Refused && !isTooLate(effect.Write)
        && (effect.IsForgiven || IsCertain(effect) || !effect.Write.Effects.Exists(IsDisproved));

    private bool IsDisproved(Effect effect) => !effect.IsForgiven
        && _effects[(effect.Key, effect.Cell)].All(each => each.Value != contents.ValueOf(effect.Key, effect.Cell));

    private bool IsCertain(Effect effect) =>
        !effect.IsForgiven && (IsDue(effect.Write) || effect.Write.Effects.Exists(each => !each.IsForgiven && contents.Shows(each)));

    private bool IsDue(Write write) => write.Outcome == WriteOutcome.Acknowledged && isNeeded(write);

    private Write? WriterOf(Key key, string cell, string value) =>
        _effects[(key, cell)].FirstOrDefault(effect => effect.Value == value)?.Write;
}

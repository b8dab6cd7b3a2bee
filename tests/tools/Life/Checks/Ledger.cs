using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Life;

/// <summary>All writes of a life.</summary>
internal sealed class Ledger(Func<long> unixMs)
{
    public const int SkewedClockErrorMs = 1100;

    private readonly List<Write> _writes = [];
    private string[] _admitted = [];

    /// <summary>How far a stamp can be from the operator's clock.</summary>
    public long ClockErrorMs { get; set; } = 100;

    public Write[] Writes
    {
        get
        {
            lock (_writes) return [.. _writes];
        }
    }

    public Key[] Keys => [.. Effects.Select(static effect => effect.Key).Distinct()];

    private IEnumerable<Effect> Effects => Writes.SelectMany(static write => write.Effects);

    /// <summary>Begins the writes of one pipeline.</summary>
    public Write[] Begin(int count, Action<Write> compose)
    {
        lock (_writes)
        {
            int first = _writes.Count;
            Write[] pipeline = [.. Enumerable.Range(first, count).Select(number => new Write(number, first, unixMs()))];
            Array.ForEach(pipeline, compose);
            _writes.AddRange(pipeline);
            return pipeline;
        }
    }

    public void Acknowledge(Write write)
    {
        lock (_writes) write.Acknowledge(unixMs(), _writes.Count);
    }

    /// <summary>Allows keys with a prefix, which an operation or a fault writes and checks itself. Copies must have them alike.</summary>
    public void Admit(string prefix)
    {
        lock (_writes) _admitted = [.. _admitted, prefix];
    }

    /// <summary>Lets some keys lose the writes that were under way between two times.</summary>
    public void Forgive(HashSet<Key> keys, long fromMs, long untilMs)
    {
        foreach (Effect effect in Effects)
            effect.IsForgiven |= effect.Write.AcknowledgedMs >= fromMs && effect.Write.BeganMs <= untilMs && keys.Contains(effect.Key);
    }

    /// <summary>A write in doubt that the source has shown must last from now on. Returns whether there was one.</summary>
    public bool Confirm(Contents source)
    {
        Write[] found = Array.FindAll(Writes, write => write.Outcome == WriteOutcome.InDoubt
            && write.Effects.Exists(effect => !effect.IsForgiven && source.Shows(effect)));
        Array.ForEach(found, Acknowledge);
        return found.Length > 0;
    }

    /// <summary>The acknowledged writes whose element is absent, although nobody has removed it.</summary>
    public Write[] MissingIn(Contents contents) =>
    [
        .. Effects.GroupBy(static effect => (effect.Key, effect.Cell)).Where(static cell => cell.Count() == 1)
            .Select(static cell => cell.First())
            .Where(effect => effect.Cell == effect.Write.Name && effect.Write.IsOwed && !contents.Shows(effect))
            .Select(static effect => effect.Write).Distinct(),
    ];

    /// <summary>Says what is wrong with the data of a time, or of the present; null if nothing is.</summary>
    public string? Judge(Contents contents, long untilMs = long.MaxValue) =>
        Judge(contents, write => write.AcknowledgedMs < untilMs - ClockErrorMs, untilMs);

    /// <summary>The same for data that needs only some of the acknowledged writes.</summary>
    public string? Judge(Contents contents, Func<Write, bool> isNeeded, long untilMs = long.MaxValue)
    {
        if (contents.OtherKeys.Find(name => !_admitted.Any(name.StartsWith)) is { } unknown)
            return $"has the key {unknown}, which nobody has written";
        return new Judgment(Writes, contents, isNeeded, write => write.BeganMs - ClockErrorMs > untilMs).Objections().FirstOrDefault();
    }
}

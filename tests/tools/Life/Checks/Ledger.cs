using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A command or a transaction that adds its name to some keys.</summary>
internal sealed class Write(string name, Key[] keys)
{
    public string Name => name;

    public Key[] Keys => keys;

    public long BeganMs { get; } = Ambient.UnixMs;

    public long AcknowledgedMs { get; set; } = long.MaxValue;

    /// <summary>Whether the operator has confirmed that it, or a part of it, may be lost.</summary>
    public bool IsGivenUp { get; set; }

    public bool IsOwed => AcknowledgedMs != long.MaxValue && !IsGivenUp;

    public IEnumerable<string> Parts => keys.Select(key => $"{name} in {key.Name}");

    public override string ToString() => $"{name} to {string.Join(" and ", keys.Select(static key => key.Name))}";
}

/// <summary>All writes of a life.</summary>
internal sealed class Ledger
{
    public const int SkewedClockErrorMs = 1100;

    private readonly List<Write> _writes = [];

    /// <summary>How far a stamp can be from the operator's clock.</summary>
    public long ClockErrorMs { get; set; } = 100;

    public Write[] Writes
    {
        get
        {
            lock (_writes) return [.. _writes];
        }
    }

    public Key[] Keys => [.. Writes.SelectMany(static write => write.Keys).Distinct()];

    public Write Begin(Key[] keys)
    {
        lock (_writes)
        {
            _writes.Add(new Write($"w{_writes.Count}", keys));
            return _writes[^1];
        }
    }

    /// <summary>A confirmed loss covers no earlier episode: its writes were seen in the backup and on the standby.</summary>
    public void GiveUp(Episode episode)
    {
        foreach (Write write in Writes) write.IsGivenUp |= write.Keys[0].Episode == episode.Number;
    }

    /// <summary>Says what is wrong with the data of a time, or of the present; null if nothing is.</summary>
    public string? Judge(Contents contents, long untilMs = long.MaxValue) =>
        Judge(contents, write => write.AcknowledgedMs + ClockErrorMs < untilMs, untilMs);

    /// <summary>The same for data that needs only some of the writes.</summary>
    public string? Judge(Contents contents, Func<Write, bool> isNeeded, long untilMs = long.MaxValue)
    {
        HashSet<string> parts = [];
        if (contents.Parts.Find(part => !parts.Add(part)) is { } doubled) return $"has {doubled} twice";
        foreach (Write write in Writes)
        {
            int count = write.Parts.Count(parts.Remove);
            if (count == 0 && write.IsOwed && isNeeded(write)) return $"lacks the acknowledged {write}";
            if (count > 0 && count < write.Keys.Length && !write.IsGivenUp) return $"has a part of the transaction {write}";
            if (count > 0 && write.BeganMs - ClockErrorMs > untilMs) return $"has the later {write}";
        }

        return parts.Count > 0 ? $"has {parts.First()}, which nobody has written" : null;
    }
}

using System.Collections.Generic;
using Hexad.Histories;

namespace Hexad.Traffic.Changes;

/// <summary>A command, transaction or script that adds its id to some keys.</summary>
/// <param name="id">No other write has it.</param>
/// <param name="keys">Lists, which keep all ids; or counters, which keep the last one and the number of all.</param>
/// <param name="sentUs">When it was sent.</param>
public sealed class Write(string id, string[] keys, long sentUs)
{
    public string Id => id;

    public IReadOnlyList<string> Keys => keys;

    public long SentUs => sentUs;

    public Outcome Outcome { get; internal set; } = Outcome.Unknown;

    public long AcknowledgedUs { get; internal set; } = long.MaxValue;

    /// <summary>The server that has replied, or null.</summary>
    public string? Server { get; internal set; }

    /// <summary>By its reply: the number of writes that each of its keys has had, with this one.</summary>
    internal long[] Counts { get; set; } = [];

    /// <summary>By its reply: the id that it has replaced in the expiring key, or nothing. Null if it has not set that.</summary>
    internal string? Replaced { get; set; }

    /// <summary>By its reply: what its lists had before it. Only an audit reads that.</summary>
    internal string[][] Before { get; set; } = [];

    public override string ToString() => $"{id} (sent at {sentUs / 1000} ms, " +
        (Outcome == Outcome.Acknowledged ? $"acknowledged by {Server} at {AcknowledgedUs / 1000} ms)" : $"{Outcome})");
}

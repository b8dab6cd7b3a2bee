using System;
using System.Globalization;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The lines of INFO whose course the history keeps.</summary>
internal sealed class Gauges : InfoText
{
    private long _offset;
    private long _acknowledged = long.MaxValue;

    public long UsedBytes { get; private set; }

    public long MaxBytes { get; private set; }

    /// <summary>The bytes of the stream that the slowest replica has not acknowledged; -1 without a replica that follows it.</summary>
    public long LagBytes => _acknowledged == long.MaxValue ? -1 : Math.Max(0, _offset - _acknowledged);

    /// <summary>The age of the oldest write whose reply waits; -1 outside of a durable shard.</summary>
    public long CommitLagMs { get; private set; } = -1;

    public static Gauges Of(IInfoSections info)
    {
        var gauges = new Gauges();
        foreach (string section in (ReadOnlySpan<string>)["memory", "replication", "durability"]) info.Write(gauges, section);
        return gauges;
    }

    /// <inheritdoc/>
    public override void Section(string title)
    {
    }

    /// <inheritdoc/>
    public override void Line(string name, string value)
    {
        const string Online = ",state=online,offset=";
        if (name == "used_memory") UsedBytes = Number(value);
        else if (name == "maxmemory") MaxBytes = Number(value);
        else if (name == "master_repl_offset") _offset = Number(value);
        else if (name == "durability_commit_lag_ms") CommitLagMs = Number(value);
        else if (name.StartsWith("slave", StringComparison.Ordinal)
            && value.LastIndexOf(Online, StringComparison.Ordinal) is >= 0 and int at)
            _acknowledged = Math.Min(_acknowledged, Number(value[(at + Online.Length)..].Split(',')[0]));
    }

    // maxmemory may be larger than the largest long.
    private static long Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : long.MaxValue;
}

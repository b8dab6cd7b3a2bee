using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;

namespace Hexad.Serving;

/// <summary>How long something took, in the second in which it was longest.</summary>
public readonly record struct LatencySample(long UnixSeconds, long Milliseconds);

/// <summary>The samples of one kind of event.</summary>
public sealed class LatencySeries
{
    /// <summary>The samples, the oldest first.</summary>
    public List<LatencySample> Samples { get; } = [];

    /// <summary>The longest since the last reset.</summary>
    public long MaxMs { get; internal set; }
}

/// <summary>
/// Events that took at least <c>latency-monitor-threshold</c> milliseconds (LATENCY): of each kind the last 160 seconds
/// that had any, with the longest of each, and the longest of all.
/// </summary>
public sealed class LatencyMonitor(NodeState node)
{
    private const int MaxSamples = 160;
    private const int GraphWidth = 80;
    private const int GraphRows = 4;
    private readonly SortedDictionary<string, LatencySeries> _series = new(StringComparer.Ordinal);

    /// <summary>Whether anything is kept at all.</summary>
    public bool IsOn => node.Options.LatencyMonitorThresholdMs > 0;

    /// <summary>All kinds that were seen, by name.</summary>
    public IReadOnlyDictionary<string, LatencySeries> All => _series;

    /// <summary>Records an event if its duration reaches the threshold.</summary>
    public void Add(string name, long nanoseconds)
    {
        long milliseconds = nanoseconds / 1_000_000;
        if (!IsOn || milliseconds < node.Options.LatencyMonitorThresholdMs) return;
        if (!_series.TryGetValue(name, out LatencySeries? series)) _series.Add(name, series = new LatencySeries());
        series.MaxMs = Math.Max(series.MaxMs, milliseconds);
        long second = node.Now.Wall.Value / 1000;
        List<LatencySample> samples = series.Samples;
        if (samples.Count > 0 && samples[^1].UnixSeconds == second)
        {
            samples[^1] = new LatencySample(second, Math.Max(samples[^1].Milliseconds, milliseconds));
            return;
        }

        if (samples.Count == MaxSamples) samples.RemoveAt(0);
        samples.Add(new LatencySample(second, milliseconds));
    }

    /// <summary>The samples of one kind, or null.</summary>
    public LatencySeries? Find(string name) => _series.GetValueOrDefault(name);

    /// <summary>Forgets one kind; false when there is nothing to forget.</summary>
    public bool Reset(string name) => _series.Remove(name);

    /// <summary>Forgets everything; how many kinds there were.</summary>
    public int Reset()
    {
        int count = _series.Count;
        _series.Clear();
        return count;
    }

    /// <summary>A drawing of one kind's samples: a column each, as high as it was long, its age below from top to bottom.</summary>
    public string Graph(string name, LatencySeries series)
    {
        long low = long.MaxValue, high = 0;
        foreach (LatencySample sample in series.Samples)
        {
            low = Math.Min(low, sample.Milliseconds);
            high = Math.Max(high, sample.Milliseconds);
        }

        List<LatencySample> shown = series.Samples[Math.Max(0, series.Samples.Count - GraphWidth)..];
        var text = new StringBuilder(string.Create(CultureInfo.InvariantCulture,
            $"{name} - high {high} ms, low {low} ms (all time high {series.MaxMs} ms)\n"));
        text.Append('-', GraphWidth).Append('\n');
        for (int row = GraphRows; row >= 1; row--)
        {
            foreach (LatencySample sample in shown)
            {
                // Half a row is drawn as half a sign.
                double height = high == low ? 1 : 0.5 + (GraphRows - 0.5) * (sample.Milliseconds - low) / (high - low);
                text.Append(height >= row ? '#' : height >= row - 0.5 ? '_' : ' ');
            }

            text.Append('\n');
        }

        return Ages(text.Append('\n'), shown).ToString();
    }

    /// <summary>LATENCY DOCTOR: what the samples mean.</summary>
    // As Redis: each text begins with "Dave, " or "I'm sorry, Dave". Client libraries' tests look for that.
    public string Diagnosis()
    {
        if (!IsOn)
            return "I'm sorry, Dave: the latency monitor is off. To record all events that take at least a number of milliseconds, run " +
                "CONFIG SET latency-monitor-threshold <milliseconds>.";
        if (_series.Count == 0)
            return "Dave, no latency problems found: no event has reached latency-monitor-threshold since the monitor was turned on or " +
                "reset.";
        var text = new StringBuilder("Dave, these events have reached latency-monitor-threshold:\n\n");
        int index = 0;
        foreach ((string name, LatencySeries series) in _series)
        {
            long sum = 0;
            foreach (LatencySample sample in series.Samples) sum += sample.Milliseconds;
            int count = series.Samples.Count;
            double seconds = series.Samples[^1].UnixSeconds - series.Samples[0].UnixSeconds;
            string spikes = count == 1 ? $"1 spike of {sum} ms" : string.Create(CultureInfo.InvariantCulture,
                $"{count} spikes, {sum / count} ms on average, one every {seconds / (count - 1):F1} seconds");
            text.Append(CultureInfo.InvariantCulture,
                $"{++index}. {name}: {spikes}; the longest ever took {series.MaxMs} ms.\n   {Advice(name)}\n");
        }

        return text.ToString();
    }

    private StringBuilder Ages(StringBuilder text, List<LatencySample> shown)
    {
        long now = node.Now.Wall.Value / 1000;
        string[] ages = new string[shown.Count];
        int longest = 0;
        for (int i = 0; i < ages.Length; i++)
        {
            long age = Math.Max(0, now - shown[i].UnixSeconds);
            ages[i] = age < 60 ? $"{age}s" : age < 3600 ? $"{age / 60}m" : age < 86400 ? $"{age / 3600}h" : $"{age / 86400}d";
            longest = Math.Max(longest, ages[i].Length);
        }

        for (int row = 0; row < longest; row++)
        {
            foreach (string age in ages) text.Append(row < age.Length ? age[row] : ' ');
            text.Append('\n');
        }

        return text;
    }

    private string Advice(string name) => name switch
    {
        "command" => "Some commands are slow. " + (IsInSlowLog ? "Find them with SLOWLOG GET" : "To find them with SLOWLOG GET, run " +
            $"CONFIG SET slowlog-log-slower-than {node.Options.LatencyMonitorThresholdMs * 1000}") +
            ", and avoid commands that process many elements at once.",
        "fast-command" => "Even simple commands are slow. Check whether the machine is short of CPU time or swaps memory.",
        "expire-cycle" => "Many keys expire at the same time. Vary their time to live, or lower active-expire-effort.",
        "eviction-cycle" => "Many keys are evicted at once. Raise maxmemory, or lower maxmemory-eviction-tenacity.",
        "aof-write" or "aof-fsync-always" => "The disk is slow, and clients wait for it. Use a faster one, let no other programs write " +
            "to it, or set appendfsync to everysec if you can lose the writes of a second.",
        _ => "Background tasks are slow. Lower active-defrag-cycle-max, or give the node more CPU time.",
    };
    // Whether the slow log records the commands that reach the threshold of this monitor.
    private bool IsInSlowLog =>
        node.Options is { SlowlogMaxEntries: > 0, SlowlogLogSlowerThanUs: >= 0 and var slowUs } options
        && slowUs <= options.LatencyMonitorThresholdMs * 1000;
}

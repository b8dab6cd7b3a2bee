// The figures of the last hour, for the charts of the dashboard: a sample every five seconds, in a ring of 720. It takes 85 KB, and exists
// only while metrics-port is set.
//
// Samples end at multiples of five seconds of the wall clock, so that the page can add up those of different nodes.
using System;
using System.Text.Json;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>What this node has done in the last hour.</summary>
internal sealed class NodeHistory(NodeState node, ServingModule serving, Func<IInfoSections> info)
{
    private const int StepMs = 5_000;
    private const int HourMs = 3_600_000;
    private const int Capacity = HourMs / StepMs;

    // A rate of a shorter time would jump about.
    private const int MinSampleMs = 900;

    private static readonly MonotonicMs never = new(long.MaxValue);

    private Sample[] _ring = [];
    private long _count;
    private CallTotals? _before;

    /// <summary>When the current sample ends.</summary>
    public MonotonicMs NextWake { get; private set; } = never;

    public bool IsKept => _before is not null;

    private long MsUntilStep => StepMs - (node.Now.Wall.Value % StepMs);

    public void Tick()
    {
        if (node.Options.MetricsPort == 0)
        {
            if (_before is not null) (_ring, _count, _before, NextWake) = ([], 0, null, never);
            return;
        }

        if (_before is null) (_ring, _before) = (new Sample[Capacity], new CallTotals(node, serving));
        else if (node.Now.Monotonic < NextWake) return;
        else if (node.Now.Monotonic - _before.At >= MinSampleMs)
        {
            var now = new CallTotals(node, serving);
            // The two clocks differ by fractions of a millisecond, so the nearest multiple counts.
            _ring[_count++ % Capacity] = Measure(_before, now, (node.Now.Wall.Value + (StepMs / 2)) / StepMs * StepMs);
            _before = now;
        }

        NextWake = node.Now.Monotonic + MsUntilStep;
    }

    /// <summary>All samples.</summary>
    public ReportAnswer Answer() => new(NodeReport.Write(json => Write(json, Capacity)));

    /// <summary>Writes the latest samples, and then the current one as far as it is. Nothing if no history is kept.</summary>
    public void Write(Utf8JsonWriter json, int count)
    {
        if (_before is null) return;
        json.WriteStartArray("history");
        for (long i = Math.Max(0, _count - count); i < _count; i++)
        {
            if (_ring[i % Capacity] is var sample && node.Now.Wall.Value - sample.EndsAtMs < HourMs) sample.Write(json);
        }

        if (node.Now.Monotonic - _before.At >= MinSampleMs)
            Measure(_before, new CallTotals(node, serving), node.Now.Wall.Value + MsUntilStep).Write(json);
        json.WriteEndArray();
    }

    private Sample Measure(CallTotals before, CallTotals now, long endsAtMs)
    {
        int earlier = ReferenceEquals(before.Source, now.Source) ? -1 : 0;
        Gauges gauges = Gauges.Of(info());
        return new Sample(
            endsAtMs, now.At - before.At, now.Commands + (earlier * before.Commands),
            Between(before.Latencies, now.Latencies),
            now.Hits + (earlier * before.Hits), now.Misses + (earlier * before.Misses),
            gauges.UsedBytes, gauges.MaxBytes, gauges.LagBytes, gauges.CommitLagMs,
            Between(before.ReadsUs, now.ReadsUs), Between(before.WritesUs, now.WritesUs));

        Percentiles Between(LatencyHistogram first, LatencyHistogram last)
        {
            var added = new LatencyHistogram();
            added.Add(last, times: 1);
            added.Add(first, earlier);
            return added.Count > 0 ? new Percentiles(added.Percentile(50), added.Percentile(99)) : new Percentiles(-1, -1);
        }
    }

    private readonly record struct Percentiles(long Median, long Tail);

    // The page reads the numbers in this order. -1 means that there is none.
    private readonly record struct Sample(
        long EndsAtMs, long DurationMs, long Commands, Percentiles ExecutionNs, long Hits, long Misses, long UsedBytes, long MaxBytes,
        long LagBytes, long CommitLagMs, Percentiles ReadUs, Percentiles WriteUs)
    {
        public void Write(Utf8JsonWriter json)
        {
            json.WriteStartArray();
            ReadOnlySpan<long> numbers =
            [
                EndsAtMs, DurationMs, Commands, ExecutionNs.Median, ExecutionNs.Tail, Hits, Misses, UsedBytes, MaxBytes, LagBytes,
                CommitLagMs, ReadUs.Median, ReadUs.Tail, WriteUs.Median, WriteUs.Tail,
            ];
            foreach (long number in numbers) json.WriteNumberValue(number);
            json.WriteEndArray();
        }
    }
}

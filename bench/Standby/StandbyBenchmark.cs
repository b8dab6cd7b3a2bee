using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Standby;

/// <summary>A source of three shards and a standby of two, each with one replica, behind load balancers with a long line.</summary>
internal sealed class StandbyBenchmark : IDisposable
{
    private const int LookEveryMs = 20, LongestLagMs = 1000, LongestPauseMs = 2000, LeastCatchUpMs = 30_000;
    private const string Line = "--round-trip 80   milliseconds between the regions";
    private const string Load = "--rate 20000      SETs of 100 bytes a second";
    private readonly Region _source, _standby;

    private StandbyBenchmark(GivenOptions options)
    {
        string program = options.Server("server")[0];
        (_source, _standby) = (new Region(program, shards: 3, replicas: 1), new Region(program, shards: 2, replicas: 1));
        _source.Balancer.RoundTripMs = _standby.Balancer.RoundTripMs = options.Number("round-trip", 80, least: 0);
        _source.Succeed("changes", _source.Address, "on", "--cluster-max-size", "10gb");
        _standby.Succeed("standby", _standby.Address, _source.Balancer.Address);
    }

    public static Subcommand Lag { get; } = new("standby lag", "how far a standby is behind, and how it catches up after an outage",
        $"{Line}\n{Load}\n--seconds 30      of steady load\n--outage 20       seconds for which the line is then cut",
        static options => Run(options, run => run.MeasureLag(options)));

    public static Subcommand Switch { get; } = new("standby switch", "for how long writes pause in planned switches, which must lose none",
        $"{Line}\n--switches 20     there and back", static options => Run(options, run => run.MeasureSwitches(options)));

    public static Subcommand Stall { get; } = new("standby stall", "the writes of a source whose standby follows, hangs or is full",
        $"{Line}\n{Load}\n--seconds 10      in each state", static options => Run(options, run => run.MeasureStalls(options)));

    public void Dispose()
    {
        _source.Dispose();
        _standby.Dispose();
    }

    private static bool Run(GivenOptions options, Func<StandbyBenchmark, bool> measure)
    {
        using var run = new StandbyBenchmark(options);
        return measure(run);
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private static double Percentile(List<double> values, int percent) => values.Order().ElementAt((values.Count - 1) * percent / 100);

    private static double CpuSeconds(Region region) => region.Nodes.Select(static node => node.Ask("INFO", "cpu")).Sum(static info =>
        CNumber.Real(ServerProcess.FieldOf(info, "used_cpu_user")) + CNumber.Real(ServerProcess.FieldOf(info, "used_cpu_sys")));

    // What a promotion would lose if the source died now. This machine has the clock of both sides.
    private static double LagMs(Connection standby)
    {
        Reply status = standby.Call("CLUSTER", "STANDBY", "STATUS");
        // A failover in the standby leaves the lag unknown for a while.
        if (status.IsError && status.Text.Split(' ')[0] is "LOADING" or "TRYAGAIN" or "CLUSTERDOWN") return double.PositiveInfinity;
        Reply stamp = status.Find("stamp") ?? throw new InvalidOperationException(status.Text);
        return DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - stamp.Integer;
    }

    private long CopiedSlots() =>
        _standby.Nodes.Sum(static node => CNumber.Integer(node.Field("standby_total_copied_slots", "INFO", "standby")));

    // It has to catch up in half the time of the outage, without a copy.
    private bool MeasureLag(GivenOptions options)
    {
        int rate = options.Number("rate", 20_000, least: 1), seconds = options.Number("seconds", 30, least: 1);
        int outage = options.Number("outage", 20, least: 0);
        using var standby = Connection.Open(_standby.Nodes[0].Endpoint);
        var load = new PacedWrites(_source, rate);
        List<double> lags = [];
        long bytes = _source.Balancer.ReturnedBytes;
        (long writes, _) = load.During(() =>
        {
            for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < seconds; Thread.Sleep(LookEveryMs))
                lags.Add(LagMs(standby));
        });
        Print($"{writes / seconds} writes a second, {(_source.Balancer.ReturnedBytes - bytes) / writes} bytes each on the line");
        Print($"lag: median {Percentile(lags, 50)} ms, 99% {Percentile(lags, 99)} ms, longest {lags.Max()} ms, of {lags.Count} samples");
        bool hasCaughtUp = true;
        if (outage > 0)
        {
            var watch = Stopwatch.StartNew();
            (long later, _) = load.During(() =>
            {
                long copied = CopiedSlots();
                _source.Balancer.IsCut = true;
                Thread.Sleep(TimeSpan.FromSeconds(outage));
                _source.Balancer.IsCut = false;
                double tookMs = Patience.Until(() => LagMs(standby) < LongestLagMs, "it has caught up", Patience.UsualMs + (outage * 5000));
                Print($"after an outage of {outage} s, the lag is below a second in {tookMs / 1000:F1} s");
                Print($"{CopiedSlots() - copied} slots were copied again");
                hasCaughtUp = tookMs <= Math.Max(LeastCatchUpMs, outage * 500) && CopiedSlots() == copied;
            });
            Print($"{later / watch.Elapsed.TotalSeconds:F0} writes a second meanwhile");
        }

        return hasCaughtUp && Percentile(lags, 99) < LongestLagMs && writes > 0.95 * rate * seconds;
    }

    // Clients and tool are close to both sides, so the pause has no part that depends on where they are.
    private bool MeasureSwitches(GivenOptions options)
    {
        (Region from, Region to) = (_source, _standby);
        using var bank = new Bank(clients: 8, from.PrimaryPorts[0], to.PrimaryPorts[0]);
        int switches = options.Number("switches", 20, least: 1);
        for (int i = 0; i < switches; i++, (from, to) = (to, from))
        {
            bank.AwaitTransfers(from.PrimaryPorts[0], 200);
            from.Succeed("switch", from.Address, to.Address, "--cluster-via", to.Balancer.Address);
        }

        bank.AwaitTransfers(from.PrimaryPorts[0], 200);
        bank.Dispose();
        HashSet<int> kept = bank.Audit(from.PrimaryPorts[0]);
        int lost = bank.Acknowledged.Count(each => !kept.Contains(each.Number));
        (int Number, long UnixMs, int Port)[] replies = [.. bank.Acknowledged];
        List<double> pauses = [.. replies.Zip(replies.Skip(1)).Where(static pair => pair.First.Port != pair.Second.Port)
            .Select(static pair => (double)(pair.Second.UnixMs - pair.First.UnixMs)).OrderDescending().Take(switches)];
        Print($"{switches} switches, {replies.Length} transfers across shards, {lost} lost");
        Print($"from the last reply of one side to the first of the other: median {Percentile(pauses, 50)} ms, longest {pauses.Max()} ms");
        return lost == 0 && pauses.Max() < LongestPauseMs;
    }

    private bool MeasureStalls(GivenOptions options)
    {
        int rate = options.Number("rate", 20_000, least: 1), seconds = options.Number("seconds", 10, least: 1);
        var load = new PacedWrites(_source, rate);
        bool keepsRate = Measure("follows");
        _standby.Succeed("call", _standby.Address, "CONFIG", "SET", "maxmemory", "1");
        keepsRate &= Measure("is full");
        string said = _standby.Tool("lag", _standby.Address).Output;
        foreach (ServerProcess node in _standby.Nodes) node.Freeze();
        keepsRate &= Measure("hangs");
        Console.Write($"\nWhile it is full:\n{said}\nWhile it hangs:\n{_source.Tool("lag", _source.Address).Output}");
        return keepsRate && said.Contains("no memory left", StringComparison.Ordinal);

        bool Measure(string state)
        {
            double cpu = CpuSeconds(_source);
            (long writes, List<double> batchMs) = load.During(() => Thread.Sleep(TimeSpan.FromSeconds(seconds)));
            double cpuUs = (CpuSeconds(_source) - cpu) * 1e6 / writes;
            (double median, double slow) = (Percentile(batchMs, 50), Percentile(batchMs, 99));
            Print($"{state,-8} {writes / seconds}/s, reply in {median:F1} ms, 99% in {slow:F1} ms, {cpuUs:F1} us of CPU a write");
            return writes > 0.95 * rate * seconds;
        }
    }
}

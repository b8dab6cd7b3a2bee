// Time series with compaction rules, through all faults and slot moves. Checked:
//
//   at any time   the closed buckets of each destination, and its open one, equal an aggregation of its source
//                 no query by labels has a series twice
//   at rest       each query had all series that were acknowledged before it, unless a fault may have lost writes
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Load;

/// <summary>Sources in many slots, each with three destinations, which get new, late and repeated samples, and lose some.</summary>
public sealed class SeriesLoad : ISideLoad
{
    private const int SourceCount = 24, MaxOpenQueries = 4;

    // Values are integers, so the results are exact.
    private static readonly (string Name, long Duration, Func<IEnumerable<double>, double> Reduce)[] Rules =
        [("sum", 10, Enumerable.Sum), ("max", 70, Enumerable.Max), ("avg", 1000, Enumerable.Average)];

    private static readonly string CreateScript = "if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end "
        + "redis.call('TS.CREATE', KEYS[1], 'DUPLICATE_POLICY', 'SUM', 'LABELS', 'role', 'source') "
        + string.Concat(Rules.Select(static (rule, i) => $"redis.call('TS.CREATE', KEYS[{i + 2}]) "
            + $"redis.call('TS.CREATERULE', KEYS[1], KEYS[{i + 2}], 'AGGREGATION', '{rule.Name}', {rule.Duration}) ")) + "return 1";

    private const string ReadScript = """
        if redis.call('EXISTS', unpack(KEYS)) == 0 then return 0 end
        local all = {}
        for i, key in ipairs(KEYS) do
          local rows = redis.call('EXISTS', key) == 1 and redis.call('TS.RANGE', key, '-', '+', 'LATEST') or {}
          for j, row in ipairs(rows) do rows[j] = row[1] .. '=' .. row[2].ok end
          all[i] = table.concat(rows, ',')
        end
        return table.concat(all, ';')
        """;

    private readonly VirtualCluster _cluster;
    private readonly long[] _newest = new long[SourceCount];
    private readonly HashSet<int> _created = [];
    private readonly List<(long AtUs, string Text)> _misses = [];
    private long _restUs;
    private int _openQueries;

    public SeriesLoad(VirtualCluster cluster)
    {
        (_cluster, _restUs) = (cluster, cluster.World.NowUs);
        cluster.Every(20_000, () => Write(AnySource()));
        cluster.Every(100_000, Query);
        cluster.Every(400_000, () => Compare(AnySource()));
        for (int source = 0; source < SourceCount; source++) Write(source);
    }

    public async Task Audit()
    {
        int open = SourceCount;
        for (int source = 0; source < SourceCount; source++) Compare(source, () => open--);
        // The reads are scripts, which one primary runs in turn. A schedule can make each of them long, so the bound is for each.
        for (int before = int.MaxValue; open < before;)
        {
            before = open;
            if (await _cluster.World.Timeline.Until(() => open == 0, _cluster.AuditBoundUs, VirtualCluster.LookEveryUs)) break;
        }

        if (open > 0) _cluster.Verdict.Violated($"{open} reads of time series get no reply");
        long lapseUs = _cluster.Inspector.Rulings.FirstLapseUs(_restUs);
        foreach ((_, string text) in _misses.Where(miss => miss.AtUs < lapseUs).Take(1)) _cluster.Verdict.Violated(text, "SeriesMissed");
        if (lapseUs != long.MaxValue) _created.Clear();
        _misses.Clear();
        _restUs = _cluster.World.NowUs;
    }

    private static string KeyOf(int source) => $"{{series{source}}}";

    private static int SlotOf(int source) => SlotIndex.Of(Encoding.ASCII.GetBytes(KeyOf(source))).Value;

    private static string[] Script(string body, int source) =>
        ["EVAL", body, $"{1 + Rules.Length}", KeyOf(source), .. Rules.Select(rule => KeyOf(source) + rule.Name)];

    private static (long Time, double Value)[] SamplesIn(string text) =>
        [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static row => row.Split('=')).Select(static row =>
            (long.Parse(row[0], CultureInfo.InvariantCulture), double.Parse(row[1], CultureInfo.InvariantCulture)))];

    private int Below(int limit) => _cluster.World.ChanceOfClients.Below(limit);

    // Half of the time, one whose slot is moving.
    private int AnySource()
    {
        int[] moving = _cluster.Load.Workload.HotSlots is var (first, last) && Below(2) == 0
            ? [.. Enumerable.Range(0, SourceCount).Where(source => SlotOf(source) >= first && SlotOf(source) <= last)]
            : [];
        return moving.Length > 0 ? moving[Below(moving.Length)] : Below(SourceCount);
    }

    // A reply from before the last rest says nothing: a fault of that time may have undone it.
    private void Send(NodeSeat? seat, string[] call, Action<Reply?> heard)
    {
        long sentUs = _cluster.World.NowUs;
        if (seat is null) heard(null);
        else _cluster.Operator.Send(seat.Address, reply => heard(sentUs < _restUs ? null : reply), call);
    }

    private void Write(int source)
    {
        (string key, NodeSeat? owner) = (KeyOf(source), _cluster.Server(SlotOf(source)));
        long past = Math.Max(0, _newest[source] - Below(Below(2) == 0 ? 30 : 2000));
        bool creates = !_created.Contains(source);
        string[] call = creates ? Script(CreateScript, source) : Below(10) switch
        {
            0 => ["TS.DEL", key, $"{past}", $"{past + Below(40)}"],
            1 => ["TS.MADD", key, $"{past}", $"{Below(100)}"],
            _ => ["TS.MADD",
                .. Enumerable.Range(0, 1 + Below(12)).SelectMany(_ => new[] { key, $"{_newest[source] += 3}", $"{Below(100)}" })],
        };
        Send(owner, call, reply =>
        {
            if (creates && reply is { Sign: ':' }) _created.Add(source);
        });
    }

    private void Compare(int source, Action? ended = null) => Send(_cluster.Server(SlotOf(source)), Script(ReadScript, source), reply =>
    {
        ended?.Invoke();
        if (reply is not { Sign: '$', Text: var text }) return;
        (long Time, double Value)[][] all = Array.ConvertAll(text.Split(';'), SamplesIn);
        foreach ((int index, var rule) in Rules.Index())
        {
            (long, double)[] expected =
                [.. all[0].GroupBy(sample => sample.Time - sample.Time % rule.Duration, static sample => sample.Value)
                .Select(bucket => (bucket.Key, rule.Reduce(bucket)))], found = all[1 + index];
            if (expected.Length > 1) _cluster.World.Counters.Count(Counter.DestinationsCompared);
            if (expected.SequenceEqual(found)) continue;
            _cluster.Verdict.Violated($"{KeyOf(source)}{rule.Name} lacks {string.Join(' ', expected.Except(found).Take(3))} and has "
                + string.Join(' ', found.Except(expected).Take(3)), "Compacted");
        }
    });

    private void Query()
    {
        // The replica of a single shard searches its own data, which may be behind.
        NodeSeat seat = _cluster.Seats[Below(_cluster.Seats.Count)];
        if (_openQueries == MaxOpenQueries || seat.View is null) return;
        string[] expected = ((Node)seat.Occupant!.Node).State.Options.IsSharded ? [.. _created.Select(KeyOf)] : [];
        _openQueries++;
        const string Grouped = "TS.MRANGE - + COUNT 2 WITHLABELS FILTER role=source GROUPBY role REDUCE max";
        Send(seat, (Below(2) == 0 ? "TS.QUERYINDEX role=source" : Grouped).Split(' '), reply =>
        {
            _openQueries--;
            if (reply is not { Sign: '*', Text: var text }) return;
            _cluster.World.Counters.Count(Counter.SeriesQueriesAnswered);
            string[] keys = [.. text.Split(' ', ',').Where(static word => word.StartsWith('{'))];
            if (keys.Distinct().Count() < keys.Length) _cluster.Verdict.Violated($"A query at {seat} has a series twice: {text}");
            if (expected.Except(keys).FirstOrDefault() is { } missing)
                _misses.Add((_cluster.World.NowUs, $"A query at {seat} lacks {missing}"));
        });
    }
}

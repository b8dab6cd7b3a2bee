// A reader of the stream of changes, which resumes at any node and with any COUNT, while clocks are up to five seconds apart.
//
//   always: positions grow, and at each progress entry, keys that transactions and scripts write together have had equally many changes
//   at rest: the reader's pushes are the end of each list, in order, with each that was acknowledged since it began; and it knows whether
//            a key exists that expires under locks
//
// After CHANGESLOST it begins anew. A schedule that is not durable gets no reader.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Load;

/// <summary>The log of changes, through all faults.</summary>
public sealed partial class ChangeLoad : ISideLoad
{
    public const string Name = "changes";

    private const int MaxOpenWrites = 4;
    private const string Expiring = "change:expiring";
    private const string Script = "for _, key in ipairs(KEYS) do redis.call('SET', key, ARGV[1]) end";

    private static readonly string[] Lists = [.. Enumerable.Range(0, 6).Select(static number => $"change:list:{number}")];
    private static readonly string[] Together = ["change:a", "change:b", "change:c"];

    private readonly VirtualCluster _cluster;
    private Reader? _reader;
    private string _lastReply = "";
    private long _era = 1, _nudgeAtUs;
    private int _lastId, _openWrites, _losses;
    private bool _isReading, _isAuditing;

    public ChangeLoad(VirtualCluster cluster)
    {
        _cluster = cluster;
        if (!cluster.Plan.IsDurable) return;
        foreach (Machine machine in World.Machines.Take(cluster.Plan.Machines)) cluster.StepWallClock(machine, Below(3) * 2_500_000L);
        cluster.Every(500_000, SwitchOn);
        cluster.Every(40_000, Write);
        cluster.Every(60_000, Read);
    }

    private World World => _cluster.World;

    public async Task Audit()
    {
        if (!_cluster.Plan.IsDurable) return;
        _isAuditing = true;
        await World.Timeline.Until(() => _openWrites == 0, _cluster.AuditBoundUs, VirtualCluster.LookEveryUs);
        Dictionary<string, string> lists = [];
        foreach (string key in Lists) lists[key] = await Ask("LRANGE", key, "0", "-1");
        await Ask("PERSIST", Expiring);
        bool exists = await Ask("EXISTS", Expiring) == "1";
        long stamp = _cluster.Seats.Where(static seat => seat.Shards?.Leading is not null)
            .Max(static seat => ((HexadOccupant)seat.Occupant).ChangeStamp);
        if (await World.Timeline.Until(() => HasPassed(stamp), _cluster.AuditBoundUs, VirtualCluster.LookEveryUs))
            Compare(_reader!, lists, exists);
        else _cluster.Verdict.Violated($"The reader of changes does not catch up: {_lastReply}", "ChangesStall");
        _isAuditing = false;
    }

    [GeneratedRegex(@" (\d+)-(\d+) event (\w+)(?: db \d+ command (\S+)(?: key (\S+))?(?: arg1 \S+ arg2 (\S+))?)?")]
    private static partial Regex Entries();

    // The reader sees that it has passed a stamp only by a later change.
    private bool HasPassed(long stamp)
    {
        if (_reader?.Position.Stamp > stamp) return true;
        if (World.NowUs < _nudgeAtUs) return false;
        _nudgeAtUs = World.NowUs + VirtualCluster.LookEveryUs;
        _cluster.Operator.Send(AnyPort(), null, "INCR", $"change:nudge:{Below(10)}");
        SwitchOn();
        Read();
        return false;
    }

    private void Compare(Reader reader, Dictionary<string, string> lists, bool exists)
    {
        foreach ((string key, string list) in lists)
        {
            List<string> read = reader.Pushes[key];
            if (!list.Split(' ').TakeLast(read.Count).SequenceEqual(read))
                Broken($"{key} is {list}, but the reader has got {string.Join(' ', read)}");
            if (reader.Acknowledged[key].Except(read).FirstOrDefault() is { } missing) Broken($"The reader lacks {missing} of {key}");
        }

        if (reader.HasExpiring == !exists) Broken($"The reader is wrong about whether {Expiring} exists");
        int count = reader.Pushes.Values.Sum(static read => read.Count);
        _cluster.Inspector.Story.Add($"the reader of changes has {count} pushes, and has begun anew {_losses} times");
    }

    private void Broken(string text) => _cluster.Verdict.Violated(text, "ChangesDiffer");

    private int Below(int bound) => World.ChanceOfClients.Below(bound);

    private Endpoint AnyPort(bool mayBeOrdinary = false)
    {
        NodeSeat seat = _cluster.Seats[Below(_cluster.Seats.Count)];
        return mayBeOrdinary && Below(2) == 0 ? seat.Address : new Endpoint(seat.Machine.Address, seat.PrimaryPort);
    }

    private async Task<string> Ask(params string[] words)
    {
        for (int attempt = 0; attempt < 100; attempt++)
        {
            if (await _cluster.Operator.AskAsync(AnyPort(), words) is { Sign: not '-' } reply) return reply.Text;
            await World.Timeline.Delay(VirtualCluster.LookEveryUs);
        }

        _cluster.Verdict.Violated($"{string.Join(' ', words)} fails at rest", "Unreadable");
        return "";
    }

    // As the tool does when it is repeated, also for a shard that has lost its files.
    private void SwitchOn()
    {
        foreach (NodeSeat seat in _cluster.Seats.Where(static seat => seat.Shards?.Leading is not null))
        {
            if (((HexadOccupant)seat.Occupant).ChangeStream.Length == 0)
                _cluster.Operator.Send(seat.Address, null, "CLUSTER", "CHANGES", "ON", $"{_era}", "3600000", "1000000000");
        }
    }

    private void Write()
    {
        if (_isAuditing || _openWrites == MaxOpenWrites) return;
        (string id, string list, Reader? reader) = ($"{++_lastId}", Lists[Below(Lists.Length)], _reader);
        string[] words = Below(8) switch
        {
            0 => ["SET", Expiring, id, "PX", $"{1 + Below(60)}"],
            1 => ["MSET", .. Together.Append(Expiring).SelectMany(key => (string[])[key, id])],
            2 => ["EVAL", Script, $"{Together.Length}", .. Together, id],
            _ => ["RPUSH", list, id],
        };
        _openWrites++;
        _cluster.Operator.Send(AnyPort(), reply =>
        {
            _openWrites--;
            if (reply is { Sign: ':' } && words[0] == "RPUSH") reader?.Acknowledged[list].Add(id);
        }, words);
    }

    private void Read()
    {
        if (_isReading) return;
        _isReading = true;
        long era = _reader?.Era ?? _era;
        string[] blocks = Below(2) == 0 ? [] : ["BLOCK", "200"];
        string count = Below(4) == 0 ? $"{1 + Below(20)}" : "5000";
        string position = _reader is null ? "$" : $"{_reader.Position.Stamp}-{_reader.Position.Number}";
        _cluster.Operator.Send(AnyPort(mayBeOrdinary: true), reply =>
        {
            (_isReading, _lastReply) = (false, reply is { Sign: '*' } ? "it is slow" : reply?.Text ?? "no reply");
            if (reply is not { } answer) return;
            if (answer.IsError("CHANGESLOST")) BeginAnew(answer.Text);
            else if (answer.Sign == '*') Take(_reader ??= new Reader(era), answer.Text);
        }, ["XREAD", "COUNT", count, .. blocks, "STREAMS", $"__changes__:{era}:arguments", position]);
    }

    private void BeginAnew(string error)
    {
        if (_reader is not null) _losses++;
        _cluster.Inspector.Story.Add($"the reader of changes gets {error}");
        _era = error.Split("__changes__:") is [_, var named] ? long.Parse(named.Split(' ')[0]) : _reader?.Era ?? _era;
        _reader = null;
    }

    private void Take(Reader reader, string text)
    {
        foreach (GroupCollection entry in Entries().Matches(text).Select(static match => match.Groups))
        {
            (long, long) position = (long.Parse(entry[1].Value), long.Parse(entry[2].Value));
            (string command, string key) = (entry[4].Value, entry[5].Value);
            if (position.CompareTo(reader.Position) <= 0) Broken($"The position {position} follows {reader.Position}");
            reader.Position = position;
            if (entry[3].Value == "progress" && reader.Counts.Values.Distinct().Count() > 1)
                Broken($"The cut at {position} has a part of a transaction");
            if (command == "rpush" && reader.Pushes.TryGetValue(key, out List<string>? pushes)) pushes.Add(entry[6].Value);
            if (reader.Counts.TryGetValue(key, out int count)) reader.Counts[key] = count + 1;
            if (key == Expiring) reader.HasExpiring = command is not ("del" or "unlink");
        }
    }

    private sealed class Reader(long era)
    {
        public long Era => era;

        public (long Stamp, long Number) Position { get; set; }

        public Dictionary<string, List<string>> Pushes { get; } = Lists.ToDictionary(static key => key, static _ => new List<string>());

        /// <summary>Of the pushes that were sent after it had begun.</summary>
        public Dictionary<string, List<string>> Acknowledged { get; } =
            Lists.ToDictionary(static key => key, static _ => new List<string>());

        public Dictionary<string, int> Counts { get; } = Together.ToDictionary(static key => key, static _ => 0);

        public bool? HasExpiring { get; set; }
    }
}

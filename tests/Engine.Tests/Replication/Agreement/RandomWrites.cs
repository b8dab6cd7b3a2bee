using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.RandomCalls;
using Hexad.Scripting;
using Hexad.Serving;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>
/// The load on a primary: random calls, valid and damaged, on their own, in transactions, in scripts and from a client that blocks. Time
/// passes between them, so that keys and fields expire.
/// </summary>
internal sealed class RandomWrites
{
    public const string Tag = "{t}";

    // Each call is the number of its arguments, followed by them.
    public const string Script = "local i = 1 while ARGV[i] do redis.pcall(unpack(ARGV, i + 1, i + ARGV[i])) i = i + ARGV[i] + 1 end";

    private static readonly CommandRow[] Blocking = [.. DataCommands.All.Where(static row => (row.Flags & Flags.Blocking) != 0)];

    private readonly SeededRandom _random;
    private readonly NodeNet _net;
    private readonly NetHost _primary;
    private readonly int _otherPort;
    private readonly CallGenerator _calls;
    private readonly JsonCalls _json;
    private readonly VectorCalls _vectors;
    private readonly SketchWrites _sketches;
    private readonly RandomSeries _series;
    private readonly NetClient _client, _waiter;
    private readonly string _clientId;
    private bool _waiterIsBlocked;
    private string _libraries = "";

    /// <summary><paramref name="otherPort"/> is that of a server to which keys may migrate.</summary>
    public RandomWrites(SeededRandom random, NodeNet net, NetHost primary, int otherPort)
    {
        (_random, _net, _primary, _otherPort) = (random, net, primary, otherPort);
        (_client, _waiter) = (primary.Connect(), primary.Connect());
        _clientId = _client.Run("CLIENT ID")[1..^2];
        _json = new JsonCalls(random, Tag);
        _vectors = new VectorCalls(random, Tag);
        _sketches = new SketchWrites(random, Tag);
        _series = new RandomSeries(random, SeriesTraits.All, Tag + "series-");
        _calls = new CallGenerator(random, new CallSettings
        {
            // One or two families give long histories of single keys; hashes and streams have the most state.
            Families = random.Percent(30)
                ? DataCommands.Families
                : [random.Pick(DataCommands.Families), random.Pick(Group.Hash, Group.Stream, random.Pick(DataCommands.Families))],
            ShortExpirations = () => net.Time.Wall.Value,
            FirstStreamMs = random.Pick(1, 4_000_000_000_000),
            KeyPrefix = Tag,
        });
    }

    /// <summary>What has been sent so far.</summary>
    public List<SentCall> History { get; } = [];

    public void Step()
    {
        int kind = _random.Below(100);
        if (kind < 66) Send(Draw());
        else if (kind < 71) Transaction();
        else if (kind < 75) RunScript();
        else if (kind < 78) Block();
        else if (kind < 82) Send(NextExpiration());
        else if (kind < 83) Select();
        else if (kind < 86) Send(NextAdministration());
        else if (kind < 87) ExpireField();
        else _net.Run(1 + _random.Below(_random.Pick(5, 30, 150)));
    }

    /// <summary>Sends a call and waits for its reply. One that blocks for long is ended.</summary>
    public string Send(params string[] call)
    {
        long sentMs = _net.Time.Wall.Value;
        string reply = _client.Call(call);
        for (int waitedMs = 0; reply.Length == 0; waitedMs++)
        {
            if (waitedMs == 10) Unblock();
            if (waitedMs == 5_000) throw new TimeoutException($"There is no reply to {string.Join(' ', call)}.");
            _net.Run(1);
            reply = _client.Read();
        }

        History.Add(new SentCall(sentMs, call, reply));
        if (call is ["DUMP", _] && reply[0] == '$' && reply[1] != '-') _calls.Payloads.Add((string)ReplyTree.Parse(reply)!);
        return reply;
    }

    /// <summary>Makes a call evict the keys that have an expiration time.</summary>
    public void Evict()
    {
        Send("CONFIG", "SET", "maxmemory-policy", "volatile-random", "maxmemory", "1");
        Send(Draw());
        Send("CONFIG", "SET", "maxmemory", "0");
    }

    /// <summary>Restores the newest payload in two parts, as MIGRATE sends a large value.</summary>
    public void RestoreInParts()
    {
        const string Key = Tag + "parts";
        if (_calls.Payloads is not [.., { Length: > 10 } payload]) return;
        string version = $"{(int)payload[^10]}";
        Send("RESTORE-PART", Key, "BEGIN", "REPLACE");
        Send("RESTORE-PART", Key, "ADD", version, payload[..(payload.Length / 2)]);
        Send("RESTORE-PART", Key, "ADD", version, payload[(payload.Length / 2)..]);
        Send("RESTORE-PART", Key, "END", "100000", "REPLACE");
    }

    /// <summary>Waits until the client that blocks has its reply.</summary>
    public void Finish() => _net.RunUntil(() => !IsWaiterBlocked(), 1_000);

    public string[] Draw()
    {
        if (_random.Percent(6)) return _json.NextWrite();
        if (_random.Percent(4)) return _vectors.NextWrite();
        if (_random.Percent(8)) return _sketches.NextWrite();
        if (_random.Percent(8)) return _random.Percent(35) ? _series.NextChange() : _series.NextWrite();
        CommandRow command = _calls.NextCommand();
        string[] call = _calls.Next(command);
        return _random.Percent(5) ? _random.Damage(call, _calls.Next(command)) : call;
    }

    public string AnyKey() => _random.Pick([.. _calls.Keys, .. _json.Keys, .. _vectors.Keys, .. _sketches.Keys, .. _series.Keys]);

    public string[] NextExpiration() => ["PEXPIRE", AnyKey(), $"{1 + _random.Below(_random.Pick(30, 3000))}"];

    // The generator's own calls of this kind get rarer with each new command.
    private void ExpireField() =>
        Send("HSETEX", _random.Pick([.. _calls.Keys]), "PX", $"{1 + _random.Below(300)}", "FIELDS", "1", $"f{_random.Below(4)}", "v");

    private void Select() => Send("SELECT", $"{_random.Below(ObservedState.DatabaseCount)}");

    private void Transaction()
    {
        Send("MULTI");
        if (_random.Percent(25)) Send("CLIENT", "PAUSE", "1", "WRITE");
        for (int left = 1 + _random.Below(5); left > 0; left--)
        {
            if (_random.Percent(3)) Select();
            else if (_random.Percent(5)) RunScript();
            else Send(Draw());
        }

        Send("EXEC");
    }

    private void RunScript()
    {
        IEnumerable<string[]> calls = Enumerable.Range(0, 1 + _random.Below(4)).Select(_ => Draw());
        Send(["EVAL", Script, "1", Tag, .. calls.SelectMany(static call => call.Prepend($"{call.Length}"))]);
    }

    // The timeout of the generator, one millisecond, becomes long enough for later writes to serve the call.
    private void Block()
    {
        if (IsWaiterBlocked()) return;
        string[] call = _calls.Next(_random.Pick(Blocking));
        for (int i = 1; i < call.Length; i++) call[i] = call[i] == "0.001" ? "0.3" : call[i - 1] == "BLOCK" ? "300" : call[i];
        string reply = _waiter.Call(call);
        _waiterIsBlocked = reply.Length == 0;
        History.Add(new SentCall(_net.Time.Wall.Value, call, $"(another client, in database 0) {reply}"));
    }

    private bool IsWaiterBlocked() => _waiterIsBlocked = _waiterIsBlocked && _waiter.Read().Length == 0;

    private void Unblock()
    {
        NetClient other = _primary.Connect();
        other.Run($"CLIENT UNBLOCK {_clientId}");
        other.Leave();
    }

    // The writes that the generator does not draw.
    public string[] NextAdministration()
    {
        string library = _random.Pick("one", "two");
        string source = $"#!lua name={library}\nredis.register_function('{library}', function() return {_random.Below(100)} end)";
        if (_random.Percent(30) && Send("FUNCTION", "DUMP") is ['$', ..] dump) _libraries = (string)ReplyTree.Parse(dump)!;
        return _random.Pick<string[]>(
            ["FUNCTION", "LOAD", "REPLACE", source],
            ["FUNCTION", "LOAD", source],
            ["FUNCTION", "DELETE", library],
            ["FUNCTION", "FLUSH"],
            ["FUNCTION", "RESTORE", _libraries, _random.Pick("APPEND", "REPLACE", "FLUSH")],
            ["MIGRATE", "127.0.0.1", $"{_otherPort}", AnyKey(), "0", "1000", "REPLACE"],
            ["MIGRATE", "127.0.0.1", $"{_otherPort}", "", "0", "1000", "KEYS", AnyKey(), AnyKey()],
            _random.Percent(20) ? ["CLUSTER", "FLUSHSLOT", $"{SlotIndex.Of("t"u8).Value}"] : ["TRIMSLOTS", "RANGES", "1", "0", "0"]);
    }
}

/// <summary>A call, the Unix time in milliseconds at which it was sent, and its reply.</summary>
internal sealed record SentCall(long TimeMs, string[] Arguments, string Reply);

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Compat.Tests.Commands;
using Hexad.Core;
using Hexad.Engine;
using Hexad.RandomCalls;
using Hexad.Scripting;
using Hexad.Serving;

namespace Hexad.Compat.Tests.Differential;

/// <summary>What Hexad is compared with.</summary>
public enum Reference
{
    Redis,
    RedisCluster,
    Valkey,
}

/// <summary>
/// A few hundred steps from one seed. A step is a list of calls that leaves the connection as it found it. The first step empties the
/// server and chooses the protocol and the limits of the compact encodings, so an episode can be run again, or without some of its steps.
/// </summary>
internal sealed class Episode
{
    private const int Length = 300;
    private const int DamagePercent = 25;
    private const int VectorEpisodeEvery = 20;

    private static readonly string[] Scripts =
    [
        "return redis.call(unpack(ARGV))", "return redis.pcall(unpack(ARGV))", "redis.setresp(3) return redis.pcall(unpack(ARGV))",
    ];

    private static readonly string[] Limits =
    [
        "hash-max-listpack-entries", "set-max-listpack-entries", "set-max-intset-entries", "zset-max-listpack-entries",
        "list-max-listpack-size", "stream-node-max-entries",
    ];

    private readonly SeededRandom _random;
    private readonly Reference _reference;
    private readonly CallGenerator _calls;
    private readonly VectorCalls? _vectors;
    private readonly HashSet<string> _keys;
    private readonly Call[] _reset;
    private readonly bool _isForPort;

    public Episode(Reference reference, ulong seed, bool isForPort = false, bool usesCopies = false)
    {
        (_reference, _random, _isForPort) = (reference, new SeededRandom(seed), isForPort);
        Group[] families = reference == Reference.Valkey ? [_random.Pick(Group.String, Group.SortedSet, Group.Hash, Group.Geo)]
            : _random.Percent(10) ? [.. DataCommands.Families]
            : [_random.Pick([.. DataCommands.Families, Group.Stream, Group.Stream, Group.SortedSet, Group.Hash])];
        string prefix = reference == Reference.RedisCluster && _random.Percent(50) ? "{t}" : "";
        CallSettings settings = new() { Families = families, FirstStreamMs = 0, KeyPrefix = prefix };

        // With extreme values, Hexad follows Redis where Valkey disagrees.
        _calls = new CallGenerator(_random, reference == Reference.Valkey ? settings with { ExtremePercent = 0 } : settings);
        if (reference == Reference.Redis && seed % VectorEpisodeEvery == 0) _vectors = new VectorCalls(_random);
        _keys = [.. _calls.Keys];
        _reset = [new("RESET"), new("HELLO", _random.Pick("2", "3"))];
        string events = reference == Reference.Valkey ? _random.Pick("EAmn", "KA") : _random.Pick("EAmnoc", "EAmnocT", "KASIV");

        // The port looks at other keys than the command would, and so has other misses.
        if (isForPort) events = events.Replace("m", "", StringComparison.Ordinal);
        Steps.Add(Start(_random.Pick("3", "8", "128"), events, _reset));
        bool hasServerCalls = _random.Percent(reference == Reference.Redis ? 25 : 60);
        PortSteps port = new();
        CopiedScripts scripts = new(_random, _keys, () => DataCall(PortSteps.IsAlikeOnCopies));
        while (usesCopies && Steps.Count < Length) Steps.Add(scripts.NextStep());
        while (Steps.Count < Length)
        {
            Call[] step = hasServerCalls && _random.Percent(50) ? ServerStep() : DataStep();
            if (!isForPort || port.AreAlike(step)) Steps.Add(step);
        }

        // A digest contains the digits of scores, vector sets, and in Valkey the expirations of fields in another way.
        // That of an array takes Redis as long as its greatest index is high.
        bool hasDigest = reference != Reference.Valkey && !families.Any(family => family is Group.Geo or Group.SortedSet or Group.Array);
        hasDigest &= _vectors is null;
        foreach (string key in _keys) Steps.Add([.. Contents(key, hasDigest), .. reference == Reference.Valkey ? [] : Elements(key)]);
        if (hasDigest && !isForPort) Steps.Add([Call.Of("DEBUG DIGEST")]);
    }

    public List<Call[]> Steps { get; } = [];

    /// <summary>The first step of an episode.</summary>
    public static Call[] Start(string limit, string events, Call[] reset) =>
    [
        .. reset, new("FLUSHALL"), Call.Of("FUNCTION FLUSH"), Call.Of("SCRIPT FLUSH"), Call.Of("ACL DELUSER u"), Call.Of("ACL LOG RESET"),
        new(["CONFIG", "SET", "notify-keyspace-events", events, .. Limits.SelectMany(name => (string[])[name, limit])]),
    ];

    private static Call[] Contents(string key, bool hasDigest) =>
    [
        new("PEXPIRETIME", key), new("HPEXPIRETIME", key, "FIELDS", "3", "a", "b", "1"),
        .. hasDigest ? (Call[])[new("DEBUG", "DIGEST-VALUE", key)]
            : [new("GET", key), new("HGETALL", key), new("ZRANGE", key, "0", "-1", "WITHSCORES"), new("LRANGE", key, "0", "-1")],
    ];

    private static Call[] Elements(string key) => [new("ARSCAN", key, "0", "18446744073709551614"), new("ARNEXT", key)];

    private Call[] DataStep()
    {
        int form = _reference == Reference.Valkey ? 99 : _random.Below(100);
        Call[] calls = [.. Enumerable.Range(0, form < 8 ? 1 + _random.Below(3) : 1).Select(_ => DataCall())];
        Call[] step = form < 8 ? Transaction(calls)
            : form < 16 ? [Scripted(calls[0])]
            : MayBlock(calls[0]) && (calls[0].IsDamaged || _random.Percent(60)) ? Transaction(calls)
            : calls;

        // Without memory, the server refuses what could need more.
        if (form is 7 or 15 or 16) step = [Call.Of("CONFIG SET maxmemory 1"), .. step, Call.Of("CONFIG SET maxmemory 0")];
        return [.. step, .. calls.SelectMany(Afterwards)];
    }

    private Call[] Transaction(Call[] calls)
    {
        Call[] watch = _random.Percent(20) && _vectors is null
            ? [new("WATCH", calls[0].At(1)), DataCall(call => !MayBlock(call) && !call.Is("SPOP"))]
            : [];

        // What follows a random pop would see which members are left.
        Call[] queued = [.. calls.SelectMany(call => call.Is("SPOP") ? [call, new Call("DEL", call.At(1))] : (Call[])[call])];
        return [.. watch, new("MULTI"), .. queued, new("EXEC") { Inner = queued }];
    }

    private Call Scripted(Call call)
    {
        // A map of RESP3 becomes a Lua table, which has no order.
        string script = _random.Pick(call.Is("XINFO", "XREAD", "XREADGROUP", "LCS", "VSIM", "VINFO", "ARINFO") ? Scripts[..2] : Scripts);
        string[] keys = _isForPort && PortSteps.KeysOf(call) is [string key, ..] ? ["1", key] : ["0"];
        return new([_random.Pick("EVAL", "EVAL", "EVAL", "EVAL_RO"), script, .. keys, .. call.Arguments]) { Inner = [call] };
    }

    // Looks at what a call has left behind and no later reply may show.
    private IEnumerable<Call> Afterwards(Call call)
    {
        if (call.Is("SPOP")) return [new("SCARD", call.At(1)), new("DEL", call.At(1))];
        if (call.Arguments.FirstOrDefault(_keys.Contains) is not { } key || _reference == Reference.Valkey) return [];
        if (call.Name[0] == 'X')
            return call.Arguments.Intersect(_keys).Select(stream => new Call("XINFO", "STREAM", stream, "FULL", "COUNT", "0"));
        return _random.Percent(20) ? [new("OBJECT", "ENCODING", key)] : [];
    }

    private Call DataCall(Func<Call, bool>? isWanted = null)
    {
        while (true)
        {
            CommandRow command = _calls.NextCommand();
            Call call = new(_vectors?.Next() ?? _calls.Next(command));
            if (_reference == Reference.Valkey && !ValkeyCalls.IsOnlyInValkey(call) && !ValkeyCalls.BuildsData(call)) continue;
            if (_reference != Reference.Valkey && _random.Percent(DamagePercent))
                call = new Call(_random.Damage(call.Arguments, _vectors?.Next() ?? _calls.Next(command))) { IsDamaged = true };
            if (IsComparable(call) && isWanted?.Invoke(call) != false) return call;
        }
    }

    private bool IsComparable(Call call) => !Unspecified.HasOpenEffect(call) && !KnownDifferences.LeavesOut(_reference, call)
        && (_reference == Reference.Valkey ? !ValkeyCalls.IsOnlyInRedis(call) : !ValkeyCalls.IsOnlyInValkey(call));

    private static bool MayBlock(Call call) => call.Has("BLOCK") || (call.Name[0] == 'B' && !call.Name.StartsWith("BIT"));

    private Call[] ServerStep()
    {
        string shape = _random.Pick(ServerShapes.Of(_reference));
        List<Call> step = [];
        foreach (string part in shape.Split("; "))
        {
            string[] arguments = [.. CommandShapes.Words(_random, part.TrimStart('!')).SelectMany(Expanded)];
            bool isDamaged = part[0] != '!' && _random.Percent(DamagePercent / 2);

            // A subcommand stays, or the call could become one that describes the whole server.
            int kept = CommandTable.Find(Encoding.Latin1.GetBytes(arguments[0]))?.Subcommands is not null && arguments.Length > 1 ? 1 : 0;
            Call call = !isDamaged ? new(arguments)
                : new([.. arguments[..kept], .. _random.Damage(arguments[kept..], arguments[kept..])]) { IsDamaged = true };
            if (call.IsDamaged && !IsComparable(call)) call = new Call(arguments);
            if (!KnownDifferences.LeavesOut(_reference, call)) step.Add(call);
        }

        return [.. step, .. _reset];
    }

    private string[] Expanded(string argument) => argument switch
    {
        "<call>" => DataCall().Arguments,
        "<key>" => [_random.Pick([.. _keys])],
        "<script>" => [_random.Pick(ServerShapes.Scripts)],
        "<library>" => [_random.Pick(ServerShapes.Libraries)],
        _ => [argument],
    };
}

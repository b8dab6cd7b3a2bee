using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>
/// Draws calls of any command of the table on given keys, whatever their types. The <see cref="DataCommands"/> get the arguments of a
/// <see cref="CallGenerator"/>, and all others values of their declared types that fit the <see cref="SampleValues"/>.
/// </summary>
public sealed class KeyedCalls(SeededRandom random)
{
    /// <summary>What a node must have loaded for EVALSHA and FCALL.</summary>
    public const string Script = "return redis.call('DUMP', KEYS[1])", ScriptDigest = "5634ae2d74807263f9c1209257003ff58fddb27f",
        Library = "#!lua name=l\nredis.register_function{function_name = 'f', flags = {'no-writes'}, callback = function(KEYS) "
            + Script + " end}";

    private const string KeyMark = "\u0001";

    private readonly CallGenerator _typed = new(random, new CallSettings { KeyPrefix = KeyMark, ExtremePercent = 0, FirstStreamMs = 1 });
    private readonly HashSet<CommandRow> _data = [.. DataCommands.All];

    /// <summary>The next call. One of its keys, and any other at random, is <paramref name="key"/>; the rest are the other one.</summary>
    public string[] Next(CommandRow command, string key, string otherKey)
    {
        string[] call = _data.Contains(command) ? _typed.Next(command) : Loose(command);
        int[] keys = [.. Enumerable.Range(0, call.Length).Where(i => call[i].StartsWith(KeyMark, StringComparison.Ordinal))];
        foreach (int at in keys) call[at] = random.Pick(key, otherKey);
        if (keys.Length > 0) call[random.Pick(keys)] = key;
        return call;
    }

    private string[] Loose(CommandRow command)
    {
        var outline = new CallOutline(command, command.ParseArguments(), random);
        List<string> call = [.. outline.Items.SelectMany(item => item.Keyword is { } keyword ? [keyword] : Values(outline, item.Gap!))];
        while (call.Count < Math.Abs(command.Arity)) call.Add(KeyMark);
        return [.. call];
    }

    private string[] Values(CallOutline call, CommandArgument gap) => (gap.Type, gap.Name) switch
    {
        (ArgumentType.Key, _) => [KeyMark],
        (_, "numkeys") => [$"{call.Repeats}"],
        (_, "path") => [random.Percent(70) ? random.Pick("$", "$..*", "$.*") : random.Pick(".a", ".b", ".c", ".d")],
        (_, "vector" or "vector_or_element") => call.Has("VALUES") ? ["2", "1", "3"] : call.Has("FP32") ? ["abcdefgh"] : ["a"],
        (_, "start" or "end") when gap.Type == ArgumentType.String => [gap.Name == "start" ? "-" : "+"],
        (_, "timestamp" or "from" or "to" or "alignment") => [random.Pick("1", "8", "9")],
        (_, "aggregator" or "aggregators") => ["avg"],
        (_, "capacity") => ["100"],
        (_, "cursor") => ["0"],
        (_, "script") => [Script],
        (_, "sha1") => [ScriptDigest],
        (_, "function") => ["f"],
        (ArgumentType.Integer or ArgumentType.UnixTime, _) => [random.Pick("1", "1", "2", "0", "-1", "8")],
        (ArgumentType.Double, _) => [random.Pick("0.1", "0.9", "0.25", "2")],
        _ when call.Row.Group == Group.Module => [random.Pick("a", "1", "\"x\"")],
        _ => [random.Pick(KeyMark, KeyMark, "1")],
    };
}

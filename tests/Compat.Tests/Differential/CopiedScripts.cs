using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.RandomCalls;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Draws scripts that run on copies, alone or in MULTI. They declare all keys of an episode, or too few, or none.</summary>
internal sealed class CopiedScripts(SeededRandom random, HashSet<string> keys, Func<Call> nextCall)
{
    public const string Channel = "news";

    // ARGV has for each command: call or pcall, its length, and its arguments.
    private const string Source = "local replies, at = {}, 1 while at <= #ARGV do local last = at + 1 + ARGV[at + 1] "
        + "replies[#replies + 1] = redis[ARGV[at]](unpack(ARGV, at + 2, last)) at = last + 1 end return replies";

    private int _messageCount;

    public Call[] NextStep()
    {
        int form = random.Below(100);
        if (form < 3) return Expiring(random.Pick([.. keys]));
        Call script = Script(form < 8 ? "EVAL_RO" : "EVAL", Calls(1 + random.Below(5), mayPublish: true), isAlone: form < 80);
        Call[] queued = form < 80 ? []
            : [.. Calls(random.Below(2), mayPublish: false), script, .. Calls(random.Below(2), mayPublish: false)];
        IEnumerable<Call> streams = script.Inner.Where(static call => call.Name[0] == 'X').SelectMany(static call => call.Arguments)
            .Intersect(keys).Select(static key => new Call("XINFO", "STREAM", key, "FULL", "COUNT", "0"));
        return queued.Length == 0 ? [script, .. streams] : [new("MULTI"), .. queued, new("EXEC") { Inner = queued }, .. streams];
    }

    // The second script finds a key that the first has given a millisecond.
    private Call[] Expiring(string key) =>
    [
        Script("EVAL", [new("PEXPIRE", key, "1"), new("PTTL", key)]), Call.Of("DEBUG SLEEP 0.003"),
        Script("EVAL", [new("EXISTS", key), new("PTTL", key)]),
    ];

    // What follows a random pop would see which members are left.
    private Call[] Calls(int count, bool mayPublish) => [.. Enumerable.Range(0, count)
        .Select(_ => mayPublish && random.Percent(10) ? new Call("PUBLISH", Channel, $"{++_messageCount}") : nextCall())
        .SelectMany(static call => call.Is("SPOP") ? [call, new Call("DEL", call.At(1))] : (Call[])[call])];

    private Call Script(string command, Call[] calls, bool isAlone = true)
    {
        string[] declared = [.. keys.Union(calls.SelectMany(PortSteps.KeysOf))];
        // With a hash tag, it would run in place, and could not leave that slot after a write.
        if (random.Percent(50) && !declared.Any(static key => key.Contains('{')))
            declared = isAlone && random.Percent(70) ? [] : [random.Pick(declared), "1700", "1800"];
        IEnumerable<string> arguments = calls.SelectMany(call =>
            (string[])[random.Percent(15) ? "call" : "pcall", $"{call.Arguments.Length}", .. call.Arguments]);
        return new Call([command, Source, $"{declared.Length}", .. declared, .. arguments]) { Inner = calls, RunsSeveral = true };
    }
}

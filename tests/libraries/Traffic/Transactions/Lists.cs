using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Histories.Transactions;

namespace Hexad.Traffic.Transactions;

/// <summary>Lists that only grow. Half of them are strings with values of one width, so that MGET reads several at once.</summary>
/// <param name="newKey">Names a new key with this ending.</param>
/// <param name="random">Makes the choices.</param>
/// <param name="activeCount">How many lists are in use at a time.</param>
internal sealed class Lists(Func<string, string> newKey, SeededRandom random, int activeCount)
{
    private const int AppendsPerKey = 30, Width = 9, RunLength = 8;
    private const string Text = "text";
    private readonly (string Key, int AppendsLeft)[] _active = new (string, int)[activeCount];
    private readonly List<string> _all = [];
    private long _lastValue;

    public int ActiveCount => _active.Length;

    /// <summary>A read of each list that has ever been used.</summary>
    public IEnumerable<Func<Attempt>> Audit => _all.Select(static key => (Func<Attempt>)(() => Of(new ListStep(key))));

    /// <summary>One command on one key, which has to wait for the locks of the others.</summary>
    public Attempt Single() => Of(AnyStep());

    /// <summary>A pipeline of single commands on all lists, which the port may make one transaction.</summary>
    public List<Attempt> Run(bool writes) => Run(writes, first: 0, ActiveCount);

    /// <summary>The same on about half of them.</summary>
    public List<Attempt> RunOnSome(bool writes) => Run(writes, random.Below(ActiveCount), (ActiveCount / 2) + random.Below(2));

    public Attempt Multi()
    {
        Attempt attempt = Of([.. Enumerable.Range(0, 2 + random.Below(3)).Select(_ => AnyStep())]) with { IsMulti = true };
        int place = random.Below(4 * attempt.Commands.Length);
        if (place < attempt.Commands.Length && attempt.Commands[place] is [string name, .. string[] arguments])
            attempt.Commands[place] = ["EVAL", $"return redis.call('{name}', KEYS[1], unpack(ARGV))", "1", .. arguments];
        return attempt;
    }

    /// <summary>A transaction that appends to the same lists for all clients, so that a node may combine those that wait.</summary>
    public Attempt HotMulti() => Of(AppendAt(0), AppendAt(1), AppendAt(2)) with { IsMulti = true };

    /// <summary>A script with several steps: alone, or in a transaction with one more.</summary>
    public Attempt Scripted()
    {
        var script = new Script(First: 0, Count: 2 + random.Below(2));
        bool isMulti = random.Below(3) == 0;
        Attempt steps = Of([.. Enumerable.Range(0, script.Count + (isMulti ? 1 : 0)).Select(_ => AnyStep())]);
        return new Attempt(steps.Transaction, [.. script.Around(steps.Commands)], replies => steps.Decode(script.Unwrap(replies)))
        {
            IsMulti = isMulti,
        };
    }

    public Attempt ReadStrings()
    {
        Attempt reads = Of([.. Enumerable.Range(0, ActiveCount / 2).Select(i => new ListStep(KeyAt(2 * i)))]);
        return new Attempt(reads.Transaction, [["MGET", .. reads.Transaction.Steps.Select(static step => step.Key)]],
            replies => reads.Decode(replies[0].Tuple(ActiveCount / 2)));
    }

    /// <summary>A read under WATCH belongs to the transaction that follows it.</summary>
    public Attempt Watched()
    {
        ListStep read = Read();
        ListStep[] rest = random.Below(2) == 0 ? [Append()] : [Append(), AnyStep()];
        var whole = new Transaction([read, .. rest]);
        return new Attempt(whole, [["WATCH", read.Key], CommandOf(read)], replies => Store(read, replies[1]))
        {
            Then = () => Of(rest) with { Transaction = whole, IsMulti = true, IsWatched = true },
        };
    }

    private static Attempt Of(params ListStep[] steps) => new(new Transaction(steps), Array.ConvertAll(steps, CommandOf), replies =>
    {
        foreach ((ListStep step, Reply reply) in steps.Zip(replies)) Store(step, reply);
    });

    private static bool IsString(ListStep step) => step.Key.EndsWith(Text, StringComparison.Ordinal);

    private static string[] CommandOf(ListStep step) => step.Appended is { } value
        ? [IsString(step) ? "APPEND" : "RPUSH", step.Key, $"{value,Width}"]
        : IsString(step) ? ["GET", step.Key] : ["LRANGE", step.Key, "0", "-1"];

    private static void Store(ListStep step, Reply reply)
    {
        if (step.Appended is not null) step.Length = (int)reply.Number / (IsString(step) ? Width : 1);
        else if (!IsString(step)) step.Saw(Array.ConvertAll(reply.Elements, static element => element.Number));
        else if (!reply.IsNull) step.Saw([.. reply.Bulk.Chunk(Width).Select(static value => new Reply('$', new string(value)).Number)]);
    }

    private List<Attempt> Run(bool writes, int first, int count) => [.. Enumerable.Range(0, RunLength)
        .Select(i => (first + (i % count)) % ActiveCount).Select(place => Of(writes ? AppendAt(place) : new ListStep(KeyAt(place))))];

    private ListStep AnyStep() => random.Below(5) < 3 ? Append() : Read();

    private ListStep Read() => new(KeyAt(random.Below(ActiveCount)));

    private ListStep Append() => AppendAt(random.Below(ActiveCount));

    private ListStep AppendAt(int place)
    {
        var step = new ListStep(KeyAt(place), ++_lastValue);
        _active[place].AppendsLeft--;
        return step;
    }

    private string KeyAt(int place)
    {
        if (_active[place].AppendsLeft > 0) return _active[place].Key;
        _all.Add(newKey(place % 2 == 0 ? Text : "list"));
        _active[place] = (_all[^1], AppendsPerKey);
        return _all[^1];
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories.Transactions;
using Xunit;

namespace Hexad.Histories.Tests;

/// <summary>
/// A transaction is written as "from-to outcome steps". The step "x+7@2" appends 7 to x as its second value, and "x=5,7" reads x.
/// </summary>
public sealed class TransactionCheckerTests
{
    [Theory]
    [InlineData(Flaw.Cycle, "writes in opposite orders", "0-9 ok x+1@1 y+2@2", "0-9 ok x+3@2 y+4@1")]
    [InlineData(Flaw.Cycle, "each reads the other", "0-9 ok x+1@1 y=2", "0-9 ok y+2@1 x=1")]
    [InlineData(Flaw.Cycle, "read skew", "0-9 ok x+1@1 y+2@1", "0-9 ok x=1 y=")]
    [InlineData(Flaw.Cycle, "write skew", "0-9 ok x= y+1@1", "0-9 ok y= x+2@1")]
    [InlineData(Flaw.Cycle, "long fork", "0-9 ok x+1@1", "0-9 ok y+2@1", "0-9 ok x=1 y=", "0-9 ok x= y=2")]
    [InlineData(Flaw.Cycle, "stale read", "0-1 ok x+1@1", "2-3 ok x=")]
    [InlineData(Flaw.Cycle, "read of the future", "0-1 ok x=1", "2-3 unknown x+1@0")]
    [InlineData(Flaw.Cycle, "half of an unknown one", "0-1 unknown x+1@0 y+2@0", "2-3 ok x=1", "4-5 ok y=")]
    [InlineData(Flaw.Cycle, "the later write alone", "0-1 ok x+1@1", "2-3 ok y+2@1", "0-9 ok x= y=2")]
    [InlineData(Flaw.Fork, "lost write", "0-1 ok x+1@1", "2-3 ok x+2@1")]
    [InlineData(Flaw.Fork, "a part that ran again", "0-1 ok x+1@2", "2-3 ok x=1")]
    [InlineData(Flaw.Duplicate, "a part twice", "0-1 unknown x+1@0", "2-3 ok x=1,1")]
    [InlineData(Flaw.Phantom, "aborted read", "0-1 refused x+1@0", "2-3 ok x=1")]
    [InlineData(Flaw.Phantom, "another key", "0-1 unknown x+1@0", "2-3 ok y=1")]
    [InlineData(Flaw.Interleaving, "lost update", "0-9 ok x= x+1@2")]
    [InlineData(null, "an unknown one that is late", "0-1 unknown x+1@0 y+2@0", "2-3 ok x= y=", "4-5 ok x=1", "6-7 ok y=2")]
    [InlineData(null, "an unknown one that never runs", "0-1 unknown x+1@0 y+2@0", "2-3 ok x+3@1 y=")]
    public void Each_classic_anomaly_is_found(Flaw? expected, string name, params string[] history)
    {
        Finding? found = TransactionChecker.Judge(Parse(history));
        Assert.True(expected == found?.Kind, $"{name}: {found}");
    }

    [Fact]
    public void A_lapse_excuses_later_losses_but_no_earlier_one_and_no_duplicate()
    {
        Transaction[] half = Parse("0-1 ok x+1@1 y+2@1", "4-5 ok x=1 y=");
        Assert.Null(TransactionChecker.Judge(half, lapseUs: 3));
        Assert.Equal(Flaw.Cycle, TransactionChecker.Judge(half, lapseUs: 6)?.Kind);
        Assert.Equal(Flaw.Duplicate, TransactionChecker.Judge(Parse("0-1 ok x+1@1", "4-5 ok x=1,1"), lapseUs: 3)?.Kind);
    }

    [Fact]
    public void A_cycle_in_a_long_history_is_shown_with_its_own_transactions()
    {
        Transaction[] history =
            Parse(["0-1 ok x+0@1", .. Enumerable.Range(1, 20_000).Select(static i => $"{2 * i}-{2 * i} ok k{i}+{i}@1"),
                "50000-50001 ok x="]);
        Assert.Equal([history[0], history[^1]], TransactionChecker.Judge(history)!.Witnesses.OrderBy(static each => each.InvokedUs));
    }

    [Fact]
    public void The_verdict_is_that_of_trying_every_order()
    {
        var random = new Random(1);
        int cleanCount = 0;
        for (int round = 0; round < 2000; round++)
        {
            Transaction[] history = RunInterleaved(random);
            bool isClean = HasOrder(history, []);
            Assert.True(isClean == TransactionChecker.Judge(history) is null, string.Join<Transaction>('\n', history));
            if (isClean) cleanCount++;
        }

        Assert.InRange(cleanCount, 200, 1800);
    }

    private static Transaction[] RunInterleaved(Random random)
    {
        long lastValue = 0;
        ListStep Step() => new($"k{random.Next(3)}", random.Next(2) == 0 ? ++lastValue : null);
        Transaction[] history = [.. Enumerable.Range(0, 4).Select(_ => new Transaction(Step(), Step())
        {
            InvokedUs = random.Next(6),
            CompletedUs = 4 + random.Next(6),
            Outcome = Outcome.Acknowledged,
        }).Where(static each => each.InvokedUs <= each.CompletedUs)];
        List<ListStep> done = [];
        foreach (ListStep step in history.SelectMany(static each => each.Steps).Index().OrderBy(each => each.Index + random.Next(6))
            .Select(static each => each.Item))
        {
            done.Add(step);
            if (step.Appended is null) step.Saw(ValuesOf(step.Key, done));
            else step.Length = ValuesOf(step.Key, done).Length;
        }

        return history;
    }

    private static long[] ValuesOf(string key, IEnumerable<ListStep> done) =>
        [.. done.Where(step => step.Key == key).Select(static step => step.Appended).OfType<long>()];

    private static bool HasOrder(Transaction[] left, ListStep[] done) => left.Length == 0 || left.Any(next =>
        left.All(other => other.CompletedUs >= next.InvokedUs)
        && next.Steps.Index().All(each => Fits(each.Item, ValuesOf(each.Item.Key, done.Concat(next.Steps.Take(each.Index + 1)))))
        && HasOrder([.. left.Except([next])], [.. done, .. next.Steps]));

    private static bool Fits(ListStep step, long[] values) =>
        step.Appended is null ? step.Values.SequenceEqual(values) : step.Length == values.Length;

    private static Transaction[] Parse(params string[] lines) => Array.ConvertAll(lines, static line =>
    {
        string[] parts = line.Split(' ', '-');
        return new Transaction(Array.ConvertAll(parts[3..], ParseStep))
        {
            InvokedUs = long.Parse(parts[0]),
            CompletedUs = long.Parse(parts[1]),
            Outcome = parts[2] == "ok" ? Outcome.Acknowledged : Enum.Parse<Outcome>(parts[2], ignoreCase: true),
        };
    });

    private static ListStep ParseStep(string text)
    {
        string[] parts = text.Split(['+', '@', '=', ','], StringSplitOptions.RemoveEmptyEntries);
        if (text.Contains('+')) return new ListStep(parts[0], long.Parse(parts[1])) { Length = int.Parse(parts[2]) };
        var read = new ListStep(parts[0]);
        read.Saw(Array.ConvertAll(parts[1..], long.Parse));
        return read;
    }
}

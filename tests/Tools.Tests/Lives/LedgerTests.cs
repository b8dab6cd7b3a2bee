using System;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests.Lives;

/// <summary>The judgment of a life's data, on planted histories.</summary>
public sealed class LedgerTests
{
    private const long DeadlineOfFirst = 4_102_444_800_000;

    private static readonly Key Jobs = new(0, Key.Grouped, 1), Set = new(0, Key.Set, 1), Ranks = new(0, Key.Ranks, 1);
    private static readonly Key Plain = new(0, Key.Plain, 1), Events = new(0, Key.Stream, 1);

    private readonly Ledger _ledger;
    private long _nowMs;

    public LedgerTests() => _ledger = new Ledger(() => _nowMs);

    [Theory]
    [InlineData("w0 w1", null)]
    [InlineData("w0 w1 w2", null)]
    [InlineData("w1", "lacks the acknowledged w0")]
    [InlineData("w1 w0", "has w1 before w0")]
    [InlineData("w0 w2 w1", "has w2 before w1")]
    [InlineData("w0 w1 w1", "has w1 twice")]
    [InlineData("w0 w1 w3", "has the refused w3")]
    [InlineData("w0 w1 w9", "which nobody has written")]
    public void A_list_has_each_acknowledged_write_once_and_in_order(string elements, string? objection)
    {
        Acknowledged(static write => write.Add(Jobs));
        Acknowledged(static write => write.Add(Jobs));
        InDoubt(static write => write.Add(Jobs));
        InDoubt(static write => write.Add(Jobs)).Refuse();
        AssertObjection(objection, _ledger.Judge(With(Jobs, elements)));
    }

    [Theory]
    [InlineData("w2 w0 w1", null)]
    [InlineData("w0 w2 w1", null)]
    [InlineData("w1 w2 w0", "has w1 before w0")]
    public void Concurrent_writes_have_any_order_but_that_of_their_pipeline(string elements, string? objection)
    {
        Write[] writes = [.. _ledger.Begin(2, static write => write.Add(Jobs)), InDoubt(static write => write.Add(Jobs))];
        Array.ForEach(writes, _ledger.Acknowledge);
        AssertObjection(objection, _ledger.Judge(With(Jobs, elements)));
    }

    [Fact]
    public void An_overwritten_or_deleted_value_does_not_come_back()
    {
        Acknowledged(static write => write.Overwrite(Plain, expires: false));
        Acknowledged(static write => write.Overwrite(Plain, expires: false));
        Assert.Null(_ledger.Judge(With(Plain, "w1")));
        Assert.Contains("is w0, not w1", _ledger.Judge(With(Plain, "w0")));
        Assert.Contains("is absent, not w1", _ledger.Judge(new Contents()));
        Acknowledged(static write => write.Delete(Plain));
        Assert.Null(_ledger.Judge(new Contents()));
        Assert.Contains("is w1, not absent", _ledger.Judge(With(Plain, "w1")));
    }

    [Fact]
    public void A_transaction_in_doubt_is_whole_or_absent()
    {
        Acknowledged(static write => write.Add(Set));
        InDoubt(static write =>
        {
            write.Add(Set);
            write.Remove(Set, "w0");
        });
        Assert.Null(_ledger.Judge(With(Set, "w0")));
        Assert.Null(_ledger.Judge(With(Set, "w1")));
        Assert.Contains("a part of the transaction w1", _ledger.Judge(With(Set, "w0 w1")));
        Assert.Contains("lacks the acknowledged w0", _ledger.Judge(new Contents()));
    }

    [Fact]
    public void A_write_in_doubt_that_was_seen_must_last()
    {
        InDoubt(static write => write.Add(Set));
        Assert.Null(_ledger.Judge(new Contents()));
        Assert.True(_ledger.Confirm(With(Set, "w0")));
        Assert.Contains("lacks", _ledger.Judge(new Contents()));
    }

    [Theory]
    [InlineData("w0 0.5", DeadlineOfFirst, null)]
    [InlineData("w0 1", DeadlineOfFirst, "has w0 = 1")]
    [InlineData("w0 0.5", DeadlineOfFirst + 1, "has expiration =")]
    [InlineData("w0 0.5", Contents.NoExpiration, "expiration in ranks:1:0 is absent")]
    public void Scores_and_expirations_are_exact(string members, long expirationMs, string? objection)
    {
        Acknowledged(static write =>
        {
            write.Add(Ranks);
            write.SetExpiration(Ranks, expires: true);
        });
        AssertObjection(objection, _ledger.Judge(With(Ranks, members, expirationMs)));
    }

    [Theory]
    [InlineData("visits", Contents.NoExpiration, null)]
    [InlineData("stray", Contents.NoExpiration, "has the key stray")]
    [InlineData("session:1", DeadlineOfFirst, null)]
    [InlineData("session:1", Contents.NoExpiration, "without an expiration")]
    public void Other_keys_have_to_be_admitted(string name, long expirationMs, string? objection)
    {
        _ledger.Admit("visits");
        var contents = new Contents();
        contents.AddOther(0, name, "x", expirationMs);
        AssertObjection(objection, _ledger.Judge(contents));
    }

    [Theory]
    [InlineData("w0 w2", "w0 w1 w2", null)]
    [InlineData("w2", "w0 w1 w2", "w0 in jobs")]
    [InlineData("w0", "w0 w1 w2", "w2 in jobs")]
    [InlineData("w0 w2", "w0 w2", "w1 in set")]
    public void A_loss_is_forgiven_only_for_its_keys_and_its_time(string jobs, string set, string? objection)
    {
        for (int i = 0; i < 3; i++) Acknowledged(static write => Array.ForEach([Jobs, Set], write.Add));
        _ledger.Forgive([Jobs], fromMs: 1500, untilMs: 2500);
        Contents contents = With(Jobs, jobs);
        contents.Add(Set, set.Split(' '));
        AssertObjection(objection, _ledger.Judge(contents));
    }

    [Theory]
    [InlineData("w0", "lacks the acknowledged w1")]
    [InlineData("w1", null)]
    [InlineData("w2", "has the later w2")]
    public void The_data_of_a_time_has_the_value_of_that_time(string value, string? objection)
    {
        for (int i = 0; i < 3; i++) Acknowledged(static write => write.Overwrite(Plain, expires: false));
        AssertObjection(objection, _ledger.Judge(With(Plain, value), untilMs: 2500));
    }

    [Fact]
    public void A_copy_may_differ_only_in_the_order_of_a_set()
    {
        Assert.Null(With(Set, "w0 w1").DifferenceFrom(With(Set, "w1 w0")));
        Assert.Contains("in place of 'w1'", With(Jobs, "w0 w1").DifferenceFrom(With(Jobs, "w1 w0")));
        Assert.Contains("in place of '5-0'", With(Events, "6-0 w0 0.5").DifferenceFrom(With(Events, "5-0 w0 0.5")));
        Assert.Contains("expiration", With(Set, "w0").DifferenceFrom(With(Set, "w0", DeadlineOfFirst)));
        Assert.Equal("also has set:1:0", With(Set, "w0").DifferenceFrom(new Contents()));
        Assert.Equal("lacks set:1:0", new Contents().DifferenceFrom(With(Set, "w0")));
    }

    private static void AssertObjection(string? expected, string? actual)
    {
        if (expected is null) Assert.Null(actual);
        else Assert.Contains(expected, actual);
    }

    private static Contents With(Key key, string words, long expirationMs = Contents.NoExpiration)
    {
        var contents = new Contents();
        contents.Add(key, words.Split(' '), expirationMs);
        return contents;
    }

    private void Acknowledged(Action<Write> compose) => _ledger.Acknowledge(InDoubt(compose));

    // The writes are a second apart.
    private Write InDoubt(Action<Write> compose)
    {
        _nowMs += 1000;
        return _ledger.Begin(1, compose)[0];
    }
}

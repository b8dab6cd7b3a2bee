using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>A call on a stream costs what it returns or removes, however many entries are pending or not yet delivered.</summary>
public sealed class BacklogCostTests
{
    private const int Backlog = 20_000, Calls = 50;

    // A few nodes of 64 entries on each level.
    private const int StepsPerCall = 700;

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public BacklogCostTests()
    {
        _client = _node.Connect();
        _node.Sink.IsWanted = false;
        _client.Run("XGROUP CREATE s g 0 MKSTREAM");
    }

    private CollectionMemory Memory => _node.Node.State.Databases.Collections.Memory;

    [Theory]
    [InlineData("", "CLAIM 0", "1-0")]
    [InlineData("'XNACK', 's', 'g', 'FAIL', 'IDS', 1, i", "CLAIM 5000", "1-0")]
    [InlineData("'XNACK', 's', 'g', 'FAIL', 'IDS', 1, n + 1 - i", "CLAIM 5000", "20000-0")]
    [InlineData("'XNACK', 's', 'g', 'FAIL', 'IDS', 1, i * 7919 % n + 1", "CLAIM 5000", "7920-0")]
    [InlineData("'XCLAIM', 's', 'g', 'a', 0, i, 'IDLE', i", "CLAIM 10", "20000-0")]
    [InlineData("'XDEL', 's', math.min(i, n - 100)", "CLAIM 0", "19901-0")]
    [InlineData("'XTRIM', 's', 'MAXLEN', 100", "CLAIM 0", "19901-0")]
    [InlineData("", "CLAIM 5000", null)]
    public void A_read_that_claims_one_entry_does_not_visit_the_others(string preparation, string option, string? first)
    {
        Deliver();
        if (preparation.Length > 0) ForEach(preparation);
        _node.Jump(1);
        string call = $"XREADGROUP GROUP g b COUNT 1 {option} STREAMS s >";
        Assert.Equal(first, IdsOf(_client.Run(call)).SingleOrDefault());
        Assert.InRange(StepsOf(call), 1, StepsPerCall);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" a")]
    public void A_list_of_idle_entries_does_not_visit_the_others(string consumer)
    {
        Deliver();
        _client.Run("XCLAIM s g a 0 19000 IDLE 60000");
        _client.Run("XDEL s 19000");
        string call = "XPENDING s g IDLE 60000 - + 10" + consumer;
        Assert.Equal(["19000-0"], IdsOf(_client.Run(call)));
        Assert.InRange(StepsOf(call), 1, StepsPerCall);
    }

    [Fact]
    public void A_trim_of_acknowledged_entries_ends_at_the_first_that_a_group_has_not_read()
    {
        ForEach("'XADD', 's', i, 'f', 'v'");
        _client.Run("XREADGROUP GROUP g a COUNT 3 STREAMS s >");
        _client.Run("XACK s g 2");
        Assert.Equal(":1\r\n", _client.Run("XTRIM s MAXLEN 10 ACKED"));
        Assert.Equal(2, StepsOf("XADD s ACKED MAXLEN 10 * f v"));
    }

    [Theory]
    [InlineData("XTRIM s MINID ~ 19000 LIMIT 100 DELREF", 100)]
    [InlineData("XADD s DELREF MAXLEN 10000 * f v", 1)]
    public void A_trim_with_references_visits_only_those_of_the_entries_that_it_removes(string call, int removed)
    {
        Deliver();
        _client.Run("XTRIM s MAXLEN 10000");
        Assert.Equal(removed, StepsOf(call));
        Assert.StartsWith($"*4\r\n:{Backlog - Calls * removed}\r\n", _client.Run("XPENDING s g"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("XREADGROUP GROUP g NAME STREAMS s s > >")]
    [InlineData("XREADGROUP GROUP g NAME CLAIM 0 STREAMS s >")]
    [InlineData("XAUTOCLAIM s g NAME 0 0")]
    [InlineData("XCLAIM s g NAME 0 1 2 3 4 5 6 7 8 9")]
    public void A_call_delivers_no_more_entries_than_the_memory_lets_it_propagate(string call)
    {
        ForEach("'XADD', 's', i, 'f', 'v'", 100);
        _client.Run("XREADGROUP GROUP g a COUNT 50 STREAMS s >");
        _client.Run("SETRANGE filling 4400000 x");
        _node.Host.CapBytes = 8 * 550_000;
        _client.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0"); // The node reads the size of the memory again.
        _node.Sink.IsWanted = true;
        string reply = _client.Run(call.Replace("NAME", new string('c', 100_000)));
        Assert.Equal(5, reply.AsSpan().Count("\r\nf\r\n"));
        Assert.Equal(5, _node.Sink.Lines.Count(static line => line.StartsWith("XCLAIM", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_pending_entry_that_was_trimmed_and_is_added_again_can_be_claimed()
    {
        const string Claim = "XREADGROUP GROUP g b CLAIM 0 STREAMS s >";
        _client.Run("XADD s 5 f v");
        _client.Run("XREADGROUP GROUP g a STREAMS s >");
        _client.Run("XTRIM s MAXLEN 0");
        Assert.Empty(IdsOf(_client.Run(Claim)));
        _client.Run("XSETID s 1");
        Assert.Empty(IdsOf(_client.Run(Claim)));
        _client.Run("XADD s 5 f v");
        Assert.Equal(["5-0"], IdsOf(_client.Run(Claim)));
    }

    [Fact]
    public void Claims_and_lists_of_idle_entries_agree_with_a_sort_of_all_pending_entries()
    {
        var random = new SeededRandom(3);
        Deliver(entries: 6000);
        for (int round = 0; round < 80; round++)
        {
            for (int i = 0; i < 8; i++) Change(random);
            nint root = _node.Node.State.Databases[0].Peek("s"u8).Root;
            int idleMs = Pick(random, 0, 5, 100, 900), most = Pick(random, 1, 2, 150);
            List<StreamPending> idle = [.. AllPending(root).Where(pending => pending.DeliveredMs <= _node.WallMs - idleMs)];
            string[] listed = [.. idle.Take(most).Select(static pending => pending.Id.ToString())];
            string[] claimed =
            [
                .. idle.OrderBy(static pending => (!pending.IsReleased, pending.ReleaseOrder, pending.DeliveredMs, pending.Id))
                    .Where(pending => StreamTree.Contains(root, pending.Id)).Take(most).Select(static pending => pending.Id.ToString()),
            ];
            Assert.Equal(listed, IdsOf(_client.Run($"XPENDING s g IDLE {idleMs} - + {most}")));
            Assert.Equal(claimed, IdsOf(_client.Run($"XREADGROUP GROUP g b COUNT {most} CLAIM {idleMs} STREAMS s >")));
        }
    }

    private void Change(SeededRandom random)
    {
        int count = Pick(random, 1, 3, 70);
        string ids = string.Join(' ', Enumerable.Range(1 + random.Below(6000), count));
        _node.Jump(random.Below(3));
        string reply = random.Below(100) switch
        {
            0 => _client.Run("COPY s t") + _client.Run("RENAME t s"),
            1 => _client.Call("EVAL", "return redis.call('RESTORE', 's', 0, redis.call('DUMP', 's'), 'REPLACE')", "0"),
            2 => _client.Run($"XTRIM s MINID {random.Below(1000)}"),
            < 8 => _client.Run($"XDEL s {ids}"),
            < 15 => _client.Run($"XNACK s g FAIL IDS {count} {ids} FORCE"),
            < 60 => _client.Run($"XACK s g {ids}"),
            _ => _client.Run($"XCLAIM s g a 0 {ids} IDLE {random.Below(1000)} FORCE JUSTID"),
        };
        Assert.DoesNotContain("ERR", reply, StringComparison.Ordinal);
    }

    private static int Pick(SeededRandom random, params int[] choices) => choices[random.Below(choices.Length)];

    private static IEnumerable<StreamPending> AllPending(nint root)
    {
        StreamGroup group = StreamGroups.Find(root, "g"u8);
        for (StreamId from = default; group.TryPendingFrom(from, out StreamPending pending); pending.Id.TryNext(out from))
            yield return pending;
    }

    private void Deliver(int entries = Backlog)
    {
        ForEach("'XADD', 's', i, 'f', 'v'", entries);
        _client.Run("XREADGROUP GROUP g a STREAMS s >");
    }

    private void ForEach(string arguments, int count = Backlog) =>
        Assert.Equal("$-1\r\n", _client.Call("EVAL", $"local n = {count} for i = 1, n do redis.call({arguments}) end", "0"));

    private long StepsOf(string call)
    {
        long before = Memory.Steps;
        for (int i = 0; i < Calls; i++) Assert.NotEqual('-', _client.Run(call)[0]);
        return (Memory.Steps - before) / Calls;
    }

    private static string[] IdsOf(string reply) => [.. reply.Split("\r\n").Where(static line => line is [.., '-', '0'])];
}

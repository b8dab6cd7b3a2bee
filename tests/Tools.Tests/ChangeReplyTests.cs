using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class ChangeReplyTests
{
    private readonly List<SavedChange> _changes = [];

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(int.MaxValue)]
    public void Entries_become_commands_however_their_bytes_arrive(int bytesAtOnce)
    {
        string large = new string('v', 70_000) + "\r\n";
        ChangeReply page = Read(bytesAtOnce, Page(
            $"db 3 command set key {large} arg1 {large} arg2 ", "db 0 command function|flush arg1 FLUSH",
            "db 2 command flushdb", "db 0 command flushall slot 0", "type progress"));
        Assert.Equal([Words($"set {large} "), Words("function FLUSH"), Words("flushdb"), Words("flushall")],
            _changes.Select(it => Encoding.ASCII.GetString(it.Command)));
        Assert.Equal([3, 0, 2, 0], _changes.Select(it => it.Database));
        Assert.Equal([0, 0, SavedChange.AllSlots, 0], _changes.Select(it => it.Slot));
        Assert.Equal([ChangeKind.Write, ChangeKind.Write, ChangeKind.FlushDatabase, ChangeKind.FlushAll], _changes.Select(it => it.Kind));
        Assert.Equal(new ChangePosition(5, 0), page.Through);
    }

    [Fact]
    public void A_truncated_change_is_an_error_that_leaves_the_connection_usable()
    {
        Assert.StartsWith("CHANGESLOST", Read(1, Page("command set truncated 1", "command del arg1 k")).Error);
        Assert.Empty(_changes);
    }

    [Theory]
    [InlineData("*-1\r\n", null)]
    [InlineData("-TRYAGAIN later\r\n", "TRYAGAIN later")]
    public void A_reply_without_entries_has_no_position(string reply, string? error)
    {
        ChangeReply page = Read(1, Encoding.ASCII.GetBytes(reply));
        Assert.Equal(error, page.Error);
        Assert.Null(page.Through);
    }

    [Theory]
    [InlineData("+OK\r\n")]
    [InlineData("\n")]
    [InlineData("*1\r\n*2\r\n$-5\r\n")]
    [InlineData("*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$1\r\n7\r\n")]
    public void Another_reply_ends_the_connection(string reply) =>
        Assert.Throws<ConnectionException>(() => Read(1, Encoding.ASCII.GetBytes(reply)));

    [Fact]
    public void A_change_allocates_little_more_than_its_command()
    {
        const int Count = 10_000;
        byte[] reply = Page([.. Enumerable.Repeat("type write db 0 command set key k arg1 k arg2 v", Count)]);
        _changes.Capacity = Count;
        long before = GC.GetAllocatedBytesForCurrentThread();
        Read(int.MaxValue, reply);
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Count, 1, 100);
    }

    private static string Bulk(string word) => $"${word.Length}\r\n{word}\r\n";

    private static string Words(string line) => $"*{line.Split(' ').Length}\r\n{string.Concat(line.Split(' ').Select(Bulk))}";

    private static byte[] Page(params string[] entries) => Encoding.ASCII.GetBytes($"*1\r\n*2\r\n{Bulk("stream")}*{entries.Length}\r\n"
        + string.Concat(entries.Select((fields, i) => $"*2\r\n{Bulk($"{i + 1}-0")}{Words(fields)}")));

    private ChangeReply Read(int bytesAtOnce, byte[] reply)
    {
        int taken = 0;
        var page = new ChangeReply(limit =>
        {
            int count = Math.Min(Math.Min(limit, bytesAtOnce), reply.Length - taken);
            Assert.True(count > 0, "The parser waits behind the end of the reply.");
            taken += count;
            return reply.AsSpan(taken - count, count);
        });
        page.ReadInto(_changes);
        Assert.Equal(reply.Length, taken);
        return page;
    }
}

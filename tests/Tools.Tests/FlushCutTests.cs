using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>
/// Bars separate the stamps of a history. A change is a slot, or * for a single shard, and then the name of a write, ! for FLUSHALL, or
/// ! and a database for FLUSHDB.
/// </summary>
public sealed class FlushCutTests
{
    private const long FirstStamp = 1_799_055_190_708;

    [Theory]
    [InlineData("1a 1! 2b 2!", "1a 2b")]
    [InlineData("1a | 1! | 2b | 2c 2! | 1d 2e", "1a 2b 2c")]
    [InlineData("1a 2a | 1! | 2b 3b | 2! | 3! | 1c 2c", "1a 2a 2b 3b")]
    [InlineData("1a 1! | 1b | 2c | 2! 2d", "1a 2c")]
    [InlineData("1a 1! 1b 2c | 2!", "1a 2c")]
    [InlineData("1! | 1b 2b | 2!", "2b")]
    public void Each_slot_ends_at_its_own_flush(string history, string taken)
    {
        (string actual, FlushCut cut) = Cut(history);
        Assert.Equal(taken, actual);
        Assert.Null(Assert.IsType<Flush>(cut.Found).Database);
    }

    [Theory]
    [InlineData("1! | 1b | 2c | 2!", false)]
    [InlineData("1! | 2b 3b | 2! 3! | 1c 2c", false)]
    [InlineData("0a *! 0b", false)]
    [InlineData("1! | 1b 2b | 2!", true)]
    [InlineData("2! | 1b 2b | 1!", true)]
    [InlineData("1b 1! 2! 2b", true)]
    public void Only_a_stamp_with_writes_on_both_sides_of_the_flush_can_have_a_divided_transaction(string history, bool mayDivide) =>
        Assert.Equal(mayDivide, Cut(history).Cut.MayDivideTransaction);

    [Fact]
    public void A_slot_that_is_not_flushed_ends_with_the_last_stamp_of_the_flush()
    {
        (string taken, FlushCut cut) = Cut("1! | 2a 3a | 2! 3b | 3c");
        Assert.Equal(("2a 3a 3b", "1-2"), (taken, cut.Found?.Slots.Describe(',')));
    }

    [Theory]
    [InlineData("1a 1!4 | 1b 1!5 | 2c 2!4 | 2d 2!5", 0, 5, "1a 1!4 1b 2c 2!4 2d")]
    [InlineData("1a 1!4 | 1b 1!5 | 2c 2!4 | 2d 2!5", 1, 4, "1a 2c")]
    [InlineData("1a 1!4 1b 1!5 | 2c 2!4 2d 2!5", 0, 5, "1a 1!4 1b 2c 2!4 2d")]
    [InlineData("1a 1!4 1b 1!5 | 2c 2!4 2d 2!5", 1, 4, "1a 2c")]
    [InlineData("0a *!4 0b *!4 *!5 0c", 0, 5, "0a *!4 0b *!4")]
    [InlineData("0a *!4 0b *!5 0c", 1, 4, "0a")]
    public void Flushes_of_other_databases_are_ordinary_changes(string history, int laterFlushes, int database, string taken)
    {
        (string actual, FlushCut cut) = Cut(history, laterFlushes);
        Assert.Equal((taken, database), (actual, cut.Found?.Database));
    }

    [Fact]
    public void A_single_shard_has_one_order_for_all_slots()
    {
        (string taken, FlushCut cut) = Cut("0a | 0b *! 0c *! 0d");
        Assert.Equal(("0a 0b", "0-16383"), (taken, cut.Found?.Slots.Describe(',')));
    }

    [Theory]
    [InlineData("1a 1! | 2b", " | 2c 2!", "1a")]
    [InlineData("1a 1! | 2b | 2!", " | 1c 1! | 2d 2!", "1a 2b")]
    [InlineData("1a 1! | 2b | 2!", " | 1c 1!", "1a 2b")]
    public void A_position_means_the_same_data_when_the_backup_has_gone_on(string history, string later, string taken) =>
        Assert.Equal(taken, CutAt(PositionBefore(history), history + later).Taken);

    // Slot 2 leaves the first shard after that was flushed, and is flushed again with slot 3.
    [Fact]
    public void A_slot_that_is_flushed_twice_ends_at_its_first_flush() =>
        Assert.Equal("2a 3c", CutAt($"{FirstStamp}-16383999999997", "1! 2a 2! | 2b 3c | 2! 3!").Taken);

    [Fact]
    public void Key_groups_that_change_during_the_flush_are_not_those_of_the_data()
    {
        var cut = new FlushCut(new ReplayEnd(Stamp: 10, LastStamp: 20, Turn: 0));
        byte[] barrier = SavedChange.Encode("PING"u8.ToArray(), "key-groups=shop=shop:"u8.ToArray());
        Assert.True(cut.Takes(new SavedChange(10, 0, 0, ChangeKind.Write, barrier)));
        Assert.False(cut.Takes(new SavedChange(15, 0, 0, ChangeKind.Write, barrier)));
    }

    [Theory]
    [InlineData("16383999999999", -1, 0)]
    [InlineData("16384000000000", 0, 0)]
    [InlineData("16383000000001", -1, -1)]
    [InlineData("0", -1, -1)]
    public void Stored_positions_end_where_they_did(string number, int whole, int last) =>
        Assert.Equal(new ReplayEnd(FirstStamp + whole, FirstStamp + last, Turn: 0), ReplayEnd.Parse($"{FirstStamp}-{number}"));

    [Fact]
    public void A_replay_to_a_time_undoes_no_flush() => Assert.Null(CutAt($"{FirstStamp + 1}-0", "1a 1! | 2!").Cut.Found);

    private static (string Taken, FlushCut Cut) Cut(string history, int laterFlushes = 0) =>
        CutAt(PositionBefore(history, laterFlushes), history);

    private static string PositionBefore(string history, int laterFlushes = 0) =>
        $"{ReplayEnd.Before(Flush.In(ChangesOf(history))[laterFlushes]).Position}";

    private static (string Taken, FlushCut Cut) CutAt(string position, string history)
    {
        ReplayEnd end = ReplayEnd.Parse(position)!.Value;
        var cut = new FlushCut(end);
        IEnumerable<SavedChange> taken = ChangesOf(history).TakeWhile(change => change.Stamp <= end.LastStamp).Where(cut.Takes);
        return (string.Join(' ', taken.Select(static change => Encoding.ASCII.GetString(change.Command))), cut);
    }

    private static IEnumerable<SavedChange> ChangesOf(string history) =>
        history.Split(" | ").SelectMany(static (stamp, index) => stamp.Split(' ').Select(text => ChangeOf(FirstStamp + index, text)));

    private static SavedChange ChangeOf(long stamp, string text)
    {
        (ChangeKind kind, int database) = text[1..] switch
        {
            "!" => (ChangeKind.FlushAll, 0),
            ['!', var digit] => (ChangeKind.FlushDatabase, digit - '0'),
            _ => (ChangeKind.Write, 0),
        };
        return new SavedChange(stamp, text[0] == '*' ? SavedChange.AllSlots : text[0] - '0', database, kind, Encoding.ASCII.GetBytes(text));
    }
}

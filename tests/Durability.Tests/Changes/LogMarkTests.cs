using Hexad.ChangeRules;
using Hexad.Core;
using Xunit;

namespace Hexad.Durability.Tests.Changes;

public sealed class LogMarkTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(100)]
    public void A_mark_with_any_slots_is_read_as_it_was_written_and_fits_into_a_line_of_a_file(int everyNth)
    {
        var slots = SlotRanges.Of(slot => slot % everyNth == 0 ? 1 : 0);
        var state = new LogState(new LogSettings(7, 8, 9, 10), 11, "shard", slots, [new OpenMove(MoveSide.Target, 12, slots)]);
        string text = $"{new LogMark(3, 2, 1, state)}";
        Assert.InRange(text.Length, 1, SlotIndex.Count);
        LogMark read = LogMark.Parse(text)!.Value;
        Assert.Equal(text, $"{read}");
        Assert.Equal(slots.Ranges, read.State!.Held.Ranges);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1:2")]
    [InlineData("1:2:3:4")]
    [InlineData("1:2:-3")]
    [InlineData("9007199254740992:2:3")]
    [InlineData("1:2:3 7:8:9:10;11;shard;0-16384/1;")]
    [InlineData("1:2:3 7:8:9:10;11;shard;x00;")]
    [InlineData("1:2:3 7:8:9:10;11;shard;;2:12:")]
    public void Other_text_is_no_mark(string text) => Assert.Null(LogMark.Parse(text));
}

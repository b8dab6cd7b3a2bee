using Hexad.Control;
using Hexad.Machines;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class DataComparisonTests
{
    private const long Era = 7;

    private static readonly DataSource Bucket = new(SourceKind.Backup, "s3://b/p", "east"), West = new(SourceKind.Region, "west", "w:1");

    [Theory]
    [InlineData(100, 100, 100, false)]
    [InlineData(100, 90, 101, true)]
    [InlineData(100, 110, 105, false)]
    [InlineData(100, 110, 110, true)]
    public void A_source_is_taken_only_if_it_has_every_write_of_the_survivor(long complete, long written, long stamp, bool isTaken) =>
        Assert.Equal(isTaken, OrderOf(Compare([Copy("0-16383", complete, written)], new SourceReach(Bucket, [(Era, stamp)]))) is not null);

    [Fact]
    public void A_later_history_is_reported_and_not_taken()
    {
        DataComparison comparison = Compare([Copy("0-16383", 100, 100)], new SourceReach(Bucket, [(Era, 90), (Era + 1, 500)]));
        Assert.Null(OrderOf(comparison));
        Assert.Contains("has diverged", Assert.Single(comparison.Doubts()));
    }

    [Fact]
    public void Only_the_shards_that_are_behind_take_the_newest_source()
    {
        DataComparison comparison = Compare([Copy("0-9", 100, 100), Copy("10-19", 900, 900), Copy("20-16383", 0, 0)],
            new SourceReach(Bucket, [(Era, 200)]), new SourceReach(West, [(Era, 300)]));
        var order = CatchUpOrder.Parse(OrderOf(comparison)!.Encode());
        Assert.Equal(("0-9,20-16383", West, 300, 900), (order.Copy.Slots.Describe(','), order.Newest, order.Stamp, order.UsersUnixMs));
        Assert.Contains("The newest data of slots 0-9 is in the region west, 0.200 s ahead of the surviving copy.", comparison.Lines());
    }

    private static CopyPosition Copy(string slots, long complete, long written) => new(SlotSet.Parse(slots, ',')!, Era, complete, written);

    private static DataComparison Compare(CopyPosition[] copies, params SourceReach[] sources) => new(copies, sources, CommandText.Plain);

    private static CatchUpOrder? OrderOf(DataComparison comparison) => comparison.OrderFor(OperationKind.Recovery);
}

using Hexad.ChangeRules;
using Hexad.Core;
using Xunit;

namespace Hexad.Durability.Tests.Changes;

public sealed class ChangePageTests
{
    private const long Stamp = 1_800_000_000_000;

    [Theory]
    [InlineData(1, 1, 4, 3)]
    [InlineData(3, 3, 9, 1)]
    [InlineData(5, 5, SlotIndex.Count, 0)]
    [InlineData(99, 5, SlotIndex.Count, 0)]
    public void A_page_counts_the_rest_of_its_last_stamp_up_to_a_limit(int limit, int count, int lastSlot, int lastCount)
    {
        var request = new PageRequest(
            SlotStamps.FromStart(SlotRanges.Between(0, 99)), default, ChangePosition.EndOf(Stamp + 1), MaxCount: 3, MaxBytes: 99);
        var page = new ChangePage<int>(request, isSingleShard: false);
        foreach (int slot in (int[])[9, 4, 4, 9, 2, 4, 9, 4])
        {
            foreach (long stamp in (long[])[Stamp + 1, Stamp])
                if (page.TryPlace(stamp, slot, out ChangePosition position)) page.Add(new PlacedChange<int>(position, slot, 1));
        }

        Assert.Equal(ChangePosition.Of(Stamp, 4, 2), page.Finish()[^1].Position);
        Assert.Equal((count, ChangePosition.Of(Stamp, lastSlot, lastCount)), page.RestOfStamp(limit));
    }
}

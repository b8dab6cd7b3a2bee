using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Wire.Tests.Bus;

public sealed class SlotSetTests
{
    [Fact]
    public void A_range_adds_the_same_as_its_slots()
    {
        int[] ends = [0, 1, 62, 63, 64, 65, 127, 128, 5000, 16383];
        foreach (int first in ends)
        {
            foreach (int last in ends)
            {
                SlotSet whole = new(), single = new();
                Assert.True(whole.Add(65) && single.Add(65));
                whole.AddRange(first, last);
                for (int slot = first; slot <= last; slot++) single.Add(slot);
                Assert.Equal((single.Count, single.Describe(',')), (whole.Count, whole.Describe(',')));
            }
        }
    }

    [Fact]
    public void The_next_slot_in_a_set_or_out_of_it_is_the_one_that_looking_at_each_finds()
    {
        var dice = new SeededRandom(1);
        var set = new SlotSet();
        for (int i = 0; i < 200; i++)
        {
            int first = dice.Below(SlotIndex.Count), count = dice.Below(4) == 0 ? dice.Below(1000) : 1;
            for (int slot = first; slot < first + count && slot < SlotIndex.Count; slot++) set.Add(slot);
        }

        int present = SlotIndex.Count, absent = SlotIndex.Count;
        for (int slot = SlotIndex.Count - 1; slot >= 0; slot--)
        {
            if (set.Has(slot)) present = slot;
            else absent = slot;
            Assert.Equal(present, set.Next(slot, present: true));
            Assert.Equal(absent, set.Next(slot, present: false));
        }

        Assert.Equal(SlotIndex.Count, set.Next(SlotIndex.Count, present: true));
    }
}

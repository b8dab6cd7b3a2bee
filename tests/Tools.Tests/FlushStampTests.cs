using System.Linq;
using Hexad.Backup;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class FlushStampTests
{
    // Each change is a slot, or * for a single shard, and the name of a write, or ! for a flush.
    [Theory]
    [InlineData("1a 1! 2b 2!", "ab", 0)]
    [InlineData("1a 1! 2b", "ab", 0)]
    [InlineData("1a 1! 2! 2b", "", 1)]
    [InlineData("0a *! 0b *! 0c", "a", 0)]
    [InlineData("1a 2b", "", 0)]
    public void Writes_before_a_flush_are_taken_unless_that_may_divide_a_transaction(string changes, string taken, int leftOutCount)
    {
        var stamp = new FlushStamp();
        foreach (string change in changes.Split(' '))
        {
            int slot = change[0] == '*' ? SavedChange.AllSlots : change[0] - '0';
            stamp.Add(new SavedChange(1, slot, 0, change[1] == '!' ? ChangeKind.FlushAll : ChangeKind.Write, [(byte)change[1]]));
        }

        Assert.Equal(taken, string.Concat(stamp.Writes.Select(static write => (char)write.Command[0])));
        Assert.Equal(leftOutCount, stamp.LeftOutCount);
    }
}

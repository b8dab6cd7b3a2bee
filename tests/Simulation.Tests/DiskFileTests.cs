using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>What a simulated file keeps in a power failure.</summary>
public sealed class DiskFileTests
{
    [Fact]
    public void A_sync_that_began_earlier_and_ends_later_takes_nothing_off_the_disk()
    {
        var file = new DiskFile { Number = 0 };
        file.Append(new byte[10]);
        file.Sync(10);
        file.Sync(4);
        Assert.Equal(10, file.SyncedLength);
    }

    [Fact]
    public void Any_subset_of_the_sectors_that_overwrite_zeros_may_survive()
    {
        HashSet<(byte, byte, byte)> outcomes = [];
        var random = new SeededRandom(1);
        for (int i = 0; i < 500; i++)
        {
            var file = new DiskFile { Number = 0 };
            file.Append([7]);
            file.Pad(2047);
            file.Sync();
            file.Append([.. Enumerable.Repeat((byte)1, 1500)]);
            file.PowerFailure(random, reorders: false, new Counters());
            Assert.Equal((2048, 7), (file.Length, file.Bytes[0]));
            outcomes.Add((file.Bytes[1], file.Bytes[512], file.Bytes[1024]));
        }

        Assert.Equal(8, outcomes.Count);
    }
}

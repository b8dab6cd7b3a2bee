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
}

using System;
using Hexad.Core;
using Hexad.Structures;
using Xunit;
using static Hexad.Keyspace.Tests.TestKeyspace;

namespace Hexad.Keyspace.Tests;

/// <summary>A move has a walk for each of its slots, and their garbage would stop the node for collections.</summary>
public sealed class WalkGarbageTests
{
    [Fact]
    public void The_walk_of_a_slot_that_nobody_writes_allocates_no_page()
    {
        using TestKeyspace keys = Cluster();
        keys.Set("k", "v");
        var page = new SnapshotPage();
        Walk();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Walk();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, page.Capacity / 4);

        void Walk()
        {
            SliceBudget budget = SliceBudget.Unlimited;
            SnapshotWalk walk = keys.All.StartWalk(SlotIndex.Of("k"u8));
            walk.NextPage(page, ref budget);
            Assert.Equal((true, 1), (walk.IsFinished, page.Count));
        }
    }
}

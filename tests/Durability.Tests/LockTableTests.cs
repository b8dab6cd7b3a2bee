using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Durability.Tests;

public sealed class LockTableTests
{
    // With few keys most locks are shared and inflated, and with many the table grows, and its cells move.
    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 5000)]
    public void The_table_agrees_with_a_list_of_all_locks(int seed, int keyCount)
    {
        (var random, var table) = (new Random(seed), new LockTable());
        List<(Claim Claim, Resource[] Keys, bool Writes)> held = [];
        for (int step = 0; step < 2000; step++)
        {
            (Resource[] keys, bool writes) = ([.. Enumerable.Range(0, 1 + random.Next(8)).Select(_ => AnyKey())], random.Next(4) == 0);
            var locks = new LockSet.Builder();
            foreach (Resource key in keys) locks.Add(key, writes);
            var claim = Claim.OfPart(new OpenPart(default, Stage.Waiting), locks.Build(), takesIntentionLocks: true);
            Claim earliest = held.Find(other => (writes || other.Writes) && other.Keys.Intersect(keys).Any()).Claim;
            Assert.Same(earliest, table.LockAgainst(claim));
            Assert.Equal(earliest is null, table.IsFree(claim));
            if (earliest is null) table.Take(claim, new UnixMs(step));
            if (earliest is null) held.Add((claim, keys, writes));
            while (held.Count > 0 && (step % 500 == 499 || random.Next(3) == 0))
            {
                int index = random.Next(held.Count);
                table.Release(held[index].Claim);
                held.RemoveAt(index);
            }

            Assert.Equal(held.SelectMany(static each => each.Keys).DistinctBy(static key => key.Slot).Count(), table.LockedSlotCount);
        }

        Assert.True(table.IsEmpty);

        Resource AnyKey() => random.Next(keyCount) is var key ? Resource.OfKey(key / 3, BitConverter.GetBytes(key)) : default;
    }
}

using System;
using Hexad.Core;
using Hexad.Durability.Tests.Exploration;
using Xunit;

namespace Hexad.Durability.Tests;

public sealed class CommitRuleTests
{
    private static readonly Term Term = new(0, 1, Ids.Node(0));
    private static readonly Member Replica = new(Ids.Node(1), new Life(1));

    private readonly CommitRule _commit = new(Term, Rule.None);

    public CommitRuleTests()
    {
        var record = new ShardRecord(Ids.Shard(0), new Stamp(Term, 1), ShardMode.On, [new Member(Term.Node, new Life(1)), Replica],
            [Term.Node], SlotRanges.Empty, []);
        _commit.WaitFor(record, record);
        _commit.Begin(new ReplicationOffset(10));
    }

    [Fact]
    public void The_lease_counts_from_before_the_confirmed_bytes_were_appended()
    {
        Observe(10, atMs: 1000);
        Confirm(10);
        Assert.False(_commit.HasLease(new MonotonicMs(1000)));
        Observe(10, atMs: 2000);
        Observe(20, atMs: 2050);
        Confirm(20);
        Assert.True(_commit.HasLease(new MonotonicMs(2099)));
        Assert.False(_commit.HasLease(new MonotonicMs(2100)));
    }

    [Fact]
    public void Writes_and_confirmations_allocate_nothing()
    {
        Observe(10, atMs: 0);
        Confirm(10);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int offset = 11; offset <= 1000; offset++)
        {
            Observe(offset, atMs: offset);
            Confirm(offset);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(1000, _commit.Committed.Value);
    }

    private void Observe(long end, long atMs) => _commit.Observe(new(end), new(end), new MonotonicMs(atMs));

    private void Confirm(long offset) => _commit.Confirmed(Replica, new Position(Term, new ReplicationOffset(offset)));
}

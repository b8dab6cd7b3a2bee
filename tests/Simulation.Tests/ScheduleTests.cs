using System;
using System.Diagnostics;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Whole schedules: some that are always the same, some of today, and the proof that the simulator finds bugs.</summary>
public sealed class ScheduleTests
{
    private const int FixedSchedules = 21;
    private const int MaxFixedSchedules = 72;
    private const ulong FirstWithMovedSlots = 100_001;
    private const ulong WithMovedSlots = 4;
    private const ulong FirstWithPausedShards = 500_001;
    private const ulong WithPausedShards = 4;
    private const ulong FirstWithMigratedSlots = 1_000_001;
    private const ulong WithMigratedSlots = 3;
    private const ulong FirstWithUpkeep = 10_000_001;
    private const ulong WithUpkeep = 3;
    private const int FreshSchedules = 4;

    [Fact]
    public void Fixed_schedules_find_no_violation_and_everything_that_is_counted_happens()
    {
        var total = new Counters();
        for (ulong seed = 1; seed <= FixedSchedules; seed++) total.Add(Clean(seed));
        for (ulong i = 0; i < WithMovedSlots; i++) total.Add(Clean(FirstWithMovedSlots + i));
        for (ulong i = 0; i < WithPausedShards; i++) total.Add(Clean(FirstWithPausedShards + i));
        for (ulong i = 0; i < WithMigratedSlots; i++) total.Add(Clean(FirstWithMigratedSlots + i));
        for (ulong i = 0; i < WithUpkeep; i++) total.Add(Clean(FirstWithUpkeep + i));
        for (ulong seed = FixedSchedules + 1; seed <= MaxFixedSchedules && Missing(total).Length > 0; seed++) total.Add(Clean(seed));
        Assert.Empty(Missing(total));
    }

    [Fact]
    public void Fresh_schedules_find_no_violation()
    {
        ulong first = (ulong)Stopwatch.GetTimestamp();
        for (ulong i = 0; i < FreshSchedules; i++) Clean(first + i);
    }

    /// <summary>
    /// Seeds that found something once, one for each kind. 1286: a takeover in a minority made a majority there, which elected somebody in
    /// the epoch in which the others elected somebody else. 2260: a primary voted for its successor, was cut off, and voted on, so that two
    /// majorities elected in one epoch. 4684: a primary that was still loading said that it had no data, so that a replica that had emptied
    /// itself was elected in its place. 21092: a primary that had been replaced took a new epoch, because its own was another's too, before
    /// it had heard of that. 520098: a primary that had been replaced during a pause found CLUSTER SETSLOT NODE in its socket, and its new
    /// epoch took all slots back. 1000015: slots were migrated to a node that was killed before its nodes.conf said so, but its replica had
    /// told everybody. 1000206: one that was killed right after it had taken all slots of another left them to that one, which was its
    /// replica by then. 1401276: a replaced primary dropped the keys that its successor had taken, and was elected in its place. 1410161: a
    /// primary that does not vote pinged the voters too rarely, and stopped serving now and then. 1430885: a replica that had moved to
    /// another primary was elected there with the data of the one that it had left. 3000026: a node gave migrated slots back since an old
    /// message of their former owner still claimed them. 3000064: a primary whose disk had failed got no replica, since it answered PING
    /// with an error. 11300008: a node did not start again, since a file that the manifest of its append-only file named had been deleted.
    /// 24000820: a replica with a failing disk was elected, started again from an old log, and did not ask its predecessor, which had more.
    /// 100000046: what a node decided about migrated keys when it started was not in its append-only file.
    /// </summary>
    [Theory]
    [InlineData(1286)]
    [InlineData(2260)]
    [InlineData(4684)]
    [InlineData(21092)]
    [InlineData(520098)]
    [InlineData(1000015)]
    [InlineData(1000206)]
    [InlineData(1401276)]
    [InlineData(1410161)]
    [InlineData(1430885)]
    [InlineData(3000026)]
    [InlineData(3000064)]
    [InlineData(11300008)]
    [InlineData(12500305)]
    [InlineData(13000210)]
    [InlineData(15000043)]
    [InlineData(24000820)]
    [InlineData(100000046)]
    public void A_schedule_that_found_something_is_clean(long seed) => Clean((ulong)seed);

    [Fact]
    public void A_seed_replays_byte_by_byte()
    {
        ScheduleResult one = new Schedule(77).Run(), two = new Schedule(77).Run();
        Assert.Equal(one.Events, two.Events);
        Assert.Equal(one.Trace, two.Trace);
        Assert.Equal(one.Story, two.Story);
    }

    [Theory]
    [InlineData(InjectedBug.VoteBeforeStored, 50)]
    [InlineData(InjectedBug.StalePacketAccepted, 100)]
    [InlineData(InjectedBug.StaleReplicaElected, 200)]
    [InlineData(InjectedBug.EpochReused, 100)]
    [InlineData(InjectedBug.TornConfigTrusted, 100)]
    [InlineData(InjectedBug.LeaseIgnored, 50)]
    [InlineData(InjectedBug.NewAddressIgnored, 20)]
    [InlineData(InjectedBug.OldSecretRefused, 20)]
    public void An_injected_bug_is_found_within_a_bounded_number_of_schedules(InjectedBug bug, int most)
    {
        for (int i = 1; i <= most; i++)
            if (new Schedule((ulong)i, bug).Run().Violations.Count > 0) return;
        Assert.Fail($"{bug} was not found in {most} schedules");
    }

    private static Counter[] Missing(Counters total) => Array.FindAll(Enum.GetValues<Counter>(), counter => total[counter] == 0);

    private static Counters Clean(ulong seed)
    {
        ScheduleResult result = new Schedule(seed).Run();
        Assert.True(result.Violations.Count == 0, $"again: make sim SEED={seed}\n{result.Story}{string.Join("\n", result.Violations)}");
        return result.Counters;
    }
}

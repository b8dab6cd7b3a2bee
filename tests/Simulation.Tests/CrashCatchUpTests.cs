using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>All three members of a shard lose power, and their files end at different offsets. Node 0 is the first primary.</summary>
public sealed class CrashCatchUpTests
{
    private static readonly ClusterPlan Majority =
        new ClusterPlan { Primaries = 1, IsSingleShard = true, DurableTimeoutMs = 2_000, DisksReorder = true }.WithMajority();

    private static readonly int[] All = [0, 1, 2];

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void A_member_that_is_behind_continues_from_the_file_of_the_elected_one(int behind)
    {
        using DurableScene scene = Start(Majority);
        StallLog(scene, behind);
        Write(scene, 0);
        CutPower(scene);
        Boot(scene, All);
        Assert.Equal(0, FullCopiesUntilInSync(scene));
    }

    [Fact]
    public void It_also_gets_the_marks_of_the_log_of_changes_from_a_former_replica()
    {
        using DurableScene scene = Start(Majority);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "CHANGES", "ON", "7", "3600000", $"{1 << 30}"));
        scene.World.RunFor(Second);
        StallLog(scene, 2);
        Write(scene, 0);
        StallLog(scene, 0);
        scene.Send(0, "SET", "unconfirmed", "1");
        scene.World.RunFor(Second / 20);
        CutPower(scene);
        Boot(scene, All);
        Assert.Equal(0, FullCopiesUntilInSync(scene));
        Assert.Equal("primary", scene.Status(1, "state"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void It_continues_around_a_rewrite(bool isFinished)
    {
        using DurableScene scene = Start(Majority);
        if (!isFinished) StallLog(scene, 2);
        Write(scene, 0);
        foreach (int seat in All[..2])
        {
            if (!isFinished) scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/temp", Ailment.Stalled);
            Assert.StartsWith("Background", scene.Ask(seat, "BGREWRITEAOF"));
        }

        scene.World.RunFor(isFinished ? Second : Second / 5);
        Assert.All(All[..2], seat => Assert.Equal(isFinished ? 0 : 1, Number(scene, seat, "aof_rewrite_in_progress")));
        if (isFinished) StallLog(scene, 2);
        Write(scene, 0);
        CutPower(scene);
        Boot(scene, All);
        Assert.Equal(0, FullCopiesUntilInSync(scene));
    }

    [Fact]
    public void It_continues_after_it_has_missed_several_crashes_and_their_terms()
    {
        using DurableScene scene = Start(Majority);
        StallLog(scene, 2);
        for (int crash = 0; crash < 3; crash++)
        {
            Write(scene, AwaitPrimary(scene, 0, 1));
            CutPower(scene);
            Boot(scene, 0, 1);
        }

        AwaitPrimary(scene, 0, 1);
        Boot(scene, 2);
        Assert.Equal(0, FullCopiesUntilInSync(scene));
    }

    [Fact]
    public void One_that_lacks_more_than_the_backlog_copies_everything()
    {
        using DurableScene scene = Start(Majority with { BacklogBytes = 16 * 1024 });
        scene.Kill(2);
        for (int i = 0; i < 20; i++) Assert.Equal("OK", scene.Ask(0, "SET", $"large:{i}", new string('x', 10_000)));
        CutPower(scene);
        Boot(scene, All);
        Assert.Equal(1, FullCopiesUntilInSync(scene));
    }

    [Fact]
    public void Appends_of_an_older_release_are_loaded_and_not_taken_for_the_stream()
    {
        using DurableScene scene = Start(Majority with { Preallocates = false, DisksReorder = false });
        StallLog(scene, 2);
        Write(scene, 0);
        CutPower(scene);
        foreach (int seat in All[..2])
        {
            Disk disk = scene[seat].Machine.Disk;
            string folder = scene[seat].Folder + "/appendonlydir";
            string path = $"{folder}/{disk.List(folder).Single(static name => name.EndsWith(".incr.aof"))}";
            string text = Encoding.Latin1.GetString(disk.Peek(path)!);
            disk.Place(path, Encoding.Latin1.GetBytes(text.Replace("#STREAM:", "#OTHERS:").Replace("#SUM:", "#ANY:")));
        }

        Boot(scene, All);
        Assert.Equal(1, FullCopiesUntilInSync(scene));
    }

    [Fact]
    public void The_election_waits_for_a_member_that_is_still_loading_and_may_be_ahead()
    {
        using DurableScene scene = Start(Majority with { Quorum = CommitQuorum.All, Preallocates = false, DisksReorder = false });
        StallLog(scene, 1);
        StallLog(scene, 2);
        scene.Send(0, "SET", "unconfirmed", "1");
        scene.World.RunFor(Second / 20);
        CutPower(scene);
        StallLog(scene, 0);
        Boot(scene, All);
        scene.World.RunFor(4 * Second);
        scene[0].Machine.Disk.Ailments.Clear();
        Assert.Equal(0, FullCopiesUntilInSync(scene));
    }

    private static DurableScene Start(ClusterPlan plan)
    {
        var scene = new DurableScene(plan);
        scene.Await(() => scene[0].Shards is { IsReady: true, Record: { InSync.Length: 3 } record } && record.Quorum == plan.Quorum,
            20 * Second, "three copies are in sync");
        Assert.All(All, seat => Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", "redelivery-window", "5000")));
        Assert.All(All, seat => Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", "redelivery-lists", "all")));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.RunFor(Second);
        return scene;
    }

    // Reads add pings to the stream, and pops add notes for the replicas. No file has either.
    private static void Write(DurableScene scene, int primary)
    {
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal("OK", scene.Ask(primary, "SET", $"key:{i}", new string('v', 700 * i)));
            scene.World.RunFor(Second / 8);
            Assert.Equal("old", scene.Ask(primary, "GET", Key));
            scene.Ask(primary, "EVAL", "redis.call('INCR', KEYS[1]) return redis.call('RPUSH', KEYS[2], 'job')", "2", "{a}n", "{a}jobs");
            scene.Ask(primary, "BRPOP", "{a}jobs", "1");
        }
    }

    private static void StallLog(DurableScene scene, int seat) =>
        scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/appendonlydir/", Ailment.Stalled);

    private static void CutPower(DurableScene scene)
    {
        foreach (Machine machine in All.Select(seat => scene[seat].Machine).Where(static machine => machine.IsOn))
        {
            machine.PowerFailure();
            machine.Disk.Ailments.Clear();
        }
    }

    private static void Boot(DurableScene scene, params int[] seats)
    {
        foreach (int seat in seats) scene[seat].Machine.SwitchOn();
        scene.Start(seats);
    }

    private static int AwaitPrimary(DurableScene scene, params int[] seats)
    {
        bool Leads(int seat) => scene.Status(seat, "state") == "primary";
        scene.Await(() => seats.Any(Leads), 20 * Second, "a member is elected");
        return scene.AwaitValue("old", 5 * Second, seats.First(Leads));
    }

    private static long FullCopiesUntilInSync(DurableScene scene)
    {
        int primary = AwaitPrimary(scene, All);
        scene.AwaitStatus(primary, "copies", "3", 20 * Second);
        Write(scene, primary);
        scene.Await(() => All.DistinctBy(seat => Number(scene, seat, "master_repl_offset")).Count() == 1, 5 * Second, "equal offsets");
        Assert.Single(All.Select(seat => scene.Ask(seat, "DEBUG", "DIGEST")).Distinct());
        return All.Sum(seat => Number(scene, seat, "sync_full"));
    }

    private static long Number(DurableScene scene, int seat, string field) =>
        long.Parse(scene.Ask(seat, "INFO").Split("\r\n").Single(line => line.StartsWith(field + ":"))[(field.Length + 1)..]);
}

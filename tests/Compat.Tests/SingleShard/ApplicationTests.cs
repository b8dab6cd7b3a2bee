using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>Short forms of tests/tools/Applications/run.py: Sidekiq, Celery, RQ, BullMQ, and three Sentinel clients.</summary>
public sealed class ApplicationTests
{
    private const int NotInstalled = 77;

    // The libraries of the system's Python are years older.
    private static string Python =>
        SourceTree.PathTo(".servers/python-queues/bin/python") is var own && File.Exists(own) ? own : "/usr/bin/python3";

    [Fact, Trait("stage", "soak")]
    public void Applications_follow_a_failover_and_every_acknowledged_job_runs() =>
        Run("--kills", "1", "--freeze", "0", "--partition", "0");

    [Fact, Trait("length", "long")]
    public void Unchanged_applications_lose_nothing_on_three_shards_while_primaries_die_and_slots_move() =>
        Run("--shards", "--kills", "3", "--freeze", "0", "--partition", "0");

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void Behind_HAProxy_jobs_survive_a_primary_that_hangs_or_returns_empty()
    {
        const string haproxy = "/usr/sbin/haproxy";
        Assert.SkipUnless(File.Exists(haproxy), "HAProxy is not installed (run scripts/prepare test)");
        Run("--only", "celery", "rq", "--haproxy", haproxy, "--kills", "0", "--freeze", "4", "--partition", "0", "--wipe");
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void Sentinel_clients_leave_an_asynchronous_primary_that_was_cut_off()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A partition needs root");
        Run("--only", "ioredis", "node-redis", "redis-py", "--asynchronous", "--kills", "0", "--freeze", "0", "--partition", "12");
    }

    /// <summary>HEXAD_WORKER_KILLS raises the number of kills.</summary>
    [Fact, Trait("length", "long")]
    public void Idle_and_busy_workers_live_through_kills_and_a_rolling_restart_without_a_supervisor() =>
        RunTool("workers.py", ["--kills", Environment.GetEnvironmentVariable("HEXAD_WORKER_KILLS") ?? "3"], limitMs: 1_200_000);

    private static void Run(params string[] arguments) => RunTool("run.py", ["--jobs", "40", "--no-fork", .. arguments], limitMs: 300_000);

    private static void RunTool(string tool, string[] arguments, int limitMs)
    {
        Assert.SkipUnless(File.Exists(Python), "Python is not installed (run scripts/prepare test)");
        Outcome outcome = Shell.Run(
            Python, [SourceTree.PathTo($"tests/tools/Applications/{tool}"), "--hexad", SourceTree.Hexad, .. arguments], limitMs: limitMs);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

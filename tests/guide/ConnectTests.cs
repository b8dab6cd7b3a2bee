using System;
using System.IO;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs the settings that <c>hexad connect</c> prints with real clients.</summary>
[Trait("length", "long")]
public sealed class ConnectTests(ITestOutputHelper output)
{
    // The libraries of the system's Python are years older.
    private static string Python => SourceTree.PathTo(".servers/python-queues/bin/python");

    [Fact]
    public void Commands_blocking_reads_and_subscriptions_go_on_when_their_machine_is_stopped_killed_or_without_power() =>
        RunFaults("--faults", "stopped", "killed", "powerless", "--without", "bullmq-5", "node-redis-5");

    [Fact, Trait("stage", "soak")]
    public void They_go_on_in_all_faults_with_two_copies() => RunFaults("--setups", "create --sharded --replicas 1");

    [Fact, Trait("stage", "soak")]
    public void Ten_rolling_restarts_of_each_shape_lose_and_repeat_no_job_and_leave_a_mutex_one_token() => Run("restarts.py", []);

    [Theory, Trait("stage", "soak"), InlineData(false), InlineData(true)]
    public void Job_queues_work_through_a_flush_and_its_undoing_and_lose_no_job(bool crashes)
    {
        Assert.SkipUnless(File.Exists(SourceTree.PathTo(".servers/seaweedfs/bin/weed")),
            "There is no SeaweedFS here (run scripts/prepare test, with micromamba)");
        Run("flush.py", ["--bucket-port", $"{FreePorts.Take(4)}", .. crashes ? (string[])["--crash"] : []]);
    }

    private void RunFaults(params string[] options) =>
        Run("run.py", ["--stackexchange", typeof(ConnectionMultiplexer).Assembly.Location, .. options]);

    private void Run(string script, string[] options)
    {
        if (NetworkNamespaces.WhyUnavailable(NetworkNamespaces.Bridged, mapsRoot: false) is { } reason) Assert.Skip(reason);
        Assert.SkipUnless(
            File.Exists(Python) && File.Exists("/usr/sbin/haproxy") && Directory.Exists("/usr/share/php/Illuminate/Redis")
                && Directory.Exists(SourceTree.PathTo("tests/tools/Applications/previous/node_modules")),
            "The clients are not installed (run scripts/prepare test libraries)");
        string[] arguments = [SourceTree.PathTo($"tests/tools/Applications/connect/{script}"), "--hexad", SourceTree.Hexad, .. options];
        Outcome outcome = Shell.Run(Python, arguments, limitMs: 1_800_000);
        output.WriteLine(outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Libraries;

/// <summary>Three durable shards with the known key groups and two others, for all tests of the class.</summary>
public sealed class GroupedShards : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-key-groups-").FullName;

    public GroupedShards()
    {
        int port = FreePorts.Take(7);
        PrimaryPort = port + 6;
        Started = Shell.Run(SourceTree.Hexad,
            ["up", "--durable", "--key-groups", "--detach", "--dir", _folder, "--port", $"{port}", "--primary-port", $"{PrimaryPort}",
                "--key-group", "laravel=shop_database_queues:", "--key-group", "cacheops=q:,as:,conj:,schemes:,"]);
    }

    public int PrimaryPort { get; }

    public Outcome Started { get; }

    public void Dispose()
    {
        Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>Job queues whose scripts use keys of many slots, or keys that they do not declare.</summary>
public sealed class GroupedQueueTests(GroupedShards shards) : IClassFixture<GroupedShards>
{
    private const int NotInstalled = 77;

    private static string Python => SourceTree.PathTo(".servers/python-queues/bin/python");

    [Theory]
    [InlineData("js", "bullmq")]
    [InlineData("js", "bull")]
    [InlineData("js", "bee-queue")]
    [InlineData("py", "rq")]
    public void A_job_queue_works_with_its_default_settings(string language, string library) =>
        Run(language == "js" ? "node" : Python, $"grouped_queues.{language}", library, $"{shards.PrimaryPort}");

    [Theory, Trait("length", "long")]
    [InlineData("php", "grouped_queue.php")]
    [InlineData("/usr/bin/python3", "grouped_cache.py")]
    [InlineData("node", "socket_io.js")]
    public void Laravel_cacheops_and_socket_io_work_with_their_default_settings(string program, string file) =>
        Run(program, file, $"{shards.PrimaryPort}");

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void BullMQ_loses_no_job_of_its_backlog_while_primaries_are_killed_and_slots_move() =>
        Run(Python, "backlog.py", SourceTree.Hexad, "--jobs", "20000");

    private void Run(string program, string file, params string[] arguments)
    {
        Assert.True(shards.Started.Code == 0, $"{shards.Started}");
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v \"$0\"", program]).Code == 0, $"There is no {program} here");
        Outcome outcome = Shell.Run(program, [SourceTree.PathTo($"tests/tools/Applications/{file}"), .. arguments], limitMs: 300_000);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Libraries;

/// <summary>Three durable shards with the known key groups, for all tests of the class.</summary>
public sealed class GroupedShards : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-key-groups-").FullName;

    public GroupedShards()
    {
        int port = FreePorts.Take(7);
        PrimaryPort = port + 6;
        Started = Shell.Run(SourceTree.Hexad,
            ["up", "--durable", "--key-groups", "--detach", "--dir", _folder, "--port", $"{port}", "--primary-port", $"{PrimaryPort}"]);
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

    [Theory]
    [InlineData("js", "bullmq")]
    [InlineData("js", "bull")]
    [InlineData("js", "bee-queue")]
    [InlineData("py", "rq")]
    public void A_job_queue_works_with_its_default_settings(string language, string library)
    {
        Assert.True(shards.Started.Code == 0, $"{shards.Started}");
        string program = language == "js" ? "node" : SourceTree.PathTo(".servers/python-queues/bin/python");
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v \"$0\"", program]).Code == 0, $"There is no {program} here");
        Outcome outcome = Shell.Run(program,
            [SourceTree.PathTo($"tests/tools/Applications/grouped_queues.{language}"), library, $"{shards.PrimaryPort}"]);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

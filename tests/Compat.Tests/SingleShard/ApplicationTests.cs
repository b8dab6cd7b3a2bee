using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The short form of tests/tools/Applications/run.py: Sidekiq, Celery, RQ, BullMQ, and three Sentinel clients.</summary>
public sealed class ApplicationTests
{
    private const string Python = "/usr/bin/python3";
    private const int NotInstalled = 77;

    [Fact]
    public void Applications_follow_a_failover_and_every_acknowledged_job_runs()
    {
        Assert.SkipUnless(File.Exists(Python), "Python is not installed (run scripts/prepare test)");
        Outcome outcome = Shell.Run(Python, [SourceTree.PathTo("tests/tools/Applications/run.py"), "--hexad", SourceTree.Hexad,
            "--jobs", "40", "--kills", "1", "--freeze", "0", "--partition", "0", "--no-fork"], limitMs: 300_000);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

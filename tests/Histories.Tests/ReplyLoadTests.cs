using System;
using System.IO;
using Hexad.Processes;
using Xunit;
using Finished = Hexad.Processes.Outcome;

namespace Hexad.Histories.Tests;

/// <summary>The load of "scripts/chaos --replies", whose clients predict every reply, on real servers with TLS.</summary>
public sealed class ReplyLoadTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-replies-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // A run goes on until each kind of action has happened.
    [Theory, Trait("length", "long")]
    [InlineData("plain", 1)]
    [InlineData("classic", 4)]
    [InlineData("relayed", 1)]
    [InlineData("direct", 4)]
    public void Every_reply_belongs_to_its_own_request(string setUp, int ioThreads) =>
        AssertPasses("--replies", setUp, "--io-threads", $"{ioThreads}", "--seconds", "4");

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [InlineData("classic", "portable")]
    [InlineData("direct", "native")]
    [InlineData("relayed", "native")]
    [InlineData("sharded", "native")]
    public void Failovers_and_slot_moves_cause_no_wrong_reply(string setUp, string host) =>
        AssertPasses("--replies", setUp, "--host", host, "--with", "all", "--seconds", "60",
            "--server", host == "portable" ? SourceTree.RuntimeBuild : SourceTree.Hexad);

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [InlineData("plain")]
    [InlineData("classic")]
    public void Redis_gives_the_predicted_replies(string setUp)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled("redis-8.8"), OtherVersions.HowToInstall);
        AssertPasses("--replies", setUp, "--server", "redis-8.8", "--with", "all", "--seconds", "15");
    }

    [Theory, Trait("length", "long")]
    [InlineData("--rename-command GETDEL ''", @"client\d\d: wrong reply from \S+ to GETDEL")]
    [InlineData("--appendfilename $$.aof --dbfilename $$.rdb", @"the run: after a restart, client\S+ is .* instead of")]
    public void A_planted_fault_fails_the_run(string options, string violation)
    {
        string faulty = Path.Combine(_folder, "hexad");
        File.WriteAllText(faulty, $"#!/bin/sh\nexec '{SourceTree.Hexad}' \"$@\" {options}\n");
        Shell.Run("chmod", ["755", faulty]);
        Finished run = Run("--replies", "plain", "--server", faulty, "--seconds", "1");
        Assert.True(run.Code == 1, run.ToString());
        Assert.Matches($@"VIOLATION \S+ {violation}", run.Output);
        Assert.Single(Directory.GetFiles(_folder, "*.log", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("--replies needs one of", "--replies", "ring")]
    [InlineData("this set-up has no crashes", "--replies", "classic", "--with", "crashes")]
    [InlineData("the portable host runs only", "--replies", "sharded", "--host", "portable")]
    public void A_wrong_command_line_is_explained(string expected, params string[] arguments)
    {
        Finished run = Run(arguments);
        Assert.Equal(2, run.Code);
        Assert.Contains(expected, run.Error);
    }

    // A failing run leaves its logs in TestResults.
    private static void AssertPasses(params string[] arguments)
    {
        Finished run = Chaos(arguments);
        Assert.True(run.Code == 0, run.ToString());
        Assert.Contains("every reply was right", run.Output);
    }

    private Finished Run(params string[] arguments) => Chaos(["--logs", _folder, .. arguments]);

    private static Finished Chaos(string[] arguments) =>
        Shell.Run(SourceTree.PathTo("tests/tools/Chaos/bin/Release/net10.0/Hexad.Chaos"), arguments, limitMs: 900_000);
}

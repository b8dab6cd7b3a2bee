using System;
using System.IO;
using Hexad.Processes;
using Xunit;
using Finished = Hexad.Processes.Outcome;

namespace Hexad.Histories.Tests;

/// <summary>The cases of "make chaos", with a few faults each.</summary>
public sealed class ChaosCaseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-cases-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Trait("length", "long")]
    [InlineData("moves")]
    [InlineData("restarts")]
    [InlineData("links")]
    public void Nothing_is_lost(string name)
    {
        Assert.SkipWhen(name == "links" && !OtherVersions.IsInstalled("redis-8.8"), OtherVersions.HowToInstall);
        // With a short node timeout, a busy machine causes failovers that the case has not planned.
        Finished run = Run(SourceTree.Hexad, "--case", name, "--faults", "4", "--keys", "20000", "--node-timeout", "15000");
        Assert.True(run.Code == 0, run.ToString());
        Assert.Contains($"{name}: nothing is lost after 4 faults", run.Output);
    }

    [Fact]
    public void A_server_without_a_log_fails_the_case_of_restarts()
    {
        string careless = Path.Combine(_folder, "hexad");
        File.WriteAllText(careless, $"#!/bin/sh\nexec '{SourceTree.Hexad}' \"$@\" --appendonly no\n");
        Shell.Run("chmod", ["755", careless]);
        Finished run = Run(careless, "--case", "restarts", "--faults", "1");
        Assert.True(run.Code == 1, run.ToString());
        Assert.Matches(@"VIOLATION counter:\d+ is 0: acknowledged [1-9]", run.Output);
        Assert.Single(Directory.GetFiles(Path.Combine(_folder, "restarts-1"), "*.log"));
    }

    [Theory]
    [InlineData("--case needs one of", "--case", "flood")]
    [InlineData("Unknown option --shards", "--case", "moves", "--shards", "1")]
    [InlineData("there is no /missing/server", "--case", "links", "--peer", "/missing/server")]
    public void A_wrong_command_line_is_explained(string expected, params string[] arguments)
    {
        Finished run = Run(SourceTree.Hexad, arguments);
        Assert.Equal(2, run.Code);
        Assert.Contains(expected, run.Error);
    }

    private Finished Run(string hexad, params string[] arguments) => Shell.Run("env",
        [$"{SourceTree.BinaryVariable}={hexad}", SourceTree.PathTo("tests/tools/Chaos/bin/Release/net10.0/Hexad.Chaos"), "--logs", _folder,
        .. arguments], limitMs: 300_000);
}

using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>scripts/gate and scripts/record-release, in a small repository whose runners only note their calls and print totals.</summary>
public sealed class GateTests : IDisposable
{
    private const string Tree = """
        mkdir -p .ci scripts tests/upstream tests/guide out/stand-ins out/dist out/hexad-1-linux-arm64
        cp "$0/scripts/gate" "$0/scripts/record-release" scripts
        printf '%s\n' /out /TestResults >.gitignore
        echo '[Trait("needs", "packages")]' >tests/guide/DebianTests.cs
        for runner in .ci/run scripts/run-tests scripts/test-kubernetes tests/upstream/run tests/upstream/one-server \
            tests/upstream/single-shard; do
            printf '#!/bin/sh\necho $0 $* $HEXAD_BINARY $LISTED >>out/calls\n. out/result\n' >$runner
        done
        for step in scripts/prepare scripts/build out/stand-ins/make; do echo '#!/bin/sh' >$step; done
        printf '#!/bin/sh\necho dotnet $* >>out/calls\n' >out/stand-ins/dotnet
        chmod 755 .ci/run scripts/* tests/upstream/* out/stand-ins/*
        echo 'echo 3 passed, 0 failed, 0 skipped' >out/result
        touch out/hexad-1-linux-arm64/hexad
        tar -C out -czf out/dist/hexad-1-linux-arm64.tar.gz hexad-1-linux-arm64
        for suite in redis-7.2.6 redis-7.0.15 valkey-8.0.1; do
            mkdir -p out/$suite/src
            echo "#define A_VERSION \"${suite#*-}\"" >out/$suite/src/version.h
        done
        git init -q
        commit
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-gate-").FullName;

    public GateTests() => Require(0, Tree);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Calls => File.ReadAllText(Path.Combine(_folder, "out/calls")).Replace(_folder + "/", "");

    [Fact]
    public void A_part_runs_once_for_a_commit_and_again_for_the_next()
    {
        Assert.EndsWith("The gate is not green.\n", Require(0, "scripts/gate ci"), StringComparison.Ordinal);
        Assert.Equal(".ci/run\n", Calls);
        Assert.EndsWith("The gate is green.\n", Require(0, "HEXAD_BINARY=other LISTED=each scripts/gate"), StringComparison.Ordinal);
        Assert.Equal("""
            scripts/run-tests --soak
            scripts/run-tests DebianTests
            tests/upstream/run out/redis-7.2.6 skip
            tests/upstream/run out/redis-7.0.15 skip
            tests/upstream/run out/valkey-8.0.1 skip
            tests/upstream/one-server out/redis-7.2.6 out/hexad skip
            tests/upstream/single-shard out/redis-7.2.6 out/hexad skip
            scripts/test-kubernetes

            """, Calls);
        Require(0, "scripts/gate; scripts/gate --status");
        Assert.Empty(Calls);

        Require(1, "commit; scripts/gate --status");
        Require(0, "scripts/gate --status HEAD~; scripts/gate ci");
        Assert.Equal(".ci/run\n", Calls);
    }

    [Theory]
    [InlineData("echo 2 passed, 1 failed, 0 skipped; exit 1")]
    [InlineData("echo 2 passed, 1 failed, 0 skipped")]
    [InlineData("echo 3 passed, 0 failed, 0 skipped; exit 1")]
    [InlineData("echo 2 passed, 0 failed, 1 skipped")]
    [InlineData("echo 0 passed, 0 failed, 0 skipped")]
    [InlineData(":")]
    [InlineData("echo 3 passed, 0 failed, 0 skipped; touch new")]
    [InlineData("echo 3 passed, 0 failed, 0 skipped; git commit -q --allow-empty -m Other")]
    public void A_part_is_not_green_if_a_test_fails_or_does_not_run_or_the_tree_changes(string result) =>
        Assert.Matches(@"\n  soak +FAILED", Require(1, $"echo '{result}' >out/result; scripts/gate soak"));

    [Theory]
    [InlineData("rm -r out/redis-7.2.6", "no checkout of 7.2.6")]
    [InlineData("cp out/redis-7.0.15/src/version.h out/redis-7.2.6/src", "no checkout of 7.2.6")]
    [InlineData("touch out/hexad.dll", "native program was not built")]
    public void A_suite_needs_its_checkout_and_the_native_program(string fault, string message)
    {
        Assert.Contains(message, Require(1, $"{fault}; scripts/gate redis-7.2"));
        Assert.Empty(Calls);
    }

    [Fact]
    public void A_failure_stops_no_other_part_and_stays_on_record_after_a_repeat()
    {
        Assert.Matches(@"\n  ci +FAILED.*\n  soak +green",
            Require(1, "echo '[ $0 != .ci/run ] || [ -e out/mended ]' >>out/result; scripts/gate ci soak"));
        Assert.Matches(@"\n  ci +FAILED.*\n +green", Require(0, "touch out/mended; scripts/gate ci soak"));
        Assert.Equal(".ci/run\n", Calls);
    }

    [Theory]
    [InlineData("touch new; scripts/gate ci", "git status")]
    [InlineData("echo >>.gitignore; scripts/gate", "git status")]
    [InlineData("scripts/gate ci misspelt", "gate [PART...]")]
    [InlineData("scripts/gate --status misspelt", "is no commit")]
    public void A_dirty_tree_and_a_wrong_name_are_refused(string commands, string message)
    {
        Assert.Contains(message, Require(2, commands));
        Assert.Empty(Calls);
    }

    [Fact]
    public void Only_a_commit_with_a_green_gate_is_recorded_as_a_release()
    {
        Assert.Contains("must pass the gate", Require(1, "scripts/gate ci; scripts/record-release HEAD /bin/true"));
        Assert.Contains("must pass the gate", Require(1, "scripts/gate; commit; scripts/record-release HEAD /bin/true"));
        Assert.DoesNotContain("dotnet", Calls);
        Require(0, "scripts/record-release HEAD~ /bin/true");
        Assert.Contains(" record ", Calls);
    }

    private string Require(int code, string commands)
    {
        Outcome outcome = Shell.Run("env", ["-C", _folder, "sh", "-ec", $$"""
            exec 2>&1
            export SUITES=out PATH=$PWD/out/stand-ins:$PATH GIT_CONFIG_GLOBAL=/dev/null
            export GIT_AUTHOR_NAME=Test GIT_COMMITTER_NAME=Test EMAIL=test@example.com
            commit() { git add -A; git commit -q --allow-empty -m Change; }
            mkdir -p out; : >out/calls
            {{commands}}
            """, SourceTree.Root]);
        Assert.True(outcome.Code == code, outcome.ToString());
        return outcome.Output;
    }
}

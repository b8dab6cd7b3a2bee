using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>The last release's manual and the stored files of all give the recorded results. See <see cref="CallScript"/>.</summary>
[Trait("length", "long")]
public sealed class CallTests
{
    public static TheoryData<string, string> Recordings =>
    [
        .. from release in Release.All
           from name in CallScript.NamesIn(release.PathTo(CallScript.FolderName))
           let row = new TheoryDataRow<string, string>(release.Name, name)
           select IsInCi(release, name) ? row : row.WithTrait("stage", "soak"),
    ];

    [Theory]
    [MemberData(nameof(Recordings))]
    public void Exit_codes_defaults_probes_and_file_modes_are_those_of_the_release(string commit, string name)
    {
        Terminal.SkipUnlessAvailable();
        var release = new Release(commit);
        string[] recording = [.. Withdrawn.Upgrade(File.ReadLines(CallScript.RecordingOf(release, name)))];
        Assert.NotEmpty(recording);
        Assert.SkipWhen(recording.Contains("$ start_bucket") && !File.Exists(Terminal.SeaweedFs),
            "There is no SeaweedFS here (run scripts/prepare test, with micromamba)");
        Assert.SkipWhen(OpensStoredFiles(name) && !Terminal.HasFakeTime, Terminal.HowToGetFakeTime);
        using Terminal terminal = CallScript.TerminalFor(release, SourceTree.Hexad);
        if (CallScript.FirstDifference(terminal, recording) is { } difference) Assert.Fail(difference);
    }

    [Theory, Trait("stage", "soak")]
    [MemberData(nameof(StoredFileTests.With), "machines", MemberType = typeof(StoredFileTests))]
    public void Stored_machines_start_after_their_certificates_have_expired(string commit)
    {
        Terminal.SkipUnlessAvailable();
        Assert.SkipUnless(Terminal.HasFakeTime, Terminal.HowToGetFakeTime);
        using Terminal terminal = CallScript.TerminalFor(new Release(commit), SourceTree.Hexad);
        const string IsValid = "openssl x509 -checkend 0 -in a/machine.pem";
        terminal.Require($"unpack_machines && days_after_recording 730 && ! {IsValid}");

        terminal.Require("for machine in a b c; do hexad service run --dir $machine & done; export HEXAD_DIR=a; eventually hexad status");

        terminal.Require(IsValid);
        Assert.Equal("100", terminal.Require("hexad cli get alice"));
    }

    [Theory]
    [InlineData("hexad cli set key text", "exit 0")]
    [InlineData("hexad cli del text", "exit 1")]
    [InlineData("hexad() { command hexad \"$@\" || return 2; }", "exit 1")]
    [InlineData("hexad cli config set appendfsync no", "appendfsync everysec")]
    [InlineData("hexad cli config set replica-read-only no && hexad cli replicaof 127.0.0.1 1", "/health/primary 200")]
    [InlineData("chmod 666 data/dump.rdb", "data/dump.rdb 6")]
    [InlineData("touch data/addition", null)]
    public void The_comparison_finds_each_kind_of_change_and_allows_additions(string change, string? missed)
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require("server data --metrics-port 9121 && hexad cli --wait 60 set text a && hexad cli save");
        List<string> recording = CallScript.Record(terminal,
            ["$ hexad cli -e incr key", "! hexad cli -e incr text", "? probes 127.0.0.1:9121", "? options", "? modes data"]);
        terminal.Require(change);
        string? difference = CallScript.FirstDifference(terminal, recording, patienceMs: 0);
        if (missed is null) Assert.Null(difference);
        else Assert.Contains(missed, difference);
    }

    // CI opens each stored directory once, and checks the defaults and file modes of the last release.
    private static bool IsInCi(Release release, string script) => script switch
    {
        "stored-bucket" => !File.Exists(CallScript.RecordingOf(release, "stored-secrets")),
        "up" or "verbs" => true,
        _ => OpensStoredFiles(script),
    };

    private static bool OpensStoredFiles(string script) => script.StartsWith("stored-", StringComparison.Ordinal);
}

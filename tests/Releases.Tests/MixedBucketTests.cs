using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

[Trait("length", "long")]
public sealed class MixedBucketTests
{
    [Fact, Trait("stage", "soak")]
    public void An_upgraded_machine_continues_the_bucket_and_both_releases_restore_from_it()
    {
        Terminal.SkipUnlessAvailable();
        Assert.SkipUnless(File.Exists(Terminal.SeaweedFs), "There is no SeaweedFS here (run scripts/prepare test, with micromamba)");
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var terminal = new Terminal(release);
        terminal.Require("start_bucket");
        terminal.Require("three_machines && hexad status --wait 120 && hexad backup s3://backups/shop");
        terminal.Require("head -c 300000 /dev/urandom | hexad cli -e -x set before");
        const string Copy = "cut -d ' ' -f 1 ?/backup/*/upload.txt", Snapshots = "grep ^snapshot a/backup/*/history.txt";
        (string copy, string snapshots) = (terminal.Require(Copy), terminal.Require(Snapshots));

        terminal.Install(SourceTree.Hexad);
        terminal.Require("hexad service restart --dir a && hexad status --wait 120 && hexad cli -e set after 1");
        terminal.Require("! hexad status && cp a/secrets/backup.key . && hexad backup --check --key-file backup.key");
        terminal.Require("hexad status --wait 120 --json | grep -c backup-key-unsaved | grep -x 0");
        terminal.Require("eventually test ! -e a/backup/1/changes-00000001.bin");
        Patience.Until(() => terminal.Require("find a/backup -name '*.rdb'").Length == 0, "the dumps have left the machine");
        Assert.Equal((copy, snapshots), (terminal.Require(Copy), terminal.Require(Snapshots)));

        int flushCount = 0;
        foreach (string restore in (string[])[$"'{release}' restore --dir b", "hexad restore"])
        {
            // A restore waits for little more than the interval of the uploads.
            terminal.Require("hexad cli -e flushall");
            terminal.Require($"eventually sh -c 'hexad backup --list | grep -c -e --until | grep -x {++flushCount}'");
            terminal.Require($"{restore} --before-flush");
            Assert.Equal("2", terminal.Require("hexad cli exists before after"));
        }

        // The machines of the last release would read the order differently, so none of them may take it over.
        Assert.Contains("place OneMachine", terminal.Require("hexad cli -p 6380 cluster facts get operation:"));
    }
}

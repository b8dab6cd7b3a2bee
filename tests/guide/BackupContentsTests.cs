using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Every kind of thing that a cluster stores, through every way of backup, restore and import.</summary>
public sealed class BackupContentsTests : ContentsScene
{
    [Fact]
    public void Everything_comes_back_from_a_whole_backup()
    {
        ServerProcess[] nodes = StartCluster(3);
        Fill(nodes);
        AssertEveryTypeIsIn(nodes);
        string[] expected = Describe(nodes, isImport: false);
        string backup = Path.Combine(Folder, "backup");
        Succeed("backup", nodes[0].Address, backup);
        Empty(nodes);
        Succeed("restore", nodes[0].Address, backup);
        Assert.Equal(expected, Describe(nodes, isImport: false));
    }

    [Fact, Trait("length", "long")]
    public void Everything_comes_back_from_every_kind_of_backup_restore_and_import()
    {
        ServerProcess[] source = StartCluster(3, static () => ["--primary-port", $"{FreePorts.Take(1)}", "--appendonly", "yes"]);
        ServerProcess[] target = StartCluster(4), single = [Start([SourceTree.Hexad, "server"])];
        Fill(source);
        string[] expected = Describe(source, isImport: false), imported = Describe(source, isImport: true);
        AssertEveryTypeIsIn(source);
        (string backup, string again, string address) = (Path.Combine(Folder, "backup"), Path.Combine(Folder, "again"), target[0].Address);
        Succeed("backup", source[0].Address, backup);
        Assert.Contains($"is whole: {Keys(source, 0).Count() + 1} keys", Succeed("backup-check", backup), StringComparison.Ordinal);
        Assert.All(source, static node => Assert.Equal(0, node.Stop()));

        Check("a whole backup", ["restore", address, backup]);
        // Without a primary-port, the snapshots are taken one after the other.
        Succeed("backup", address, again);
        Check("a backup of that", ["restore", address, again]);
        Check("slot by slot", ["restore", address, backup, "--cluster-only-slots", "0-999"],
            ["restore", address, backup, "--cluster-only-slots", "1000-16383"]);
        Check("file by file", [.. Directory.GetFiles(backup, "*.rdb").Select(Adding)]);
        Check("append-only files", [.. source.Select(node => Adding(Path.Combine(node.Folder, "appendonlydir")))]);
        foreach (string option in (string[])["--cluster-only-missing", "--cluster-replace"])
        {
            foreach (string key in Keys(target, 0).Where(static (_, index) => index % 2 == 0).ToArray()) Call(target, 0, "DEL", key);
            if (option == "--cluster-replace") FillList(target, "large", megabytes: 1);
            Succeed("restore", address, backup, option);
            AssertHas(expected, option);
        }

        Fill(single);
        expected = imported;
        Check("import with copy", ["import", address, "--cluster-from", single[0].Address, "--cluster-copy"]);
        Check("import", ["import", address, "--cluster-from", single[0].Address]);
        Assert.Empty(Keys(single, 0));

        string[] Adding(string files) => ["restore", address, files, "--cluster-only-missing"];

        void Check(string way, params string[][] commands)
        {
            Empty(target);
            foreach (string[] command in commands) Succeed(command);
            AssertHas(expected, way);
        }

        void AssertHas(string[] contents, string way) =>
            Assert.Equal([way, .. contents], [way, .. Describe(target, isImport: contents == imported)]);
    }

    [Fact]
    public void The_check_of_a_backup_finds_a_slot_that_is_missing_and_a_file_that_does_not_load()
    {
        ServerProcess[] cluster = StartCluster(1);
        Call(cluster, 0, "SADD", "set", "member-1", "member-2");
        string backup = Path.Combine(Folder, "backup"), manifest = Path.Combine(backup, "nodes.json");
        Assert.Contains("has no complete backup", Tool("backup-check", backup).Output, StringComparison.Ordinal);
        Succeed("backup", cluster[0].Address, backup);
        cluster[0].Kill();
        Assert.Contains("is whole: 1 keys in 1 files", Succeed("backup-check", backup), StringComparison.Ordinal);

        string[] lines = File.ReadAllLines(manifest);
        File.WriteAllLines(manifest, lines.Select(static line => line.Replace("[0,16383]", "[5,16383]", StringComparison.Ordinal)));
        AssertFails("No file has the keys of the slots 0-4.");

        // As from redis-cli and a server without rdbchecksum: only the load finds that the set has a member twice.
        File.WriteAllLines(manifest, lines.Select(static line => line.Replace("checksum", "other", StringComparison.Ordinal)));
        string file = Directory.GetFiles(backup, "*.rdb").Single();
        byte[] dump = File.ReadAllBytes(file);
        dump[dump.AsSpan().IndexOf("-2"u8) + 1] = (byte)'1';
        File.WriteAllBytes(file, [.. dump[..^8], .. new byte[8]]);
        AssertFails("cannot be loaded");

        void AssertFails(string reason)
        {
            Outcome outcome = Tool("backup-check", backup);
            Assert.True(outcome.Code == 1 && outcome.Output.Contains(reason, StringComparison.Ordinal), outcome.ToString());
        }
    }
}

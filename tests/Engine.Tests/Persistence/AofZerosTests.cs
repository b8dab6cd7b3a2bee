using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Changes;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Rdb;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>A node with <c>aof-preallocate</c>, whose file has two keys and zeros. It restarts with the option off.</summary>
public sealed class AofZerosTests
{
    private const int SectorBytes = 512;
    private readonly Family _family = new();
    private readonly NetHost _node;

    public AofZerosTests()
    {
        _node = Logging(_family);
        Run("CONFIG SET appendfsync always aof-preallocate yes");
        Run("SET a 1");
        Run("SET b 2");
        Assert.Equal(AofPadding.UnitBytes, File.Length);
    }

    private byte[] File => _node.Disk[Increment];

    private int DataLength => DataLengthOf(File);

    [Theory]
    [InlineData("CONFIG SET aof-preallocate no")]
    [InlineData("CONFIG SET appendonly no")]
    [InlineData("DEBUG LOADAOF")]
    [InlineData("SHUTDOWN NOSAVE")]
    public void The_zeros_are_cut_off_and_that_is_synced(string command)
    {
        _node.Node.State.Options.EnableDebugCommand = ProtectedAction.Yes;
        List<FileWork> done = Watch();
        _node.Connect().Run(command);
        _family.Net.Run(200);
        Assert.Equal(DataLength, File.Length);
        Assert.Contains(FileVerb.Sync, done.Select(static work => work.Verb).SkipWhile(static verb => verb != FileVerb.CutZeros));
    }

    [Theory]
    [InlineData("always")]
    [InlineData("no")]
    public void The_next_increment_follows_a_synced_cut_and_begins_without_zeros(string policy)
    {
        Run($"CONFIG SET appendfsync {policy}");
        List<FileWork> done = Watch();
        _node.Step(() => _node.Node.Storage.Aof.RotateAt(0));
        _family.Net.Run(20);
        Run("SET c 3");
        int first = done.FindIndex(static work => work is { Verb: FileVerb.Append, Path: not Increment });
        Assert.Equal([FileVerb.CutZeros, FileVerb.Sync],
            done[..first].Where(static work => work.Path == Increment).Select(static work => work.Verb).TakeLast(2));
        Assert.True(_node.Disk[done[first].Path].AsSpan().StartsWith("#SYNCED:0\r\n"u8));
        Assert.Equal(0, done[first].PaddingUnitBytes);
    }

    [Fact]
    public void A_long_append_adds_no_zeros()
    {
        SetRepeated("'v'", AofPadding.UnitBytes);
        Assert.Equal(DataLength, File.Length);
        Run("SET d 4");
        Assert.Equal(2 * AofPadding.UnitBytes, File.Length);
    }

    [Fact]
    public void A_file_whose_sync_has_failed_loses_its_zeros()
    {
        _node.OnFileWork = static work => work.Fault = work.Verb == FileVerb.Sync ? FileFault.Other : FileFault.None;
        _node.Connect().Run("SET c 3");
        _family.Net.Run(20);
        Assert.Equal(DataLength, File.Length);
    }

    [Fact]
    public void Zeros_need_no_warning_and_count_neither_as_size_nor_as_a_value()
    {
        SetRepeated("string.char(0)", 5000);
        int length = DataLength;
        string size = $"aof_current_size:{length + _node.Disk[Folder + "appendonly.aof.1.base.rdb"].Length}\r";
        Assert.Contains(size, Run("INFO persistence"), StringComparison.Ordinal);
        _node.Change = static options => options.AppendLoadTruncated = false;
        Restart();
        Assert.Equal((":5000\r\n", length), (_node.Connect().Run("STRLEN c"), File.Length));
        Assert.Contains(size, _node.Connect().Run("INFO persistence"), StringComparison.Ordinal);
        Assert.DoesNotContain(_node.Lines, static line => line.StartsWith("Warning", StringComparison.Ordinal) && line.Contains("AOF"));
    }

    [Fact]
    public void A_torn_command_before_zeros_still_needs_aof_load_truncated()
    {
        "*3\r\n$3"u8.CopyTo(File.AsSpan(DataLength));
        _node.Change = static options => options.AppendLoadTruncated = false;
        Restart();
        Assert.Equal(1, _node.ExitCode);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_hole_shortly_before_the_last_append_is_damage(int sectorsBeforeEnd)
    {
        while (DataLength < 6 * SectorBytes) Run("INCR n");
        File.AsSpan(((DataLength / SectorBytes) - sectorsBeforeEnd) * SectorBytes, SectorBytes).Clear();
        Restart();
        Assert.Equal((1, AofPadding.UnitBytes), (_node.ExitCode, File.Length));
    }

    [Fact]
    public void Zeros_at_the_end_do_not_excuse_damage_before_them()
    {
        File[File.AsSpan().IndexOf("*3"u8)] = (byte)'?';
        Restart();
        Assert.Equal((1, AofPadding.UnitBytes), (_node.ExitCode, File.Length));
    }

    [Theory]
    [InlineData('x')]
    [InlineData('\0')]
    public void A_member_loads_any_subset_of_the_sectors_of_its_last_append_and_notes_a_torn_end(char filling)
    {
        var shard = new CrashedShard(lastWrite: $"SET last {new string(filling, 1500)}", preallocates: true);
        string path = shard.PathOf(".incr.aof");
        byte[] whole = shard.Victim.Disk[path];
        int start = whole.AsSpan().LastIndexOf("#SYNCED"u8), end = whole.AsSpan().LastIndexOf("#SUM"u8);
        int first = start / SectorBytes, count = DataLengthOf(whole) / SectorBytes - first + 1;
        for (int lost = 0; lost < 1 << count; lost++)
        {
            byte[] torn = [.. whole];
            foreach (int sector in Enumerable.Range(first, count).Where(sector => (lost >> (sector - first) & 1) == 1))
                torn.AsSpan(Math.Max(start, sector * SectorBytes)..((sector + 1) * SectorBytes)).Clear();
            shard.StartWith(path, torn);
            Assert.Equal(torn.AsSpan(..end).SequenceEqual(whole.AsSpan(..end)) ? 3 : 2, shard.Victim.KeyCount());
            Assert.True(shard.Victim.Node.Storage.TornEnd.IsNoted);
        }
    }

    [Fact]
    public void Some_flipped_bits_before_and_in_the_zeros_are_found_or_harmless() => FlipBits(step: 499);

    [Fact]
    [Trait("stage", "soak")]
    public void A_flipped_bit_in_any_byte_before_the_zeros_or_at_their_start_is_found_or_harmless() => FlipBits(step: 7);

    [Fact]
    public void A_hole_far_into_the_first_append_of_a_member_is_a_torn_end()
    {
        var shard = new CrashedShard();
        string sets = string.Concat(Enumerable.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n", 300));
        shard.Edit(".incr.aof", text => $"{text}#SYNCED:0\r\n{sets}".Remove(5120, SectorBytes).Insert(5120, new string('\0', SectorBytes)));
        shard.Start();
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
    }

    [Fact]
    public void A_lost_manifest_is_rebuilt_without_an_older_increment_that_has_zeros()
    {
        var shard = new CrashedShard(DamagedFiles.Load, preallocates: true);
        shard.Victim.Disk.Remove(shard.PathOf(".manifest"));
        long offset = RdbHead.Read(() => shard.Victim.Disk[shard.PathOf(".base.rdb")], out _)!.Facts.ReplicationOffset.Value;
        string older = $"*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n#REPL:{offset}:0\r\n";
        shard.Victim.Disk[Increment] = Encoding.ASCII.GetBytes(older.PadRight(AofPadding.UnitBytes, '\0'));
        shard.Start();
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
    }

    [Fact]
    public void The_log_of_changes_reads_files_in_use_replaced_ones_and_those_of_a_crash()
    {
        var scene = new LoggingCluster();
        scene.Ask(0, "CONFIG SET appendfsync always aof-preallocate yes");
        string start = scene.Now();
        for (int count = 1; count <= 6; count++)
        {
            if (count == 3) scene.Ask(0, "BGREWRITEAOF");
            scene.Ask(0, "INCR b");
            scene.Net.Run(100);
            Assert.Equal(count, scene.Read(start).Count);
        }

        Assert.Single(scene[0].Disk.Values, static file => file.Length == AofPadding.UnitBytes);
        scene[0].Kill();
        scene[0].Disk[Increment] = [.. scene[0].Disk[Increment], .. new byte[100_000]];
        scene[0].Boot();
        scene.Net.Run(5000);
        Assert.Equal(6, scene.Read(start).Count);
        Assert.DoesNotContain(scene[0].Lines, static line => line.StartsWith("Warning The log of changes", StringComparison.Ordinal));
    }

    private static void FlipBits(int step)
    {
        var shard = new CrashedShard(preallocates: true);
        string path = shard.PathOf(".incr.aof");
        byte[] file = shard.Victim.Disk[path];
        for (int bit = 0; bit < 8 * (DataLengthOf(file) + 2 * SectorBytes); bit += step)
        {
            byte[] flipped = [.. file];
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            shard.StartWith(path, flipped);
            bool isRight = shard.IsRefused ? shard.Victim.Disk[path].SequenceEqual(flipped)
                : CrashedShard.DataOf(shard.Victim) == shard.Written;
            Assert.True(isRight, $"bit {bit % 8} of byte {bit / 8}");
        }
    }

    private static int DataLengthOf(byte[] file) => file.AsSpan().TrimEnd((byte)0).Length;

    private string Run(string command) => _family.Run(_node, command);

    private void SetRepeated(string text, int count) => Run($"EVAL redis.call('SET','c',string.rep({text},{count})) 0");

    private List<FileWork> Watch()
    {
        List<FileWork> done = [];
        _node.OnFileWork = done.Add;
        return done;
    }

    private void Restart()
    {
        _node.Kill();
        _node.Boot();
        _family.Net.Run(50);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The start of a member of a durable shard from files that are damaged or torn.</summary>
public sealed partial class DamagedFileTests
{
    private const string Increment = ".incr.aof", Flipped = "balance=9000";

    public static TheoryData<string> DataFiles => [Increment, ".base.rdb", ".base.aof", ".manifest", ".life"];

    [Theory]
    [MemberData(nameof(DataFiles))]
    [InlineData("nodes.conf")]
    [InlineData(".records")]
    [InlineData(".committed")]
    public void Some_flipped_bits_are_found_or_harmless(string suffix) => FlipBits(suffix, step: 97);

    [Theory, Trait("length", "long")]
    [MemberData(nameof(DataFiles))]
    public void Every_flipped_bit_of_the_data_is_found_or_harmless(string suffix) => FlipBits(suffix, step: 1);

    [Fact]
    public void A_damaged_member_serves_nobody_keeps_its_files_and_votes_for_the_good_copy()
    {
        var shard = new CrashedShard();
        (ShardScene scene, NetHost victim) = (shard.Scene, shard.Victim);
        shard.Replace(Increment, CrashedShard.Balance, Flipped);
        Dictionary<string, byte[]> evidence = shard.DataFiles();
        shard.Start();
        scene.Net.Run(3000);
        Assert.Equal(shard.PathOf(Increment), scene.Field(victim, "damaged_file"));
        Assert.Contains("has a wrong checksum", scene.Field(victim, "damaged_reason"), StringComparison.Ordinal);
        Assert.Equal(("damaged", "0"), (scene.Field(victim, "durability_data_state"), scene.Field(victim, "damaged_replaceable")));
        foreach (string call in (string[])["GET key0", "SCAN 0", "SYNC", "PSYNC ? -1", "SAVE", "BGREWRITEAOF", "CLUSTER FAILOVER TAKEOVER"])
            Assert.StartsWith("-", scene.Ask(victim, call), StringComparison.Ordinal);

        scene.Start(scene[1]);
        scene.Until(() => scene.Field(victim, "damaged_replaceable") == "1");
        Assert.Equal(shard.Written, CrashedShard.DataOf(scene.Primary));
        victim.Connect().Send("SHUTDOWN SAVE\r\n"u8.ToArray());
        scene.Until(() => victim is { ExitCode: 0, IsUp: false });
        Assert.Equal(evidence, shard.DataFiles());

        foreach (string path in evidence.Keys) victim.Disk.Remove(path);
        shard.Start();
        scene.Until(() => scene.Field(victim, "durability_state") == "in-sync");
        Assert.Equal(shard.Written, CrashedShard.DataOf(victim));
    }

    [Theory]
    [InlineData(Increment, CrashedShard.Balance, Flipped)]
    [InlineData(Increment, "$12\r\n", "$92\r\n")]
    [InlineData(Increment, CrashedShard.Balance, "other bytes!")]
    [InlineData(".manifest", "type i", "type h")]
    [InlineData(".records", "open", "opel")]
    public void Without_the_option_damage_ends_the_node_with_code_1(string suffix, string old, string with)
    {
        var shard = new CrashedShard(DamagedFiles.Exit);
        shard.Replace(suffix, old, with);
        shard.Start();
        Assert.Equal(1, shard.Victim.ExitCode);
    }

    [Theory]
    [InlineData(Increment, null)]
    [InlineData(".base.rdb", null)]
    [InlineData(".manifest", null)]
    [InlineData("nodes.conf", ExitCodes.DamagedIdentity)]
    [InlineData(".records", ExitCodes.DamagedIdentity)]
    public void A_missing_file_is_damage(string suffix, int? exitCode)
    {
        var shard = new CrashedShard();
        shard.Victim.Disk.Remove(shard.PathOf(suffix));
        Dictionary<string, byte[]> evidence = shard.DataFiles();
        shard.Start();
        Assert.Equal((exitCode, exitCode is null), (shard.Victim.ExitCode, shard.IsRefused));
        Assert.Equal(evidence, shard.DataFiles());
    }

    [Theory]
    [InlineData("nodes.conf", ":7002@17002", ":7012@17012")]
    [InlineData(".manifest", "type b\n", "type b\n# a note\n")]
    [InlineData(Increment, "$12\r\n" + CrashedShard.Balance, "$1\r\n0")]
    public void Files_that_were_edited_by_hand_load(string suffix, string old, string with)
    {
        var shard = new CrashedShard(DamagedFiles.Exit);
        shard.Replace(suffix, old, with);
        for (int starts = 0; starts < 2; starts++)
        {
            shard.Start();
            shard.Scene.Net.Run(50);
            Assert.Equal((true, 3), (shard.Victim.IsUp, shard.Victim.KeyCount()));
        }
    }

    [Fact]
    public void An_edited_manifest_loads_without_its_checksum_and_gets_a_new_one()
    {
        var shard = new CrashedShard();
        byte[] written = shard.Victim.Disk[shard.PathOf(".manifest")];
        shard.Replace(".manifest", "type b\n", "type b\n# a note\n");
        shard.Start();
        Assert.Contains("remove its line with hexad-sum", shard.Victim.LineWith("checksum"), StringComparison.Ordinal);
        shard.Edit(".manifest", static text => text[..text.IndexOf("# hexad-sum", StringComparison.Ordinal)]);
        shard.Start();
        shard.Scene.Net.Run(50);
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
        Assert.Equal(written, shard.Victim.Disk[shard.PathOf(".manifest")]);
    }

    [Fact]
    public void An_append_that_is_torn_anywhere_is_no_damage_and_the_checksums_go_on_behind_the_cut()
    {
        var shard = new CrashedShard();
        string path = shard.PathOf(Increment);
        byte[] log = shard.Victim.Disk[path];
        for (int length = log.AsSpan().LastIndexOf("*3"u8); length < log.Length; length++)
        {
            shard.StartWith(path, [.. log[..length], .. new byte[length % 2 * (log.Length - length)]]);
            shard.Scene.Net.Run(10);
            shard.Start();
            Assert.Equal((false, shard.Life), (shard.IsRefused, shard.Victim.Node.Replication.Member.Life));
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_shard_whose_members_all_have_a_torn_end_comes_back_by_itself(int members)
    {
        var shard = new CrashedShard();
        foreach (NetHost host in shard.Scene.Net.Hosts) host.Disk[host.LogPath()] = [.. host.Disk[host.LogPath()], .. "*3\r\n$3\r\nSE"u8];
        shard.Scene.Start([.. shard.Scene.Net.Hosts.Take(members)]);
        shard.AwaitPrimary();
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Scene.Primary));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_returns_too_late_keeps_what_the_primary_has_cut_off(bool hasMore)
    {
        var shard = new CrashedShard();
        ShardScene scene = shard.Scene;
        shard.Edit(Increment, text => hasMore ? text[..text.IndexOf(CrashedShard.Balance, StringComparison.Ordinal)] : text + "*3\r\n$");
        scene[2].Disk.Remove("nodes.conf.life");
        scene.Start(scene[0], scene[2]);
        shard.AwaitPrimary();
        scene.Start(scene[1]);
        scene.Until(() => scene.Field(scene[1], "durability_state") == "in-sync" && scene[1].KeyCount() == scene[0].KeyCount());
        string kept = scene.Field(scene[1], "durability_kept_file");
        Assert.Matches(hasMore ? "^kept-torn-" : "^$", kept);
        if (hasMore) Assert.Contains(CrashedShard.Balance, Encoding.Latin1.GetString(scene[1].Disk[kept]), StringComparison.Ordinal);
        Assert.DoesNotContain("nodes.conf.torn", scene[0].Disk.Keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_with_a_cut_end_waits_for_one_that_is_late_and_may_have_more(bool startsTwice)
    {
        var shard = new CrashedShard();
        ShardScene scene = shard.Scene;
        shard.Edit(Increment, static text => text[..text.IndexOf(CrashedShard.Balance, StringComparison.Ordinal)]);
        scene[2].Disk.Remove("nodes.conf.life");
        scene.Start(scene[0], scene[2]);
        if (startsTwice) shard.Start();
        Assert.Equal(shard.Life, shard.Victim.Node.Replication.Member.Life);
        scene.Net.Run(4000);
        scene.Start(scene[1]);
        shard.AwaitPrimary();
        Assert.Equal(shard.Written, CrashedShard.DataOf(scene.Primary));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hole_is_cut_off_but_not_a_value_of_zeros_with_a_flipped_bit(bool isHole)
    {
        var shard = new CrashedShard(lastWrite: $"SET last {new string(isHole ? 'x' : '\0', 2000)}");
        shard.Edit(Increment, text => isHole ? text[..1024] + new string('\0', 512) + text[1536..] : text[..1024] + '\x01' + text[1025..]);
        shard.Start();
        Assert.Equal((!isHole, isHole ? 2 : 0), (shard.IsRefused, shard.Victim.KeyCount()));
    }

    [Theory]
    [InlineData(false, "$12\r\n", "$12\r\n", false)]
    [InlineData(false, "$12\r\n", "$92\r\n", true)]
    [InlineData(true, CrashedShard.Balance, CrashedShard.Balance, false)]
    [InlineData(true, CrashedShard.Balance, Flipped, true)]
    public void A_file_of_an_earlier_release_is_checked_by_what_it_has(bool notesBlocks, string old, string with, bool isRefused)
    {
        var shard = new CrashedShard();
        shard.Edit(Increment, static text => SumLine().Replace(text, ""));
        if (notesBlocks)
        {
            shard.Edit(Increment, static text => $"{text}#CHANGES-SUM:0:{text.Length:x}:{Crc64.Of(Encoding.Latin1.GetBytes(text)):x16}\r\n"
                + text[text.LastIndexOf("#REPL", StringComparison.Ordinal)..]);
        }

        shard.Replace(Increment, old, with);
        shard.Start();
        Assert.Equal((isRefused, isRefused ? 0 : 3), (shard.IsRefused, shard.Victim.KeyCount()));
    }

    [Theory]
    [InlineData(Increment, CrashedShard.Balance, Flipped, 3)]
    [InlineData(Increment, "$12\r\n", "%12\r\n", 3)]
    [InlineData(Increment, "$12\r\n", "?12\r\n", 2)]
    [InlineData(".base.rdb", "key0", "key4", 3)]
    [InlineData(".base.rdb", "REDIS", "SEDIS", 2)]
    [InlineData(".manifest", "type i", "type h", 3)]
    public void The_last_copy_is_loaded_regardless_and_its_files_are_kept(string suffix, string old, string with, int keys)
    {
        var shard = new CrashedShard();
        (ShardScene scene, NetHost victim) = (shard.Scene, shard.Victim);
        shard.Replace(suffix, old, with);
        byte[] log = victim.Disk[shard.PathOf(Increment)];
        victim.Change = static options => options.DamagedFiles = DamagedFiles.Load;
        shard.Start();
        scene.Net.Run(500);
        Assert.Equal(("0", "1"), (scene.Field(victim, "durability_life_in_sync"), scene.Field(victim, "durability_data_incomplete")));
        scene.TakeOver(victim);
        scene.Write(2, 1);
        Assert.Contains(victim.Disk, file => file.Key.Contains("/kept-", StringComparison.Ordinal) && file.Value.SequenceEqual(log));
        victim.Change = null;
        shard.Start();
        shard.AwaitPrimary();
        Assert.Equal(keys + 1, victim.KeyCount());
    }

    [Fact]
    public void A_last_copy_that_is_loaded_regardless_yields_to_a_good_one()
    {
        var shard = new CrashedShard();
        shard.Replace(Increment, CrashedShard.Balance, Flipped);
        shard.Victim.Change = static options => options.DamagedFiles = DamagedFiles.Load;
        shard.Start();
        shard.Scene.Net.Run(500);
        shard.Start();
        shard.Scene.Start(shard.Scene[1]);
        shard.Scene.Until(() => shard.Scene.Field(shard.Victim, "durability_state") == "in-sync");
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
    }

    [Theory]
    [InlineData(DamagedFiles.Wait, false)]
    [InlineData(DamagedFiles.Exit, true)]
    public void An_earlier_increment_that_has_lost_whole_appends_is_damage(DamagedFiles policy, bool isEmptied)
    {
        var shard = new CrashedShard(policy);
        shard.Start();
        shard.Scene.Net.Run(50);
        shard.Victim.Step(() => shard.Victim.Node.Storage.Aof.RotateAt(0));
        shard.Scene.Net.Run(50);
        shard.Start();
        Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
        shard.Edit(Increment, text => isEmptied ? "" : text[..text.LastIndexOf("*3", StringComparison.Ordinal)]);
        shard.Start();
        Assert.True(shard.IsRefused || shard.Victim.ExitCode == 1);
        Assert.Contains("2.incr.aof has only", shard.Victim.LineWith("append only file"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_of_many_pieces_is_cut_continued_and_verified()
    {
        var shard = new CrashedShard(lastWrite: $"SET last {new string('x', 700_000)}");
        shard.Edit(Increment, static text => text + "*3\r\n$3\r\nSE");
        for (int starts = 0; starts < 2; starts++)
        {
            shard.Start();
            shard.Scene.Net.Run(50);
            Assert.Equal(shard.Written, CrashedShard.DataOf(shard.Victim));
        }

        shard.Victim.Disk[shard.PathOf(Increment)][100_000] ^= 1;
        shard.Start();
        Assert.EndsWith("byte 100000 has flipped", shard.Scene.Field(shard.Victim, "damaged_reason"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FileFault.Other, true)]
    [InlineData(FileFault.NoDescriptor, false)]
    [InlineData(FileFault.Denied, false)]
    [InlineData(FileFault.Denied, false, ".base.rdb")]
    [InlineData(FileFault.Denied, false, ".manifest")]
    [InlineData(FileFault.Denied, false, ".life")]
    [InlineData(FileFault.Denied, false, ".records")]
    [InlineData(FileFault.Denied, false, "nodes.conf")]
    public void An_unreadable_file_is_damage_unless_the_process_lacks_access(FileFault fault, bool isDamage, string suffix = Increment)
    {
        var shard = new CrashedShard();
        shard.Victim.OnFileWork = work =>
        {
            if (work.Path == shard.PathOf(suffix)) (work.Fault, work.Error) = (fault, "an error");
        };
        shard.Start();
        Assert.Equal((isDamage, !isDamage), (shard.IsRefused, shard.Victim.ExitCode == 1));
    }

    [Theory]
    [InlineData(DamagedFiles.Wait, 0)]
    [InlineData(DamagedFiles.Load, 3)]
    public void A_damaged_dump_is_treated_like_a_damaged_log(DamagedFiles policy, int keys)
    {
        var scene = new ShardScene(isDurable: true, options => options.DamagedFiles = policy);
        scene.Write(0, 3);
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "SAVE"));
        scene.Net.Hosts.ForEach(static host => host.Kill());
        byte[] dump = scene[0].Disk["dump.rdb"];
        dump[dump.AsSpan().IndexOf("key0"u8)] ^= 1;
        scene[0].Boot();
        scene.Net.Run(100);
        Assert.Equal(keys, scene[0].KeyCount());
        Assert.Equal(keys == 0 ? "damaged" : "known", scene.Field(scene[0], "durability_data_state"));
        Assert.Equal(keys == 0 ? "0" : "1", scene.Field(scene[0], "durability_data_incomplete"));
    }

    private static void FlipBits(string suffix, int step)
    {
        var shard = new CrashedShard(hasRdbBase: suffix != ".base.aof");
        (string path, NetHost victim) = (shard.PathOf(suffix), shard.Victim);
        byte[] file = victim.Disk[path];
        bool isIdentity = suffix is "nodes.conf" or ".records";
        // Only the checksum itself may differ in those two.
        int sumAt = suffix == "nodes.conf" ? file.AsSpan().IndexOf(" hexad-sum "u8) : file.Length;
        Assert.True(sumAt > 0);
        for (int bit = 0; bit < file.Length * 8; bit += step)
        {
            byte[] flipped = [.. file];
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            shard.StartWith(path, flipped);
            bool isFound = isIdentity ? victim.ExitCode == ExitCodes.DamagedIdentity : shard.IsRefused && victim.KeyCount() == 0;
            bool mayBeHarmless = victim.IsUp && (!isIdentity || bit / 8 >= sumAt);
            bool isRight = isFound ? victim.Disk[path].SequenceEqual(flipped)
                : mayBeHarmless && CrashedShard.DataOf(victim) == shard.Written;
            if (!isRight) Assert.Fail($"Bit {bit % 8} of byte {bit / 8}:\n{string.Join('\n', victim.Lines)}");
        }
    }

    [GeneratedRegex("#SUM:.*\n")]
    private static partial Regex SumLine();
}

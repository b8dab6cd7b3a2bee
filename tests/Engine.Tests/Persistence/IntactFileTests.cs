using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Files that resemble damaged ones, and are not.</summary>
public sealed class IntactFileTests
{
    private const string Increment = ".incr.aof", Flush = "*1\r\n$8\r\nFLUSHALL\r\n";

    [Fact]
    public void A_value_that_names_its_own_offset_is_no_checksum()
    {
        var shard = new CrashedShard();
        shard.Edit(Increment, static text =>
        {
            string start = text + "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$26\r\n";
            return $"{start}#SUM:{start.Length:x4}:0123456789abcdef\r\n{LastPlace(text)}";
        });
        shard.Start();
        Assert.Equal((false, 4), (shard.IsRefused, shard.Victim.KeyCount()));
    }

    [Theory]
    [InlineData(DamagedFiles.Exit, 3)]
    [InlineData(DamagedFiles.Wait, 0)]
    public void Without_a_supervisor_a_command_may_be_removed_from_a_log_of_changes(DamagedFiles policy, int keys)
    {
        var shard = new CrashedShard(policy);
        shard.Edit(Increment, static text => Append(text, Flush));
        shard.Edit(Increment, static text => Append(text, $"#CHANGES-SUM:0:{text.Length:x}:{CrcOf(text):x16}\r\n"));
        shard.Replace(Increment, Flush, "");
        for (int starts = 0; starts < 2; starts++)
        {
            shard.Start();
            shard.Scene.Net.Run(50);
            Assert.Equal((true, keys == 0, keys), (shard.Victim.IsUp, shard.IsRefused, shard.Victim.KeyCount()));
        }
    }

    [Fact]
    public void A_block_after_the_last_sum_may_be_read_in_several_pieces()
    {
        var shard = new CrashedShard();
        shard.Edit(Increment, static text => Append(text, $"#CHANGES-SUM:0:{text.Length:x}:{CrcOf(text):x16}\r\n")[..^20]);
        shard.Victim.MaxLogReadBytes = 100;
        shard.Start();
        shard.Scene.Net.Run(100);
        Assert.Equal((false, 3), (shard.IsRefused, shard.Victim.KeyCount()));
    }

    [Theory]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$2\r\n20\r\n")]
    [InlineData("*1\r\n$5\r\nNEWER\r\n")]
    public void A_command_for_other_options_or_releases_ends_the_node(string command)
    {
        var shard = new CrashedShard();
        shard.Edit(Increment, text => Append(text, command));
        AssertEndsWithoutDamage(shard);
    }

    [Fact]
    public void A_base_with_more_databases_ends_the_node()
    {
        var shard = new CrashedShard();
        shard.Replace(".base.rdb", "\u00fe\0\u00fb", "\u00fe\u0014\u00fb");
        shard.Start();
        Assert.True(shard.IsRefused);
        shard.Edit(".base.rdb", static text => text[..^8] + Encoding.Latin1.GetString(BitConverter.GetBytes(CrcOf(text[..^8]))));
        AssertEndsWithoutDamage(shard);
    }

    [Fact]
    public void Without_a_manifest_an_increment_is_loaded_that_another_server_has_continued()
    {
        var scene = new ShardScene(isDurable: false, static options =>
        {
            MemberFiles.Always(options);
            options.DamagedFiles = DamagedFiles.Load;
        });
        NetHost node = scene[0];
        scene.Write(0, 1);
        scene.Ask(node, "BGREWRITEAOF");
        scene.Net.Run(500);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        node.Disk[node.LogPath()] = [.. node.Disk[node.LogPath()], .. "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n"u8];
        node.Disk.Remove(node.Disk.Keys.Single(static path => path.EndsWith(".manifest", StringComparison.Ordinal)));
        node.Boot();
        scene.Net.Run(100);
        Assert.Equal(2, node.KeyCount());
    }

    private static void AssertEndsWithoutDamage(CrashedShard shard)
    {
        shard.Start();
        Assert.Equal(ExitCodes.UnfitData, shard.Victim.ExitCode);
        Assert.Contains(shard.Victim.Lines, static line => line.Contains("The data is not damaged", StringComparison.Ordinal));
    }

    private static string Append(string file, string commands)
    {
        string text = file + commands + LastPlace(file);
        return $"{text}#SUM:{text.Length:x}:{CrcOf(text):x16}\r\n";
    }

    private static string LastPlace(string file) =>
        file[file.LastIndexOf("#REPL", StringComparison.Ordinal)..file.LastIndexOf("#SUM", StringComparison.Ordinal)];

    private static ulong CrcOf(string text) => Crc64.Of(Encoding.Latin1.GetBytes(text));
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Transfer;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The cut-over of the service, with one value of some megabytes. In each command, @ is a number, and # a long text.</summary>
[Trait("length", "long")]
public sealed class LargeValueComparisonTests
{
    private const int Elements = 3000;

    private static readonly string Filler = new('x', 1000);

    [Theory]
    [InlineData("ZADD big @ @#", "ZINCRBY big 0.1 7#; ZADD big 5 new@; ZPOPMIN big", "ZSCAN")]
    [InlineData("HSET big @ #", "HINCRBY big count 1; HDEL big @; HPEXPIRE big 500 FIELDS 1 2@", "HSCAN")]
    [InlineData("SADD big @#", "SADD big new@; SPOP big", "SSCAN")]
    [InlineData("XADD big * f #; XGROUP CREATE big g 0", "XADD big MAXLEN 2900 * f v; XREADGROUP GROUP g c STREAMS big >", "XRANGE")]
    [InlineData("RPUSH big @#", "RPUSH big @; LPOP big", "LRANGE")]
    [InlineData("APPEND big #", "APPEND big @; EXPIRE big 9999", "GETRANGE")]
    public void A_busy_value_is_never_dumped_and_only_a_string_or_a_list_is_read_whole_in_the_pause(
        string fill, string change, string reader) => Play(scene =>
    {
        Fill(scene, fill.Split("; ")[0], Elements);
        foreach (string once in fill.Split("; ").Skip(1)) Fill(scene, once, 1);
        scene.Follow();
        scene.Write("CONFIG RESETSTAT");
        VirtualTool tool = StartCutOver(scene);
        List<string> inPause = [];
        tool.BeforeSend = (server, bytes) =>
        {
            if (server == scene.Source.Endpoint && tool.Output.Contains(">>> Closing")) inPause.Add(Encoding.Latin1.GetString(bytes));
        };
        KeepWriting(scene, tool, change);
        Assert.Contains("All 1 keys", Finish(tool));
        Assert.DoesNotContain("cmdstat_dump", Ask(scene.Source.Endpoint, "INFO commandstats"));
        int pieceCount = inPause.Count(request => request.Contains($"\r\n{reader}\r\n"));
        Assert.True(reader is "LRANGE" or "GETRANGE" ? pieceCount > 10 : pieceCount < 3, $"{pieceCount}");
    }, isSingleShard: true, replicas: 2);

    [Theory]
    [InlineData("ZADD big @ @#", "zincrby big 0.5 7#", "ZSCORE big 7#")]
    [InlineData("ZADD big @ @#", "zrem big 7#", "ZCARD big")]
    [InlineData("HSET big @ #", "hpexpireat big 99999999999999 fields 1 7", "HPEXPIRETIME big FIELDS 1 7")]
    [InlineData("SADD big @#", "sadd big other", "SCARD big")]
    [InlineData("XADD big 1@-1 f #", "xgroup create big g 0", "XPENDING big g")]
    [InlineData("RPUSH big @#", "lset big 2000 other", "LINDEX big 2000")]
    [InlineData("APPEND big #", "pexpireat big 99999999999999", "PEXPIRETIME big")]
    [InlineData("JSON.SET big $ [] NX; JSON.ARRAPPEND big $ \"@#\"", "json.arrappend big $ 1", "JSON.ARRLEN big")]
    public void A_difference_is_found_and_repaired(string fill, string hidden, string question) => Play(scene =>
    {
        Fill(scene, fill, Elements);
        scene.Follow();
        Fill(scene, $"{Unreplicated(hidden)}; ACL SETUSER default -command", 1);
        Assert.Contains("1 keys differ, and would be repaired", Finish(StartCutOver(scene, isDryRun: true)));
        Assert.Contains("1 keys differed", Finish(StartCutOver(scene)));
        Assert.Equal(Ask(scene.Source.Endpoint, Expand(question, 0)), Ask(scene.Cluster, Expand(question, 0)));
    });

    [Fact]
    public void A_member_that_goes_wrong_after_the_full_read_is_found_in_the_pause() => Play(static scene =>
    {
        Fill(scene, "ZADD big @ @#", Elements);
        scene.Follow();
        VirtualTool tool = StartCutOver(scene);
        Assert.True(Ambient.Host!.Wait(() => tool.Output.Contains(">>> Closing"), 60_000), tool.Output);
        tool.SetPaused(true);
        Fill(scene, $"{Unreplicated("zincrby big 0.25 7#")}; ZINCRBY big 0.5 7#", 1);
        tool.SetPaused(false);
        Assert.Contains("1 keys differed", Finish(tool));
        Assert.Equal("7.75", Ask(scene.Cluster, $"ZSCORE big 7{Filler}"));
    });

    [Fact]
    public void A_login_that_may_only_dump_still_gets_its_comparison() => Play(static scene =>
    {
        Fill(scene, "ZADD big @ @#", Elements);
        scene.Follow();
        scene.Write("ACL SETUSER default -zscan");
        Assert.Contains("All 1 keys", Finish(StartCutOver(scene)));
    });

    [Fact]
    public void A_busy_value_that_is_too_slow_calls_the_cut_over_off_before_the_pause_unless_it_is_accepted() => Play(static scene =>
    {
        Fill(scene, "RPUSH big @#", Elements);
        scene.Follow();
        foreach (bool isDryRun in (bool[])[true, false])
        {
            VirtualTool tool = StartSlowly(isDryRun, accepted: []);
            Assert.Contains("--accept-unverified big", Finish(tool, exitCode: 1));
            Assert.DoesNotContain(">>> Closing", tool.Output);
        }

        Assert.Contains("not compared: \"big\"", Finish(StartSlowly(isDryRun: false, ["big"u8.ToArray()])));
        Assert.Equal(Ask(scene.Source.Endpoint, "LLEN big"), Ask(scene.Cluster, "LLEN big"));

        VirtualTool StartSlowly(bool isDryRun, byte[][] accepted)
        {
            VirtualTool tool = StartCutOver(scene, isDryRun, accepted);
            tool.BeforeSend = static (_, bytes) => Ambient.Sleep(bytes.AsSpan().IndexOf("LRANGE"u8) >= 0 ? 100 : 0);
            KeepWriting(scene, tool, "RPUSH big @");
            return tool;
        }
    });

    [Fact]
    public void Differences_that_are_too_slow_to_repair_are_all_named_before_the_pause() => Play(static scene =>
    {
        Fill(scene, "RPUSH one @#; RPUSH two @#", Elements);
        scene.Follow();
        Fill(scene, $"{Unreplicated("lset one 7 x")}; {Unreplicated("lset two 7 x")}", 1);
        foreach (bool isDryRun in (bool[])[true, false])
        {
            VirtualTool tool = StartCutOver(scene, isDryRun);
            tool.BeforeSend = static (_, bytes) => Ambient.Sleep(bytes.AsSpan().IndexOf("LRANGE"u8) >= 0 ? 20 : 0);
            Assert.Matches("keep those values with( --accept-unverified (one|two)){2}", Finish(tool, exitCode: 1));
            Assert.DoesNotContain(">>> Closing", tool.Output);
        }
    });

    private static string Expand(string command, int number) => command.Replace("@", $"{number}").Replace("#", Filler);

    private static string Unreplicated(string command) => $"EVAL redis.set_repl(redis.REPL_NONE);redis.call(unpack(ARGV)) 0 {command}";

    private static void Fill(ImportScene scene, string commands, int count)
    {
        using var connection = Connection.Open(scene.Source.Endpoint);
        string[] all = [.. Enumerable.Range(0, count).SelectMany(number => Expand(commands, number).Split("; "))];
        foreach (string command in all) connection.Write(command.Split(' '));
        Assert.All(Array.ConvertAll(all, _ => connection.Read()), static reply => Assert.False(reply.IsError, reply.Text));
    }

    private static void KeepWriting(ImportScene scene, VirtualTool tool, string commands)
    {
        using var connection = Connection.Open(scene.Source.Endpoint);
        for (int number = 0; !tool.WaitForExit(7); number++)
        {
            foreach (string command in Expand(commands, number).Split("; "))
            {
                Reply reply = connection.Call(command.Split(' '));
                if (reply.StartsWith("NOREPLICAS"u8)) return;
                Assert.False(reply.IsError, reply.Text);
            }
        }
    }

    private static VirtualTool StartCutOver(ImportScene scene, bool isDryRun = false, byte[][]? keys = null) => new(scene.World, output =>
    {
        var options = new ImportOptions { CutsOver = true, Compares = true, ChoosesWay = true, UnverifiedKeys = keys ?? [] };
        var request = new ClusterRequest { Command = "import", From = $"{scene.Source}", Import = options, DryRun = isDryRun };
        var log = new ClusterLog(new ToolConsole(Stream.Null, output, output), ClusterLog.CommandsFor());
        return new ClusterImport(request, log).Run(scene.Cluster);
    });
}

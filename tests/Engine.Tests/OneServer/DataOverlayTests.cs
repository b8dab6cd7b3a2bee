using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.Scripting;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Compares the replies of a dry run with those of the real commands. A # is a random digit, and a ~ may be negative.</summary>
public sealed class DataOverlayTests
{
    private const string OnAnyKey = "EXISTS c {c}2,TYPE c,PEXPIREAT c 900000000000#,PEXPIRETIME c,PERSIST c,SET c 1 NX";

    [Theory]
    [InlineData("RPUSH c # # # @ # #", "LPUSH c # #,RPUSH c # #,RPUSHX c #,LPOP c,RPOP c,LPOP c #,RPOP c #,LLEN c,LINDEX c ~,"
        + "LRANGE c ~ ~,LTRIM c ~ ~,RPOPLPUSH c c,LMOVE c c left left,LMOVE c {c}2 LEFT RIGHT,RPOPLPUSH {c}2 c")]
    [InlineData("HSET c # # # # # x 5 @", "HSET c # # # #,HSETNX c # #,HINCRBY c # ~,HINCRBYFLOAT c # .#,HDEL c # # # #,HMGET c # #,"
        + "HLEN c,HSTRLEN c #,HEXISTS c #,DEL c")]
    [InlineData("SADD c # # # @", "SADD c # #,SREM c # # # #,SREM c @,SCARD c,SMISMEMBER c # #,SET c #")]
    [InlineData("ZADD c # # # # # # # # # a # b # c # d # e # f # g # h #.1 i 5 @", "ZADD c # #,ZADD c GT CH # #,ZINCRBY c ~ #,ZREM c # #,"
        + "ZCARD c,ZSCORE c #,ZPOPMIN c,ZPOPMAX c #,ZRANGE c ~ ~ WITHSCORES,ZREVRANGE c ~ ~,ZREMRANGEBYRANK c ~ ~,ZCOUNT c # #,"
        + "ZREMRANGEBYSCORE c (# #,ZRANGEBYSCORE c # +inf LIMIT 1 #,ZREVRANGEBYSCORE c # 0 LIMIT 0 1")]
    [InlineData("XADD c 3-# f @", "XADD c #-* f v,XADD c #-# f v,XLEN c")]
    public void A_dry_run_has_the_real_replies_and_changes_nothing(string fill, string commands)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient client = cluster.Port(1);
        var random = new SeededRandom(1);
        string[] patterns = $"{commands},{commands},{OnAnyKey}".Split(',');
        for (int round = 0; round < 100; round++)
        {
            string element = new('x', round % 5 == 0 ? 1 : 20_000);
            cluster.Talk(client, $"DEL c {{c}}2; {Draw(fill)}");
            string[] calls = [.. Enumerable.Range(0, 8).Select(_ => Draw(patterns[random.Below(patterns.Length)]))];
            string[] predicted = Predict(cluster[1].Node, calls);
            for (int i = 0; i < calls.Length; i++)
                Assert.Equal($"{calls[i]}: {cluster.Talk(client, calls[i])}", $"{calls[i]}: {predicted[i]}");

            string Draw(string pattern) =>
                Regex.Replace(pattern, "[#~]", sign => $"{(sign.Value == "#" ? random.Below(10) : random.Below(19) - 9)}")
                    .Replace("@", element);
        }
    }

    [Fact]
    public void A_dry_run_knows_how_many_elements_LREM_takes_from_a_large_list()
    {
        ShardedCluster cluster = PortScene.Start();
        for (int count = -4; count <= 4; count++)
        {
            cluster.Talk($"DEL c; RPUSH c a b a {new string('x', 20_000)} a");
            string predicted = Predict(cluster[1].Node, [$"LREM c {count} a"])[0];
            Assert.Equal(cluster.Talk($"LREM c {count} a"), predicted);
        }
    }

    private static string[] Predict(Node node, string[] calls)
    {
        using IDataOverlay overlay = node.Scripts.Guard.NewOverlay!();
        return Array.ConvertAll(calls, text =>
        {
            Arguments call = TransactionCall.Of(0, 0, Array.ConvertAll(text.Split(' '), Encoding.Latin1.GetBytes)).Arguments;
            byte[]? reply = overlay.Run(node.State.Commands.Find(call)!, call, database: 0, isResp3: false);
            return reply is null ? "unknown" : Encoding.Latin1.GetString(reply).Replace("\r\n", " ").TrimEnd();
        });
    }
}

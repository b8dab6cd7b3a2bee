using System;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

/// <summary>Hexad as the replica of servers whose clients use forms of commands that only these servers have.</summary>
public sealed class ForeignStreamTests
{
    [Fact]
    public void The_forms_of_Valkey_are_applied()
    {
        const string Library = "#!lua name=l\nif server.SERVER_NAME and server.VALKEY_VERSION and server.VALKEY_VERSION_NUM >= 0x090000 "
            + "then server.register_function{function_name='f', callback=function() return 1 end, flags={'no-writes'}} end";
        string[] writes =
        [
            "HSETEX h EX 100 FIELDS 3 a 1 b 2 c 3", "HEXPIRE h 1000 XX GT FIELDS 1 a", "HEXPIRE h 50 XX LT FIELDS 1 b",
            "HSETEX h EX 999999999999 FIELDS 1 d 4", "HSETEX h EX 5 EX 500 FIELDS 1 e 5", "HSETEX h KEEPTTL KEEPTTL FIELDS 1 c 6",
        ];
        AssertApplied("valkey-9.1", [.. Array.ConvertAll(writes, static line => line.Split(' ')), ["FUNCTION", "LOAD", Library]],
            "HPEXPIRETIME h FIELDS 5 a b c d e", "HMGET h a b c d e", "FCALL_RO f 0");
    }

    [Fact]
    public void The_forms_of_Redis_are_applied()
    {
        string[] writes =
        [
            "XADD s IDMP p 1 * f v", "XADD s IDMP p 1 * f v", "XADD s IDMPAUTO p MAXLEN 5 * f w", "XADD s IDMPAUTO p MAXLEN 0 * f w",
            "ZADD z 1 a 2 b", "ZADD y 5 a", "ZUNIONSTORE u 2 z y WEIGHTS 2 3 AGGREGATE COUNT", "ZINTERSTORE i 2 z y AGGREGATE COUNT",
            "HSET h a 1", "HEXPIRE h 100 NX NX FIELDS 1 a", "SET k a IFNE b NX", "SET k b IFEQ z IFEQ a XX",
        ];
        AssertApplied("redis-8.8", Array.ConvertAll(writes, static line => line.Split(' ')),
            "XRANGE s - +", "ZRANGE u 0 -1 WITHSCORES", "ZRANGE i 0 -1 WITHSCORES", "HPEXPIRETIME h FIELDS 1 a", "GET k");
    }

    private static void AssertApplied(string version, string[][] writes, params string[] reads)
    {
        using Server primary = Server.OfVersion(version);
        using Server replica = Server.Ours();
        replica.Follow(primary);
        replica.Await("master_link_status", "up");
        foreach (string[] write in writes) Assert.DoesNotContain("ERR", primary.Call(write), StringComparison.Ordinal);
        Assert.Equal("1", primary.Call("WAIT", "1", "30000"));
        foreach (string read in reads) Assert.Equal(primary.Call(read.Split(' ')), replica.Call(read.Split(' ')));
        Assert.Equal(("1", "0"), (primary.Info("sync_full"), replica.Info("unexpected_error_replies")));
    }
}

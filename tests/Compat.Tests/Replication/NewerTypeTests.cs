using System;
using System.Linq;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

/// <summary>Arrays, released entries and idempotent producers between Redis 8.8 and Hexad, in snapshots and in the stream.</summary>
public sealed class NewerTypeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_follows_takes_over_and_hands_back_with_equal_contents(bool isRedisFirst)
    {
        string[] options = ["--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"];
        using Server redis = Server.OfVersion("redis-8.8", options), hexad = Server.Ours([.. options, "--repl-assumed-version", "8.8"]);
        (Server primary, Server replica) = isRedisFirst ? (redis, hexad) : (hexad, redis);
        Write(primary, "first");
        for (int round = 0; round < 3; round++)
        {
            replica.Follow(primary);
            replica.Await("master_link_status", "up");
            Write(primary, $"round{round}");
            Assert.Equal("1", primary.Call("WAIT", "1", "30000"));
            foreach (string name in Enumerable.Range(0, round + 1).Select(i => $"round{i}").Prepend("first"))
                AssertEqual(primary, replica, name);
            Assert.Equal(("0", "0"), (redis.Info("unexpected_error_replies"), hexad.Info("unexpected_error_replies")));
            replica.Call("REPLICAOF", "NO", "ONE");

            // The new primary knows the IDs that the old one has computed, and the order of its releases.
            Assert.Equal("9000000000000-4", replica.Call("XADD", $"round{round}:s", "IDMPAUTO", "q", "*", "b", "2", "a", "1"));
            Assert.Equal("9000000000000-4", replica.Call("XADD", "first:s", "IDMPAUTO", "q", "*", "b", "2", "a", "1"));
            string claim = $"XREADGROUP GROUP g d COUNT 1 CLAIM 100000 STREAMS {(round == 0 ? "first" : $"round{round}")}:s >";
            Assert.Contains("9000000000000-2", replica.Call(claim.Split(' ')), StringComparison.Ordinal);
            (primary, replica) = (replica, primary);
        }
    }

    private static void Write(Server server, string name)
    {
        string[] calls =
        [
            "ARSET K:a 3 x 12 -5 1.5 1.0 0.1 a-longer-element 9223372036854775807", "ARINSERT K:a p q", "ARDEL K:a 1", "ARSEEK K:a 40",
            "ARMSET K:far 18446744073709551614 z 70000 y", "ARRING K:r 3 a b c d", "ARRING K:r 5 e", "INCREX K:n BYINT 5 UBOUND 3 SATURATE",
            "ARSET K:large 0 " + string.Join(' ', Enumerable.Range(0, 10_000).Select(i => $"element-{i}")), "ARDELRANGE K:large 100 300",
            "XADD K:s 9000000000000-1 f v", "XADD K:s * f v", "XCFGSET K:s IDMP-DURATION 500 IDMP-MAXSIZE 7", "XADD K:s IDMP p 1 * f v",
            "XADD K:s IDMPAUTO q * a 1 b 2", "XADD K:s IDMP p 1 * f v", "XIDMPRECORD K:s p 2 9000000000000-1", "XGROUP CREATE K:s g 0",
            "XREADGROUP GROUP g c COUNT 3 STREAMS K:s >", "XNACK K:s g FAIL IDS 2 9000000000000-2 9000000000000-1",
            "XNACK K:s g FATAL IDS 1 9000000000000-4 FORCE",
            "XADD K:t 9000000000000-1 f v", "XADD K:t MAXLEN 0 IDMP p 1 * f v", "XADD K:t MAXLEN 0 IDMP p 1 * f v",
            "XADD K:t MINID 9100000000000 IDMPAUTO p * f v", "XADD K:t MAXLEN ~ 0 IDMP p 2 * f v", "XGROUP CREATE K:t g 9100000000000",
            "XADD K:t DELREF MAXLEN 0 IDMP p 3 * f v", "XADD K:t ACKED MAXLEN 0 IDMP p 4 * f v", "XADD K:t IDMP p 4 * f v",
        ];
        foreach (string call in calls)
            Assert.DoesNotContain("ERR", server.Call(call.Replace("K:", name + ":").Split(' ')), StringComparison.Ordinal);
    }

    private static void AssertEqual(Server primary, Server replica, string name)
    {
        string[] reads =
        [
            .. ((string[])["a", "far", "r", "large"]).SelectMany(key => (string[])[$"ARSCAN K:{key} 0 70000", $"ARNEXT K:{key}"]),
            "ARGET K:far 18446744073709551614", "DEBUG DIGEST-VALUE K:a K:r K:large K:s K:n", "XINFO STREAM K:s", "XINFO GROUPS K:s",
            "XINFO STREAM K:t", "XPENDING K:s g", "XPENDING K:s g IDLE 1000000 - + 10",
        ];
        foreach (string[] read in reads.Select(line => line.Replace("K:", name + ":").Split(' ')))
            Assert.Equal(primary.Call(read), replica.Call(read));
    }
}

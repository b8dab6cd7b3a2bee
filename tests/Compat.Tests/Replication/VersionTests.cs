// Replication between Hexad and each of the other versions of Redis and Valkey, in both directions. Every version propagates commands
// and encodes values in its own way, so the primary gets random commands of all families, including those that only some versions have.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Compat.Tests.Commands;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

public sealed class VersionTests
{
    private static readonly string[] Keys = ["a", "b", "c", "d{x}", ""];

    // Hexad has these and propagates them as commands that every version has.
    private static readonly string[] NewCommands =
    [
        "SET K V IFEQ|IFNE V", "DELEX K IFEQ|IFNE V", "DELEX K", "DELIFEQ K V", "MSETEX 2 K V K V NX|XX|_ EX 100000",
        "MSETEX 1 K V KEEPTTL", "BITOP DIFF|DIFF1|ANDOR|ONE K K K", "HGETDEL K FIELDS 2 E E", "XDELEX K KEEPREF|DELREF|ACKED IDS 2 X X",
        "XACKDEL K g KEEPREF|DELREF|ACKED IDS 1 X", "XTRIM K MAXLEN J KEEPREF|DELREF|ACKED", "XADD K DELREF|ACKED MAXLEN 3 * E V",
        "XREADGROUP GROUP g d COUNT 2 CLAIM 0 STREAMS K >", "XADD K * E V", "XGROUP CREATE K g 0 MKSTREAM",
        "GEOSEARCHSTORE K K BYPOLYGON 3 0 30 20 30 10 60", "EXPIRE K 100000 NX|XX|GT|LT",
    ];

    private static readonly string[] ExpiringFields =
    [
        "HSET K {4 E V}", "HEXPIRE K 100000|0 NX|XX|GT|LT|_ FIELDS 2 E E", "HPEXPIREAT K 33177117420000|1 FIELDS 1 E",
        "HPERSIST K FIELDS 1 E", "HGETEX K EX|PX 10000000 FIELDS 2 E E", "HGETEX K PERSIST FIELDS 1 E", "HINCRBYFLOAT K E 1.5",
        "HSETEX K FNX|FXX|_ EX 100000 FIELDS 2 E V E V", "HSETEX K KEEPTTL|_ FIELDS 2 E V E V", "HEXPIRE K 100000 FIELDS 1 E NX|GT",
        "HSETEX K FIELDS 1 E V EX 100000 FXX|_", "HGETEX K FIELDS 1 E EX 100000",
    ];

    public static TheoryData<string> Versions() => [.. OtherVersions.All];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Hexad_follows_takes_over_and_hands_back_without_another_copy(string version)
    {
        using Server real = Server.OfVersion(version, "--save", "", "--repl-backlog-size", "100mb");
        using Server ours = Ours(version);
        var dice = new SeededRandom(TypeTests.Number("HEXAD_DIFF_SEED", 1));
        Write(real, dice, version);
        ours.Follow(real);
        AssertSame(real, ours);
        WriteAndCompare(real, ours, dice, version);
        HandOver(real, ours);
        WriteAndCompare(ours, real, dice, version);
        HandOver(ours, real);
        WriteAndCompare(real, ours, dice, version);
        Assert.Equal(("1", "0"), (real.Info("sync_full"), ours.Info("sync_full")));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void Snapshots_are_loaded_in_both_directions(string version)
    {
        using Server real = Server.OfVersion(version, "--save", "");
        using Server ours = Ours(version);
        var dice = new SeededRandom(TypeTests.Number("HEXAD_DIFF_SEED", 1));
        // Redis 6.2 cannot load the snapshots of Hexad.
        foreach ((Server primary, Server replica) in new[] { (real, ours), (ours, real) }.Take(version == "redis-6.2" ? 1 : 2))
        {
            for (int round = 0; round < 4; round++)
            {
                Write(primary, dice, version);
                AddLargeValues(primary);
                replica.Follow(primary);
                AssertSame(primary, replica);
                replica.Call("REPLICAOF", "NO", "ONE");
                replica.Call("SET", "another", "history");
            }
        }
    }

    // Redis 8 and Valkey are recognized. Of older versions of Redis, the operator has to tell.
    private static Server Ours(string version) => Server.Ours(["--save", "", "--repl-backlog-size", "100mb",
        "--repl-diskless-sync-delay", "0", .. version == "redis-7.4" ? ["--repl-assumed-version", "7.4"] : Array.Empty<string>()]);

    private static void HandOver(Server primary, Server replica)
    {
        Server.Until(() => primary.Call("FAILOVER", "TO", "127.0.0.1", replica.Port.ToString()) == "OK", "the failover begins");
        replica.Await("role", "master");
        primary.Await("master_failover_state", "no-failover");
        AssertSame(replica, primary);
    }

    private static void WriteAndCompare(Server primary, Server replica, SeededRandom dice, string version)
    {
        for (ulong round = 0; round < TypeTests.Number("HEXAD_VERSION_ROUNDS", 60); round++)
        {
            string commands = Write(primary, dice, version);
            AssertSame(primary, replica, commands);
        }
    }

    /// <summary>Runs random commands of one family, and returns them.</summary>
    private static string Write(Server server, SeededRandom dice, string version)
    {
        string[] fields = version is "redis-6.2" or "redis-7.2" ? [] : ExpiringFields;
        string[][] families =
        [
            .. TypeTests.Families.Where(family => family.Key != "multi").Select(family => family.Value),
            MoreFamilies.All["string"], MoreFamilies.All["bits"], [.. TypeTests.Families["stream"], .. NewCommands],
            [.. MoreFamilies.All["string"], .. NewCommands], [.. TypeTests.Families["hash"], .. NewCommands, .. fields, .. fields],
        ];
        // Real servers do not propagate that a BITFIELD whose writes all fail has made a string longer. Redis 6.2.6 crashes in
        // ZRANGESTORE, does not understand how newer servers propagate the position of a group, claims deleted entries, and overflows
        // in DECRBY.
        string[] avoided = version == "redis-6.2" ? ["FAIL", "ZRANGESTORE", "NOACK", "CLAIM K", "DECRBY"] : ["FAIL"];
        string[] family = families[dice.Below(families.Length)];
        string[] shapes = [.. family.Where(shape => !avoided.Any(shape.Contains))];
        // Ranges of members are only defined where all scores are equal.
        List<string[]> commands = [["DEL", .. family == TypeTests.Families["lex"] ? Keys : [Keys[dice.Below(Keys.Length)]]]];
        for (int i = 0; i < 150; i++)
        {
            string shape = shapes[dice.Below(shapes.Length)];
            commands.Add(CommandShapes.Words(dice, shape[1] == ':' ? shape[2..] : shape));
        }

        server.Call("PING");
        using var client = new RawClient(server.Port);
        client.Send(commands);
        return string.Join('\n', commands.Select(words => $"{string.Join(' ', words)}: {client.Receive().ReplaceLineEndings(" ")}"));
    }

    // Values of more elements than the packed encodings hold.
    private static void AddLargeValues(Server server)
    {
        string[] numbers = [.. Enumerable.Range(0, 1200).Select(i => $"{i * 7919}")];
        foreach (string command in (string[])["RPUSH", "SADD", "HSET", "ZADD"]) server.Call([command, command, .. numbers]);
        server.Call("HEXPIRE", "HSET", "100000", "FIELDS", "1", "none");
        for (int i = 0; i < 150; i++) server.Call("XADD", "XADD", "*", "field", numbers[i]);
        server.Call("XGROUP", "CREATE", "XADD", "group", "0");
        server.Call("XREADGROUP", "GROUP", "group", "consumer", "COUNT", "20", "STREAMS", "XADD", ">");
    }

    private static void AssertSame(Server primary, Server replica, string commands = "")
    {
        // For a write from before its first replica, Redis's WAIT counts one that is still loading.
        replica.Await("master_link_status", "up");
        // A write, so that WAIT has something to wait for.
        primary.Call("INCR", "comparisons");
        Patience.Until(() => primary.Call("WAIT", "1", "200") == "1", "the replica has every write",
            explanation: () => $"{commands}\n{primary.Log}\n{replica.Log}");
        string expected = Contents(primary), actual = Contents(replica);
        Assert.True(expected == actual, $"{commands}\nprimary:\n{expected}\nreplica:\n{actual}\n{replica.Log}");
    }

    // DEBUG DIGEST differs between versions, and leaves out consumer groups and the expiration of fields.
    private static string Contents(Server server) => string.Join('\n',
        server.Ask("KEYS", "*").Elements.Select(key => key.Text).Order(StringComparer.Ordinal)
            .Select(key => $"{key} (expires: {server.Call("TTL", key) != "-1"}) = {Value(server, key)}"));

    private static string Value(Server server, string key) => server.Call("TYPE", key) switch
    {
        "string" => Convert.ToHexString(server.Ask("GET", key).Bytes),
        "list" => server.Call("LRANGE", key, "0", "-1"),
        "set" => Sorted(server.Ask("SMEMBERS", key).Elements.Select(member => member.Text)),
        "zset" => string.Join(' ', server.Ask("ZRANGE", key, "0", "-1", "WITHSCORES").Elements.Select(Normalized)),
        "hash" => Sorted(server.Ask("HGETALL", key).Elements.Chunk(2)
            .Select(pair => $"{pair[0].Text}:{pair[1].Text}{Expiration(server, key, pair[0].Text)}")),
        "stream" => server.Call("XRANGE", key, "-", "+") + Groups(server, key),
        var type => throw new InvalidOperationException($"{key} has the type {type}"),
    };

    // Versions print different digits for the same score.
    private static string Normalized(Reply text) =>
        double.TryParse(text.Text, System.Globalization.CultureInfo.InvariantCulture, out double score) ? $"{score + 0:R}" : text.Text;

    private static string Expiration(Server server, string key, string field) =>
        server.Call("HPEXPIRETIME", key, "FIELDS", "1", field) is var time && char.IsAsciiDigit(time[0]) ? $"@{time}" : "";

    // Of each group: its name, the last entry that it has read, and who has to acknowledge which entries.
    private static string Groups(Server server, string key) => string.Concat(server.Ask("XINFO", "GROUPS", key).Elements.Select(group =>
        $" | {group.Elements[1].Text} {group.Elements[7].Text} {server.Call("XPENDING", key, group.Elements[1].Text)}"));

    private static string Sorted(IEnumerable<string> texts) => string.Join(' ', texts.Order(StringComparer.Ordinal));
}

using System;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The sentinel port beside a real Sentinel. Times, ports and ids differ, so numbers and ids are compared by their kind.</summary>
public sealed class SentinelDifferentialTests
{
    private static readonly string[] Calls =
    [
        "PING", "PING x", "PING x y", "ROLE", "ROLE x", "SENTINEL MYID", "SENTINEL MASTERS", "SENTINEL MASTER mymaster",
        "SENTINEL MASTER other", "SENTINEL REPLICAS mymaster", "SENTINEL SLAVES mymaster", "SENTINEL SENTINELS mymaster",
        "SENTINEL SENTINELS other", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "SENTINEL GET-MASTER-ADDR-BY-NAME other",
        "SENTINEL CKQUORUM mymaster", "SENTINEL CKQUORUM other", "SENTINEL FAILOVER other", "SENTINEL MASTER", "SENTINEL",
        "SENTINEL NOTHING", "SENTINEL PENDING-SCRIPTS", "SENTINEL FLUSHCONFIG", "SENTINEL CONFIG GET announce-port",
        "SENTINEL CONFIG GET *", "SENTINEL CONFIG GET nothing", "SENTINEL INFO-CACHE other",
        "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 0 *",
        "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 x 0 *", "GET a", "PUBLISH a b", "AUTH nobody x", "HELLO 4", "HELLO",
        "CLIENT", "CLIENT NOTHING", "CLIENT SETNAME x", "CLIENT SETNAME é", "CLIENT GETNAME", "CLIENT SETINFO lib-name x",
        "CLIENT SETINFO other x", "CLIENT ID", "CLIENT CACHING YES", "CLIENT GETREDIR", "CLIENT TRACKINGINFO", "CLIENT TRACKING ON OPTIN",
        "CLIENT CACHING NO", "CLIENT GETREDIR", "CLIENT TRACKINGINFO", "CLIENT CACHING YES", "CLIENT TRACKING ON BCAST",
        "CLIENT TRACKING OFF", "CLIENT TRACKING ON PREFIX a", "CLIENT TRACKING ON OPTIN OPTOUT", "CLIENT TRACKING ON REDIRECT 99999",
        "CLIENT TRACKING ON BCAST PREFIX a NOLOOP", "CLIENT TRACKINGINFO", "CLIENT TRACKING OFF", "CLIENT NO-EVICT on", "CLIENT NO-EVICT x",
        "CLIENT REPLY ON", "CLIENT REPLY x", "CLIENT PAUSE 1", "CLIENT PAUSE 1 WRITE", "CLIENT PAUSE x", "CLIENT UNPAUSE",
        "CLIENT UNBLOCK 1", "CLIENT KILL 127.0.0.1:1", "CLIENT KILL TYPE replica", "CLIENT KILL ID 99999", "CLIENT KILL TYPE x",
        "CLIENT LIST ID 99999", "CLIENT LIST TYPE master", "CLIENT LIST TYPE x", "COMMAND COUNT", "COMMAND INFO get", "COMMAND DOCS get",
        "COMMAND LIST FILTERBY PATTERN acl|w*", "COMMAND GETKEYS get a", "COMMAND GETKEYSANDFLAGS ping", "ACL WHOAMI", "ACL USERS",
        "ACL GETUSER nobody", "ACL DRYRUN default ping", "ACL GENPASS 160", "ACL GENPASS 0", "ACL CAT nothing", "ACL LOG RESET",
        "SUBSCRIBE +switch-master", "PING", "UNSUBSCRIBE", "PSUBSCRIBE nothing*", "PUNSUBSCRIBE nothing*",
    ];

    // Their texts, or the number of their elements, are each server's own.
    private static readonly string[] CallsOfSameType =
    [
        "INFO", "CLIENT INFO", "CLIENT LIST", "CLIENT HELP", "COMMAND", "COMMAND INFO sentinel", "COMMAND DOCS", "COMMAND HELP",
        "SENTINEL HELP", "SENTINEL DEBUG", "SENTINEL INFO-CACHE mymaster", "ACL CAT", "ACL LIST", "ACL GETUSER default", "ACL HELP",
    ];

    // The list of docs/operations/single-shard.md.
    private static readonly string[] Refused =
    [
        "SENTINEL MONITOR other 127.0.0.1 1 2", "SENTINEL REMOVE mymaster", "SENTINEL RESET *", "SENTINEL SET mymaster quorum 1",
        "SENTINEL CONFIG SET loglevel debug", "SENTINEL DEBUG INFO-PERIOD 1", "SENTINEL SIMULATE-FAILURE crash-after-election",
        "ACL SETUSER x", "ACL DELUSER x", "ACL LOAD", "ACL SAVE", "PUBLISH __sentinel__:hello x", "SHUTDOWN",
    ];

    private static readonly string[] EventsOfSwitch = ["+new-epoch", "+promoted-slave", "+failover-end", "+switch-master", "+slave "];

    [Fact]
    public void Replies_events_and_disconnections_are_those_of_a_real_Sentinel()
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(SentinelPair.Version), OtherVersions.HowToInstall);
        using var pair = new SentinelPair();
        pair.Start();
        CompareCommands(pair.Real.Sentinels[1], pair.Own.Sentinels[1]);
        CompareRequestedFailover(pair);
        CompareKill(pair);
    }

    private static void CompareCommands(Endpoint real, Endpoint own)
    {
        string[] tried = [.. Calls.Concat(CallsOfSameType).Concat(Refused).Select(static call => call.ToLowerInvariant() + " ")];
        Assert.All(SentinelPair.Call(real, "COMMAND LIST").Elements, name =>
            Assert.Contains(tried, call => call.StartsWith(name.Text.Replace('|', ' ') + " ", StringComparison.Ordinal)
                || name.Text == "acl"));
        foreach (string protocol in (string[])["2", "3"])
            Assert.All(Replies(real, protocol).Zip(Replies(own, protocol)), static both => Assert.Equal(both.First, both.Second));
        Assert.All(Refused, call => Assert.True(SentinelPair.Call(own, call).IsError));
        Assert.Equal(Sections(real), Sections(own));
        Assert.Subset(ClientFields(real).ToHashSet(), ClientFields(own).ToHashSet());
    }

    private static void CompareRequestedFailover(SentinelPair pair)
    {
        using SentinelFailoverStory real = new(pair.Real), own = new(pair.Own);
        foreach ((SentinelFailoverStory story, SentinelGroup group) in new[] { (real, pair.Real), (own, pair.Own) })
        {
            story.Connect("blocked", 0, "BLPOP list 0");
            story.Connect("idle", 0, "CONFIG GET port");
            story.Connect("subscriber", 0, "SUBSCRIBE news");
            story.Connect("of promoted", 1, "GET a");
            story.Connect("of sibling", 2, "GET a");
            Assert.Equal("OK", SentinelPair.Call(group.Sentinels[2], "SENTINEL FAILOVER mymaster").Text);
        }

        CompareEvents(real, own, "port0 127.0.0.1 port1", [.. EventsOfSwitch, "+try-failover"]);
        foreach (SentinelGroup group in (SentinelGroup[])[pair.Real, pair.Own]) SentinelPair.AwaitCalm(group, primary: 1);
        Patience.Until(() => real.Closed.Length == 5 && own.Closed.Length >= 3, "the clients are disconnected");
        // The one difference: readers of the other members may stay.
        Assert.Equal(real.Closed.Except(["of promoted", "of sibling"]), own.Closed);
    }

    private static void CompareKill(SentinelPair pair)
    {
        using SentinelFailoverStory real = new(pair.Real), own = new(pair.Own);
        pair.Real.Kill(1);
        pair.Own.Kill(1);
        CompareEvents(real, own, "port1 127.0.0.1 port2", [.. EventsOfSwitch, "+sdown slave 127.0.0.1:port1"]);
    }

    // The events that begin with these texts are the same. The others of a real Sentinel are the steps of its own election.
    private static void CompareEvents(SentinelFailoverStory real, SentinelFailoverStory own, string change, string[] beginnings)
    {
        string[] Compared(SentinelFailoverStory story) =>
            [.. story.Events.Where(line => beginnings.Any(text => line.StartsWith(text.TrimEnd() + " ", StringComparison.Ordinal)))];
        Patience.Until(
            () => Compared(own).Contains($"+switch-master mymaster 127.0.0.1 {change}") && Compared(own).SequenceEqual(Compared(real))
                && beginnings.All(text => Compared(own).Any(line => line.StartsWith(text, StringComparison.Ordinal))),
            "both have published the same events",
            explanation: () => string.Join('\n', ["Sentinel:", .. real.Events, "Hexad:", .. own.Events]));
    }

    private static string[] Sections(Endpoint sentinel) =>
        [.. SentinelPair.Call(sentinel, "INFO").Text.Split("\r\n").Where(static line => line.StartsWith('#'))];

    private static string[] ClientFields(Endpoint sentinel) =>
        [.. SentinelPair.Call(sentinel, "CLIENT INFO").Text.Split(' ').Select(static field => field.Split('=')[0])];

    private static string[] Replies(Endpoint sentinel, string protocol)
    {
        using Connection connection = SentinelPair.Open(sentinel);
        return
        [
            .. Calls.Prepend($"HELLO {protocol}").Select(call => $"{call}: {Shape(connection.Call(call.Split(' ')))}"),
            .. CallsOfSameType.Select(call => $"{call}: {connection.Call(call.Split(' ')).Kind}"),
        ];
    }

    private static string Shape(Reply reply) => $"{reply.Kind} " + reply switch
    {
        { IsAggregate: true } => $"[{string.Join(", ", reply.Elements.Select(Shape))}]",
        { IsError: true } => reply.Text.Split(' ')[0],
        { Text: { Length: 40 } id } when id.All(char.IsAsciiHexDigit) => "id",
        { Text: { Length: > 0 } text } when text.All(static letter => char.IsAsciiDigit(letter) || letter is '.' or ':') => "number",
        _ => reply.Text,
    };
}

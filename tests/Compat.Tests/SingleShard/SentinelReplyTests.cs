using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The sentinel port beside a real Sentinel. Times, ports and ids differ, so numbers and ids are compared by their kind.</summary>
public sealed class SentinelReplyTests
{
    private const string Version = "redis-8.8";

    private static readonly string[] Calls =
    [
        "PING", "PING x", "ROLE", "SENTINEL MYID", "SENTINEL MASTERS", "SENTINEL MASTER mymaster", "SENTINEL MASTER other",
        "SENTINEL REPLICAS mymaster", "SENTINEL SLAVES mymaster", "SENTINEL SENTINELS mymaster", "SENTINEL SENTINELS other",
        "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "SENTINEL GET-MASTER-ADDR-BY-NAME other", "SENTINEL CKQUORUM mymaster",
        "SENTINEL CKQUORUM other", "SENTINEL FAILOVER other", "SENTINEL MASTER", "SENTINEL", "SENTINEL NOTHING", "GET a", "PUBLISH a b",
        "CLIENT SETNAME x", "CLIENT GETNAME", "CLIENT SETINFO lib-name x", "CLIENT ID", "AUTH nobody x", "HELLO 4", "HELLO",
        "SUBSCRIBE +switch-master", "PING", "UNSUBSCRIBE", "PSUBSCRIBE *", "PUNSUBSCRIBE *",
    ];

    [Fact]
    public void The_replies_have_the_fields_and_types_of_a_real_Sentinel()
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(Version), OtherVersions.HowToInstall);
        using var shard = new ShardOfThree();
        ServerProcess real = StartSentinels(shard);
        Assert.Equal(0, ShardOfThree.Tool(["create", .. shard.Addresses]).Code);
        Endpoint[] both = [real.Endpoint, new Endpoint("127.0.0.1", shard[1].Port + 2)];
        foreach (Endpoint sentinel in both) Patience.Until(() => KnowsAll(sentinel), $"{sentinel} knows all replicas and sentinels");
        foreach (string protocol in (string[])["2", "3"]) Assert.Equal(Replies(both[0], protocol), Replies(both[1], protocol));
    }

    private static ServerProcess StartSentinels(ShardOfThree shard)
    {
        string program = Path.Combine(OtherVersions.Programs(Version), "redis-server");
        ServerProcess primary = shard.Start([program], FreePorts.Take(), "--repl-diskless-sync-delay", "0");
        for (int i = 0; i < 2; i++) shard.Start([program], FreePorts.Take(), "--replicaof", "127.0.0.1", $"{primary.Port}");
        primary.AwaitAnswer();
        Patience.Until(() => primary.Field("slave1", "INFO").Contains("online", StringComparison.Ordinal)
            && primary.Field("slave0", "INFO").Contains("online", StringComparison.Ordinal), "the replicas are online");
        ServerProcess[] sentinels = [.. Enumerable.Range(0, 3).Select(i =>
        {
            string file = Path.Combine(shard.Folder, $"sentinel-{i}.conf");
            File.WriteAllText(file, $"sentinel monitor mymaster 127.0.0.1 {primary.Port} 2\n");
            return shard.Start([program, file, "--sentinel"], FreePorts.Take());
        })];
        sentinels[0].AwaitAnswer();
        return sentinels[0];
    }

    private static bool KnowsAll(Endpoint sentinel)
    {
        using Connection connection = Connection.Open(sentinel);
        string replicas = Shape(connection.Call("SENTINEL", "REPLICAS", "mymaster"));
        string sentinels = Shape(connection.Call("SENTINEL", "SENTINELS", "mymaster"));
        return replicas.Split("master-link-status, Bulk ok").Length == 3 && sentinels.Split("flags, Bulk sentinel,").Length == 3;
    }

    private static string[] Replies(Endpoint sentinel, string protocol)
    {
        using Connection connection = Connection.Open(sentinel, new ConnectOptions { ReplyTimeoutMs = Patience.UsualMs });
        return [.. Calls.Prepend($"HELLO {protocol}").Select(call => $"{call}: {Shape(connection.Call(call.Split(' ')))}")];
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

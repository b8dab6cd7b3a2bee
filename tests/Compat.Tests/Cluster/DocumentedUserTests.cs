using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Cluster;

/// <summary>
/// The features of a cluster, each used by the user that docs/by-hand/cluster.md has for it, with the rules of that page.
/// </summary>
[Collection("six nodes")]
public sealed partial class DocumentedUserTests : IDisposable
{
    private const int Count = 6;

    // In slot 3300, which the first primary has.
    private const string Key = "shop:{b}";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-users-").FullName;
    private readonly ProcessCluster _cluster = new();
    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });

    private IReadOnlyList<ServerProcess> Nodes => _cluster.Nodes;

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <param name="nodeRules">Replaces the rules of the user "node": those that version 0.1 has documented.</param>
    [Theory]
    [InlineData(null)]
    [InlineData("+ping +psync +replconf +cluster|syncslots")]
    public void Every_feature_works(string? nodeRules)
    {
        Start(nodeRules);
        Tool(["create", .. Nodes.Select(static node => node.Address), "--cluster-replicas", "1", "--cluster-yes"]);
        AwaitHealth();
        UseAsApplications();
        MoveSlots();
        Monitor();
        Tool("backup", Nodes[0].Address, _folder);
        Tool("restore", Nodes[0].Address, _folder, "--cluster-replace", "--cluster-yes");
        foreach (ServerProcess node in Nodes)
        {
            // A node without the right to the full report asks for it first.
            string[] expected = nodeRules is null ? [] : ["node cluster|report", "node info"];
            Assert.Empty(Call(node, "admin", "ACL", "LOG").Elements
                .Select(static entry => $"{entry.Find("username")!.Text} {entry.Find("object")!.Text}").Except(expected));
        }

        ChangeRoles();
        if (nodeRules is null) UseWithLibrary();
    }

    private void Start(string? nodeRules)
    {
        string page = File.ReadAllText(SourceTree.PathTo("docs/by-hand/cluster.md"));
        List<string> users = [.. UserWithPassword().Matches(page).Select(static user => user.Value)];
        Assert.Equal(["admin", "node", "shop", "monitor", "viewer", "report"], users.Select(static user => user.Split(' ')[1]));
        // The page has the same rules for nodes that log in with their certificates.
        Assert.Contains($"\n{users[1].Replace(" >node-password", "", StringComparison.Ordinal)}\n", page, StringComparison.Ordinal);
        if (nodeRules is not null) users[1] = "user node on >node-password " + nodeRules;
        string file = Path.Combine(_folder, "users.acl");
        File.WriteAllLines(file, ["user default off", .. users]);
        int port = FreePorts.Take(2 * Count);
        for (int i = 0; i < Count; i++)
        {
            string[] program =
            [
                SourceTree.Hexad, "server", "--aclfile", file, "--masteruser", "node", "--masterauth", "node-password",
                "--metrics-port", $"{port + Count + i}",
            ];
            _cluster.Add(program, "127.0.0.1", port + i, 15_000).Start();
        }

        foreach (ServerProcess node in Nodes) AwaitStart(node);
    }

    private void UseAsApplications()
    {
        Assert.Equal("OK", Cli("shop", "SET", Key, "book"));
        Assert.Equal("0", Cli("shop", "SPUBLISH", "shop:news", "text"));
        Assert.Equal("0", Cli("shop", "PUBLISH", "shop:news", "text"));
        Assert.Equal("book", Cli("shop", "EVAL", "return redis.call('GET', KEYS[1])", "1", Key));
        foreach (string user in (string[])["shop", "report"])
        {
            foreach (string command in (string[])["SLOTS", "SHARDS", "NODES", "INFO"]) Call(Nodes[0], user, "CLUSTER", command);
            using Connection reader = Open(ReplicaOf(Nodes[0]), user);
            Assert.Equal("OK", reader.Call("READONLY").Text);
            Patience.Until(() => reader.Call("GET", Key).Text == "book", "the replica has the key");
        }
    }

    private void MoveSlots()
    {
        string[] ids = [.. Nodes.Select(static node => Call(node, "admin", "CLUSTER", "MYID").Text)];
        Call(Nodes[0], "admin", "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", ids[1]);
        Patience.Until(() => Call(Nodes[0], "admin", "CLUSTER", "GETSLOTMIGRATIONS").Elements[0].Find("state")!.Text == "success",
            "the slot has moved", explanation: () => Nodes[1].Log);
        Assert.Equal("book", Cli("report", "GET", Key));
        AwaitHealth();
        string output = Tool("reshard", Nodes[0].Address, "--cluster-from", ids[1], "--cluster-to", ids[0], "--cluster-slots", "1",
            "--cluster-yes");
        Assert.DoesNotContain("one by one", output, StringComparison.Ordinal);

        // Key by key: a client is sent on with ASK, and the tool finishes the move.
        Call(Nodes[2], "admin", "CLUSTER", "SETSLOT", "3300", "IMPORTING", ids[0]);
        Call(Nodes[0], "admin", "CLUSTER", "SETSLOT", "3300", "MIGRATING", ids[2]);
        Assert.Equal("OK", Cli("shop", "SET", Key + "2", "pen"));
        Assert.Equal("pen", Cli("report", "GET", Key + "2"));
        Tool("fix", Nodes[0].Address, "--cluster-yes");
        Assert.Equal("book", Call(Nodes[2], "shop", "GET", Key).Text);
    }

    private void Monitor()
    {
        Assert.Contains("redis_cluster_state 1", Get(Nodes[0], "monitor", "/metrics"), StringComparison.Ordinal);
        foreach (string command in (string[])["PING", "INFO", "CLUSTER INFO", "CLUSTER NODES", "LATENCY LATEST"])
            Call(Nodes[0], "monitor", command.Split(' '));
        Assert.Contains("<title>", Get(Nodes[0], "viewer", "/"), StringComparison.Ordinal);
        Patience.Until(() =>
        {
            using JsonDocument status = JsonDocument.Parse(Get(Nodes[0], "viewer", "/status.json"));
            return status.RootElement.GetProperty("nodes").EnumerateArray()
                .Count(static node => node.TryGetProperty("report", out JsonElement it) && it.TryGetProperty("events", out _)) == Count;
        }, "the dashboard has the reports of all nodes", explanation: () => Get(Nodes[0], "viewer", "/status.json"));
    }

    // On request, by a stop, and by an election.
    private void ChangeRoles()
    {
        ServerProcess first = Nodes[2], second = ReplicaOf(first);
        Call(second, "admin", "CLUSTER", "FAILOVER");
        AwaitTakeOver(second);
        AwaitHealth();
        Assert.Equal(0, second.Stop());
        AwaitTakeOver(first);
        second.Start();
        AwaitStart(second);
        AwaitHealth();
        first.Kill();
        AwaitTakeOver(second);

        // It serves at once, but tells the others only when its nodes.conf is on disk.
        foreach (ServerProcess other in Nodes.Where(node => node != first && node != second))
        {
            using Connection connection = Open(other, "shop");
            Patience.Until(() => connection.Call("GET", Key).Text.EndsWith(second.Address, StringComparison.Ordinal),
                $"{other.Address} sends clients to the new primary", explanation: () => other.Log);
        }
    }

    private void UseWithLibrary()
    {
        foreach (string user in (string[])["shop", "report"])
        {
            using ConnectionMultiplexer redis = ConnectionMultiplexer.Connect(
                $"{Nodes[0].Address},user={user},password={user}-password,connectTimeout=30000,syncTimeout=30000,configChannel=");
            Assert.Equal("book", redis.GetDatabase().StringGet(Key));
        }
    }

    private ServerProcess ReplicaOf(ServerProcess primary) => Nodes.Single(node =>
        InfoText.Field(Call(node, "monitor", "INFO", "replication").Text, "master_port") == $"{primary.Port}");

    private void AwaitHealth() => Patience.Until(() => Nodes.All(node => Get(node, "monitor", "/health/ready") == "ready\n")
        && Run("cli", "--user", "admin", "--pass", "admin-password", "--cluster", "check", Nodes[0].Address).Code == 0,
        "the cluster is healthy", explanation: () => Call(Nodes[0], "monitor", "CLUSTER", "NODES").Text);

    private static void AwaitStart(ServerProcess node) =>
        Patience.Until(() => node.Ask("PING").StartsWith("NOAUTH", StringComparison.Ordinal), "it answers", explanation: () => node.Log);

    private static void AwaitTakeOver(ServerProcess node)
    {
        using Connection connection = Open(node, "shop");
        Patience.Until(() => connection.Call("GET", Key).Text == "book", "it serves the key", explanation: () => node.Log);
    }

    private string Get(ServerProcess node, string user, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{node.Port + Count}{path}");
        string login = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{user}:{user}-password"));
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", login);
        using HttpResponseMessage response = _http.Send(request);
        using var text = new StreamReader(response.Content.ReadAsStream());
        return text.ReadToEnd();
    }

    private string Cli(string user, params string[] command) => As(user, ["-c", "-p", $"{Nodes[1].Port}", .. command]).Trim();

    private static string Tool(params string[] arguments) => As("admin", ["--cluster", .. arguments]);

    private static string As(string user, string[] arguments)
    {
        Outcome outcome = Run(["cli", "--user", user, "--pass", user + "-password", .. arguments]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }

    private static Outcome Run(params string[] arguments) => Shell.Run(SourceTree.Hexad, arguments);

    private static Reply Call(ServerProcess node, string user, params string[] command)
    {
        using Connection connection = Open(node, user);
        Reply reply = connection.Call(command);
        Assert.False(reply.IsError, $"{user}: {string.Join(' ', command)}: {reply.Text}");
        return reply;
    }

    private static Connection Open(ServerProcess node, string user)
    {
        var connection = Connection.Open(node.Endpoint);
        Assert.Null(new Credentials(user, user + "-password").Authenticate(connection));
        return connection;
    }

    [GeneratedRegex("user [a-z]+ on >[^\"\n]+")]
    private static partial Regex UserWithPassword();
}

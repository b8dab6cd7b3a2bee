using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Hexad.Hosting.Aspire;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Aspire.Tests;

/// <summary>An app host with Hexad, as a developer runs it: the nodes are processes of their own.</summary>
public class AppHostTests
{
    // The runtime compiles the Lua interpreter and the search engine at their first use, and a busy machine takes seconds for that.
    private const string LongTimeout = ",asyncTimeout=60000";
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(150);
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_is_healthy_and_survives_that_a_primary_is_stopped()
    {
        using var proxy = new RefusingProxy();
        HttpClient.DefaultProxy = proxy;
        IDistributedApplicationTestingBuilder builder = DistributedApplicationTestingBuilder.Create([],
            static (options, _) => options.DisableDashboard = true);
        IResourceBuilder<ParameterResource> password = builder.AddParameter("password", "a \"secret\" word", secret: true);
        IResourceBuilder<HexadClusterResource> shop = builder.AddHexadCluster("shop")
            .WithPassword(password).WithOption("maxmemory", "100mb");
        IResourceBuilder<HexadClusterResource> orders =
            builder.AddHexadCluster("orders", shards: 1, replicas: 2).WithPassword(password).WithDurability().AsSingleShard();
        IResourceBuilder<HexadResource> cache = builder.AddHexad("cache");
        string variables = Path.GetTempFileName();
        builder.AddExecutable("service", "sh", ".", "-c", "env >\"$0\"", variables).WithReference(orders).WithReference(cache);
        await using DistributedApplication app = await builder.BuildAsync(Stop);
        await app.StartAsync(Stop).WaitAsync(patience, Stop);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("shop", Stop).WaitAsync(patience, Stop);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("cache", Stop).WaitAsync(patience, Stop);

        ConfigurationOptions options = ConfigurationOptions.Parse((await app.GetConnectionStringAsync("shop", Stop))!);
        (options.BacklogPolicy, options.AllowAdmin) = (BacklogPolicy.FailFast, true);
        await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Equal(6, redis.GetEndPoints().Length);
        IServer first = redis.GetServer("127.0.0.1", shop.Resource.Nodes[0].Port);
        Assert.Equal("104857600", (await first.ConfigGetAsync("maxmemory"))[0].Value);
        IDatabase database = redis.GetDatabase();
        for (int i = 0; i < 100; i++) await database.StringSetAsync($"key:{i}", i);

        string stopped = shop.Resource.Nodes[0].Name;
        await app.Services.GetRequiredService<ResourceCommandService>().ExecuteCommandAsync(stopped,
            KnownResourceCommands.StopCommand, Stop);
        await app.ResourceNotifications.WaitForResourceAsync(stopped, KnownResourceStates.TerminalStates, Stop).WaitAsync(patience, Stop);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("shop", Stop).WaitAsync(patience, Stop);
        for (int i = 0; i < 100; i++) Assert.Equal(i, (int)await Retry(() => database.StringGetAsync($"key:{i}")));

        await AssertSingleShard(app, orders.Resource);
        await AssertVariables(app, variables, orders.Resource.Nodes[0].PrimaryPort!.Value, cache.Resource.Port);

        string address = (await app.GetConnectionStringAsync("cache", Stop))!;
        await using ConnectionMultiplexer single = await ConnectionMultiplexer.ConnectAsync(address + LongTimeout);
        Assert.Equal("PONG", (string?)await single.GetDatabase().ExecuteAsync("PING"));
        // This stemmer loads more assemblies than any other code of a node.
        await single.GetDatabase().ExecuteAsync("FT.CREATE", "books", "LANGUAGE", "arabic", "SCHEMA", "text", "TEXT");
        await single.GetDatabase().HashSetAsync("doc", "text", "الكتاب");
        Assert.Contains("كتاب", (string?)await single.GetDatabase().ExecuteAsync("FT.EXPLAIN", "books", "الكتاب", "LANGUAGE", "arabic"));
        using HttpClient dashboard = app.CreateHttpClient("cache", "dashboard");
        Assert.Contains("<title>Hexad</title>", await dashboard.GetStringAsync(new Uri("/", UriKind.Relative), Stop));
    }

    [Fact, Trait("length", "long")]
    public async Task Two_shards_with_key_groups_are_one_server_by_their_connection_string()
    {
        IDistributedApplicationTestingBuilder builder = DistributedApplicationTestingBuilder.Create([],
            static (options, _) => options.DisableDashboard = true);
        builder.AddHexadCluster("jobs", shards: 2, replicas: 0).WithPassword(builder.AddParameter("password", "word")).AsOneServer()
            .WithKeyGroups().WithKeyGroups("mail=mail:");
        await using DistributedApplication app = await builder.BuildAsync(Stop);
        await app.StartAsync(Stop).WaitAsync(patience, Stop);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("jobs", Stop).WaitAsync(patience, Stop);
        await using ConnectionMultiplexer redis =
            await ConnectionMultiplexer.ConnectAsync(await app.GetConnectionStringAsync("jobs", Stop) + LongTimeout);
        Assert.True(await redis.GetDatabase().StringSetAsync([new("a", 1), new("b", 2)]));
        Assert.Equal([1, 2], await redis.GetDatabase().StringGetAsync(["a", "b"]));
        foreach (string key in (string[])["bull:", "mail:"])
            Assert.Equal(1, (int)await redis.GetDatabase().ScriptEvaluateAsync("return redis.call('INCR', KEYS[1] .. 'other')", [key]));
    }

    /// <summary>It is durable, has several databases, and keeps its data and its connection string when its primary is stopped.</summary>
    private static async Task AssertSingleShard(DistributedApplication app, HexadClusterResource orders)
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync(orders.Name, Stop).WaitAsync(patience, Stop);
        await using ConnectionMultiplexer durable =
            await ConnectionMultiplexer.ConnectAsync(await app.GetConnectionStringAsync(orders.Name, Stop) + ",allowAdmin=true");
        string? status = await durable.GetServer("127.0.0.1", orders.Nodes[0].PrimaryPort!.Value).InfoRawAsync();
        Assert.Contains("durability_mode:on", status);
        Assert.True(await durable.GetDatabase(3).StringSetAsync([new("a", 1), new("b", 2)]));

        string stopped = orders.Nodes[0].Name;
        await app.Services.GetRequiredService<ResourceCommandService>().ExecuteCommandAsync(stopped,
            KnownResourceCommands.StopCommand, Stop);
        await app.ResourceNotifications.WaitForResourceAsync(stopped, KnownResourceStates.TerminalStates, Stop).WaitAsync(patience, Stop);
        Assert.Equal(2, (int)await Retry(() => durable.GetDatabase(3).StringGetSetAsync("b", 2)));
    }

    /// <summary>What a service in another language gets.</summary>
    private static async Task AssertVariables(DistributedApplication app, string file, int ordersPort, int cachePort)
    {
        await app.ResourceNotifications.WaitForResourceAsync("service", KnownResourceStates.TerminalStates, Stop).WaitAsync(patience, Stop);
        HashSet<string> variables = [.. await File.ReadAllLinesAsync(file, Stop)];
        File.Delete(file);
        Assert.Superset(new HashSet<string>
        {
            "ORDERS_HOST=127.0.0.1", $"ORDERS_PORT={ordersPort}", "ORDERS_PASSWORD=a \"secret\" word",
            $"ORDERS_URI=redis://:a%20%22secret%22%20word@127.0.0.1:{ordersPort}", $"CACHE_URI=redis://127.0.0.1:{cachePort}",
            $"ConnectionStrings__cache=127.0.0.1:{cachePort}",
        }, variables);
    }

    // A client notices a failover by errors.
    private static async Task<RedisValue> Retry(Func<Task<RedisValue>> read)
    {
        for (long start = Stopwatch.GetTimestamp(); ;)
        {
            try
            {
                return await read();
            }
            catch (Exception fault) when (Stopwatch.GetElapsedTime(start) < patience && fault is RedisException or TimeoutException)
            {
                await Task.Delay(50, Stop);
            }
        }
    }

    /// <summary>A proxy of the system that cannot reach this machine. Only health checks are sent to it.</summary>
    private sealed class RefusingProxy : IWebProxy, IDisposable
    {
        private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public RefusingProxy() => _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => new($"http://{_socket.LocalEndPoint}");

        public bool IsBypassed(Uri host) => host.AbsolutePath != "/health/ready";

        public void Dispose() => _socket.Dispose();
    }
}

using System;
using System.Collections.Concurrent;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using Hangfire;
using Hangfire.Redis.StackExchange;
using Hexad.Compat.Tests.Clients;
using Hexad.Processes;
using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Libraries;

/// <summary>A cluster of six and a client that is connected to it, for all tests of the class.</summary>
public sealed class ClusterOfSix : IAsyncLifetime
{
    private readonly SixNodes _nodes = new();

    public ConfigurationOptions Options { get; } = new()
    {
        AbortOnConnectFail = false,
        BacklogPolicy = BacklogPolicy.FailFast,
        ConnectTimeout = Patience.UsualMs,
        SyncTimeout = Patience.UsualMs,
        AsyncTimeout = Patience.UsualMs,
    };

    public ConnectionMultiplexer Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (int port in _nodes.Ports) Options.EndPoints.Add("127.0.0.1", port);
        Client = await ConnectionMultiplexer.ConnectAsync(Options);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        _nodes.Dispose();
    }
}

/// <summary>What Hangfire is to do; it calls this by name.</summary>
public static class Job
{
    public static ConcurrentBag<string> Done { get; } = [];

    public static void Do(string what) => Done.Add(what);
}

/// <summary>
/// Libraries of the .NET world, as NuGet has them, each through its main scenario on a cluster. All of them send Lua scripts.
/// </summary>
[Collection("six nodes")]
public sealed class LibraryTests(ClusterOfSix cluster) : IClassFixture<ClusterOfSix>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task RedLock_gives_a_lock_to_one_at_a_time()
    {
        using RedLockFactory factory = RedLockFactory.Create([new RedLockMultiplexer(cluster.Client)]);
        await using (IRedLock first = await Lock())
        {
            Assert.True(first.IsAcquired);
            await using IRedLock second = await Lock();
            Assert.False(second.IsAcquired);
        }

        await using IRedLock third = await Lock();
        Assert.True(third.IsAcquired);

        Task<IRedLock> Lock() => factory.CreateLockAsync("resource", TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task DistributedLock_has_locks_and_semaphores_and_locks_for_readers_and_writers()
    {
        IDatabase db = cluster.Client.GetDatabase();
        await using (await new RedisDistributedLock("lock", db).AcquireAsync(cancellationToken: Token))
            Assert.Null(await new RedisDistributedLock("lock", db).TryAcquireAsync(cancellationToken: Token));
        await using (RedisDistributedLockHandle? free = await new RedisDistributedLock("lock", db)
            .TryAcquireAsync(cancellationToken: Token)) Assert.NotNull(free);

        // It takes several keys for one lock, so the name needs a hash tag.
        var shared = new RedisDistributedReaderWriterLock("{shared}", db);
        await using (await shared.AcquireReadLockAsync(cancellationToken: Token))
        {
            await using RedisDistributedReaderWriterLockHandle? reader = await shared.TryAcquireReadLockAsync(cancellationToken: Token);
            Assert.NotNull(reader);
            Assert.Null(await shared.TryAcquireWriteLockAsync(cancellationToken: Token));
        }

        await using (RedisDistributedReaderWriterLockHandle? writer = await shared.TryAcquireWriteLockAsync(
            cancellationToken: Token)) Assert.NotNull(writer);

        var semaphore = new RedisDistributedSemaphore("semaphore", 2, db);
        await using RedisDistributedSemaphoreHandle? one = await semaphore.TryAcquireAsync(cancellationToken: Token), two =
            await semaphore.TryAcquireAsync(cancellationToken: Token);
        Assert.NotNull(one);
        Assert.NotNull(two);
        Assert.Null(await semaphore.TryAcquireAsync(cancellationToken: Token));
    }

    [Fact]
    public void Hangfire_runs_jobs_now_and_later_and_one_after_the_other()
    {
        var storage = new RedisStorage(cluster.Client,
            new RedisStorageOptions { Prefix = "{hangfire}:", FetchTimeout = TimeSpan.FromSeconds(1) });
        using (new BackgroundJobServer(
            new BackgroundJobServerOptions { WorkerCount = 2, SchedulePollingInterval = TimeSpan.FromSeconds(1) }, storage))
        {
            var jobs = new BackgroundJobClient(storage);
            string first = jobs.Enqueue(static () => Job.Do("first"));
            jobs.ContinueJobWith(first, static () => Job.Do("after the first"));
            jobs.Schedule(static () => Job.Do("later"), TimeSpan.FromSeconds(1));
            var recurring = new RecurringJobManager(storage);
            recurring.AddOrUpdate("yearly", static () => Job.Do("yearly"), Cron.Yearly());
            recurring.Trigger("yearly");
            Patience.Until(() => storage.GetMonitoringApi().SucceededListCount() == 4, "all jobs have succeeded", explanation: () =>
                string.Join(", ", Job.Done));
        }

        Assert.Equal(["after the first", "first", "later", "yearly"], Job.Done.Order());
    }

    [Fact, Trait("stage", "soak")]
    public async Task Orleans_silos_find_each_other()
    {
        using IHost one = Silo(FreePorts.Take(2)), two = Silo(FreePorts.Take(2));
        await one.StartAsync(Token);
        await two.StartAsync(Token);
        IManagementGrain management = one.Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
        Assert.Equal(2, (await management.GetHosts(onlyActive: true, Token)).Count);
        await two.StopAsync(Token);
        Assert.Single(await management.GetHosts(onlyActive: true, Token));
        await one.StopAsync(Token);
    }

    private IHost Silo(int port) => Host.CreateDefaultBuilder()
        .ConfigureLogging(static logging => logging.ClearProviders())
        .UseOrleans(silo => silo
            .Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = ("test", "test"))
            .UseRedisClustering(redis => redis.ConfigurationOptions = cluster.Options.Clone())
            .ConfigureEndpoints(IPAddress.Loopback, port, port + 1))
        .Build();
}

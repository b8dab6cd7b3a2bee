// The .NET libraries of tests/tools/Applications/cliffs/run.py. Each client has its own thread and connections.
using System;
using System.Globalization;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hangfire;
using Hangfire.Redis.StackExchange;
using Hangfire.States;
using Hangfire.Storage;
using Medallion.Threading.Redis;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace Hexad.LibraryDriver;

internal static class Program
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static void Main(string[] arguments)
    {
        Func<ConnectionMultiplexer, Client> library = arguments[0] switch
        {
            "hangfire" => HangfireClient,
            "distributed-lock" => DistributedLockClient,
            "redlock.net" => RedLockClient,
            var other => throw new ArgumentException($"'{other}' is no known library."),
        };
        var url = new Uri(arguments[1]);
        int clientCount = int.Parse(arguments[2], CultureInfo.InvariantCulture);
        string options = $"{url.Authority},password={Uri.UnescapeDataString(url.UserInfo.Split(':')[1])},syncTimeout=60000";
        ThreadPool.SetMinThreads(2 * clientCount, clientCount);
        Client[] clients = [.. Enumerable.Range(0, clientCount).Select(_ => library(ConnectionMultiplexer.Connect(options)))];
        while (Console.ReadLine()?.Split(' ') is [var verb, var total])
        {
            int share = (int.Parse(total, CultureInfo.InvariantCulture) + clientCount - 1) / clientCount;
            Task.WaitAll(clients.Select(client => Task.Run(() => Repeat(share, verb == "add" ? client.Add : client.Work))));
            Console.WriteLine("done");
        }
    }

    private static void Repeat(int count, Action action)
    {
        for (int i = 0; i < count; i++) action();
    }

    // A client takes a job and changes its state, as a worker does.
    private static Client HangfireClient(ConnectionMultiplexer connection)
    {
        var storage = new RedisStorage(connection);
        var jobs = new BackgroundJobClient(storage);
        return new Client(Add: () => jobs.Enqueue(static () => Math.Sqrt(2)), Work: () =>
        {
            using IStorageConnection queues = storage.GetConnection();
            using IFetchedJob job = queues.FetchNextJob([EnqueuedState.DefaultQueue], CancellationToken.None);
            Require(jobs.ChangeState(job.JobId, new SucceededState(null, 0, 0), EnqueuedState.StateName), "The job was not enqueued.");
            job.RemoveFromQueue();
        });
    }

    // The backlog is readers that hold one lock.
    private static Client DistributedLockClient(ConnectionMultiplexer connection)
    {
        var shared = new RedisDistributedReaderWriterLock("shared", connection.GetDatabase(), static options => options.Expiry(Hour));
        return new Client(Add: () => shared.AcquireReadLock(), Work: () =>
        {
            using RedisDistributedReaderWriterLockHandle reader = shared.AcquireReadLock();
            using RedisDistributedReaderWriterLockHandle? writer = shared.TryAcquireWriteLock();
            Require(writer is null, "A writer has the lock beside a reader.");
        });
    }

    // The backlog is resources that stay locked.
    private static Client RedLockClient(ConnectionMultiplexer connection)
    {
        RedLockFactory locks = RedLockFactory.Create([new RedLockMultiplexer(connection)]);
        return new Client(Add: () => Acquire(), Work: () => Acquire().Dispose());

        IRedLock Acquire()
        {
            IRedLock held = locks.CreateLock($"{Guid.NewGuid()}", Hour);
            Require(held.IsAcquired, $"A free resource is {held.Status}.");
            return held;
        }
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new InvalidOperationException(otherwise);
    }

    /// <summary>Adds one job to the backlog, or finishes one.</summary>
    private sealed record Client(Action Add, Action Work);
}

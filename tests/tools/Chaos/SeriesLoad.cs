using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Chaos;

/// <summary>
/// Time series with a rule each, which get new and late samples on a thread of their own. Whatever a fault has lost, a destination must
/// equal the aggregation of its source, and a query by labels must have each source once.
/// </summary>
internal sealed class SeriesLoad : IDisposable
{
    private const int SourceCount = 12, PauseMs = 10;

    private const string Write = """
        if redis.call('EXISTS', KEYS[1]) == 0 then
          redis.call('TS.CREATE', KEYS[1], 'DUPLICATE_POLICY', 'SUM', 'LABELS', 'role', 'source')
          redis.call('TS.CREATE', KEYS[2])
          redis.call('TS.CREATERULE', KEYS[1], KEYS[2], 'AGGREGATION', 'sum', 100)
        end
        return redis.call('TS.ADD', KEYS[1], ARGV[1], ARGV[2])
        """;

    // Returns the number of buckets, or -1 if they differ.
    private const string Compare = """
        if redis.call('EXISTS', KEYS[1], KEYS[2]) == 0 then return 0 end
        local expected = redis.pcall('TS.RANGE', KEYS[1], '-', '+', 'AGGREGATION', 'sum', 100)
        local found = redis.pcall('TS.RANGE', KEYS[2], '-', '+', 'LATEST')
        return cjson.encode(expected) == cjson.encode(found) and #found or -1
        """;

    private static readonly ConnectOptions Timeouts = new() { ConnectTimeoutMs = 300, ReplyTimeoutMs = 300 };
    private readonly Cluster _cluster;
    private readonly Thread _thread;
    private volatile bool _isStopped;

    public SeriesLoad(Cluster cluster, int seed)
    {
        _cluster = cluster;
        _thread = new Thread(() => Loop(new Random(seed))) { IsBackground = true };
        _thread.Start();
    }

    public List<string> Violations { get; } = [];

    public long ComparedBuckets { get; private set; }

    /// <summary>Checks a cluster at rest.</summary>
    public void Audit()
    {
        List<string> existing = [];
        foreach (string key in Enumerable.Range(0, SourceCount).Select(KeyOf))
        {
            long buckets = FirstAnswer(Script(Compare, key)).Integer;
            if (buckets < 0) Violations.Add($"{key}:sum is not the aggregation of {key}");
            if (buckets > 0) existing.Add(key);
            ComparedBuckets += Math.Max(0, buckets);
        }

        string[] found = [.. FirstAnswer("TS.QUERYINDEX", "role=source").Elements.Select(static key => key.Text)];
        if (existing.Except(found).Any() || found.Distinct().Count() < found.Length)
            Violations.Add($"A query for {string.Join(' ', existing)} returns {string.Join(' ', found)}");
    }

    public void Dispose()
    {
        _isStopped = true;
        _thread.Join();
    }

    private static string KeyOf(int source) => $"{{series{source}}}";

    private static string[] Script(string body, string key) => ["EVAL", body, "2", key, key + ":sum"];

    private Reply FirstAnswer(params string[] call)
    {
        Reply? answer = null;
        _cluster.Await(() => (answer = _cluster.Servers.Where(static server => server.IsPrimary()).Select(server => server.Call(call))
            .FirstOrDefault(static reply => !reply.IsError)) is null ? $"no node answers {call[0]} for time series" : null);
        return answer!;
    }

    // A source stays with the node that has last taken its sample.
    private void Loop(Random random)
    {
        int[] nodes = new int[SourceCount];
        for (long newest = 0; !_isStopped; newest++, Thread.Sleep(PauseMs))
        {
            int source = random.Next(SourceCount);
            long time = random.Next(5) == 0 ? random.NextInt64(newest + 1) : newest;
            if (!IsStored(_cluster.Servers[nodes[source]], [.. Script(Write, KeyOf(source)), $"{time}", $"{random.Next(1, 100)}"]))
                nodes[source] = (nodes[source] + 1) % _cluster.Servers.Length;
        }
    }

    private static bool IsStored(Server server, string[] call)
    {
        try
        {
            using Connection connection = Connection.Open(server.Endpoint, Timeouts);
            return !connection.Call(call).IsError;
        }
        catch (ConnectionException)
        {
            // The node is the victim of a fault. The checks hold with or without this sample.
            return false;
        }
    }
}

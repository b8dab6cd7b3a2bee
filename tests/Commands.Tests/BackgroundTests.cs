using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>
/// How clients and background work share a node. Time is counted work here: 8 units take a microsecond, which is one reading of the clock.
/// </summary>
public sealed class BackgroundTests
{
    private const int Keys = 200_000;

    private readonly TestNode _node = new(static options =>
        (options.EnableDebugCommand, options.DisklessSyncDelaySeconds) = (ProtectedAction.Yes, 0));

    private readonly TestClient _client;
    private TestClient? _replica;

    public BackgroundTests() => _client = _node.Connect();

    private Statistics Statistics => _node.Node.State.Statistics;

    public static TheoryData<string, int> KindsAndIterations
    {
        get
        {
            TheoryData<string, int> data = [];
            foreach (string kind in (string[])["snapshot", "full copy", "index", "expiration", "freeing"])
                foreach (int iterationUs in (int[])[10, 12_000]) data.Add(kind, iterationUs);
            return data;
        }
    }

    [Fact]
    public void A_job_that_fills_huge_pages_has_a_worker_prefault_the_next()
    {
        Assert.Equal("+OK\r\n", _client.Run("DEBUG POPULATE 70000 filler 1000"));
        Func<bool> isDone = Begin("index");
        int arenaCount = _node.Node.State.Databases.ArenaCount, prefaultCount = 0;
        for (; !isDone(); Iterate(0)) prefaultCount += _node.Host.Submitted.FindAll(static work => work.Worker == Worker.Memory).Count;
        Assert.InRange(prefaultCount, 1, _node.Node.State.Databases.ArenaCount - arenaCount);
    }

    [Theory]
    [MemberData(nameof(KindsAndIterations))]
    public void Work_gets_its_share_however_long_the_iterations_of_a_busy_node_are(string kind, int iterationUs)
    {
        Func<bool> isDone = Begin(kind);
        long clientUs = 0;
        for (; !isDone(); clientUs += iterationUs)
        {
            // The smallest share is a quarter. Starting, and ending a file, take a few iterations.
            Assert.InRange(clientUs, 0, (4 * Statistics.BackgroundNs / 1000) + (8 * iterationUs) + 1000);
            Iterate(iterationUs);
        }

        Assert.InRange(Statistics.BackgroundNs / 1000, 1000, 2 * clientUs);
    }

    [Theory]
    [InlineData("snapshot")]
    [InlineData("full copy")]
    [InlineData("index")]
    [InlineData("expiration")]
    [InlineData("freeing")]
    public void A_lone_client_gets_its_reply_before_the_next_step_and_that_is_short(string kind)
    {
        Func<bool> isDone = Begin(kind);
        int calls = 0, delayed = 0;
        for (; !isDone(); calls++)
        {
            Assert.InRange(calls, 0, Keys);
            long steps = Statistics.BackgroundSteps;
            Iterate(clientUs: 10);
            if (Statistics.BackgroundSteps > steps) delayed++;
            Iterate(clientUs: 0);
        }

        Assert.InRange(delayed, 0, calls / 20);
        Assert.InRange(Statistics.MaxBackgroundStepNs / 1000, BackgroundScheduler.ShortStepUs, 3 * BackgroundScheduler.ShortStepUs);
    }

    [Fact]
    public void Steps_become_long_when_no_client_has_called_for_a_while()
    {
        Func<bool> isDone = Begin("expiration");
        for (int i = 0; i < 200 && !isDone(); i++) Iterate(clientUs: 0);
        Assert.True(isDone());
        string info = _client.Run("INFO debug");
        Assert.Contains($"background_step_max_cpu_usec:{Statistics.MaxBackgroundStepNs / 1000}\r\n", info, StringComparison.Ordinal);
        Assert.InRange(Statistics.MaxBackgroundStepNs / 1000, BackgroundScheduler.LongStepUs, BackgroundScheduler.LongStepUs + 50);
    }

    [Fact]
    public void Many_expired_keys_hold_up_neither_fields_nor_other_databases()
    {
        foreach (string call in (string[])["HSETEX h PX 9000 FIELDS 1 f v", "SELECT 1", "SET k v PX 9000", "SELECT 0"]) _client.Run(call);
        Func<bool> isDone = Begin("expiration");
        for (int i = 0; i < 20; i++) Iterate(100);
        Assert.False(isDone());
        Assert.Equal((1L, 0L), (_node.Node.Serving.Services.ExpiredFields, _node.Node.State.Databases[1].KeyCount));
    }

    [Fact]
    public void A_hash_behind_many_expired_keys_expires_as_a_key_although_its_fields_are_due()
    {
        _client.Run("HSETEX h PX 10600 FIELDS 1 f v");
        _client.Run("PEXPIRE h 10500");
        for (Func<bool> isDone = Begin("expiration"); !isDone();) Iterate(1000);
        Assert.Contains($"expired_keys:{Keys + 1}\r\n", _client.Run("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public void Expiration_gets_more_time_while_it_falls_further_behind()
    {
        Begin("expiration");
        long usualNs = WorkOfAnIteration();
        _node.Jump(100);
        Assert.InRange(WorkOfAnIteration(), 0, 2 * usualNs);
        for (int i = 0; i < Keys; i++) _node.Node.State.Databases[0].SetLong(BitConverter.GetBytes(-i), i, Lifetime.Until(_node.Now.Wall));
        _node.Jump(100);
        Assert.InRange(WorkOfAnIteration(), 4 * usualNs, 8 * usualNs);
    }

    [Fact]
    public void A_full_copy_gets_more_time_when_the_stream_for_its_replica_nears_its_limit()
    {
        _client.Call("CONFIG", "SET", "client-output-buffer-limit", "replica 8mb 0 0");
        Begin("full copy");
        long usualNs = WorkOfAnIteration();
        _client.Call("SET", "large", new string('x', 3 << 20));
        _node.Jump(1000);
        Assert.InRange(WorkOfAnIteration(), 3 * usualNs, 5 * usualNs);
    }

    [Theory]
    [InlineData("2mb 0 0")]
    [InlineData("0 2mb 0")]
    public void Long_iterations_do_not_push_a_full_copy_over_the_output_limit_of_its_replica(string limit)
    {
        _client.Call("CONFIG", "SET", "client-output-buffer-limit", $"replica {limit}", "rdbcompression", "no");
        Begin("full copy");
        (TestClient slow, _replica) = (_replica!, null);
        for (int i = 0; i < 200; i++) Iterate(20_000);
        Assert.False(slow.IsClosed);
        Assert.InRange(slow.Link.Output.Length, 1, 1 << 20);
    }

    [Fact]
    public void An_index_build_stops_near_maxmemory_however_long_its_steps_are()
    {
        const long RoomBytes = 1 << 20;
        Script("for i = 1, 10000 do local t = {} for w = 1, 80 do t[w] = 'w' .. (i * 80 + w) end "
            + "redis.call('HSET', i, 't', table.concat(t, ' ')) end");
        _node.Pass(1000);
        long limit = _node.Node.Serving.Eviction.UsedBytes + RoomBytes;
        _client.Run($"CONFIG SET maxmemory {limit}");
        _client.Run("FT.CREATE i SCHEMA t TEXT");
        for (int i = 0; i < 50; i++) Iterate(100_000);
        Assert.InRange(_node.Node.Serving.Eviction.UsedBytes, limit, limit + RoomBytes);
    }

    // Returns what tells that the work is done.
    private Func<bool> Begin(string kind)
    {
        if (kind == "index") Script($"for i = 1, {Keys / 4} do redis.call('HSET', i, 'n', i) end");
        else if (kind == "expiration") Script($"for i = 1, {Keys} do redis.call('SET', i, 'v', 'PX', 10000) end");
        else _client.Run($"DEBUG POPULATE {Keys} key 32");
        _node.Pass(1000);
        _client.Run("CONFIG RESETSTAT");
        _node.Jump(kind == "expiration" ? 10_000 : 100);
        switch (kind)
        {
            case "snapshot":
                _client.Run("BGSAVE");
                return () => !_node.Node.Storage.Persistence.IsSnapshotting;
            case "full copy":
                (_replica = _node.Connect()).Run("REPLCONF capa eof");
                _replica.Run("PSYNC ? -1");
                Assert.True(_node.Node.Storage.Persistence.IsSnapshotting);
                return () => !_node.Node.Storage.Persistence.IsSnapshotting && !_replica.IsClosed;
            case "index":
                _client.Run("FT.CREATE i SCHEMA n NUMERIC");
                return () => _node.Node.Serving.Background.Search.Count == 0;
            case "freeing":
                _client.Run("FLUSHDB ASYNC");
                return () => _node.Node.State.Databases.PendingFreeCount == 0;
            default:
                return () => _node.Node.State.Databases.KeyCount == 0;
        }
    }

    private long WorkOfAnIteration()
    {
        for (int i = 0; i < 3; i++) Iterate(1000);
        long before = Statistics.BackgroundNs;
        Iterate(1000);
        return Statistics.BackgroundNs - before;
    }

    private void Script(string source) => Assert.Equal("$-1\r\n", _client.Call("EVAL", source, "0"));

    // As the host does it: results of workers, input if clients take any time, the tick, and output.
    private void Iterate(int clientUs)
    {
        long beganNs = _node.Host.Ticks();
        Work[] finished = [.. _node.Host.Submitted];
        _node.Host.Submitted.Clear();
        foreach (Work work in finished)
        {
            (work as Computation)?.Run();
            _node.Node.WorkDone(_node.Now, work);
        }

        if (_replica is { Link.WantsDrained: true }) _node.Node.Drained(_node.Now, _replica.Link);
        if (clientUs > 0) _node.Node.Received(_node.Now, _client.Link, "PING\r\n"u8);
        _node.Host.Spend(clientUs * 1000L);
        _node.Tick();
        _client.Read();
        _replica?.Read();
        _node.JumpUs((_node.Host.Ticks() - beganNs) / 1000);
    }
}

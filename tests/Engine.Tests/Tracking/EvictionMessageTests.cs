using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Wire;
using Xunit;

namespace Hexad.Engine.Tests.Tracking;

/// <summary>Messages about evicted keys can take more memory than the keys did.</summary>
public sealed class EvictionMessageTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 300).Select(static i => i + new string('x', 1000))];

    [Fact]
    public void Output_that_a_thread_still_has_of_a_closed_client_evicts_no_keys()
    {
        NetHost host = new Family().Add(25051);
        NetClient writer = host.Connect();
        foreach (string key in Keys) writer.Run($"SET {key} x");
        writer.Run($"CONFIG SET maxmemory-policy allkeys-lru maxmemory {host.Node.Serving.Eviction.UsedBytes + 100_000}");
        var output = new OutputQueue(host.Node.State.Segments);
        output.Write(new byte[300_000]);
        List<(Segment Segment, int Length)> loans = [];
        while (output.TryLend(10_000, out Segment? segment, out ReadOnlySpan<byte> bytes)) loans.Add((segment, bytes.Length));
        output.Close();

        writer.Run("SET a 1");
        Assert.Equal($":{Keys.Length + 1}\r\n", writer.Run("DBSIZE"));
        foreach ((Segment segment, int length) in loans) output.EndLoan(segment, length, sent: 0);
        Assert.Equal(0, host.Node.Serving.Eviction.UncountedBytes);
    }

    [Theory]
    [InlineData("CLIENT TRACKING ON")]
    [InlineData("CLIENT TRACKING ON BCAST")]
    [InlineData("SUBSCRIBE __keyevent@0__:evicted")]
    public void Messages_that_had_no_time_to_leave_evict_no_more_keys(string listening)
    {
        var family = new Family();
        NetHost host = family.Add(25051);
        NetClient writer = host.Connect();
        writer.Run("CONFIG SET maxmemory-policy allkeys-lru maxmemory-eviction-tenacity 100 notify-keyspace-events Ee");
        foreach (string key in Keys) writer.Run($"SET {key} x");
        NetClient[] readers = [.. Enumerable.Range(0, 10).Select(_ => host.Connect())];
        foreach (NetClient reader in readers)
        {
            reader.Run("HELLO 3");
            reader.Run(listening);
            foreach (string[] some in Keys.Chunk(10)) reader.Run("MGET " + string.Join(' ', some));
        }

        // The messages leave only after these commands, as within a pipeline, or with an I/O thread that is behind.
        long limit = host.Node.Serving.Eviction.UsedBytes - 40_000;
        writer.Run($"CONFIG SET maxmemory {limit}");
        for (int i = 0; i < 10; i++) writer.Run("SET a 1");
        Assert.All(readers, static reader => Assert.Contains("xxx", reader.ReadAll()));
        for (int i = 0; i < 10; i++)
        {
            family.Net.Run(50);
            writer.Run("SET a 1");
            foreach (NetClient reader in readers) reader.ReadAll();
        }

        Assert.InRange(int.Parse(writer.Run("DBSIZE")[1..]), 200, 290);
        Assert.Equal(0, host.Node.Serving.Eviction.UncountedBytes);
    }
}

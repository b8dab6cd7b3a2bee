using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Bench.Persistence;
using Hexad.Client;

namespace Hexad.Bench.Changes;

/// <summary>What a reader of the stream waits for, and what it costs the nodes.</summary>
internal static class ReadCost
{
    private const string Stream = DurableShards.Stream;
    private const int Delays = 500, Seeks = 200, ValueBytes = 10_000;

    /// <summary>Three shards with a replica each.</summary>
    public static void MeasureStream(string[] server)
    {
        using var cluster = new DurableShards(server, shards: 3, hasReplicas: true);
        cluster.SwitchLogOn();
        using Connection reader = Connection.Open(cluster.First.Endpoint);
        using Connection writer = Connection.Open(new Endpoint("127.0.0.1", cluster.PrimaryPort));
        string position = Read(reader, "$")[^1].Elements[0].Text;
        double[] delays = DelaysOf(reader, writer, ref position);
        Console.WriteLine($"From sending a SET to a waiting reader: median {delays[Delays / 2]:F1} ms, "
            + $"99 % {delays[Delays * 99 / 100]:F1} ms, longest {delays[^1]:F1} ms");

        long written = new BatchLoad(8, 256, writes: true).Run(cluster.PrimaryPort, TimeSpan.Zero, BatchLoad.Keys).Requests;
        foreach (string count in (string[])["10000", "1000"])
        {
            (double before, long read, string last) = (cluster.CpuSeconds, 0, position);
            while (Read(reader, last, "COUNT", count) is [.., var newest] entries)
                (read, last) = (read + entries.Count(IsChange), newest.Elements[0].Text);
            if (read != written) throw new InvalidOperationException($"{written} changes were written, and {read} read.");
            double rate = read / (cluster.CpuSeconds - before);
            Console.WriteLine($"One reader with COUNT {count}: {rate:N0} changes for a CPU second of all nodes");
        }
    }

    /// <summary>One node, whose history grows to each of the sizes.</summary>
    public static void MeasureSeeks(string[] server, int[] sizesMb)
    {
        using var node = new DurableShards(server, shards: 1, hasReplicas: false, "--appendfsync", "no");
        node.SwitchLogOn();
        using Connection connection = Connection.Open(node.First.Endpoint);
        byte[][] set = ["SET"u8.ToArray(), "key"u8.ToArray(), [.. Enumerable.Repeat((byte)'v', ValueBytes)]];
        List<long> times = [];
        var random = new Random(1);
        foreach (int sizeMb in sizesMb)
        {
            for (; times.Count < sizeMb; times.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()))
            {
                for (int i = 0; i < 1_000_000 / ValueBytes; i++) connection.Write(set);
                connection.Flush();
                for (int i = 0; i < 1_000_000 / ValueBytes; i++) Checked(connection.Read());
            }

            (double before, List<double> ms) = (node.CpuSeconds, []);
            for (int i = 0; i < Seeks; i++)
            {
                long began = Stopwatch.GetTimestamp();
                Reply found = Checked(connection.Call("XRANGE", Stream, $"{times[random.Next(times.Count * 9 / 10)]}", "+", "COUNT", "1"));
                if (found.Elements.Count != 1) throw new InvalidOperationException("A seek has found nothing.");
                ms.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            Console.WriteLine($"A seek in {sizeMb:N0} MB: median {Statistics.Median(ms):F2} ms, "
                + $"CPU time {(node.CpuSeconds - before) * 1000 / Seeks:F2} ms");
        }
    }

    // Writes come at random times, so they also meet a reader that is in the middle of a call.
    private static double[] DelaysOf(Connection reader, Connection writer, ref string position)
    {
        long[] sentAt = new long[Delays];
        Task writing = Task.Run(() =>
        {
            var random = new Random(1);
            for (int i = 0; i < Delays; i++)
            {
                Thread.Sleep(random.Next(30));
                sentAt[i] = Stopwatch.GetTimestamp();
                Checked(writer.Call("SET", $"{i}", "v"));
            }
        });
        List<double> delays = [];
        while (delays.Count < Delays && !writing.IsFaulted)
        {
            foreach (Reply entry in Read(reader, position, "BLOCK", "1000"))
            {
                position = entry.Elements[0].Text;
                if (!IsChange(entry)) continue;
                delays.Add(Stopwatch.GetElapsedTime(sentAt[int.Parse(entry.Elements[1].Elements[^1].Text)]).TotalMilliseconds);
            }
        }

        writing.GetAwaiter().GetResult();
        return [.. delays.Order()];
    }

    private static IReadOnlyList<Reply> Read(Connection reader, string after, params string[] options) =>
        Checked(reader.Call(["XREAD", .. options, "STREAMS", Stream, after])) is { IsNull: false } reply
            ? reply.Elements[0].Elements[1].Elements : [];

    private static bool IsChange(Reply entry) => entry.Elements[1].Elements.Count > 2;

    private static Reply Checked(Reply reply) => reply.IsError ? throw new InvalidOperationException(reply.Text) : reply;
}

using System;
using System.Diagnostics;
using System.IO.Compression;
using System.Linq;
using System.Threading;
using Hexad.Bench.Persistence;
using Hexad.Client;
using Hexad.Processes;
using Hexad.Wire;

namespace Hexad.Bench.Changes;

/// <summary>
/// What a standby costs its source: the CPU time of all six nodes while they serve pulls. The writes come between the pulls, so that their
/// own cost does not count, and what the nodes use in the same time without pulls is subtracted.
/// </summary>
internal static class StandbyCost
{
    public static readonly Subcommand Command = new("changes standby", "what a standby costs its source for a change", """
        [--server "out/hexad server"] [--rate 20000] [--rounds 50] [--standby-shards 1,3,5]
        """, Run);

    private const int PullsPerSecond = 5, SlotCount = 16384;

    private static bool Run(GivenOptions given)
    {
        (int rate, int rounds) = (given.Number("rate", 20_000, least: PullsPerSecond), given.Number("rounds", 50, least: 1));
        using var source = new DurableShards(given.Server("server"), shards: 3, hasReplicas: true, "--auto-aof-rewrite-percentage", "0");
        source.SwitchLogOn();
        Console.WriteLine($"{"shards of the standby",-22}{"µs, level",12}{"µs, behind",12}{"bytes",8}");
        foreach (int shards in given.Numbers("standby-shards", "1,3,5"))
        {
            Puller[] standby = [.. Enumerable.Range(0, shards).Select(i => new Puller(source, i, shards))];
            double behindUs = Measure(source, standby, BatchLoad.Keys / 2);
            double bytes = (double)standby.Sum(static it => it.Bytes) / standby.Sum(static it => it.Count);
            double levelUs = Enumerable.Range(0, rounds).Select(_ => Measure(source, standby, rate / PullsPerSecond)).Average();
            Console.WriteLine($"{shards,-22}{levelUs,12:F2}{behindUs,12:F2}{bytes,8:F1}");
            Array.ForEach(standby, static it => it.Dispose());
        }

        return true;
    }

    private static double Measure(DurableShards source, Puller[] standby, int writes)
    {
        long written = new BatchLoad(4, 100, writes: true).Run(source.PrimaryPort, TimeSpan.Zero, writes).Requests;
        // The marks that close the last writes belong to these.
        Thread.Sleep(25);
        (double before, long had) = (source.CpuSeconds, standby.Sum(static it => it.Count));
        (long now, long began) = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 20, Stopwatch.GetTimestamp());
        foreach (Puller puller in standby) puller.PullThrough(now);
        double after = source.CpuSeconds;
        Thread.Sleep(Stopwatch.GetElapsedTime(began));
        double seconds = after - before - (source.CpuSeconds - after);
        long read = standby.Sum(static it => it.Count) - had;
        return read == written ? seconds * 1e6 / read
            : throw new InvalidOperationException($"{written} changes were written, and {read} pulled.");
    }

    // One primary of a standby.
    private sealed class Puller(DurableShards source, int shard, int shards) : IDisposable
    {
        private const long EndOfStamp = SlotCount * 1_000_000_000L;

        private readonly Connection _connection = Connection.Open(new Endpoint("127.0.0.1", source.PrimaryPort));
        private readonly string _slots = $"{shard * SlotCount / shards}-{(shard + 1) * SlotCount / shards - 1}/1";
        private (long Stamp, long Number) _position = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1, EndOfStamp);

        public long Count { get; private set; }

        public long Bytes { get; private set; }

        public void PullThrough(long stamp)
        {
            while (_position.CompareTo((stamp, EndOfStamp)) < 0)
            {
                Reply reply = Ask("PULL", "1", _slots, $"{_position.Stamp}", $"{_position.Number}", "bench");
                while (reply is { Kind: not ReplyKind.Bulk, IsError: false }) reply = Ask("WAIT");
                Take(reply.IsError ? throw new InvalidOperationException(reply.Text) : reply.Bytes);
            }
        }

        public void Dispose() => _connection.Dispose();

        private Reply Ask(params string[] request) => _connection.Call(["XCHANGES", "LINK", "1", .. request]);

        // The format is in LinkPages.
        private void Take(byte[] page)
        {
            var head = new FieldReader(page);
            (_position, _, _) = ((head.Number(), head.Number()), head.Number(), head.Number());
            byte[] changes = new byte[head.Number()];
            if (!BrotliDecoder.TryDecompress(head.Bytes(), changes, out _)) throw new InvalidOperationException("A page is damaged.");
            for (var fields = new FieldReader(changes); fields.HasMore; Count++)
                _ = (fields.Number(), fields.Number(), fields.Number(), fields.Bytes().Length);
            Bytes += page.Length;
        }
    }
}

using System;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Standby;

/// <summary>Two caches of three shards with the same <c>maxmemory</c> and <c>allkeys-lru</c>, which change roles twice.</summary>
internal static class CacheBenchmark
{
    private const int Shards = 3, ValueBytes = 4096, Batch = 100;

    public static Subcommand Command { get; } = new("standby cache", "whether a standby stays level with a source that evicts",
        "--megabytes 20    maxmemory of each node\n--times 10        how often the cache is filled before the first switch", Run);

    private static bool Run(GivenOptions options)
    {
        int megabytes = options.Number("megabytes", 20, least: 8), times = options.Number("times", 10, least: 1);
        string[] limit = ["--maxmemory", $"{megabytes}mb", "--maxmemory-policy", "allkeys-lru"];
        string program = options.Server("server")[0];
        using Region east = new(program, Shards, replicas: 0, limit), west = new(program, Shards, replicas: 0, limit);
        east.Succeed("changes", east.Address, "on", "--cluster-max-size", $"{2L * times * megabytes}mb");
        west.Succeed("standby", west.Address, east.Balancer.Address);
        (Region from, Region to, bool isLevel) = (east, west, true);
        for (int round = 0; round < 3; round++, (from, to) = (to, from))
        {
            if (round > 0) to.Succeed("switch", to.Balancer.Address, from.Balancer.Address);
            isLevel &= Fill(from, to, $"round{round}", (long)(round == 0 ? times : 1) * Shards * megabytes);
        }

        return isLevel;
    }

    private static bool Fill(Region from, Region to, string prefix, long megabytes)
    {
        using Connection writer = Connection.Open(new Endpoint("127.0.0.1", from.PrimaryPorts[0]));
        using Connection standby = Connection.Open(to.Nodes[0].Endpoint);
        string value = new('x', ValueBytes);
        (long longestLagMs, bool hasStopped) = (0, false);
        for (long key = 0; key < (megabytes << 20) / ValueBytes;)
        {
            for (int i = 0; i < Batch; i++) writer.Write("SET", $"{prefix}:{key++}", value);
            writer.Flush();
            for (int i = 0; i < Batch; i++)
                if (writer.Read() is { IsError: true } error) throw new InvalidOperationException(error.Text);
            Reply status = standby.Call("CLUSTER", "STANDBY", "STATUS");
            longestLagMs = Math.Max(longestLagMs, status.Find("lag-ms")?.Integer ?? 0);
            hasStopped |= status.Find("cause")?.Text == "out-of-memory";
        }

        double tookMs = Patience.Until(() => KeysOf(from).SequenceEqual(KeysOf(to)), "both sides have the same keys");
        Console.WriteLine($"{megabytes} MB written, longest lag {longestLagMs} ms, the same {KeysOf(to).Length} keys after {tookMs:F0} ms"
            + (hasStopped ? ", but it has stopped for memory" : ""));
        return !hasStopped;
    }

    private static string[] KeysOf(Region region) =>
        [.. region.Nodes.SelectMany(static node => node.Call("KEYS", "*").Elements)
            .Select(static key => key.Text).Order(StringComparer.Ordinal)];
}

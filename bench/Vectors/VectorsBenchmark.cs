using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Vectors;

/// <summary>Queries per CPU second and memory of a vector set, in Hexad and in Redis, at the same recall.</summary>
internal static class VectorsBenchmark
{
    public static readonly Subcommand Command = new("vectors", "a vector set beside that of Redis, at the same recall", """
        --peer redis-server [--server "out/hexad server"] [--size 200000] [--dimensions 256] [--quantization Q8] [--queries 1000]
        [--rounds 7]
        Both servers get the same VADD calls with the default M and EF. Each is then queried with the smallest EF at which it finds 95 % of
        the true ten nearest, in turns; the median of the rounds counts. Redis is measured with its thread for each search and without; the
        better figure counts. Ends with 1 unless Hexad answers 1.2 times as many queries in no more memory. It takes about eight minutes.
        """, Run);

    private const double WantedRecall = 0.95, WantedLead = 1.2;
    private const int MaxWidth = 2000;

    private static bool Run(GivenOptions given)
    {
        var embeddings = new Embeddings(given.Number("dimensions", 256));
        float[][] vectors = embeddings.Take(given.Number("size", 200_000)), queries = embeddings.Take(given.Number("queries", 1000));
        int[][] truth = Array.ConvertAll(queries, query => Embeddings.Nearest(vectors, query, IndexedServer.Wanted));
        string quantization = given.Text("quantization", "Q8");
        using var ours = new IndexedServer("Hexad", given.Server("server"));
        using var peer = new IndexedServer("Redis", given.Required("peer").Split(' '));
        Console.WriteLine($"{vectors.Length} vectors of {vectors[0].Length} dimensions, {quantization}");
        (double ourUsed, double ourResident) = Load(ours, vectors, quantization);
        (double peerUsed, double peerResident) = Load(peer, vectors, quantization);

        int ourWidth = SmallestWidth(ours, queries, truth), peerWidth = SmallestWidth(peer, queries, truth);
        (IndexedServer Server, string Options)[] cases =
        [
            (ours, $"EF {ourWidth}"), (peer, $"EF {peerWidth}"), (peer, $"EF {peerWidth} NOTHREAD"),
            (ours, "EF 100"), (peer, "EF 100 NOTHREAD"),
        ];
        List<double>[] rates = [.. cases.Select(_ => new List<double>())];
        double[] recalls = new double[cases.Length];
        for (int round = 0; round < given.Number("rounds", 7); round++)
        {
            foreach ((int i, (IndexedServer server, string options)) in cases.Index())
            {
                double before = server.CpuSeconds;
                recalls[i] = server.Recall(queries, truth, options);
                rates[i].Add(queries.Length / (server.CpuSeconds - before));
            }
        }

        double[] medians = [.. rates.Select(Statistics.Median)];
        foreach ((int i, (IndexedServer server, string options)) in cases.Index())
        {
            Console.WriteLine($"{server.Name} {options,-16} recall {recalls[i]:F3}  {medians[i],6:F0} queries per CPU second "
                + $"({rates[i].Min():F0} to {rates[i].Max():F0})");
        }

        double lead = medians[0] / Math.Max(medians[1], medians[2]);
        Console.WriteLine($"Hexad answers {lead:F2} times as many queries, in {ourResident / peerResident:F2} times the resident memory");
        return lead >= WantedLead && ourUsed <= peerUsed && ourResident <= peerResident;
    }

    private static (double Used, double Resident) Load(IndexedServer server, float[][] vectors, string quantization)
    {
        double before = server.CpuSeconds;
        server.Load(vectors, quantization);
        double rate = vectors.Length / (server.CpuSeconds - before);
        double used = server.Info("used_memory"), resident = server.Info("used_memory_rss");
        Console.WriteLine($"{server.Name} {rate,6:F0} insertions per CPU second, {used / 1e6:F1} MB used, {resident / 1e6:F1} MB resident");
        return (used, resident);
    }

    private static int SmallestWidth(IndexedServer server, float[][] queries, int[][] truth)
    {
        for (int width = IndexedServer.Wanted; width <= MaxWidth; width += 1 + width / 20)
            if (server.Recall(queries, truth, $"EF {width} NOTHREAD") >= WantedRecall) return width;
        throw new InvalidOperationException($"{server.Name} does not reach a recall of {WantedRecall}");
    }
}

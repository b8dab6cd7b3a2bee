using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.VectorSearch;

/// <summary>FT.SEARCH for the ten nearest images of Fashion-MNIST, beside RediSearch and hnswlib.</summary>
internal static class VectorSearchBenchmark
{
    public static readonly Subcommand Command = new("vector-search", "FT.SEARCH for the nearest images, beside RediSearch and hnswlib", """
        [--server "out/hexad server"] [--peer REDIS [--module REDISEARCH.SO]] [--python PYTHON-WITH-HNSWLIB]
        [--data /usr/share/datasets/fashion-mnist] [--size 60000] [--queries 400] [--rounds 5]
        The data is Debian's dataset-fashion-mnist. For each filter, each gets the smallest EF at which it finds 95 % of the true ten. They
        then take turns, the servers with pipelines of 16, and the median of the rounds counts.
        """, Run);

    private const double WantedRecall = 0.95;
    private const int MaxWidth = 500;

    private static bool Run(GivenOptions given)
    {
        var images = new Images(given.Text("data", "/usr/share/datasets/fashion-mnist"), given.Number("size", 60_000),
            given.Number("queries", 400));
        (string module, string python) = (given.Text("module", ""), given.Text("python", ""));
        using var ours = new ServerContender("Hexad", given.Server("server"), images);
        using ServerContender? peer = module != "" ? new("RediSearch", given.Server("peer"), images, "--loadmodule", module)
            : given.Find("peer") is null ? null : new("peer", given.Server("peer"), images);
        Load(ours, images);
        if (peer is not null) Load(peer, images);
        using LibraryContender? library = python == "" ? null : new(python, images);
        IContender[] contenders = [.. new IContender?[] { ours, peer, library }.OfType<IContender>()];
        foreach (int stride in Images.Strides)
        {
            int[][] truth = images.Truth(stride);
            (int Width, double Recall)[] settings = Array.ConvertAll(contenders, contender => Tune(contender, stride, truth));
            List<double>[] times = Array.ConvertAll(contenders, _ => new List<double>());
            for (int round = 0; round < given.Number("rounds", 5); round++)
            {
                foreach ((int i, IContender contender) in contenders.Index())
                    times[i].Add(contender.Search(stride, settings[i].Width).Seconds);
            }

            double[] medians = Array.ConvertAll(times, Statistics.Median);
            foreach ((int i, IContender contender) in contenders.Index())
            {
                Console.WriteLine($"{100.0 / stride,4} % {contender.Name,-10} EF {settings[i].Width,3}, recall {settings[i].Recall:F3}, "
                    + $"{images.Queries.Length / medians[i],6:F0} queries per CPU second, lead of Hexad {medians[i] / medians[0]:F2}");
            }
        }

        Console.WriteLine($"Hexad restarts in {ours.Restart():F2} CPU seconds, recall then {Tune(ours, 1, images.Truth(1)).Recall:F3}");
        return true;
    }

    private static void Load(ServerContender server, Images images)
    {
        (double seconds, double bytes) = server.Load();
        double ratio = bytes / images.Vectors.Length / (Images.Dimensions * sizeof(float));
        Console.WriteLine($"{server.Name} builds in {seconds:F1} CPU seconds; "
            + $"hashes and index take {ratio:F2} times the size of the vectors");
    }

    private static (int Width, double Recall) Tune(IContender contender, int stride, int[][] truth)
    {
        for (int width = Images.Wanted; width <= MaxWidth; width += 1 + width / 20)
        {
            int[][] found = contender.Search(stride, width).Found;
            double recall = found.Zip(truth).Average(static pair => pair.First.Intersect(pair.Second).Count()) / Images.Wanted;
            if (recall >= WantedRecall) return (width, recall);
        }

        throw new InvalidOperationException($"{contender.Name} does not reach a recall of {WantedRecall}");
    }
}

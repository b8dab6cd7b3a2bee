using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.TextSearch;

/// <summary>
/// CPU time and memory, with pipelines of 16. The memory of an index is what used_memory has more than with the hashes alone.
/// </summary>
internal static class Costs
{
    private const int DefaultSize = 200_000, QueriesPerRound = 480;

    public static bool Compare(GivenOptions given)
    {
        int size = given.Number("size", DefaultSize);
        using SearchServer ours = new(given.Server("server")), peer = SearchServer.Peer(given);
        (double Seconds, double Bytes) own = Load(ours, size), other = Load(peer, size);
        Console.WriteLine($"{size,-34} {"Hexad",10} {"RediSearch",10}  ratio");
        bool isMet = Report("HSET with the index, µs", 1e6 * own.Seconds / size, 1e6 * other.Seconds / size, 0.5);
        isMet &= Report("index, bytes a document", own.Bytes / size, other.Bytes / size, 0.5);
        var corpus = new ZipfCorpus();
        foreach ((string name, Func<string[]> draw) in corpus.Queries)
        {
            double ownSeconds = 0, otherSeconds = 0;
            int rounds = given.Number("rounds", 5), count = rounds * QueriesPerRound;
            for (int round = 0; round < rounds; round++)
            {
                string[][] calls = [.. Enumerable.Range(0, QueriesPerRound).Select(_ => draw())];
                ownSeconds += Time(ours, calls, out long ownTotal);
                otherSeconds += Time(peer, calls, out long otherTotal);
                if (ownTotal != otherTotal) Console.WriteLine($"  {name}: Hexad counts {ownTotal} results, RediSearch {otherTotal}");
            }

            isMet &= Report($"{name}, µs", 1e6 * ownSeconds / count, 1e6 * otherSeconds / count, 0.5);
        }

        // RediSearch removes the old entries later, in a child process, which is not counted. So this row has no aim.
        string[][] rewrites = [.. corpus.Documents(size).Where((_, i) => i % 10 == 0)];
        Report("replacing a document, µs", 1e6 * Time(ours, rewrites, out _) / rewrites.Length,
            1e6 * Time(peer, rewrites, out _) / rewrites.Length);
        return isMet;
    }

    public static bool Grow(GivenOptions given)
    {
        int size = given.Number("size", DefaultSize);
        using SearchServer small = new(given.Server("server")), large = new(given.Server("server"));
        (double Seconds, double Bytes) few = Load(small, size / 10), many = Load(large, size);
        Console.WriteLine($"{"documents",-34} {size,10} {size / 10,10}  ratio");
        bool isMet =
            Report("indexing, ms", 1e3 * many.Seconds, 1e3 * few.Seconds, 12) & Report("index, MB", many.Bytes / 1e6, few.Bytes / 1e6, 12);
        foreach ((string name, Func<string[]> draw) in new ZipfCorpus().Queries)
        {
            string[][] calls = [.. Enumerable.Range(0, 1000).Select(_ => draw())];
            isMet &= Report($"{name}, µs", 1e3 * Time(large, calls, out _), 1e3 * Time(small, calls, out _), 12);
        }

        large.SaveAndRestart();
        large.AwaitIndex();
        isMet &= Report("restart and first build, ms", 1e3 * large.CpuSeconds, 1e3 * many.Seconds, 0.2);
        isMet &= large.Call("FT.SEARCH", "i", "*").Elements[0].Integer == size;
        large.Call("FT.DROPINDEX", "i");
        large.SaveAndRestart();
        Report("the same without the index, ms", 1e3 * large.CpuSeconds, 1e3 * many.Seconds);
        return isMet;
    }

    private static (double Seconds, double Bytes) Load(SearchServer server, int size)
    {
        server.Send(new ZipfCorpus().Documents(size));
        double plainBytes = server.Info("used_memory");
        server.Call("FLUSHALL", "SYNC");
        server.Call(ZipfCorpus.Create);
        server.AwaitIndex();
        return (Time(server, new ZipfCorpus().Documents(size), out _), server.Info("used_memory") - plainBytes);
    }

    private static double Time(SearchServer server, IEnumerable<string[]> calls, out long total)
    {
        double before = server.CpuSeconds;
        total = server.Send(calls).Sum(reply => reply.Elements is [Reply count, ..] ? count.Integer : 0);
        return server.CpuSeconds - before;
    }

    private static bool Report(string name, double first, double second, double maxRatio = double.PositiveInfinity)
    {
        Console.WriteLine(
            $"{name,-34} {first,10:F1} {second,10:F1} {first / second,6:F2}{(first > maxRatio * second ? $"  above {maxRatio}" : "")}");
        return first <= maxRatio * second;
    }
}

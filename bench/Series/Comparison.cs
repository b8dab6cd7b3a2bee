using System;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;
using Hexad.RandomCalls;

namespace Hexad.Bench.Series;

/// <summary>
/// Sends the same random calls to both servers, in RESP2 or RESP3. In every tenth episode, one server becomes the replica of the other for
/// a while, so it goes on from the other's dump and stream. Computed values may differ by rounding; equal ones must have the same text.
/// What docs/reference/differences.md lists as different is not drawn.
/// </summary>
internal sealed class Comparison(MeasuredServer ours, MeasuredServer peer)
{
    private const int Steps = 300;

    private static readonly string[] OwnFields = ["memoryUsage", "chunkCount"];

    private long _callCount;

    public bool Run(int firstSeed, int episodes)
    {
        int failed = Enumerable.Range(firstSeed, episodes).Count(seed => !Agrees(seed));
        Console.WriteLine($"{episodes} episodes with {_callCount} calls, {failed} of them with a difference");
        return failed == 0;
    }

    private static SeriesTraits TraitsOf(SeededRandom random)
    {
        var traits = (SeriesTraits)random.Below((int)SeriesTraits.All + 1);
        if (traits.HasFlag(SeriesTraits.Retention)) traits &= ~SeriesTraits.Removal;
        if (traits.HasFlag(SeriesTraits.NaN)) traits &= ~SeriesTraits.Twa;
        if (traits.HasFlag(SeriesTraits.Rules) && (traits & (SeriesTraits.NaN | SeriesTraits.Twa)) != 0)
            traits &= ~(SeriesTraits.Late | SeriesTraits.Removal);
        return traits;
    }

    private static bool IsKnownToDiffer(string[] call, SeriesTraits traits)
    {
        string[] words = [.. call.SelectMany(static word => word.Split(','))];
        bool fills = words.Contains("EMPTY"), isWhole = call.Zip(call.Skip(1)).Contains(("-", "+"));
        if (words.Contains("last") && ((fills && !isWhole) || (traits.HasFlag(SeriesTraits.NaN) && (fills || words.Length > call.Length))))
            return true;
        if (fills && !isWhole && BeginsBeforeZero(call)) return true;
        if (traits.HasFlag(SeriesTraits.Rules | SeriesTraits.Late) && call[0] is "TS.GET" or "TS.MGET" or "TS.INFO" or "TS.READ")
            return true;
        bool aggregatesBackwards = call[0].Contains("REV", StringComparison.Ordinal) && words.Contains("AGGREGATION") && !isWhole;
        return traits.HasFlag(SeriesTraits.Rules) && words.Contains("LATEST") && (traits.HasFlag(SeriesTraits.NaN) || fills
            || aggregatesBackwards || words.Contains("twa") || call.Zip(call.Skip(1)).Contains(("0", "0")));
    }

    // Whether a forward range has its start in a bucket that begins before 0. Redis takes that for the latest bucket of all.
    private static bool BeginsBeforeZero(string[] call)
    {
        int align = Array.IndexOf(call, "ALIGN"), first = call[0] switch { "TS.MRANGE" => 1, "TS.RANGE" => 2, "TS.NRANGE" => 4, _ => 0 };
        if (align < 0 || first == 0) return false;
        long NumberAt(int index) => long.Parse(call[index], CultureInfo.InvariantCulture);
        long alignment = NumberAt(call[align + 1] switch { "start" => first, "end" => first + 1, _ => align + 1 });
        return NumberAt(first) < alignment % NumberAt(Array.IndexOf(call, "AGGREGATION") + (call[0] == "TS.NRANGE" ? 3 : 2));
    }

    private bool Agrees(int seed)
    {
        var random = new SeededRandom((ulong)seed);
        SeriesTraits traits = TraitsOf(random);
        var calls = new RandomSeries(random, traits);
        string protocol = random.Pick("2", "3");
        ours.Connection.Call("HELLO", protocol);
        peer.Connection.Call("HELLO", protocol);
        bool hasNaN = traits.HasFlag(SeriesTraits.NaN);
        string[][] setup =
            [.. calls.Setup().Select(call => Array.ConvertAll(call, word => word == "countnan" && !hasNaN ? "count" : word))];
        if (!setup.Prepend(["FLUSHALL"]).All(Agree)) return false;
        for (int step = 0; step < Steps; step++)
        {
            if (step == Steps / 3 && seed % 10 == 0) Replicate(seed % 20 == 0 ? ours : peer, calls);
            string[] call = random.Below(100) switch
            {
                < 40 => calls.NextWrite(),
                < 43 => ["TS.INFO", random.Pick([.. calls.Keys])],
                _ => calls.NextRead(),
            };
            if (!IsKnownToDiffer(call, traits) && !Agree(call)) return false;
        }

        return true;

        bool Agree(string[] call)
        {
            _callCount++;
            bool isComputed = traits.HasFlag(SeriesTraits.Rules) || call.Contains("AGGREGATION") || call.Contains("REDUCE");
            if (Difference(ours.Connection.Call(call), peer.Connection.Call(call), isComputed) is not { } difference) return true;
            Console.WriteLine($"seed {seed} ({traits}): {string.Join(' ', call.Take(40))}\n    {difference}");
            return false;
        }
    }

    private void Replicate(MeasuredServer primary, RandomSeries calls)
    {
        ServerProcess replica = (primary == ours ? peer : ours).Process;
        replica.Call("FLUSHALL");
        replica.Call("REPLICAOF", "127.0.0.1", $"{primary.Process.Port}");
        Patience.Until(() => replica.Field("master_link_status", "INFO") == "up", "the replica has its copy", explanation: () =>
            replica.Log);
        for (int i = 0; i < Steps / 10; i++) primary.Connection.Call(calls.NextWrite());
        primary.Connection.Call("TS.ADD", "new", "*", "1", "LABELS", "h", "1");
        if (primary.Connection.Call("WAIT", "1", "20000").Integer != 1) throw new InvalidOperationException(replica.Log);
        replica.Call("REPLICAOF", "NO", "ONE");
    }

    private static string? Difference(Reply our, Reply peers, bool isComputed)
    {
        bool isAlike = our.Kind == peers.Kind && our.Elements.Count == peers.Elements.Count
            && (our.Text == peers.Text || IsRounding(our, peers, isComputed));
        if (!isAlike) return $"Hexad {Shown(our)}, Redis {Shown(peers)}";
        for (int i = 0; i < our.Elements.Count; i++)
        {
            string field = i > 0 ? our.Elements[i - 1].Text : "";
            // Redis reverses the rules of a series when it loads them.
            if (OwnFields.Contains(field)
                || (field == "rules" && Leaves(our.Elements[i]).Order().SequenceEqual(Leaves(peers.Elements[i]).Order())))
                continue;
            if (Difference(our.Elements[i], peers.Elements[i], isComputed) is { } inner)
                return $"[{i}/{our.Elements.Count}] {field} {inner}";
        }

        return null;
    }

    // A variance is a difference of large sums, and its root makes the error larger.
    // In RESP3, Redis does not always find the fewest digits.
    private static bool IsRounding(Reply our, Reply peers, bool isComputed) => our.Kind != ReplyKind.Integer
        && double.TryParse(our.Text, CultureInfo.InvariantCulture, out double a)
        && double.TryParse(peers.Text, CultureInfo.InvariantCulture, out double b)
        && (a == b ? our.Kind == ReplyKind.Double : isComputed && Math.Abs(a - b) <= 1e-4 + 1e-9 * Math.Abs(a));

    private static string[] Leaves(Reply reply) => reply.IsAggregate ? [.. reply.Elements.SelectMany(Leaves)] : [reply.Text];

    private static string Shown(Reply reply) => !reply.IsAggregate ? reply.Text
        : Leaves(reply) is var all && all.Length <= 8 ? $"({string.Join(' ', all)})"
        : $"{reply.Elements.Count} × ({string.Join(' ', all[..4])} … {string.Join(' ', all[^4..])})";
}

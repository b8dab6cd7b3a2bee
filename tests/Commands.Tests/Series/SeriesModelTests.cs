using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Random calls on time series beside <see cref="SeriesModel"/>. HEXAD_SERIES_EPISODES asks for more.</summary>
public sealed class SeriesModelTests
{
    [Fact]
    public void Random_calls_agree_with_the_model()
    {
        int episodes = int.Parse(Environment.GetEnvironmentVariable("HEXAD_SERIES_EPISODES") ?? "12", CultureInfo.InvariantCulture);
        for (int seed = 0; seed < episodes; seed++) RunEpisode(seed);
    }

    private static void RunEpisode(int seed)
    {
        // The model has no history: a rule must see all samples, and know the next number when it closes a bucket.
        SeriesTraits traits = SeriesTraits.All & ~((seed % 3) switch
        {
            0 => SeriesTraits.Rules,
            1 => SeriesTraits.Retention | SeriesTraits.NaN,
            _ => SeriesTraits.Retention | SeriesTraits.Twa,
        });
        var random = new SeededRandom((ulong)seed);
        (var calls, var model, var node) = (new RandomSeries(random, traits), new SeriesModel(), new TestNode());
        node.Host.InterruptsAtEachChance = seed % 2 == 0;
        TestClient client = node.Connect();
        foreach (string[] call in calls.Setup()
            .Concat(Enumerable.Range(0, 400).Select(_ => random.Percent(50) ? calls.NextWrite() : calls.NextRead())))
        {
            List<object> expected = model.Run(call);
            string[] found = Leaves(Call(call));
            int same = expected.Zip(found).TakeWhile(static pair => AreAlike(pair.First, pair.Second)).Count();
            if (same < Math.Max(expected.Count, found.Length))
            {
                Assert.Fail($"Seed {seed}, {string.Join(' ', call.Take(40))}, from item {same - 1} on: expected "
                    + $"{string.Join(' ', expected.Skip(same - 1).Take(6))}, found {string.Join(' ', found.Skip(same - 1).Take(6))}");
            }

            if (call[0] == "TS.MADD") Reload(Call, random.Pick([.. calls.Keys]));
        }

        node.Node.State.Databases.Validate();

        string Call(string[] words) => SeriesTests.Finish(node, client, client.Call(words));
    }

    private static void Reload(Func<string[], string> call, string key)
    {
        string payload = call(["DUMP", key]);
        Assert.Equal("+OK\r\n", call(["RESTORE", key, "0", Replies.Body(payload), "REPLACE"]));
        Assert.True(payload == call(["DUMP", key]));
    }

    private static string[] Leaves(string reply) =>
        [.. reply.Split("\r\n")[..^1].Where(static line => line == "$-1" || line[0] is not ('$' or '*'))
        .Select(static line => line[0] switch { '-' => "error", '$' => "nil", ':' or '+' => line[1..], _ => line })];

    // A variance is a difference of large sums, and its root makes the error larger.
    private static bool AreAlike(object expected, string found) => expected is not double value ? $"{expected}" == found
        : double.TryParse(found, CultureInfo.InvariantCulture, out double number)
            && (value.Equals(number) || Math.Abs(value - number) <= 1e-4 + 1e-8 * Math.Abs(value));
}

// The same random calls go to a real server and to ours. Replies, keyspace notifications, the state of streams after each of their
// commands, and in the end all data must be the same, except for what docs/reference/compatibility.md lists.
//
// HEXAD_DIFF_SEED sets the seed of the first episode, HEXAD_DIFF_EPISODES their number. A failure prints the seed and the few calls
// that reproduce it.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Compat.Tests.Commands;
using Hexad.Engine;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

public sealed class DifferentialTests
{
    private const int MaxReproductions = 40;

    [Theory]
    [InlineData(Reference.Redis)]
    [InlineData(Reference.RedisCluster)]
    [InlineData(Reference.Valkey)]
    public void Random_calls_have_the_replies_and_effects_of_the_reference(Reference reference) =>
        Compare(reference, EpisodesOf(reference), usesPort: false);

    [Fact]
    public void Through_the_port_three_shards_are_a_standalone_redis() => Compare(Reference.Redis, episodes: 20, usesPort: true);

    [Fact]
    public void Scripts_with_keys_in_several_slots_are_those_of_a_standalone_redis()
    {
        using ServerPair servers = new(Reference.Redis, usesPort: true);
        (List<string> expected, List<string> actual) = servers.Listen(CopiedScripts.Channel,
            () => Compare(servers, episodes: 6, seed => new Episode(Reference.Redis, seed, isForPort: true, usesCopies: true)));
        Assert.NotEmpty(expected);
        Assert.Equal(expected, actual);
    }

    private static void Compare(Reference reference, ulong episodes, bool usesPort)
    {
        using ServerPair servers = new(reference, usesPort);
        Compare(servers, episodes, seed => new Episode(reference, seed, usesPort));
    }

    private static void Compare(ServerPair servers, ulong episodes, Func<ulong, Episode> draw)
    {
        ulong first = TypeTests.Number("HEXAD_DIFF_SEED", 1), count = TypeTests.Number("HEXAD_DIFF_EPISODES", episodes);
        Dictionary<string, string> failures = [];
        for (ulong seed = first; seed < first + count && failures.Count < MaxReproductions; seed++)
        {
            List<Call[]> steps = draw(seed).Steps;
            foreach (Mismatch mismatch in servers.Run(steps))
            {
                // One reproduction for each command and pair of errors.
                string kind = mismatch.Subject + (mismatch.Expected.StartsWith('-') ? string.Concat(mismatch.Expected.Take(20)) : "");
                if (!failures.ContainsKey(kind)) failures[kind] = $"seed {seed}: {Reproduction.Of(servers, steps, mismatch)}";
            }
        }

        Assert.True(failures.Count == 0, string.Join("\n", failures.Values));
    }

    [Fact]
    public void Every_command_and_option_is_drawn_or_has_a_reason()
    {
        Dictionary<string, HashSet<string>> drawn = [];
        foreach (Reference reference in Enum.GetValues<Reference>())
        {
            for (ulong seed = 1; seed <= EpisodesOf(reference); seed++)
            {
                foreach (Call call in new Episode(reference, seed).Steps.SelectMany(step => step).Where(call => !call.IsDamaged))
                {
                    foreach (string name in (string[])[call.Name, $"{call.Name} {call.At(1)}"])
                        (CollectionsMarshal.GetValueRefOrAddDefault(drawn, name, out _) ??= []).UnionWith(call.Arguments);
                }
            }
        }

        List<string> missing = [];
        foreach (CommandRow row in CommandTable.AllRows())
        {
            string name = row.FullName.ToUpperInvariant().Replace('|', ' ');
            if (!drawn.TryGetValue(name, out HashSet<string>? arguments)) missing.Add(name);
            else missing.AddRange(Keywords(row.ParseArguments()).Except(arguments).Select(keyword => $"{name} {keyword}"));
        }

        string[] excused = [.. NotDrawn.Reasons.SelectMany(reason => reason.Commands.Split(", "))];
        Assert.True(missing.Order().SequenceEqual(excused.Order()),
            $"Without a reason: {string.Join(", ", missing.Except(excused))}\n"
            + $"Drawn after all: {string.Join(", ", excused.Except(missing))}");
    }

    [Fact]
    public void The_known_differences_are_those_of_the_documentation()
    {
        IEnumerable<string> rows = File.ReadLines(SourceTree.PathTo("docs/reference/compatibility.md"))
            .SkipWhile(line => line != "## Replies that differ from Redis 8.8").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1);
        Assert.Equal(KnownDifferences.All.Select(known => known.Title), rows.Select(row => row.Split('|')[1].Trim()));
    }

    [Theory]
    [InlineData(Reference.Redis)]
    [InlineData(Reference.RedisCluster)]
    public void Every_known_difference_exists(Reference reference)
    {
        using ServerPair servers = new(reference);
        Assert.All(KnownDifferences.All.Where(known => known.IsOfCluster == (reference == Reference.RedisCluster)), known =>
        {
            Call[][] steps = [Episode.Start("128", "EA", []), [.. known.Example.Split("; ").Select(Call.Of)]];
            Assert.Equal([1], servers.Run(steps, excuses: false).Select(mismatch => mismatch.Step));
        });
    }

    private static IEnumerable<string> Keywords(CommandArgument[] arguments) =>
        arguments.SelectMany(argument => Keywords(argument.Parts).Concat(argument.Token is null ? [] : [argument.Token]));

    private static ulong EpisodesOf(Reference reference) => reference == Reference.Redis ? 400ul : 40;
}

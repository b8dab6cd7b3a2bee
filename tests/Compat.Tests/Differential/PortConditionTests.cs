// The port of three shards against a standalone Redis, under the conditions of a PortComparison. Each episode has servers of its own, and
// ends with a restart of all shards.
//
// HEXAD_DIFF_SEED sets the seed of the first episode, HEXAD_DIFF_EPISODES their number, and HEXAD_DIFF_UNDER their conditions, such as
// Pauses,Skew. A seed repeats the requests and events, but not their timing.
using System;
using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Compat.Tests.Commands;
using Hexad.Core;
using Hexad.Traffic.Comparing;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

public sealed class PortConditionTests
{
    private const int Repeats = 12;

    // What the clients send, and what a node may be tempted to send for them.
    private const string Renamable = "BLMOVE BLMPOP BLPOP COPY DEL DUMP EVAL EXEC EXISTS GET GETSET HINCRBY HPEXPIREAT HSET HSETEX INCRBY "
        + "LINDEX LLEN LMOVE LPOP MGET MSET MULTI PEXPIREAT RENAME RESTORE RPUSH SADD SET SMOVE SREM SUNIONSTORE TYPE";

    [Fact, Trait("length", "long")]
    public async Task Three_shards_are_a_standalone_redis_under_any_conditions()
    {
        ulong first = TypeTests.Number("HEXAD_DIFF_SEED", 1), count = TypeTests.Number("HEXAD_DIFF_EPISODES", 4);
        string? given = Environment.GetEnvironmentVariable("HEXAD_DIFF_UNDER");
        List<string> failures = [];
        for (ulong seed = first; seed < first + count; seed++)
        {
            var random = new SeededRandom(seed);
            var drawn = (Conditions)random.Below((int)Conditions.All + 1);
            Conditions conditions = given is not null ? Enum.Parse<Conditions>(given) : seed % 2 == 1 ? Conditions.All : drawn;
            if (await Compare(random, conditions) is { } difference) failures.Add($"seed {seed}, under {conditions}: {difference}");
        }

        Assert.True(failures.Count == 0, string.Join("\n", failures));
    }

    private static async Task<string?> Compare(SeededRandom random, Conditions conditions)
    {
        using ProcessTestBed bed = new(conditions.HasFlag(Conditions.Renames) ? Renames.Draw(random, Renamable) : Renames.None);
        bed.Start(conditions.HasFlag(Conditions.Skew)
            ? PortComparison.DrawSkewMs(random, ProcessTestBed.ShardCount) : new int[ProcessTestBed.ShardCount]);
        var comparison = new PortComparison(bed, random.Next(), conditions);
        return await comparison.Play(Repeats) ?? bed.Restart() ?? await comparison.CompareData();
    }
}

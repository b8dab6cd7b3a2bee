using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Commands;
using Xunit;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>
/// A primary, its replica and their append-only files have the same data after random commands. HEXAD_AGREEMENT_SEED names another first
/// seed, and HEXAD_AGREEMENT_RUNS the number of seeds from there on.
/// </summary>
public sealed class AgreementTests
{
    private const int FewRuns = 12, LeastRuns = 40, MostRuns = 200;

    // No client can send these: they are parts of transactions across shards, or records of a standby.
    private static readonly string[] BetweenNodes = ["cluster|synctxn", "cluster|syncstandby", "restore-result", "restore-allow-oom"];

    [Fact]
    public void Replicas_and_files_agree_with_the_primary_after_random_commands() => Compare(FewRuns);

    [Fact, Trait("length", "long")]
    public void Replicas_and_files_agree_with_the_primary_after_every_write_command() => Compare(LeastRuns);

    private static void Compare(ulong usualRuns)
    {
        ulong? chosen = Number("HEXAD_AGREEMENT_SEED");
        ulong first = chosen ?? 1, runs = Number("HEXAD_AGREEMENT_RUNS") ?? (chosen is null ? usualRuns : 1UL);
        HashSet<CommandRow> missing =
            [.. CommandTable.AllRows().Where(static row => (row.Flags & Flags.Write) != 0 && !BetweenNodes.Contains(row.FullName))];
        (long keys, long fields) = (0, 0);
        // A few seeds cannot draw everything. Which seed draws a rare command changes with every new one.
        bool wantsAll = runs >= LeastRuns;
        for (ulong i = 0; i < runs || (wantsAll && missing.Count > 0 && i < MostRuns); i++)
        {
            var run = new AgreementRun(first + i);
            run.Run();
            missing.ExceptWith(run.Succeeded);
            (keys, fields) = (keys + run.Expired.Keys, fields + run.Expired.Fields);
        }

        if (!wantsAll) return;
        Assert.Empty(missing.Select(static row => row.FullName));
        Assert.True(keys > 200 && fields > 200, $"Only {keys} keys and {fields} fields have expired.");
    }

    private static ulong? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? ulong.Parse(text, CultureInfo.InvariantCulture) : null;
}

using System.Collections.Generic;
using System.Linq;

namespace Hexad.Releases.Tests;

/// <summary>Lines that are recorded for the last release, and that this program no longer has. Empty the table at a release.</summary>
/// <param name="Step">Words of the upgrade step in the changelog.</param>
/// <param name="Offers">As <see cref="OfferTests"/> prints them.</param>
/// <param name="Answers">Lines that queries in the recorded calls have printed.</param>
/// <param name="Call">A recorded call that now needs a further flag.</param>
internal sealed record Withdrawn(string Step, string[] Offers, string[] Answers, (string Line, string Flag)? Call = null)
{
    public static readonly Withdrawn[] All =
    [
        new("run `hexad init`", ["help.txt init --help", "help.txt programs: init"], ["a/created 600"]),
        new("`hexad service check --downgrade`", ["help.txt service --help: --downgrade"], []),
        new("`standby-reports-primary yes`", ["options.txt standby-reports-primary"], ["standby-reports-primary no"]),
        new("`standby-names-source no`", [], ["standby-names-source no"]),
        new("`redelivery-lists all`", [], ["redelivery-lists all"]),
        new("`maxmemory-clients 0`", [], ["maxmemory-clients 0"]),
        new("`hexad clients --close-isolated off`", [], ["primary-port-close-when-isolated no"]),
        new("`hexad conflicts --delete`", [], [], ("$ eventually hexad status", "--wait 1")),
    ];

    /// <summary>A recording after the upgrade steps.</summary>
    public static IEnumerable<string> Upgrade(IEnumerable<string> recording) => recording
        .Where(static line => !All.Any(withdrawn => withdrawn.Answers.Contains(line.TrimStart())))
        .Select(static line => All.FirstOrDefault(it => it.Call?.Line == line)?.Call is { } call ? $"{line} {call.Flag}" : line);
}

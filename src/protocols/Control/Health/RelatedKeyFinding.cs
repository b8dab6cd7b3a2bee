using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>The one finding about all calls that are slow, near a limit or refused because their keys are in several slots.</summary>
internal sealed class RelatedKeyFinding(ObservedCluster cluster, CommandText commands)
{
    private const int MaxListed = 6, MaxRelations = 256, ShortestId = 3;
    private const long ShortestAlarmMs = TimeSpan.MillisecondsPerMinute, LongestIntervalMs = 15 * TimeSpan.MillisecondsPerMinute;

    private static readonly (string Strain, string Text)[] Reasons =
    [
        ("size", "They move much data between slots, and are refused beyond a limit such as cluster-transaction-max-bytes."),
        ("duration", "They run long on copies of their keys, which has a time limit."),
        ("restarts", "Scripts start again for each key that they find, and are refused if they find too many."),
        ("undeclared", "Scripts use undeclared keys after a write, and fail halfway unless they can run on copies."),
        ("contention", "Many of them lock the same keys, and wait for each other."),
    ];

    // Refused calls get their groups first. The order is the same for every observer.
    private readonly ReportedRelation[] _relations = [.. cluster.Reported.SelectMany(static node => ReportedRelation.AllOf(node.Info))
        .OrderByDescending(static relation => relation.RefusedMsAgo.Any())
        .ThenBy(PrefixText, StringComparer.Ordinal)];

    private bool IsIncomplete => cluster.Reported.Any(static node => node.Info["related_keys_incomplete"] == "1");

    public Finding[] All()
    {
        if (_relations.Length == 0) return [];
        bool recurs = (from relation in _relations from call in relation.Calls group relation by call).Any(RefusalsRecur);
        string state = recurs ? "keep being refused" : _relations[0].RefusedMsAgo.Any() ? "have been refused" : "will not scale";
        string reason = string.Join(' ', Reasons.Where(each => _relations.Any(relation => relation.Strains.Contains(each.Strain)))
            .Select(static each => each.Text));
        if (IsIncomplete) reason += " They have more prefixes than a node can list. If the keys begin with ids, only hash tags help.";
        return
        [
            new Finding(recurs ? Severity.Fault : Severity.Note, FindingCode.KeysApart, "",
                $"Calls with keys in several slots {state}: {Describe(_relations)}.", reason, Advise()),
        ];
    }

    private static string PrefixText(ReportedRelation relation) => string.Join(',', relation.Prefixes);

    private static string Describe(IReadOnlyList<ReportedRelation> relations)
    {
        string keys = Listed(relations.SelectMany(static relation => relation.ExampleKeys is [_, ..] examples ? examples
            : relation.Prefixes.Where(static prefix => prefix.Length > 0).Select(static prefix => prefix + "*"))
            .Select(static key => $"'{key}'"));
        return Listed(relations.SelectMany(static relation => relation.Calls)) + (keys.Length > 0 ? $", on keys such as {keys}" : "");
    }

    private static string Listed(IEnumerable<string> items)
    {
        string[] all = [.. items.Distinct()];
        return string.Join(", ", all.Take(MaxListed)) + (all.Length > MaxListed ? " and others" : "");
    }

    private static string Size(double bytes) =>
        bytes < 1 << 20 ? "less than 1 MB" : bytes < 10L << 30 ? $"about {bytes / (1 << 20):F0} MB" : $"about {bytes / (1 << 30):F0} GB";

    // They count as ended when twice the interval between the last two has passed, so a job of every few minutes raises a steady alarm.
    private static bool RefusalsRecur(IEnumerable<ReportedRelation> ofOneCall)
    {
        long[] agesMs = [.. ofOneCall.SelectMany(static relation => relation.RefusedMsAgo).Order()];
        if (agesMs.Length < 2) return false;
        long intervalMs = agesMs[1] - agesMs[0];
        return intervalMs <= LongestIntervalMs && agesMs[0] < Math.Max(ShortestAlarmMs, 2 * intervalMs);
    }

    private static bool IsId(string prefix) => prefix.Trim(':', '_', '-', '.', '/') is { Length: >= ShortestId } word
        && word.All(char.IsAsciiHexDigit) && word.Any(char.IsAsciiDigit);

    private Remedy Advise()
    {
        if (_relations.Any(static relation => relation.IsHidden)) return "Ask again as a user who may read these keys.";
        KeyGroups present = KeyGroupsField.Read(cluster.Reported.First().Info["cluster_key_groups"]);
        var proposal = new GroupProposal(present);
        List<ReportedRelation> unmended = [];
        foreach ((int index, IGrouping<string, ReportedRelation> alike) in _relations.GroupBy(PrefixText).Index())
        {
            string[] prefixes = alike.First().Prefixes;
            // The next call has another id, and a cluster can have only so many prefixes.
            bool isFutile = prefixes.Any(IsId) && IsIncomplete;
            if (index >= MaxRelations || isFutile || !proposal.TryJoin(prefixes)) unmended.AddRange(alike);
        }

        const string ByApplication = "Give the keys of each call one hash tag or one group, and let scripts declare them. "
            + "A large MULTI after WATCH needs a higher cluster-transaction-max-bytes instead.";
        if (proposal.Changes is not [_, ..] groups) return $"No further key group helps. {ByApplication}";
        Argument[] arguments = [cluster.Any, "add", .. groups.Select(group => commands.Quoted($"{group}")), commands.Option("move-keys")];
        return (unmended.Count > 0 ? $"No further key group helps {Describe(unmended)}. {ByApplication} For the other calls: " : "")
            + "Cluster clients know no groups, so use these keys through primary-port. "
            + $"A key group keeps its keys on one shard ({string.Join("; ", groups.Select(group => DataOf(group, present)))}): "
            + commands.ForCluster("key-groups", arguments).If(Precondition.Chosen);
    }

    private string DataOf(KeyGroup group, KeyGroups present)
    {
        KeyGroup? extended = present.Find(group.Name);
        List<long?> parts = [.. GroupProposal.PrefixesOf(group).Except(extended is null ? [] : GroupProposal.PrefixesOf(extended))
            .Select(prefix => _relations.Max(relation => relation.BytesOf(prefix)))];
        if (extended is not null)
            parts.Add(cluster.Reported.SelectMany(GroupLoad.AllOf).FirstOrDefault(load => load.Group.Name == group.Name)?.Bytes);
        if (parts.Contains(null)) return $"{group.Name} is not measured yet";
        double bytes = parts.Sum(static part => (double)part!.Value);
        long? limit = cluster.Reported.Where(static node => node.Serves).Min(static node => node.Info.Number("maxmemory"));
        return $"{group.Name} would have {Size(bytes)}" + (limit > 0 && bytes > limit ? ", so raise maxmemory first" : "");
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>The one finding about all calls that are slow, near a limit or refused because their keys are in several slots.</summary>
internal sealed class RelatedKeyFinding(ObservedCluster cluster, CommandText commands)
{
    private const int MaxListed = 6, MaxRelations = 256;
    private const long ShortestAlarmMs = TimeSpan.MillisecondsPerMinute, LongestIntervalMs = 15 * TimeSpan.MillisecondsPerMinute;

    private static readonly (string Strain, string Text)[] Reasons =
    [
        ("size", "They move much data between slots, and are refused beyond a limit such as cluster-transaction-max-bytes."),
        ("duration", "They run long on copies of their keys, which has a time limit."),
        ("restarts", "Scripts start again for each key that they find, and are refused if they find too many."),
        ("undeclared", "Scripts use undeclared keys after a write, and fail halfway unless they can run on copies."),
        ("copying", "They are frequent, and copy whole values between shards each time."),
        ("contention", "Many of them lock the same keys, and wait for each other."),
    ];

    // Refused calls get their groups first. The order is the same for every observer.
    private readonly ReportedRelation[] _relations = [.. cluster.Reported.SelectMany(static node => ReportedRelation.AllOf(node.Info))
        .OrderByDescending(static relation => relation.Refusals.Any())
        .ThenBy(PrefixText, StringComparer.Ordinal)];

    private bool IsIncomplete => cluster.Reported.Any(static node => node.Info["related_keys_incomplete"] == "1");

    public Finding[] All()
    {
        if (_relations.Length == 0) return [];
        string[] recurring = [.. cluster.Reported.SelectMany(CallsRefusedAgainBy)];
        string reason = string.Join(' ', Reasons.Where(each => _relations.Any(relation => relation.Strains.Contains(each.Strain)))
            .Select(static each => each.Text));
        reason += string.Concat(CopiedAmounts());
        if (IsIncomplete) reason += " They have more prefixes than a node can list. If the keys begin with ids, only hash tags help.";
        Severity severity = recurring.Length > 0 ? Severity.Fault : Severity.Note;
        return [new Finding(severity, FindingCode.KeysApart, "", Summarize(recurring), reason, Advise())];
    }

    // Each node counts by itself, as for its metrics.
    private static IEnumerable<string> CallsRefusedAgainBy(ObservedNode node) =>
        ReportedRelation.AllOf(node.Info).SelectMany(static relation => relation.Refusals)
            .GroupBy(static refusal => refusal.Call, static refusal => refusal.MsAgo)
            .Where(RefusalsRecur).Select(static ofCall => ofCall.Key);

    private static string PrefixText(ReportedRelation relation) => string.Join(',', relation.Prefixes);

    public static string Describe(IReadOnlyList<ReportedRelation> relations, IEnumerable<string>? calls = null)
    {
        string keys = Listed(relations.SelectMany(static relation => relation.ExampleKeys is [_, ..] examples ? examples
            : relation.Prefixes.Where(static prefix => prefix.Length > 0).Select(static prefix => prefix + "*"))
            .Select(static key => $"'{key}'"));
        calls ??= relations.SelectMany(static relation => relation.Calls);
        return Listed(calls) + (keys.Length > 0 ? $", on keys such as {keys}" : "");
    }

    private static string Listed(IEnumerable<string> items)
    {
        string[] all = [.. items.Distinct()];
        return string.Join(", ", all.Take(MaxListed)) + (all.Length > MaxListed ? " and others" : "");
    }

    private static string Size(double bytes) =>
        bytes < 1 << 20 ? "less than 1 MB" : bytes < 10L << 30 ? $"about {bytes / (1 << 20):F0} MB" : $"about {bytes / (1 << 30):F0} GB";

    // They count as ended when twice the interval between the last two has passed, so a job of every few minutes raises a steady alarm.
    private static bool RefusalsRecur(IEnumerable<long> msAgo)
    {
        long[] agesMs = [.. msAgo.Order()];
        if (agesMs.Length < 2) return false;
        long intervalMs = agesMs[1] - agesMs[0];
        return intervalMs <= LongestIntervalMs && agesMs[0] < Math.Max(ShortestAlarmMs, 2 * intervalMs);
    }

    // Each node reports the calls of its own clients.
    private IEnumerable<string> CopiedAmounts() =>
        from cost in cluster.Reported.SelectMany(static node => ReportedCost.AllOf(node.Info))
        where _relations.Any(relation => relation.Strains.Contains("copying") && relation.Calls.Contains(cost.Call))
        group cost by cost.Call into ofCall
        select $" At its peak, {ofCall.Key} has copied {Size(ofCall.Sum(static it => (double)it.Bytes * it.PerSecond))} a second, "
            + $"in {ofCall.Sum(static it => it.PerSecond)} calls.";

    private string Summarize(string[] recurring)
    {
        const string Subject = "Calls with keys in several slots";
        string[] calls = recurring.Length > 0 ? recurring
            : [.. _relations.SelectMany(static relation => relation.Refusals).Select(static refusal => refusal.Call)];
        if (calls.Length == 0) return $"{Subject} will not scale: {Describe(_relations)}.";
        ReportedRelation[] refused = Array.FindAll(_relations, relation => relation.Refusals.Any(each => calls.Contains(each.Call)));
        ReportedRelation[] others =
            Array.FindAll(_relations, relation => !refused.Any(it => it.Prefixes.SequenceEqual(relation.Prefixes)));
        return $"{Subject} {(recurring.Length > 0 ? "keep being" : "have been")} refused: {Describe(refused, calls)}."
            + (others.Length > 0 ? $" Others will not scale: {Describe(others)}." : "");
    }

    private Remedy Advise()
    {
        if (_relations.Any(static relation => relation.IsHidden)) return "Ask again as a user who may read these keys.";
        KeyGroups present = KeyGroupsField.Read(cluster.Reported.First().Info["cluster_key_groups"]);
        var proposal = new GroupProposal(present);
        List<ReportedRelation> unmended = [];
        HashSet<string> ids = ReportedRelation.IdPrefixes(_relations);
        foreach ((int index, IGrouping<string, ReportedRelation> alike) in _relations.GroupBy(PrefixText).Index())
        {
            string[] prefixes = alike.First().Prefixes;
            // The next call has another id, and a cluster has a limit on prefixes.
            bool isFutile = prefixes.Any(ids.Contains);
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
        KeyGroup[] included = GroupProposal.PartsOf(group, present);
        List<long?> parts = [.. GroupProposal.PrefixesOf(group).Except(included.SelectMany(GroupProposal.PrefixesOf))
            .Select(prefix => _relations.Max(relation => relation.BytesOf(prefix)))];
        foreach (KeyGroup part in included)
            parts.Add(cluster.Reported.SelectMany(GroupLoad.AllOf).FirstOrDefault(load => load.Group.Name == part.Name)?.Bytes);
        string[] merged = [.. included.Select(static part => part.Name).Where(name => name != group.Name)];
        string subject = merged.Length == 0 ? group.Name : $"{group.Name}, merged with {Listed(merged)},";
        if (parts.Contains(null)) return $"{subject} is not measured yet";
        double bytes = parts.Sum(static part => (double)part!.Value);
        long? limit = cluster.Reported.Where(static node => node.Serves).Min(static node => node.Info.Number("maxmemory"));
        return $"{subject} would have {Size(bytes)}" + (limit > 0 && bytes > limit ? ", so raise maxmemory first" : "");
    }
}

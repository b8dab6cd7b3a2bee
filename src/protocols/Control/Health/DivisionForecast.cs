// Chooses the key groups for a division, from the reply to CLUSTER SINGLE-SHARD CHECK CALLS:
//
//   1. Calls that would fail get their groups, whatever their size.
//   2. Calls that would be slow get theirs, the smallest first, while these leave the data divisible.
//   3. So do scripts with undeclared keys of which those groups have only some: they would begin in place, and fail halfway.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>A key group after a division, with its estimated memory and the observed calls for which it is new or extended.</summary>
public sealed record ForecastGroup(KeyGroup Group, long Bytes, bool IsChanged, string[] Calls);

/// <summary>What the calls that a single shard has observed would do on several shards.</summary>
public sealed class DivisionForecast
{
    // A queue has a few keys. In a cluster that is nearly empty, it may still be most of the data.
    private const int FewKeys = 32;
    private const long LeastDominantBytes = 1 << 20;

    // A call with more entries than this, and yet more prefixes, makes them of names or ids.
    private const int ManyEntries = 8;

    private readonly InfoFields _report;
    private readonly ReportedRelation[] _required, _useful, _all;
    private readonly HashSet<string> _ids;
    private readonly List<string> _failing = [];
    private GroupProposal _proposal;

    public DivisionForecast(InfoFields report, KeyGroups present, int shardCount)
    {
        (_report, Present, _proposal) = (report, present, new GroupProposal(present));
        (_required, _useful) = ([.. ReportedRelation.AllOf(report, "required")], [.. ReportedRelation.AllOf(report, "useful")]);
        _all = [.. _required, .. _useful, .. ReportedRelation.AllOf(report, "none")];
        _ids = ReportedRelation.IdPrefixes(_all);
        for (int index = 0; report[$"failing{index}"] is { } call; index++) _failing.Add(call);
        string[] listedNames = [.. _failing.Select(NameIn)];
        if (Unlisted("required") is [_, ..] calls)
            _failing.Add($"{string.Join(", ", calls)} and perhaps others, since the list of failing calls and their keys has overflowed");
        if (report["client_of_ordinary_port"] is { } client) _failing.Add($"the client {client}, which does not use the client port");

        List<ReportedRelation> unmended = [.. _required.Where(relation => !TryRequire(relation))];
        AddUseful(DataBytes / shardCount);
        while (_useful.Except(unmended).FirstOrDefault(WouldFailHalfway) is { } script)
            if (!TryRequire(script)) unmended.Add(script);
        _failing.AddRange(Described(unmended).Select(static calls => $"{calls}, for which there is no key group"));
        FailingNames = [.. listedNames.Union(unmended.SelectMany(static relation => relation.Calls))];
        ReportedRelation[] apart = [.. _all.Where(relation => _proposal.GroupOf(relation.Prefixes) is null)];
        Slower = [.. Described(apart.Except(unmended))];
        Costs = [.. ReportedCost.AllOf(report).Where(cost => apart.Any(Has(cost)) || !_all.Any(Has(cost)))];

        static Func<ReportedRelation, bool> Has(ReportedCost cost) => relation => relation.Calls.Contains(cost.Call);
    }

    public KeyGroups Present { get; }

    public long WatchedMs => _report.Number("watched_ms") ?? 0;

    /// <summary>An estimate from the same sample as the sizes of the groups.</summary>
    public long DataBytes => _report.Number("data_bytes") ?? 0;

    /// <summary>All key groups that the cluster is to have.</summary>
    public KeyGroups Target => _proposal.Target;

    /// <summary>The same with their sizes, the largest first.</summary>
    public IReadOnlyList<ForecastGroup> Groups => field ??= [.. Target.All.Select(group => new ForecastGroup(
            group, BytesOf(group), _proposal.Changes.Contains(group),
            [.. _all.Where(relation => _proposal.GroupOf(relation.Prefixes) == group).SelectMany(static it => it.Calls).Distinct()]))
        .OrderByDescending(static group => group.Bytes)];

    /// <summary>The group that has most of the data, or null.</summary>
    public ForecastGroup? Dominant => Groups.FirstOrDefault(group => IsDominant(group.Bytes));

    /// <summary>The calls that would fail in spite of these groups.</summary>
    public IReadOnlyList<string> Failing => _failing;

    /// <summary>Their commands, functions and SHA-1s, as far as the shard lists them.</summary>
    public IReadOnlyList<string> FailingNames { get; }

    /// <summary>The calls that would run on copies, or as transactions across shards.</summary>
    public IReadOnlyList<string> Slower { get; }

    /// <summary>The frequent calls whose keys would still have several slots, the most costly first.</summary>
    public IReadOnlyList<ReportedCost> Costs { get; }

    /// <summary>Some calls that have used more prefixes than the shard could list.</summary>
    public string[] Overflowed => [.. Unlisted("required").Union(Unlisted("useful")).Union(Unlisted("none"))];

    private static IEnumerable<string> Described(IEnumerable<ReportedRelation> relations) =>
        relations.GroupBy(static relation => string.Join('|', relation.Calls))
            .Select(static alike => RelatedKeyFinding.Describe([.. alike]));

    // As in "the script NAME, which calls KEYS".
    private static string NameIn(string failingCall) => failingCall.Split(',')[0].Split(' ')[^1];

    private string[] Unlisted(string need) => _report[$"{need}_unlisted"]?.Split('|') ?? [];

    private bool IsDominant(long bytes) => bytes > Math.Max(LeastDominantBytes, DataBytes / 2);

    private bool WouldFailHalfway(ReportedRelation relation) =>
        relation.Strains.Contains("restarts") && _proposal.Divides(relation.Prefixes);

    private bool TryRequire(ReportedRelation relation)
    {
        if (ProposalWith(relation, relation.Prefixes) is not { } next) return false;
        _proposal = next;
        if (relation.HasTaggedKeys)
            _failing.Add($"calls that rely on hash tags in the keys of {next.GroupOf(relation.Prefixes)}, since that group overrides them");
        return true;
    }

    private void AddUseful(long roomBytes)
    {
        foreach (ReportedRelation relation in _useful.OrderBy(static relation => relation.Prefixes.Sum(relation.BytesOf)))
        {
            // The shard adds Sidekiq's key "queues" to its queues. If much other data begins like that, they get a group without it.
            if (!TryAdd(relation, relation.Prefixes) && relation.Calls.Contains("brpop") && relation.Prefixes.Contains("queue:"))
                TryAdd(relation, [.. relation.Prefixes.Except(["queues"])]);
        }

        bool TryAdd(ReportedRelation relation, string[] prefixes)
        {
            if (relation.HasTaggedKeys || ProposalWith(relation, prefixes) is not { } next) return false;
            long addedBytes = relation.KeyCount <= FewKeys ? 0 : next.Target.All.Sum(BytesOf) - Target.All.Sum(BytesOf);
            if (addedBytes > roomBytes || IsDominant(BytesOf(next.GroupOf(prefixes)!))) return false;
            (_proposal, roomBytes) = (next, roomBytes - addedBytes);
            return true;
        }
    }

    // The next call would have another prefix, and a cluster has a limit on those. Transactions all have one name.
    private GroupProposal? ProposalWith(ReportedRelation relation, string[] prefixes)
    {
        bool isOneOfMany = relation.Calls is [not "MULTI" and var call] && Overflowed.Contains(call)
            && _all.Count(other => other.Calls.Contains(call)) > ManyEntries;
        return isOneOfMany || prefixes.Any(_ids.Contains) ? null : _proposal.With(prefixes);
    }

    private long BytesOf(KeyGroup group) =>
        GroupProposal.PrefixesOf(group).Sum(prefix => _all.Max(relation => relation.BytesOf(prefix)) ?? 0)
        + GroupProposal.PartsOf(group, Present).Sum(part => _report.Number($"group_bytes_{part.Name}") ?? 0);
}

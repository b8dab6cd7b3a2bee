using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Says which shards the loss of one zone or machine would stop, and what to move. A shard stops if it loses all its copies, or the
/// majority of its voters. A durable shard needs that majority only when it loses a member. Nodes that do not respond count as lost.
/// A shard that commits by majority, or has a floor of two copies, also stops if only one copy is left.
/// </summary>
public sealed class OutageForecast
{
    private const int FewestVoters = 3;

    private readonly IReadOnlyList<ObservedNode> _nodes;
    private readonly IReadOnlyList<NodeView> _missing;
    private readonly CommandText _commands;
    private readonly PlacedShard[] _shards;
    private readonly IReadOnlyList<string> _voters;
    private readonly bool _primariesVote;

    public OutageForecast(ObservedCluster cluster, CommandText commands)
    {
        (IReadOnlyList<ObservedNode> nodes, IReadOnlyList<NodeView> missing) = (cluster.Nodes, cluster.Missing);
        IReadOnlyList<string> voters = cluster.Voters;
        (_nodes, _missing, _commands, _primariesVote) = (nodes, missing, commands, voters.Count == 0);
        ILookup<string, ObservedNode> members = nodes.ToLookup(static node => node.Self.MasterId ?? node.Id);
        _shards = [.. nodes.Where(static node => Serves(node.Self)).Select(primary => new PlacedShard(primary, [.. members[primary.Id]
            .Where(node => primary.Durability is not { IsMember: true } record || node == primary || record.InSync.Contains(node.Id))]))];
        _voters = voters.Count > 0 ? voters
            : [.. nodes.Select(static node => node.Self).Concat(missing).Where(Serves).Select(static view => view.Id)];
    }

    /// <summary>Whether a remedy lists the moves. Their search can take too long for the thread of a node.</summary>
    public bool ListsMoves { get; init; } = true;

    /// <summary>Says that all nodes name one zone; null if they do not. That may be on purpose, so it is no finding.</summary>
    public string? SingleZone => Domains(isZone: true) is [{ Name.Length: > 0 } zone]
        ? $"All nodes are in {zone}. Its loss would stop all shards." : null;

    /// <summary>The asynchronous shards that have no replica, unlike others; or null. <see cref="Findings"/> leaves them out.</summary>
    public string? SingleCopies =>
        _shards.Where(static shard => shard is { Record: null, Copies.Count: 1 }).ToList() is { Count: > 0 } bare
        && bare.Count < _shards.Length
            ? $"The loss of one node would stop each of these shards, which have no replica: {Addresses(bare)}." : null;

    private bool HasZones => Domains(isZone: true).Count(static zone => zone.Name.Length > 0) > 1;

    /// <summary>At most one finding for nodes without a zone, and one for all zones and machines, since the same moves mend both.</summary>
    public IEnumerable<Finding> Findings()
    {
        ObservedNode[] nameless =
            [.. _nodes.Where(static node => node.Options.ContainsKey("availability-zone") && node.Location.Zone.Length == 0)];
        if (nameless.Length > 0 && _nodes.Any(static node => node.Location.Zone.Length > 0))
        {
            yield return Finding.Risk(FindingCode.NoZone, "",
                $"These nodes name no zone, unlike the others: {string.Join(", ", nameless.Select(Address))}.",
                "They count as a zone of their own when shards and voters are spread.",
                Command(nameless[0], "CONFIG", "SET", "availability-zone", Placeholder.Zone) + ", then CONFIG REWRITE, on each of them");
        }

        List<Outage> outages = [.. Domains(isZone: true).Where(zone => HasZones && zone.Name.Length > 0).Concat(Domains(isZone: false))
            .Select(Forecast).Where(static outage => outage.Stopped.Any())];
        if (outages.Count == 0) yield break;
        yield return Finding.Risk(FindingCode.OutageRisk, "",
            string.Join(' ', outages.Select(outage => $"The loss of {outage.Domain} would stop {Name([.. outage.Stopped])}.")),
            string.Join(' ', outages.Select(Cause)), RemedyOf(outages));
    }

    private static bool Serves(NodeView view) => !view.IsSlave && view.Slots.Count > 0;

    private static string Address(ObservedNode node) => node.Address;

    private static string Addresses(IEnumerable<PlacedShard> shards) =>
        string.Join(", ", shards.Select(static shard => shard.Primary.Address));

    private FailureDomain[] Domains(bool isZone) => [.. _nodes.Select(node => FailureDomain.Of(node, isZone)).Distinct()];

    private Outage Forecast(FailureDomain domain)
    {
        HashSet<string> left = [.. _nodes.Where(node => !domain.Has(node)).Select(static node => node.Id)];
        // With fewer voters, the loss of any of them stops the shard, wherever it runs.
        bool LosesMajority(IReadOnlyList<string> voters) => voters.Count >= FewestVoters
            && !Survival.IsMajority(voters.Count(left.Contains), voters.Count)
            && _nodes.Any(node => domain.Has(node) && voters.Contains(node.Id));
        bool stopsAsynchronous = LosesMajority(_voters);
        return new Outage(domain, [.. _shards.Where(shard => LosesCopies(shard, domain))],
            [.. _shards.Where(shard =>
                shard.Record is { } record ? shard.Copies.Any(domain.Has) && LosesMajority(record.Voters) : stopsAsynchronous)]);
    }

    private static bool LosesCopies(PlacedShard shard, FailureDomain domain)
    {
        Survival survival = shard.Record?.Survival ?? new Survival(shard.Copies.Count, CommitsByMajority: false);
        int left = shard.Copies.Count(copy => !domain.Has(copy));
        // A shard with no copy above its floor stops wherever its copies are. It lacks a copy, which is another finding.
        return shard.Copies.Count > survival.Floor && shard.Copies.Any(domain.Has)
            && survival.ShortagesWith(left, left, survival.Voters).Any();
    }

    private string Name(PlacedShard[] shards) => shards.Length == _shards.Length && shards.Length > 1 ? "all shards"
        : $"the shard{(shards.Length > 1 ? "s" : "")} of {Addresses(shards)}";

    private string Cause(Outage outage)
    {
        var parts = new List<string>();
        PlacedShard[] gone = Array.FindAll(outage.WithoutCopy, shard => shard.Copies.All(outage.Domain.Has));
        PlacedShard[] alone = [.. outage.WithoutCopy.Except(gone)];
        if (gone.Length > 0) parts.Add($"no copy of {Name(gone)}");
        string need = alone.All(static shard => shard.Record!.OmitsOne) ? "majority commits need to keep the last writes" : "writes need";
        if (alone.Length > 0) parts.Add($"no second copy of {Name(alone)}, which {need}");
        if (outage.WithoutMajority.Length > 0) parts.Add($"no majority of the voters of {Name(outage.WithoutMajority)}");
        return $"Outside {outage.Domain}, there is {string.Join(", and ", parts)}.".Replace(" of all shards", " of any shard",
            StringComparison.Ordinal);
    }

    /// <summary>What can be done with the nodes that are there comes first.</summary>
    private Remedy RemedyOf(List<Outage> outages)
    {
        if (_missing.Count > 0) return "Bring back the nodes that do not respond.";
        if (!ListsMoves) return "See which nodes to move: " + _commands.ForCluster("doctor", _nodes[0].Address);
        bool movesPrimaries = _primariesVote && _shards.Any(static shard => shard.Record is null);
        List<AdvisedCommand> steps = [.. Moves(movesPrimaries).Select(move => Command(_nodes.First(node => node.Id == move.Node!.Id),
            "CLUSTER", move.Kind == MoveKind.Promote ? ["FAILOVER"] : ["REPLICATE", move.PrimaryId!]))];
        if (steps.Count > 0)
        {
            return "Run these one by one, and wait after each until " + _commands.ForCluster("check", _nodes[0].Address)
                + " reports no error: " + Remedy.Join("; ", steps);
        }

        (FailureDomain domain, PlacedShard[] withoutCopy, PlacedShard[] withoutMajority) = outages[0];
        PlacedShard needy = withoutCopy.Concat(withoutMajority.OrderByDescending(shard => domain.Has(shard.Primary))).First();
        if (withoutCopy.Length == 0 && (needy.Record is not null || !_primariesVote) && CanSpread(needy.Record?.Voters ?? _voters, domain))
            return "Wait a minute: the nodes choose other voters.";
        if (withoutCopy.Length == 0 && movesPrimaries && _shards.Length == 4 && Domains(domain.IsZone).Length == FewestVoters)
        {
            return $"Of four primaries, which vote, one of three {domain.Kind}s always has half. Add a fifth shard, or give each shard its "
                + "own voters: " + _commands.ForCluster("durability", _nodes[0].Address, "on").If(Precondition.Chosen);
        }

        AdvisedCommand add = _commands.ForCluster("add-node", Placeholder.NewNode, _nodes[0].Address, _commands.Option("slave"),
            _commands.Option("master-id"), needy.Primary.Id);
        return $"Use three {domain.Kind}s or more, with about as many nodes each. Add a node of another {domain.Kind}, and run this "
            + "command again: " + add
            + (domain.IsZone ? "" : ". Set cluster-machine on nodes whose addresses do not show their machines.");
    }

    /// <summary>Only the moves after which a loss stops fewer shards, since each move of a replica is a full copy.</summary>
    private List<Move> Moves(bool movesPrimaries)
    {
        List<Move> moves = [];
        var layout = new Placement([.. _shards.SelectMany(static shard => shard.Copies).Select(Copy.Of)]);
        while (layout.Exchanges().FirstOrDefault(exchange => layout.After(exchange).Exposure < layout.Exposure) is { } safer)
        {
            moves.AddRange(safer);
            layout = layout.After(safer);
        }

        int HasHalf(Func<Copy, string> domain) => layout.Primaries.CountBy(domain).Any(each => 2 * each.Value >= _shards.Length) ? 1 : 0;
        int Risk() => HasHalf(static copy => copy.Location.Zone) + HasHalf(static copy => copy.Location.Machine);
        (int leastRisk, int usefulCount) = (Risk(), moves.Count);
        while (movesPrimaries && layout.Failover() is { } failover)
        {
            moves.Add(failover);
            layout = layout.After(failover);
            if (Risk() < leastRisk) (leastRisk, usefulCount) = (Risk(), moves.Count);
        }

        return moves[..usefulCount];
    }

    /// <summary>Whether there are nodes for as many voters, of which no domain of this kind has half.</summary>
    private bool CanSpread(IReadOnlyList<string> voters, FailureDomain kind) =>
        _nodes.CountBy(node => FailureDomain.Of(node, kind.IsZone)).Sum(domain => Math.Min(domain.Value, (voters.Count - 1) / 2))
            >= voters.Count;

    private AdvisedCommand Command(ObservedNode node, string verb, params Argument[] arguments) =>
        _commands.ForNode(node.Host, node.Port, verb, arguments);

    private sealed record Outage(FailureDomain Domain, PlacedShard[] WithoutCopy, PlacedShard[] WithoutMajority)
    {
        public IEnumerable<PlacedShard> Stopped => WithoutCopy.Union(WithoutMajority);
    }
}

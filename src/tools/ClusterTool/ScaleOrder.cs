using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The shape that a run of <c>scale</c> or <c>shrink</c> has asked for. The listed nodes keep the latest order in the option
/// <c>cluster-scale-order</c>, so that an earlier run does not bring back nodes that are about to be stopped.
/// </summary>
/// <param name="Number">Rises with each order. A node that has missed one has a lower number.</param>
/// <param name="NodeCount">The number of listed nodes.</param>
/// <param name="Replicas">The number of replicas for each shard.</param>
internal sealed record ScaleOrder(long Number, int NodeCount, int Replicas)
{
    public const string Option = "cluster-scale-order";

    public string Shape => $"{NodeCount} nodes with {Replicas} {(Replicas == 1 ? "replica" : "replicas")} for each shard";

    private (long, int, int) Rank => (Number, NodeCount, Replicas);

    /// <summary>The latest order that one of the nodes has; null if none has one.</summary>
    public static ScaleOrder? Latest(IEnumerable<ObservedNode> nodes) =>
        nodes.Select(static node => Parse(node.Options.GetValueOrDefault(Option))).OfType<ScaleOrder>().MaxBy(static order => order.Rank);

    public bool IsLaterThan(ScaleOrder? other) => other is null || Rank.CompareTo(other.Rank) > 0;

    /// <summary>Gives the order to a node, unless that lacks the option or has a later one; false after an error.</summary>
    public bool Leave(ClusterNode node) => node.Option(Option) is not { } text ? node.MissingAnswer is null
        : !IsLaterThan(Parse(text)) || node.Do("CONFIG", "SET", Option, $"{Number},{NodeCount},{Replicas}");

    private static ScaleOrder? Parse(string? text) => text?.Split(',') is [var number, var nodeCount, var replicas]
        ? new ScaleOrder(CNumber.Integer(number), CNumber.Int32(nodeCount), CNumber.Int32(replicas)) : null;
}

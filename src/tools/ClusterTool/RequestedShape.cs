using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The shape that a run of <c>scale</c> or <c>shrink</c> has asked for. The listed nodes keep the latest shape in the option
/// <c>cluster-scale-order</c>, so that an earlier run does not bring back nodes that are about to be stopped.
/// </summary>
/// <param name="Number">Rises with each run. A node that has missed one has a lower number.</param>
/// <param name="NodeCount">The number of listed nodes.</param>
/// <param name="Replicas">The number of replicas for each shard.</param>
internal sealed record RequestedShape(long Number, int NodeCount, int Replicas)
{
    public const string Option = "cluster-scale-order";

    public string Text => $"{NodeCount} nodes with {Replicas} {(Replicas == 1 ? "replica" : "replicas")} for each shard";

    private (long, int, int) Rank => (Number, NodeCount, Replicas);

    /// <summary>The latest shape that one of the nodes has; null if none has one.</summary>
    public static RequestedShape? Latest(IEnumerable<ObservedNode> nodes) =>
        nodes.Select(static node => Parse(node.Options.GetValueOrDefault(Option))).OfType<RequestedShape>().MaxBy(static it => it.Rank);

    public bool IsLaterThan(RequestedShape? other) => other is null || Rank.CompareTo(other.Rank) > 0;

    /// <summary>Gives the shape to a node, unless that lacks the option or has a later one; false after an error.</summary>
    public bool Leave(ClusterNode node) => node.Option(Option) is not { } text ? node.MissingAnswer is null
        : !IsLaterThan(Parse(text)) || node.Do("CONFIG", "SET", Option, $"{Number},{NodeCount},{Replicas}");

    private static RequestedShape? Parse(string? text) => text?.Split(',') is [var number, var nodeCount, var replicas]
        ? new RequestedShape(CNumber.Integer(number), CNumber.Int32(nodeCount), CNumber.Int32(replicas)) : null;
}

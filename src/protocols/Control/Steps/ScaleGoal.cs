namespace Hexad.Control;

/// <summary>The shape that a cluster is to have, and the conditions on the way. <see cref="MemberSurvey"/> has the nodes.</summary>
/// <param name="Replicas">For each shard; null if the operator has named no number.</param>
/// <param name="RemovesUnlisted">True for shrink. Scale refuses members that are not listed.</param>
/// <param name="PatienceSeconds">The longest wait without progress.</param>
/// <param name="IsDurable">Whether all shards are to be durable, even if none is yet.</param>
/// <param name="Require"><c>option=value</c>, without which a node is refused.</param>
/// <param name="When"><c>option=value</c>, which all nodes must have before data moves.</param>
/// <param name="UptimeSeconds">How long all nodes must have run before data moves.</param>
/// <param name="NodesBeforeUpdate">Null unless a rolling update follows; 0 if the number is unknown.</param>
/// <param name="Reshapes">Whether shrink does the work of scale although no node has to leave.</param>
/// <param name="AllowsEviction">Whether slots move to a node that has to evict keys for them.</param>
/// <param name="AcceptsGap">See <see cref="Removal.AcceptsGap"/>.</param>
/// <param name="SpareCount">The number of nodes that get no data.</param>
public sealed record ScaleGoal(
    int? Replicas, bool RemovesUnlisted, int PatienceSeconds, bool IsDurable = false, string? Require = null, string? When = null,
    int UptimeSeconds = 0, int? NodesBeforeUpdate = null, bool Reshapes = false, bool AllowsEviction = false, bool AcceptsGap = false,
    int SpareCount = 0);

using System.Collections.Generic;

namespace Hexad.Serving.Seam;

/// <summary>
/// What the host does for a busy node: one whose thread stays in one iteration, and uses CPU time. The host cannot ask the node then, so
/// it reads this plan beforehand. It sends each link's <see cref="Link.SignOfLife"/>, and answers health probes (docs/design/cluster.md).
/// </summary>
/// <param name="IntervalMs">The time between two signs of life. The first follows within two intervals.</param>
/// <param name="LimitMs">The duration of an iteration after which the host falls silent too.</param>
/// <param name="PassedProbes">The bodies of the probes that get 200, by their path and query. Other requests wait for the node.</param>
public sealed record BusyPlan(int IntervalMs, long LimitMs, IReadOnlyDictionary<string, string> PassedProbes);

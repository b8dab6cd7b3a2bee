using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The backup from which a cluster was built. It is among the secrets, so each machine gets it when it joins.</summary>
/// <param name="Request">The place and the time, as they were given to <c>create</c>.</param>
/// <param name="Target">Where the former cluster has kept its continuous backup; empty for a backup of one time.</param>
/// <param name="MaxAge">How far back that has reached; empty if unknown.</param>
internal sealed record Origin(string Request, string Target, string MaxAge)
{
    public const string Secret = "origin";

    /// <summary>Null for other clusters, also for a standby of such a one.</summary>
    public static Origin? Of(MachineDirectory machine) =>
        machine.FindSecret(Secret)?.Split('\n') is [var request, var target, var age, var cluster] && cluster == machine.Settings.Cluster
            ? new Origin(request, target, age) : null;

    public string Encode(string cluster) => $"{Request}\n{Target}\n{MaxAge}\n{cluster}";
}

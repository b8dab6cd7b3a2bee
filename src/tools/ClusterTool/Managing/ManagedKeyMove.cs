using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>A move of keys to other key groups that a command leaves to the manager.</summary>
internal static class ManagedKeyMove
{
    private const int PollEveryMs = 1000, PatienceMs = 120_000;

    /// <summary>Waits for the manager to end a move. Returns the cluster after that; null if no manager works on it.</summary>
    public static ClusterMap? Await(ClusterMap before, Credentials credentials, ClusterLog log)
    {
        Endpoint[] members = [.. before.Nodes.OrderBy(static node => node.IsLost).Select(static node => node.Endpoint)];
        if (ManagerGuard.ManagedMember(members.Select(static member => $"{member}"), credentials) is not { } managed) return null;
        if (new GoalStore(managed, credentials, log.Commands).Read(out _, readsCopy: true) is { Status.Phase: ManagerPhase.Paused })
            return null;
        log.Step(">>> Waiting for the manager, which finishes the move or calls it off");
        for (long idleMs = 0; idleMs < PatienceMs; Ambient.Sleep(PollEveryMs))
        {
            long startMs = Ambient.NowMs;
            using ClusterMap? map = members.Prepend(managed)
                .Select(member => ClusterMap.Load(member, credentials, out _, skips: static view => view.IsGone))
                .FirstOrDefault(static loaded => loaded is not null);
            GroupState?[] states = [.. map?.Nodes.Select(GroupState.Of) ?? []];
            if (map is not null && states.All(static state => state is { Move: null }))
                return ClusterMap.LoadLiving(map.Nodes[0].Endpoint, log, credentials);
            if (!states.Any(HasLiveMover)) idleMs += PollEveryMs + Ambient.NowMs - startMs;
        }

        return null;
    }

    /// <summary>Whether a client has recently worked on the move.</summary>
    public static bool HasLiveMover(GroupState? state) => state?.MoverIdleMs < GroupChangeFinding.MoverSilenceMs;
}

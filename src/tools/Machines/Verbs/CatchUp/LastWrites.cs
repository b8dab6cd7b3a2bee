using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The catch-up of a standby whose source still runs: it seals that, and waits for its last write.</summary>
internal sealed class LastWrites(CommandLine line, RegionRoles roles, KnownRegion source, ClusterRequest request)
{
    private const int PatienceMs = 30_000, PollMs = 100;

    /// <exception cref="MachineException">The standby does not get that write.</exception>
    public void Await()
    {
        ClusterLog log = line.Log(roles.Commands);
        using Side from = new(roles.ClientPortOf(source), request, log), to = new(roles.ClientPortOf(roles.Subject), request, log);
        if (to.Open() is not { } status || !Endpoint.TryParse(request.Via ?? $"{to}", out Endpoint via)
            || !from.AskStandby(out Reply last, "SEAL", "FOR", via.Host, $"{via.Port}", $"{status.Id ?? 0}") || !Reaches(to, last.Integer))
        {
            throw new MachineException($"This standby has not got the last writes of {source.Name}, which may refuse writes now. "
                + $"To go on without them:\n{line.Commands.Typed} {CatchUpCommand.Skip.Name}");
        }

        log.Line($"The region {source.Name} refuses writes, and this standby has all that it had.");
    }

    private static bool Reaches(Side standby, long stamp)
    {
        (long reached, long advancedAtMs) = (0, Ambient.NowMs);
        for (; Ambient.NowMs < advancedAtMs + PatienceMs && standby.Status() is { } status; Ambient.Sleep(PollMs))
        {
            if (status.Stamp >= stamp) return true;
            if (status.Stamp > reached) (reached, advancedAtMs) = (status.Stamp, Ambient.NowMs);
        }

        return false;
    }
}

using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>lag host:port — shows, on either side, how far the standby is behind. It changes nothing.</summary>
public sealed class LagCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>Runs the command; returns the exit code, which is 1 unless a standby follows.</summary>
    public int Run(Endpoint endpoint)
    {
        using var side = new Side(endpoint, request, log);
        if (side.Open() is not { } status) return 1;
        log.Line(log.Commands.Role($"{side}", status));
        if (status.State is StandbyState.None or StandbyState.Promoted) return side.Changes() is { } changes && OfSource(changes) ? 0 : 1;
        log.Report.Results.Add(status.Facts);
        if (status.IsStandby) log.Line(StandbyText.Lag(status));
        if (StandbyText.Trouble($"{side}", status, log.Commands) is { } trouble)
        {
            log.Bad($"[ERR] {trouble.ToLine()}");
            return 1;
        }

        log.Line(log.Commands.Loss(status));
        return 0;
    }

    /// <summary>Whether INFO changes has a standby that has read lately.</summary>
    internal static bool HasStandby(string changes) => InfoText.Field(changes, "changes_standby_position") is not null;

    private bool OfSource(string changes)
    {
        if (!HasStandby(changes))
        {
            log.Bad("[ERR] No standby has read from it lately.");
            return false;
        }

        StandbyStatus seen = SourceFindings.StatusOf(new InfoFields(changes));
        log.Report.Results.Add(seen.Facts);
        log.Line($"{StandbyText.Lag(seen)}\n{log.Commands.Loss(seen)}");
        if (SourceFindings.Trouble(new InfoFields(changes), log.Commands) is not { } trouble) return true;
        log.Bad($"[ERR] {trouble.ToLine()}");
        return false;
    }
}

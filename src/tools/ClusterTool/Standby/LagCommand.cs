using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>lag host:port — shows, on either side, how far the standby is behind. It changes nothing.</summary>
public sealed class LagCommand(ClusterRequest request, ClusterLog log)
{
    // A standby asks several times a second, and the source's nodes exchange what they know each second.
    private const long SilenceMs = 10_000;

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

    /// <summary>What is wrong with the standby of a source, as far as that can tell; null if nothing is.</summary>
    public static Finding? Trouble(string changes, CommandText commands)
    {
        long idleMs = InfoText.Number(changes, "changes_standby_idle_ms"), lagMs = InfoText.Number(changes, "changes_standby_lag_ms");
        string remedy = (idleMs < SilenceMs ? "ask the standby for the cause: " : "start the standby. If it runs, ask it: ")
            + commands.Tool("lag STANDBY-NODE");
        if (idleMs < SilenceMs && UnreadSlots(changes) is > 0 and var unread)
        {
            return new Finding($"The standby reads no changes of {unread} slots, as during its first copy.",
                "It may not be ready for a promotion.", remedy);
        }

        return idleMs < SilenceMs && lagMs < StandbyText.LagToleranceMs ? null : new Finding(
            idleMs < SilenceMs ? $"The standby is {lagMs / 1000} s behind."
                : $"The standby has not asked for changes for {idleMs / 1000} s.",
            "A disaster would lose what has been written since.", remedy);
    }

    /// <summary>The stamp and the lag of a standby, from INFO changes of its source.</summary>
    internal static StandbyStatus SeenBySource(string changes)
    {
        bool hasAll = UnreadSlots(changes) == 0;
        long stamp = hasAll ? InfoText.Number(changes, "changes_standby_position") : 0;
        bool isKnown = hasAll && InfoText.Number(changes, "changes_standby_idle_ms") < SilenceMs;
        return new StandbyStatus(StandbyState.None, IsWritable: true)
        {
            Stamp = stamp,
            LagMs = isKnown ? InfoText.Number(changes, "changes_standby_lag_ms") : null,
            LagBytes = isKnown && InfoText.Field(changes, "changes_standby_lag_bytes") is { } bytes ? CNumber.Integer(bytes) : null,
        };
    }

    private static long UnreadSlots(string changes) =>
        InfoText.Field(changes, "changes_standby_slots") is { } slots ? Layout.SlotCount - CNumber.Integer(slots) : 0;

    private bool OfSource(string changes)
    {
        if (!HasStandby(changes))
        {
            log.Bad("[ERR] No standby has read from it lately.");
            return false;
        }

        StandbyStatus seen = SeenBySource(changes);
        log.Report.Results.Add(seen.Facts);
        log.Line($"{StandbyText.Lag(seen)}\n{log.Commands.Loss(seen)}");
        if (Trouble(changes, log.Commands) is not { } trouble) return true;
        log.Bad($"[ERR] {trouble.ToLine()}");
        return false;
    }
}

namespace Hexad.Control;

/// <summary>What a source knows about its standby: how far that has read the log of changes.</summary>
public static class SourceFindings
{
    // A standby asks several times a second, and the source's nodes exchange what they know each second.
    private const long SilenceMs = 10_000;

    /// <summary>What is wrong with the standby of a source, as far as the source knows; null if nothing is.</summary>
    public static Finding? Trouble(InfoFields changes, CommandText commands)
    {
        long idleMs = changes.Number("changes_standby_idle_ms") ?? 0, lagMs = changes.Number("changes_standby_lag_ms") ?? 0;
        Remedy remedy = (idleMs < SilenceMs ? "ask the standby for the cause: " : "start the standby. If it runs, ask it: ")
            + commands.ForCluster("lag", Placeholder.StandbyNode) + (commands.UsesVerbs ? ", on one of its machines" : "");
        if (idleMs < SilenceMs && UnreadSlots(changes) is > 0 and var unread)
        {
            return Finding.Risk(FindingCode.StandbyBehind, "", $"The standby reads no changes of {unread} slots, as during its first copy.",
                "It may not be ready for a promotion.", remedy);
        }

        return idleMs < SilenceMs && lagMs < StandbyText.LagToleranceMs ? null : Finding.Risk(FindingCode.StandbyBehind, "",
            idleMs < SilenceMs ? $"The standby is {lagMs / 1000} s behind."
                : $"The standby has not asked for changes for {idleMs / 1000} s.",
            "A disaster would lose what has been written since.", remedy);
    }

    /// <summary>The stamp and the lag of a standby, from INFO changes of its source.</summary>
    public static StandbyStatus StatusOf(InfoFields changes)
    {
        bool hasAll = UnreadSlots(changes) == 0;
        long stamp = hasAll ? InfoFields.NumberIn(changes["changes_standby_position"]?.Split('-')[0]) ?? 0 : 0;
        bool isKnown = hasAll && changes.Number("changes_standby_idle_ms") is null or < SilenceMs;
        return new StandbyStatus(StandbyState.None, IsWritable: true)
        {
            Stamp = stamp,
            LagMs = isKnown ? changes.Number("changes_standby_lag_ms") ?? 0 : null,
            LagBytes = isKnown ? changes.Number("changes_standby_lag_bytes") : null,
        };
    }

    private static long UnreadSlots(InfoFields changes) => (Layout.SlotCount - changes.Number("changes_standby_slots")) ?? 0;
}

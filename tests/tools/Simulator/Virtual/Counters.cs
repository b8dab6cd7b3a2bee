namespace Hexad.Simulator.Virtual;

/// <summary>
/// The rare states that a run counts. None may be zero at the end of a run of many schedules: what never happened was not tested.
/// </summary>
public enum Counter
{
    SmallClusters,
    LargeClusters,
    WithoutPersistence,
    WithSnapshots,
    WithSyncEverySecond,
    WithSyncAlways,
    ProcessCrashes,
    MachineCrashes,
    CrashesInScripts,
    Restarts,
    GracefulStops,
    Pauses,
    ScriptPumps,
    EndlessScripts,
    ConnectionResets,
    HalfOpenLinks,
    RejectedConnects,
    RefusedConnects,
    TimedOutConnects,
    LateDeliveries,
    DuplicatedMessages,
    FragmentedReads,
    SyncErrors,
    TornWrites,
    HolesInFiles,
    InterruptedReplaces,
    LostUnsyncedRenames,
    ReorderedNames,
    RefusedTornConfigs,
    LogRewrites,
    StartsFromSnapshots,
    RestartedPrimaries,
    Migrations,
    ElectionsBegun,
    Elections,
    ElectionsWithRivals,
    PlannedPromotions,
    ForcedPromotions,
    Takeovers,
    VotesGiven,
    VoterChanges,
    FastSuspicions,
    SlowSuspicions,
    StalePackets,
    EpochCollisions,
    HalfDoneHandshakes,
    FullResyncs,
    PartialResyncs,
    ComparedReplicas,
    SearchesAnswered,
    SeriesQueriesAnswered,
    KeyGroupsCompared,
    DestinationsCompared,
    Verdicts,
    WritesAcknowledged,
    ReadsAnswered,
    UnknownOutcomes,
    CallsBesideSickShards,
    ComparedRenames,
    ComparedPauses,
    ComparedDisconnects,
    ComparedRevocations,
    ComparedSkew,
    ComparedTightMemory,
    ComparedKeyMoves,

    /// <summary>From here on, only durable clusters count.</summary>
    DurableClusters,
    Terms,
    TermsOfTheSameNode,
    TermsBeforeThePromise,
    TermsWithOpenMoves,
    InSyncAdditions,
    InSyncRemovals,
    RecordsWithOneCopy,
    ShardVoterChanges,
    ResumedLives,
    LostLives,
    DamagedCopiesReplaced,
    AcceptedLosses,
    RecoveriesWithoutNodes,
    ShardTakeovers,
    SlotsGiven,
    SlotsReceived,
    MovesUndone,
    SwitchedOn,
    SwitchedOff,
    AvailableInFaults,
    NotifiedWrites,
    ListedWrites,
    LostUnseenWrites,
    AuditsOfChanges,
    NewEras,
    WaitsOfBatches,
    TermsWithMajority,
    SwitchedToMajority,
    SwitchedToAll,
    CommitsAtTheFloor,
    RecordsBelowTheFloor,

    /// <summary>From here on, a run need not reach them: gaps are rare, and the others need a standby.</summary>
    Gaps,
    CopyRequests,
    KilledTools,
    Switches,
    Disasters,
    ExactCuts,
    StandbysAtGaps,
}

/// <summary>The counts of one world.</summary>
public sealed class Counters
{
    private static readonly int Size = System.Enum.GetValues<Counter>().Length;
    private readonly long[] _counts = new long[Size];

    /// <summary>One count.</summary>
    public long this[Counter counter] => _counts[(int)counter];

    /// <summary>Counts one.</summary>
    public void Count(Counter counter) => _counts[(int)counter]++;

    /// <summary>Counts many.</summary>
    public void Count(Counter counter, long times) => _counts[(int)counter] += times;
}

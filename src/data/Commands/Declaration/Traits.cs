using System;

namespace Hexad.Commands;

/// <summary>
/// What a few commands do that other modules have to know. Clients do not see these. The subcommands of a container have its traits.
/// </summary>
[Flags]
public enum Traits : ulong
{
    None = 0,

    /// <summary>Changes the database of its session (SELECT).</summary>
    SelectsDatabase = 1 << 0,

    /// <summary>Deletes all keys of the selected database (FLUSHDB).</summary>
    EmptiesDatabase = 1 << 1,

    /// <summary>Deletes all keys of all databases (FLUSHALL).</summary>
    EmptiesAllDatabases = 1 << 2,

    /// <summary>Deletes all keys of some slots.</summary>
    EmptiesSlots = 1 << 3,

    /// <summary>Sends its keys to another server (MIGRATE).</summary>
    MigratesKeys = 1 << 4,

    /// <summary>Writes a key of another database (MOVE).</summary>
    WritesOtherDatabase = 1 << 5,

    /// <summary>Writes a key of another database if it has the option DB (COPY).</summary>
    MayWriteOtherDatabase = 1 << 6,

    /// <summary>Its first argument is the name of a function.</summary>
    NamesFunction = 1 << 7,

    /// <summary>Its first argument is the SHA-1 of a script.</summary>
    NamesScript = 1 << 8,

    /// <summary>A protected command that needs <c>enable-debug-command</c>; the others need <c>enable-module-command</c>.</summary>
    Debugs = 1 << 9,

    /// <summary>What CLIENT CACHING has chosen holds for the command after this one.</summary>
    KeepsCachingChoice = 1 << 10,

    /// <summary>Overwrites its key, and reads it only with GET or a condition (SET).</summary>
    ReadsByOption = 1 << 11,

    /// <summary>Deletes its key, and reads it only with a condition (DELEX).</summary>
    DeletesByCondition = 1 << 12,

    /// <summary>Marks the stages in the stream of a slot migration.</summary>
    ControlsMigration = 1 << 13,

    /// <summary>Moves or removes hash slots, or looks at the keys of one: a single shard refuses it.</summary>
    NeedsSlots = 1 << 14,

    /// <summary>Exchanges the two databases that it names (SWAPDB).</summary>
    SwapsDatabases = 1 << 15,

    /// <summary>Declares only writes to its key, but its reply shows what the key holds. A user needs the permission to read it.</summary>
    RevealsValue = 1 << 16,

    /// <summary>The same, only with the option INCR (ZADD).</summary>
    RevealsByIncrement = 1 << 17,

    /// <summary>Its first argument is a channel for which a user needs a permission.</summary>
    NamesChannel = 1 << 18,

    /// <summary>All its arguments are such channels.</summary>
    NamesChannels = 1 << 19,

    /// <summary>All its arguments are patterns of such channels.</summary>
    NamesPatterns = 1 << 20,

    /// <summary>Its third argument is a payload of DUMP, which an older server may be unable to read.</summary>
    TakesPayload = 1 << 21,

    /// <summary>Has the options IDMP and IDMPAUTO, which an older server lacks (XADD).</summary>
    MayNameProducer = 1 << 22,

    /// <summary>Begins or ends a pause of clients, which does not concern its own transaction (CLIENT PAUSE).</summary>
    SwitchesPause = 1 << 23,

    /// <summary>Without an argument, its reply is PONG (PING).</summary>
    RepliesPong = 1 << 24,

    /// <summary>A write with a short reply and bounded growth, although it reads its key or is of a module (INCR, JSON.SET).</summary>
    RepliesBriefly = 1 << 26,

    /// <summary>Its second argument may be $ or +, which mean the newest sample at the time of the call (TS.READ).</summary>
    NamesNewestSample = 1 << 27,

    /// <summary>A short call can allocate much, by the offset that it names (SETRANGE).</summary>
    GrowsByOffset = 1 << 28,

    /// <summary>With STORE, its next argument is the record of a transaction, whose first byte is its kind.</summary>
    StoresRecord = 1 << 29,

    /// <summary>Asks the other shards itself.</summary>
    Coordinates = 1 << 30,

    /// <summary>Concerns one shard only: <c>primary-port</c> of a sharded cluster refuses it (SYNC).</summary>
    NeedsOrdinaryPort = 1L << 32,

    /// <summary>Ends the watches of its client, also outside of a transaction (UNWATCH, RESET).</summary>
    EndsWatches = 1L << 33,

    /// <summary>Takes the first element of a list, which <c>redelivery-window</c> may put back (BLPOP).</summary>
    TakesFirstJob = 1L << 34,

    /// <summary>The same for the last one (BRPOP).</summary>
    TakesLastJob = 1L << 35,

    /// <summary>Uses no data, although Redis declares it as a read (LOLWUT).</summary>
    UsesNoData = 1L << 36,

    /// <summary>With <see cref="Coordinates"/>: where it may not wait, it works with what its node has (FT._LIST).</summary>
    NeedsNoWait = 1L << 38,

    /// <summary>Creates an index, which also covers the keys that exist (FT.CREATE).</summary>
    CreatesIndex = 1L << 39,

    /// <summary>Switches the tracking of keys on or off.</summary>
    SwitchesTracking = 1L << 40,

    /// <summary>Lists the keys of a database (KEYS).</summary>
    ListsKeys = 1L << 41,

    /// <summary>Counts them (DBSIZE).</summary>
    CountsKeys = 1L << 42,

    /// <summary>Returns one of them (RANDOMKEY).</summary>
    DrawsKey = 1L << 43,

    /// <summary>Iterates over them (SCAN).</summary>
    ScansKeys = 1L << 44,

    /// <summary>Changes the functions, which every shard has.</summary>
    ChangesLibraries = 1L << 45,

    /// <summary>Returns the functions.</summary>
    ReadsLibraries = 1L << 46,

    /// <summary>Changes the cached scripts.</summary>
    ChangesScriptCache = 1L << 47,

    /// <summary>Ends a running script.</summary>
    KillsScript = 1L << 48,

    /// <summary>Sets options (CONFIG SET).</summary>
    SetsOptions = 1L << 49,

    /// <summary>Changes what each node has for itself, such as its users.</summary>
    ChangesNode = 1L << 50,

    /// <summary>Writes the data to a file.</summary>
    SavesData = 1L << 51,

    /// <summary>Returns when that was done (LASTSAVE).</summary>
    ReportsSave = 1L << 52,

    /// <summary>Returns the figures of the server (INFO).</summary>
    ReportsFigures = 1L << 53,

    /// <summary>Returns the role of the server (ROLE).</summary>
    ReportsRole = 1L << 54,

    /// <summary>Shows or controls the clients, the subscribers or the logs of a node: <c>primary-port</c> runs it on all nodes.</summary>
    CoversNodes = 1L << 55,

    /// <summary>Makes its client a monitor.</summary>
    StartsMonitor = 1L << 56,

    /// <summary>A command of the cluster that acts on all shards from any node, so <c>primary-port</c> has it.</summary>
    ActsOnCluster = 1L << 57,

    /// <summary>Gives a log its structure, as MULTI does. Every server logs it under its original name.</summary>
    ControlsLog = 1L << 58,

    /// <summary>Returns when or how often a key has been used.</summary>
    ShowsAccesses = 1L << 59,

    /// <summary>Replicas or the tool need it to bring a shard back, so it runs before the shared users are confirmed.</summary>
    ServesRecovery = 1L << 60,

    /// <summary>Returns the time of the server (TIME).</summary>
    ReportsTime = 1L << 62,
}

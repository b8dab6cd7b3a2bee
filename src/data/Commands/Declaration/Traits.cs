using System;

namespace Hexad.Commands;

/// <summary>
/// What a few commands do that other modules have to know. Clients do not see these. The subcommands of a container have its traits.
/// </summary>
[Flags]
public enum Traits : uint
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
}

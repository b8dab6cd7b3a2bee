// The flags and groups of commands. The order of the bits is the order in which COMMAND INFO lists them.
using System;

namespace Hexad.Commands;

/// <summary>The properties of a command.</summary>
[Flags]
public enum Flags : uint
{
    None = 0,
    /// <summary>May change data.</summary>
    Write = 1 << 0,
    /// <summary>Reads data and never changes it.</summary>
    ReadOnly = 1 << 1,
    /// <summary>Refused when memory is above its limit.</summary>
    DenyOom = 1 << 2,
    Module = 1 << 3,
    Admin = 1 << 4,
    PubSub = 1 << 5,
    NoScript = 1 << 6,
    Blocking = 1 << 7,
    /// <summary>Allowed while data is being loaded.</summary>
    Loading = 1 << 8,
    /// <summary>Allowed on a replica with stale data.</summary>
    Stale = 1 << 9,
    SkipMonitor = 1 << 10,
    SkipSlowlog = 1 << 11,
    /// <summary>Behaves as if ASKING had preceded it.</summary>
    Asking = 1 << 12,
    /// <summary>Takes constant or logarithmic time.</summary>
    Fast = 1 << 13,
    /// <summary>Allowed before authentication.</summary>
    NoAuth = 1 << 14,
    NoMandatoryKeys = 1 << 15,
    NoAsyncLoading = 1 << 16,
    NoMulti = 1 << 17,
    /// <summary>First key, last key and step do not describe all of its keys. Computed by the generator.</summary>
    MovableKeys = 1 << 18,
    /// <summary>Allowed while a script exceeds its time limit.</summary>
    AllowBusy = 1 << 19,
    /// <summary>Not shown to clients: may propagate something although it is not a write (EVAL, PUBLISH).</summary>
    MayReplicate = 1 << 20,
    /// <summary>Not shown to clients: needs enable-debug-command or enable-module-command.</summary>
    Protected = 1 << 21,
    /// <summary>Not shown to clients: may access keys that its specifications do not name.</summary>
    TouchesArbitraryKeys = 1 << 22,
    /// <summary>
    /// Not shown to clients: as short as a fast command. It does not have that flag because Redis may free a large value in it; here that
    /// is done in slices.
    /// </summary>
    Short = 1 << 23,
    /// <summary>Not shown to clients: runs a script, whose own flags decide what the call needs.</summary>
    RunsScript = 1 << 24,
    /// <summary>
    /// Not shown to clients: allowed for a RESP2 client that has subscribed to channels, where messages look like replies.
    /// </summary>
    AllowSubscribed = 1 << 25,
    /// <summary>Not shown to clients: refused like a write when snapshots cannot be saved, so that a health check sees it (PING).</summary>
    HealthCheck = 1 << 26,
    /// <summary>Not shown to clients: counts as a use of its keys also after CLIENT NO-TOUCH (TOUCH).</summary>
    AlwaysTouches = 1 << 27,
    /// <summary>Not shown to clients: shows keys or functions, although Redis does not call it a read (FUNCTION LIST).</summary>
    ShowsData = 1 << 28,
}

/// <summary>The one definition of the commands on data: their replies wait for a durable shard, and a lost one refuses them.</summary>
public static class DataFlags
{
    /// <summary>A command with one of these flags shows data, and changes none.</summary>
    public const Flags Shows = Flags.ReadOnly | Flags.ShowsData;

    /// <summary>A command with one of these flags shows or changes data. The calls of a script count one by one.</summary>
    public const Flags Uses = Shows | Flags.Write;
}

/// <summary>The group of a command in COMMAND DOCS.</summary>
public enum Group : byte
{
    Generic, String, List, Set, SortedSet, Hash, PubSub, Transactions, Connection, Server, Scripting, HyperLogLog,
    Cluster, Sentinel, Geo, Stream, Bitmap, Module, Array,
}

/// <summary>The ACL categories, in the order in which ACL CAT and COMMAND INFO list them.</summary>
[Flags]
public enum Acl : uint
{
    None = 0,
    Keyspace = 1 << 0,
    Read = 1 << 1,
    Write = 1 << 2,
    Set = 1 << 3,
    SortedSet = 1 << 4,
    List = 1 << 5,
    Hash = 1 << 6,
    String = 1 << 7,
    Bitmap = 1 << 8,
    HyperLogLog = 1 << 9,
    Geo = 1 << 10,
    Stream = 1 << 11,
    PubSub = 1 << 12,
    Admin = 1 << 13,
    Fast = 1 << 14,
    Slow = 1 << 15,
    Blocking = 1 << 16,
    Dangerous = 1 << 17,
    Connection = 1 << 18,
    Transaction = 1 << 19,
    Scripting = 1 << 20,
    Array = 1 << 21,
    Json = 1 << 22,
    Bloom = 1 << 23,
    Cuckoo = 1 << 24,
    Cms = 1 << 25,
    TopK = 1 << 26,
    TDigest = 1 << 27,
    TimeSeries = 1 << 28,
    Search = 1 << 29,
}

/// <summary>What a command does with the keys of a specification. The order of the bits is that of COMMAND INFO.</summary>
[Flags]
public enum KeyFlags : ushort
{
    None = 0,
    /// <summary>RO: does not change the value.</summary>
    ReadOnly = 1 << 0,
    /// <summary>RW: changes the value or its metadata.</summary>
    ReadWrite = 1 << 1,
    /// <summary>OW: overwrites the value, whatever it was.</summary>
    Overwrite = 1 << 2,
    /// <summary>RM: deletes the key.</summary>
    Remove = 1 << 3,
    /// <summary>Returns or uses information from the value.</summary>
    Access = 1 << 4,
    Update = 1 << 5,
    Insert = 1 << 6,
    Delete = 1 << 7,
    /// <summary>Not a key, but routed like one (shard channels).</summary>
    NotKey = 1 << 8,
    /// <summary>There may be more keys than this specification finds.</summary>
    Incomplete = 1 << 9,
    /// <summary>The flags depend on the arguments of the call.</summary>
    VariableFlags = 1 << 10,
}

/// <summary>Flags of COMMAND DOCS.</summary>
[Flags]
public enum DocFlags : byte
{
    None = 0,
    Deprecated = 1 << 0,
    /// <summary>For internal use between servers.</summary>
    SysCmd = 1 << 1,
}

/// <summary>The names of these flags and groups in replies to COMMAND, in the order of their values.</summary>
public static class FlagNames
{
    /// <summary>The names of <see cref="Flags"/>, without those that clients do not see.</summary>
    public static readonly string[] OfCommands =
    [
        "write", "readonly", "denyoom", "module", "admin", "pubsub", "noscript", "blocking", "loading", "stale", "skip_monitor",
        "skip_slowlog", "asking", "fast", "no_auth", "no_mandatory_keys", "no_async_loading", "no_multi", "movablekeys", "allow_busy",
    ];

    /// <summary>The names of <see cref="KeyFlags"/>.</summary>
    public static readonly string[] OfKeys =
        ["RO", "RW", "OW", "RM", "access", "update", "insert", "delete", "not_key", "incomplete", "variable_flags"];

    /// <summary>The names of <see cref="DocFlags"/>.</summary>
    public static readonly string[] OfDocs = ["deprecated", "syscmd"];

    /// <summary>The names of the groups.</summary>
    public static readonly string[] Groups =
    [
        "generic", "string", "list", "set", "sorted-set", "hash", "pubsub", "transactions", "connection", "server", "scripting",
        "hyperloglog", "cluster", "sentinel", "geo", "stream", "bitmap", "module", "array",
    ];

    /// <summary>The names of the ACL categories.</summary>
    public static readonly string[] Categories =
    [
        "keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo", "stream", "pubsub",
        "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting", "array", "json", "bloom", "cuckoo",
        "cms", "topk", "tdigest", "timeseries", "search",
    ];
}

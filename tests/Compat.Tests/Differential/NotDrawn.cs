namespace Hexad.Compat.Tests.Differential;

/// <summary>The commands, and the options of other commands, that random calls cannot compare.</summary>
internal static class NotDrawn
{
    public static (string Reason, string Commands)[] Reasons { get; } =
    [
        ("Describes the program, or measures its process",
            "INFO, LOLWUT, COMMAND COUNT, LATENCY DOCTOR, MEMORY DOCTOR, MEMORY MALLOC-STATS, MEMORY STATS, SLOWLOG LEN, "
            + "COMMANDLOG GET SLOW, COMMANDLOG LEN SLOW, HOTKEYS GET, HOTKEYS RESET, HOTKEYS START, HOTKEYS STOP, CLUSTER INFO"),
        ("Contains the address of the server, or its own format", "CLUSTER SHARDS, CLUSTER SLOTS, CLUSTERSCAN, FUNCTION DUMP"),
        ("Goes on in the background, or takes seconds", "BGREWRITEAOF, BGSAVE SCHEDULE, CLUSTER SAVECONFIG, PFSELFTEST"),
        ("Ends the connection, or changes its protocol", "QUIT, MONITOR, PSYNC, SYNC, REPLCONF, SCRIPT DEBUG"),
        ("Needs another server",
            "MIGRATE, CLUSTER MEET, CLUSTER MIGRATESLOTS, CLUSTER MIGRATION, CLUSTER SYNCSLOTS, CLUSTER GETSLOTMIGRATIONS, "
            + "CLUSTER CANCELSLOTMIGRATIONS, TRIMSLOTS, RESTORE-PART"),
        ("Changes the cluster for the episodes that follow",
            "CLUSTER BUMPEPOCH, CLUSTER FLUSHSLOT, CLUSTER FLUSHSLOTS, CLUSTER RESET HARD, CLUSTER RESET SOFT"),
        ("Needs Valkey in cluster mode", "CLUSTER REPLICATE NO, CLUSTER REPLICATE ONE, CLUSTER SETSLOT TIMEOUT"),
        ("Ends the server", "SHUTDOWN SAFE, SHUTDOWN FAILOVER"),
        ("The servers at hand lack the module; JsonCommandTests has its recorded replies",
            "JSON.ARRAPPEND, JSON.ARRINDEX, JSON.ARRINSERT, JSON.ARRLEN, JSON.ARRPOP, JSON.ARRTRIM, JSON.CLEAR, JSON.DEBUG, JSON.DEL, "
            + "JSON.FORGET, JSON.GET, JSON.MERGE, JSON.MGET, JSON.MSET, JSON.NUMINCRBY, JSON.NUMMULTBY, JSON.NUMPOWBY, JSON.OBJKEYS, "
            + "JSON.OBJLEN, JSON.RESP, JSON.SET, JSON.STRAPPEND, JSON.STRLEN, JSON.TOGGLE, JSON.TYPE, JSON.DEBUG HELP, "
            + "JSON.DEBUG MEMORY"),
        ("Hexad loads no modules", "MODULE, MODULE HELP, MODULE LIST, MODULE LOAD, MODULE LOADEX, MODULE UNLOAD"),
        ("The servers at hand lack the module; SketchTests has its recorded replies",
            "BF.ADD, BF.CARD, BF.DEBUG, BF.EXISTS, BF.INFO, BF.INSERT, BF.LOADCHUNK, BF.MADD, BF.MEXISTS, BF.RESERVE, BF.SCANDUMP, "
            + "CMS.INCRBY, CMS.INFO, CMS.INITBYDIM, CMS.INITBYPROB, CMS.MERGE, CMS.QUERY, CF.ADD, CF.ADDNX, CF.COMPACT, CF.COUNT, "
            + "CF.DEBUG, CF.DEL, CF.EXISTS, CF.INFO, CF.INSERT, CF.INSERTNX, CF.LOADCHUNK, CF.MEXISTS, CF.RESERVE, CF.SCANDUMP, "
            + "TDIGEST.ADD, TDIGEST.BYRANK, TDIGEST.BYREVRANK, TDIGEST.CDF, TDIGEST.CREATE, TDIGEST.INFO, TDIGEST.MAX, TDIGEST.MERGE, "
            + "TDIGEST.MIN, TDIGEST.QUANTILE, TDIGEST.RANK, TDIGEST.RESET, TDIGEST.REVRANK, TDIGEST.TRIMMED_MEAN, TOPK.ADD, TOPK.COUNT, "
            + "TOPK.INCRBY, TOPK.INFO, TOPK.LIST, TOPK.QUERY, TOPK.RESERVE"),
        ("Only Hexad has it", "CLIENT DURABILITY, CLUSTER DURABILITY, CLUSTER REPORT, CLUSTER SINGLE-SHARD"),
    ];
}

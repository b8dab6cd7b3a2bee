// Options: persistence.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("save", "3600 1 300 100 60 10000", Live = true, Updates = OptionUpdates.Persistence,
        Help = "When to save a snapshot automatically, as pairs of seconds and changes: with \"60 1000\", a save starts 60 seconds after "
            + "the last one if there were at least 1000 changes. An empty string disables automatic saves.")]
    public partial SaveRules Save { get; set; }

    [Option("stop-writes-on-bgsave-error", true, Live = true, Updates = OptionUpdates.Persistence,
        Help = "Whether to refuse writes after a background save has failed, until one succeeds.")]
    public partial bool StopWritesOnSaveError { get; set; }

    [Option("rdbcompression", true, Live = true,
        Help = "Whether to compress strings in RDB files.")]
    public partial bool RdbCompression { get; set; }

    [Option("rdbchecksum", true,
        Help = "Whether to write a checksum at the end of RDB files, and to verify it when they are loaded.")]
    public partial bool RdbChecksum { get; set; }

    [Option("sanitize-dump-payload", SanitizePayload.No, Live = true,
        Help = "Whether to verify the structure of values: no, yes (in RDB files and RESTORE) or clients (in RESTORE only). Hexad always "
            + "verifies it.")]
    public partial SanitizePayload SanitizeDumpPayload { get; set; }

    [Option("dbfilename", "dump.rdb", Live = true, Protected = true, Check = OptionCheck.DumpFileName,
        Help = "Name of the RDB file, in the directory dir. Nodes that share a directory need different names.")]
    public partial string DumpFileName { get; set; }

    [Option("rdb-del-sync-files", false, Live = true,
        Help = "Whether to delete RDB files that were created only for replication if persistence is disabled. Hexad always deletes them.")]
    public partial bool RdbDeleteSyncFiles { get; set; }

    [Option("rdb-save-incremental-fsync", true, Live = true,
        Help = "Whether to flush an RDB file to disk in steps while it is written, instead of once at the end.")]
    public partial bool RdbIncrementalFsync { get; set; }

    [Option("rdb-key-save-delay", 0, Live = true, Hidden = true, Min = int.MinValue)]
    public partial int RdbKeySaveDelayUs { get; set; }

    [Option("key-load-delay", 0, Live = true, Hidden = true, Min = int.MinValue)]
    public partial int KeyLoadDelayUs { get; set; }

    [Option("loading-process-events-interval-bytes", 2097152L, Live = true, Hidden = true, Min = 1024, Max = int.MaxValue,
        Unit = OptionUnit.Memory)]
    public partial long LoadingEventsIntervalBytes { get; set; }

    [Option("rdb-version", 0, Live = true, Max = 14,
        Help = "Hexad only. Minimum version of the RDB format in files on disk. 0 means the oldest version that can store the dataset, "
            + "which is also what replicas receive.")]
    public partial int RdbVersion { get; set; }

    [Option("rdb-flavour", RdbFlavour.Redis, Live = true,
        Help = "Hexad only. Which RDB format to write where Redis and Valkey differ, for example when hash fields expire: "
            + "redis or valkey.")]
    public partial RdbFlavour RdbFlavour { get; set; }

    [Option("appendonly", false, Live = true, DenyLoading = true, Updates = OptionUpdates.Persistence,
        Help = "Whether to log all writes to an append-only file (AOF).")]
    public partial bool AppendOnly { get; set; }

    [Option("appendfilename", "appendonly.aof", Check = OptionCheck.AppendFileName,
        Help = "Base name of the files that make up the append-only file.")]
    public partial string AppendFileName { get; set; }

    [Option("appenddirname", "appendonlydir", Check = OptionCheck.AppendDirName,
        Help = "Directory of the append-only file, inside the directory dir.")]
    public partial string AppendDirName { get; set; }

    [Option("appendfsync", AppendFsync.EverySecond, Live = true, Updates = OptionUpdates.Persistence,
        Help = "When writes to the append-only file are flushed to disk: always (before the reply), everysec (once per second) or no "
            + "(when the operating system decides).")]
    public partial AppendFsync AppendFsync { get; set; }

    [Option("no-appendfsync-on-rewrite", false, Live = true,
        Help = "Whether to stop flushing the append-only file to disk while a background save or a rewrite is running.")]
    public partial bool NoFsyncOnRewrite { get; set; }

    [Option("auto-aof-rewrite-percentage", 100, Live = true,
        Help = "Growth of the append-only file since its last rewrite, in percent, at which it is rewritten automatically. 0 means never.")]
    public partial int AutoRewritePercent { get; set; }

    [Option("auto-aof-rewrite-min-size", 67108864L, Live = true, Unit = OptionUnit.Memory,
        Help = "Minimum size of the append-only file for an automatic rewrite, in bytes.")]
    public partial long AutoRewriteMinBytes { get; set; }

    [Option("aof-load-truncated", true, Live = true,
        Help = "Whether to load an append-only file whose last command is incomplete. If not, the node does not start with such a file.")]
    public partial bool AppendLoadTruncated { get; set; }

    [Option("damaged-files", DamagedFiles.Exit,
        Help = "Hexad only. What a node does if its data files are damaged at its start: exit; wait without data, and still vote; or load "
            + "what can be read, although values may be wrong and writes missing. With wait, nodes.conf has a checksum too.")]
    public partial DamagedFiles DamagedFiles { get; set; }

    [Option("aof-json-source", "auto", Check = OptionCheck.JsonSource, Sample = "",
        Help = "Hexad only. The server whose rules the JSON writes of a loaded append-only file get: valkey, redis-VERSION (also for "
            + "Redis Stack), hexad, or auto for the one that the file names. Writes of Hexad 0.4.0 or later keep its rules.")]
    public partial string AppendJsonSource { get; set; }

    [Option("aof-use-rdb-preamble", true, Live = true,
        Help = "Whether a rewritten append-only file starts with a snapshot in RDB format, which loads faster.")]
    public partial bool AppendRdbPreamble { get; set; }

    [Option("aof-preallocate", false, Live = true, Updates = OptionUpdates.Persistence,
        Help = "Hexad only. Whether to keep up to 256 KB of zeros at the end of the append-only file. Appends overwrite them, which "
            + "makes a sync cheaper. A shutdown removes the zeros; Redis cannot load a file that has them.")]
    public partial bool AppendPreallocate { get; set; }

    [Option("aof-timestamp-enabled", false, Live = true,
        Help = "Whether to write timestamps to the append-only file.")]
    public partial bool AppendTimestamps { get; set; }

    [Option("aof-rewrite-incremental-fsync", true, Live = true,
        Help = "Whether to flush a new append-only file to disk in steps during a rewrite, instead of once at the end.")]
    public partial bool AppendIncrementalFsync { get; set; }

    [Option("aof-disable-auto-gc", false, Live = true, Hidden = true, Updates = OptionUpdates.Persistence)]
    public partial bool AppendKeepHistory { get; set; }
}

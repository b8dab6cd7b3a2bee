// Options: memory, eviction, and how data is laid out.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("maxmemory", 0ul, Live = true, Updates = OptionUpdates.MemoryLimit, Unit = OptionUnit.Memory,
        Help = "Memory limit for data, in bytes. When it is reached, maxmemory-policy decides what happens. 0 means no limit.")]
    public partial ulong MaxMemoryBytes { get; set; }

    [Option("maxmemory-policy", EvictionPolicy.NoEviction, Live = true,
        Help = "Which keys to evict when maxmemory is reached. volatile-lru, volatile-lfu, volatile-random and volatile-ttl choose among "
            + "the keys with an expiration time; allkeys-lru, allkeys-lfu and allkeys-random among all keys. noeviction evicts nothing "
            + "and refuses writes. volatile-lrm and allkeys-lrm evict the keys that were changed longest ago.")]
    public partial EvictionPolicy MaxMemoryPolicy { get; set; }

    [Option("maxmemory-samples", 5, Live = true, Min = 1,
        Help = "Number of keys that are compared to choose one for eviction. More samples give a better choice but use more CPU time.")]
    public partial int MaxMemorySamples { get; set; }

    [Option("maxmemory-eviction-tenacity", 10, Live = true, Max = 100,
        Help = "How long eviction may delay a command before it continues in the background, from 0 (not at all) to 100 (until enough "
            + "memory is free).")]
    public partial int EvictionTenacity { get; set; }

    [Option("lfu-log-factor", 10, Live = true,
        Help = "How slowly the LFU access counter of a key grows. With a higher value, it takes more accesses to reach the maximum.")]
    public partial int LfuLogFactor { get; set; }

    [Option("lfu-decay-time", 1, Live = true,
        Help = "Minutes after which the LFU access counter of an unused key is reduced by 1. 0 means never.")]
    public partial int LfuDecayMinutes { get; set; }

    [Option("active-expire-effort", 1, Live = true, Min = 1, Max = 10,
        Help = "How much CPU time the background deletion of expired keys may use, from 1 (least) to 10 (most).")]
    public partial int ActiveExpireEffort { get; set; }

    [Option("activerehashing", true, Live = true,
        Help = "Whether to finish the resizing of hash tables in the background.")]
    public partial bool ActiveRehashing { get; set; }

    [Option("lazyfree-lazy-eviction", false, Live = true, Pending = "lazy eviction",
        Help = "Whether to free the memory of evicted keys asynchronously, in small steps.")]
    public partial bool LazyEviction { get; set; }

    [Option("lazyfree-lazy-expire", false, Live = true,
        Help = "Whether to free the memory of expired keys asynchronously, in small steps.")]
    public partial bool LazyExpire { get; set; }

    [Option("lazyfree-lazy-server-del", false, Live = true,
        Help = "Whether commands that replace a value, such as RENAME, free the memory of the old value asynchronously, in small steps.")]
    public partial bool LazyServerDelete { get; set; }

    [Option("lazyfree-lazy-user-del", false, Live = true,
        Help = "Whether DEL frees memory asynchronously, as UNLINK does. A very large collection is freed that way in any case.")]
    public partial bool LazyUserDelete { get; set; }

    [Option("lazyfree-lazy-user-flush", false, Live = true,
        Help = "Whether FLUSHALL and FLUSHDB free memory asynchronously when neither SYNC nor ASYNC is given.")]
    public partial bool LazyUserFlush { get; set; }

    [Option("activedefrag", false, Live = true,
        Help = "Whether to defragment memory in the background. Hexad always does when unused places in memory pages exceed maxmemory.")]
    public partial bool ActiveDefrag { get; set; }

    [Option("active-defrag-ignore-bytes", 104857600L, Live = true, Min = 1, Unit = OptionUnit.Memory,
        Help = "Amount of memory lost to fragmentation, in bytes, below which active defragmentation does not run.")]
    public partial long DefragIgnoreBytes { get; set; }

    [Option("active-defrag-threshold-lower", 10, Live = true, Max = 1000,
        Help = "Memory fragmentation, in percent, from which active defragmentation runs.")]
    public partial int DefragThresholdLowerPercent { get; set; }

    [Option("active-defrag-threshold-upper", 100, Live = true, Max = 1000,
        Help = "Memory fragmentation, in percent, from which active defragmentation uses all the CPU time of active-defrag-cycle-max.")]
    public partial int DefragThresholdUpperPercent { get; set; }

    [Option("active-defrag-cycle-min", 1, Live = true, Min = 1, Max = 99,
        Help = "Minimum share of CPU time that active defragmentation uses while it runs, in percent.")]
    public partial int DefragCycleMinPercent { get; set; }

    [Option("active-defrag-cycle-max", 25, Live = true, Min = 1, Max = 99,
        Help = "Maximum share of CPU time that active defragmentation uses, in percent.")]
    public partial int DefragCycleMaxPercent { get; set; }

    [Option("active-defrag-max-scan-fields", 1000L, Live = true, Min = 1, Pending = "a limit for these steps",
        Help = "Number of elements above which active defragmentation processes a collection in several steps.")]
    public partial long DefragMaxScanFields { get; set; }

    [Option("hash-max-listpack-entries", 512L, Live = true, Alias = "hash-max-ziplist-entries",
        Help = "Hashes are stored as a compact listpack only while they have at most this many fields.")]
    public partial long HashMaxListpackEntries { get; set; }

    [Option("hash-max-listpack-value", 64L, Live = true, Alias = "hash-max-ziplist-value", Unit = OptionUnit.Memory,
        Help = "Hashes are stored as a compact listpack only while every field name and value is at most this many bytes.")]
    public partial long HashMaxListpackValueBytes { get; set; }

    [Option("list-max-listpack-size", -2, Live = true, Alias = "list-max-ziplist-size", Min = int.MinValue,
        Help = "Maximum size of each node of a list. Positive values limit the number of elements; negative values limit the bytes: -1 "
            + "means 4 KB, -2 8 KB, -3 16 KB, -4 32 KB and -5 64 KB.")]
    public partial int ListMaxListpackSize { get; set; }

    [Option("list-compress-depth", 0, Live = true,
        Help = "Number of nodes at each end of a list that are not compressed; all nodes between them are. 0 disables compression.")]
    public partial int ListCompressDepth { get; set; }

    [Option("set-max-intset-entries", 512L, Live = true,
        Help = "Sets of integers are stored as a compact intset only while they have at most this many members.")]
    public partial long SetMaxIntsetEntries { get; set; }

    [Option("set-max-listpack-entries", 128L, Live = true,
        Help = "Sets whose members are not all integers are stored as a compact listpack only while they have at most this many members.")]
    public partial long SetMaxListpackEntries { get; set; }

    [Option("set-max-listpack-value", 64L, Live = true,
        Help = "Sets are stored as a compact listpack only while every member is at most this many bytes.")]
    public partial long SetMaxListpackValueBytes { get; set; }

    [Option("zset-max-listpack-entries", 128L, Live = true, Alias = "zset-max-ziplist-entries",
        Help = "Sorted sets are stored as a compact listpack only while they have at most this many members.")]
    public partial long ZsetMaxListpackEntries { get; set; }

    [Option("zset-max-listpack-value", 64L, Live = true, Alias = "zset-max-ziplist-value", Unit = OptionUnit.Memory,
        Help = "Sorted sets are stored as a compact listpack only while every member is at most this many bytes.")]
    public partial long ZsetMaxListpackValueBytes { get; set; }

    [Option("hll-sparse-max-bytes", 3000L, Live = true, Unit = OptionUnit.Memory,
        Help = "Maximum size of a HyperLogLog in the sparse representation, in bytes. A larger one is converted to the dense "
            + "representation, which uses 12 KB.")]
    public partial long HllSparseMaxBytes { get; set; }

    [Option("vset-force-single-threaded-execution", false, Live = true,
        Help = "Whether every VSIM and VADD runs in one piece. Otherwise a long one runs in slices, between which others are served.")]
    public partial bool VectorsAtOnce { get; set; }

    [Option("stream-node-max-bytes", 4096L, Live = true, Unit = OptionUnit.Memory,
        Help = "Maximum size of each node of a stream, in bytes. 0 means no limit.")]
    public partial long StreamNodeMaxBytes { get; set; }

    [Option("stream-node-max-entries", 100L, Live = true,
        Help = "Maximum number of entries in each node of a stream. 0 means no limit.")]
    public partial long StreamNodeMaxEntries { get; set; }

    [Option("stream-idmp-duration", 100, Live = true, Min = 1, Max = 86400,
        Help = "Seconds for which a new stream remembers the idempotent IDs of XADD IDMP and IDMPAUTO. XCFGSET changes it for one stream.")]
    public partial int StreamIdempotenceSeconds { get; set; }

    [Option("stream-idmp-maxsize", 100, Live = true, Min = 1, Max = 10000,
        Help = "Number of idempotent IDs that a new stream remembers for each producer. XCFGSET changes it for one stream.")]
    public partial int StreamIdempotenceIds { get; set; }
}

// Options: what a time series gets if the command that creates it does not say.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

/// <summary>What happens to a second sample with the same timestamp.</summary>
public enum SeriesDuplicates : byte
{
    Block, Last, First, Min, Max, Sum,
}

public enum SeriesEncoding : byte
{
    Compressed, Uncompressed,
}

public sealed partial class NodeOptions
{
    public const int MinSeriesChunkBytes = 48, MaxSeriesChunkBytes = 1024 * 1024;

    [Option("ts-retention-policy", 0, Live = true,
        Help = "Milliseconds before its newest sample for which a time series keeps samples, if it is created without RETENTION. "
            + "0 keeps all.")]
    public partial long SeriesRetentionMs { get; set; }

    [Option("ts-duplicate-policy", SeriesDuplicates.Block, Live = true,
        Help = "What a time series does with a second sample for a timestamp, if it is created without DUPLICATE_POLICY.")]
    public partial SeriesDuplicates SeriesDuplicates { get; set; }

    [Option("ts-ignore-max-time-diff", 0, Live = true,
        Help = "Milliseconds after its newest sample within which a time series with the policy LAST ignores a similar one, if it is "
            + "created without IGNORE.")]
    public partial long SeriesIgnoredMs { get; set; }

    [Option("ts-ignore-max-val-diff", "0", Live = true,
        Help = "Difference to the newest value up to which a sample is similar, for ts-ignore-max-time-diff.")]
    public partial Tolerance SeriesIgnoredChange { get; set; }

    [Option("ts-compaction-policy", "", Live = true,
        Help = "Compaction rules for time series that TS.ADD, TS.INCRBY or TS.DECRBY create, such as avg:1M:30d;max:1h:0. Each has an "
            + "aggregator, a bucket duration, a retention and optionally an alignment, in m (milliseconds), s, M, h or d.")]
    public partial CompactionPolicy SeriesCompaction { get; set; }

    [Option("ts-encoding", SeriesEncoding.Compressed, Live = true,
        Help = "Encoding of the time series that ts-compaction-policy creates.")]
    public partial SeriesEncoding SeriesEncoding { get; set; }

    [Option("ts-chunk-size-bytes", 4096, Live = true, Min = MinSeriesChunkBytes, Max = MaxSeriesChunkBytes,
        Help = "CHUNK_SIZE of a time series that is created without one, rounded down to a multiple of 8. It only takes effect in a "
            + "Redis that gets the series.")]
    public partial int SeriesChunkBytes { get; set; }

    [Option("ts-num-threads", 3, Min = 1, Max = 16, Pending = "threads for queries of time series",
        Help = "Number of threads with which Redis queries the time series of other shards.")]
    public partial int SeriesThreads { get; set; }
}

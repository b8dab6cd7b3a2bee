namespace Hexad.Options;

// FT.AGGREGATE, FT.HYBRID and their cursors.
public sealed partial class NodeOptions
{
    [Option("search-aggregate-memory", 1ul << 30, Live = true, Unit = OptionUnit.Memory,
        Help = "Hexad only. Bytes that all aggregations and cursors of a node may hold together, beside maxmemory. One that needs more "
            + "fails.")]
    public partial ulong SearchAggregateMemoryBytes { get; set; }

    [Option("search-cursor-max-idle", 300_000, Live = true, Min = 1,
        Help = "Milliseconds after which a cursor that is not read is deleted. MAXIDLE can only shorten this.")]
    public partial int SearchCursorMaxIdleMs { get; set; }

    [Option("search-index-cursor-limit", 128, Live = true, Help = "Number of cursors that a node keeps open for each index.")]
    public partial int SearchIndexCursorLimit { get; set; }
}

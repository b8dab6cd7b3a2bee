// Options: the Bloom and cuckoo filters that commands create without being given a shape.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    public const int MaxFilterCapacity = 1 << 30, MaxFilterExpansion = 1 << 15;

    [Option("bf-error-rate", "0.01", Live = true,
        Help = "Share of false positives of a Bloom filter that is created without one, above 0 and at most 0.25.")]
    public partial ErrorRate BloomErrorRate { get; set; }

    [Option("bf-initial-size", 100, Live = true, Min = 1, Max = MaxFilterCapacity,
        Help = "Capacity in items of a Bloom filter that is created without one.")]
    public partial int BloomCapacity { get; set; }

    [Option("bf-expansion-factor", 2, Live = true, Max = MaxFilterExpansion,
        Help = "Capacity of the layer that is added to a full Bloom filter, as a multiple of the last one. 0 means that a full filter "
            + "refuses items. Applies to filters that are created without EXPANSION.")]
    public partial int BloomExpansion { get; set; }

    [Option("cf-initial-size", 1024, Live = true, Min = 4, Max = MaxFilterCapacity,
        Help = "Capacity in items of a cuckoo filter that is created without one. It must be at least twice cf-bucket-size.")]
    public partial int CuckooCapacity { get; set; }

    [Option("cf-bucket-size", 2, Live = true, Min = 1, Max = 255,
        Help = "Items per bucket of a cuckoo filter that is created without BUCKETSIZE. Larger buckets fill better and give more false "
            + "positives.")]
    public partial int CuckooBucketSize { get; set; }

    [Option("cf-max-iterations", 20, Live = true, Min = 1, Max = 65535,
        Help = "Number of items that a cuckoo filter moves to make room for a new one, before it counts as full. Applies to filters that "
            + "are created without MAXITERATIONS.")]
    public partial int CuckooMaxMoves { get; set; }

    [Option("cf-expansion-factor", 1, Live = true, Max = MaxFilterExpansion,
        Help = "Size of the table that is added to a full cuckoo filter, as a multiple of the last one, rounded up to a power of two. "
            + "0 means that a full filter refuses items. Applies to filters that are created without EXPANSION.")]
    public partial int CuckooExpansion { get; set; }

    [Option("cf-max-expansions", 32, Live = true, Min = 1, Max = 65536,
        Help = "Number of tables at which a cuckoo filter refuses further items.")]
    public partial int CuckooMaxTables { get; set; }
}

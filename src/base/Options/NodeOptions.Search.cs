namespace Hexad.Options;

/// <summary>What a query returns when its time is over.</summary>
public enum SearchTimeoutPolicy : byte
{
    Auto, Return, Fail,
}

/// <summary>The scorers, with the numbers that the engine has for them.</summary>
public enum SearchScorer : byte
{
    [OptionKeyword("BM25STD")] Bm25Std,
    [OptionKeyword("BM25STD.NORM")] Bm25StdNorm,
    [OptionKeyword("BM25STD.TANH")] Bm25StdTanh,
    [OptionKeyword("BM25")] Bm25,
    [OptionKeyword("TFIDF")] TfIdf,
    [OptionKeyword("TFIDF.DOCNORM")] TfIdfDocNorm,
    [OptionKeyword("DISMAX")] DisMax,
    [OptionKeyword("DOCSCORE")] DocScore,
    [OptionKeyword("HAMMING")] Hamming,
    [OptionKeyword("BM25STD.FORMS")] Bm25StdForms,
}

// Search.
public sealed partial class NodeOptions
{
    [Option("search-timeout", 10_000, Live = true,
        Help = "Milliseconds that a query without TIMEOUT may take, with its wait for an index that is being built. 0 means no limit.")]
    public partial int SearchTimeoutMs { get; set; }

    [Option("search-on-timeout", SearchTimeoutPolicy.Auto, Live = true,
        Help = "What a query returns when its time is over: fail (an error), return (what it has found, with a warning), or auto (return "
            + "for a query with its own TIMEOUT, and fail for others).")]
    public partial SearchTimeoutPolicy SearchOnTimeout { get; set; }

    [Option("search-partial-results", false, Live = true,
        Help = "Hexad only. Whether a query leaves out shards that do not answer, with a warning, instead of failing. It needs "
            + "cluster-require-full-coverage no.")]
    public partial bool SearchPartialResults { get; set; }

    [Option("search-default-dialect", 1, Live = true, Min = 1, Max = 4, Help = "The dialect of a query without DIALECT.")]
    public partial int SearchDefaultDialect { get; set; }

    [Option("search-default-scorer", SearchScorer.Bm25Std, Live = true, Help = "The scorer of a query without SCORER.")]
    public partial SearchScorer SearchDefaultScorer { get; set; }

    [Option("search-min-prefix", 2, Live = true, Min = 1, Help = "Number of characters that a prefix in a query must have.")]
    public partial int SearchMinPrefix { get; set; }

    [Option("search-min-stem-len", 4, Live = true, Min = 2,
        Help = "Length of the shortest word that is stemmed, in indexes that are created or loaded from now on. All nodes must agree.")]
    public partial int SearchMinStemLength { get; set; }

    [Option("search-max-prefix-expansions", 100_000, Live = true, Min = 1,
        Help = "Number of terms to which the prefixes and other patterns of a query may expand on a shard. More are an error.")]
    public partial int SearchMaxExpansions { get; set; }

    [Option("search-max-search-results", 1_000_000, Live = true, Help = "The highest offset and count in the LIMIT of FT.SEARCH.")]
    public partial int SearchMaxResults { get; set; }

    [Option("search-aggregate-memory", 1ul << 30, Live = true, Unit = OptionUnit.Memory,
        Help = "Hexad only. Bytes that all aggregations and cursors of a node may hold together, and at most a quarter of maxmemory. "
            + "One that needs more fails.")]
    public partial ulong SearchAggregateMemoryBytes { get; set; }

    [Option("search-cursor-max-idle", 300_000, Live = true, Min = 1,
        Help = "Milliseconds after which a cursor that is not read is deleted. MAXIDLE can only shorten this.")]
    public partial int SearchCursorMaxIdleMs { get; set; }

    [Option("search-index-cursor-limit", 128, Live = true, Help = "Number of cursors that a node keeps open for each index.")]
    public partial int SearchIndexCursorLimit { get; set; }

    [Option("search-save-indexes", true, Live = true, Sample = "",
        Help = "Hexad only. Whether snapshots contain the indexes of search, so that a start or a full copy need not build them again. "
            + "They always contain the definitions.")]
    public partial bool SearchSaveIndexes { get; set; }
}

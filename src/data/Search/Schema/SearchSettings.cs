using Hexad.Core;

namespace Hexad.Search;

/// <summary>The options of a node that the engine reads, and the buffers that its indexes and queries share.</summary>
public sealed class SearchSettings
{
    private Window? _spareWindow;

    public int DefaultDialect { get; set; } = 1;

    public int MinPrefix { get; set; } = 2;

    public int MinStemLength { get; set; } = 4;

    /// <summary>The number of terms to which the patterns of one query may expand together.</summary>
    public int MaxExpansions { get; set; } = 100_000;

    public int MaxResults { get; set; } = 1_000_000;

    public Scorer DefaultScorer { get; set; }

    /// <summary>The matches of terms that one step of a query may keep. It is no option: only tests lower it.</summary>
    internal int MaxHits { get; set; } = 1 << 24;

    internal Analyzer Analyzer => field ??= new();

    internal GrowableBuffer Scratch => field ??= new();

    internal Window TakeWindow()
    {
        Window window = _spareWindow ?? new();
        _spareWindow = null;
        return window;
    }

    internal void Return(Window window)
    {
        if (window.IsWorthKeeping) _spareWindow = window;
    }
}

/// <summary>The fixed limits, which docs/reference/limits.md states.</summary>
public static class SearchLimits
{
    public const int Fields = 1024;
    public const int TextFields = 128;
    public const int ListItems = 1024;
    public const int QueryBytes = 1 << 20;
    public const int QueryNodes = 16_384;
    public const int QueryDepth = 128;
    public const int PatternBytes = 256;
    public const int VectorAndShapeClauses = 64;

    /// <summary>The text, tags and numbers of one document; also the text that is highlighted for one result.</summary>
    public const int DocumentBytes = 16 << 20;

    /// <summary>How often the words of one document may stand for synonym groups.</summary>
    public const int DocumentSynonyms = 16 << 20;

    /// <summary>The content of the results of one shard.</summary>
    public const int ResultBytes = 512 << 20;
}

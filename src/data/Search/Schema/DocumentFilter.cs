using System;

namespace Hexad.Search;

/// <summary>Refuses FILTER, which needs the expressions of FT.AGGREGATE.</summary>
internal sealed class DocumentFilter
{
    public static string? Parse(IndexDefinition definition, out DocumentFilter? filter)
    {
        filter = null;
        return "Unknown argument `FILTER`";
    }

    public bool Accepts(ReadOnlySpan<byte> key, DocumentReader reader) => true;
}

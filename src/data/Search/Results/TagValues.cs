using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>FT.TAGVALS on one shard.</summary>
public static class TagValues
{
    /// <summary>Gives the sorted tags that documents in a scope have. Returns the error reply, or null.</summary>
    public static string? Of(SearchIndex index, string field, SearchScope scope, out List<byte[]> values)
    {
        values = [];
        int position = index.Definition.IndexOf(field);
        if (position < 0) return "No such field";
        if (index.Definition.Fields[position].Type != FieldType.Tag) return "Not a tag field";
        if (index.Fields[position].Index is not TagIndex { Tags: var tags }) return null;
        SliceBudget budget = SliceBudget.Unlimited;
        index.Settle(ref budget);
        if (tags.Count > index.Settings.MaxResults) return $"The field has more than {index.Settings.MaxResults} tags";
        long bytes = 0;
        for (int tag = 0; tag < tags.End; tag++)
        {
            PostingCursor cursor = tags.Open(tag);
            while (cursor.Document != PostingCursor.End && !scope.Has(index.Documents, cursor.Document)) cursor.Advance();
            if (cursor.Document == PostingCursor.End) continue;
            if ((bytes += tags.TextOf(tag).Length) > SearchLimits.ResultBytes)
                return $"The tags have more than {SearchLimits.ResultBytes} bytes";
            values.Add(tags.TextOf(tag).ToArray());
        }

        values.Sort(ByteStrings.Comparer);
        return null;
    }
}

using System.Collections.Generic;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>FT.TAGVALS on one shard: the tags that documents in a scope have. A tag that stays keeps its number, so it is found.</summary>
public sealed class TagValuesRun(SearchIndex index, string name, SearchScope scope)
{
    private readonly FieldWriter _part = new();
    private int _tag;
    private int _document;

    public string? Error { get; private set; }

    /// <summary>Returns true when the part is ready, or after an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        int position = index.Definition.IndexOf(name);
        Error = index.IsDropped ? "ERR the index was dropped during the query" : position < 0 ? "No such field"
            : index.Definition.Fields[position].Type != FieldType.Tag ? "Not a tag field" : null;
        if (Error is not null || index.Fields[position].Index is not TagIndex { Tags: var tags }) return true;
        if (!index.Settle(ref budget)) return false;
        if (tags.Count > index.Settings.MaxResults) Error = $"The field has more than {index.Settings.MaxResults} tags";
        while (_tag < tags.End && Error is null)
        {
            PostingCursor cursor = tags.Open(_tag, _document);
            for (; cursor.Document != PostingCursor.End && !scope.Has(index.Documents, cursor.Document); cursor.Advance())
            {
                _document = cursor.Document + 1;
                if (!budget.Spend()) return false;
            }

            if (cursor.Document != PostingCursor.End) _part.Bytes(tags.TextOf(_tag));
            if (_part.Length > SearchLimits.ResultBytes) Error = $"The tags have more than {SearchLimits.ResultBytes} bytes";
            _document = 0;
            if (!budget.Spend(1 + tags.TextOf(_tag++).Length / 1024)) return Error is not null;
        }

        return true;
    }

    public byte[] ToBytes() => _part.Take();
}

/// <summary>The sorted union of what the <see cref="TagValuesRun"/> of each shard has made.</summary>
public sealed class TagValues
{
    private readonly Queue<byte[]> _parts = [];
    private int _at;

    public SortedSet<byte[]> Values { get; } = new(ByteStrings.Comparer);

    public bool IsMalformed { get; private set; }

    public void Add(byte[] part) => _parts.Enqueue(part);

    /// <summary>Returns true when all parts have been read.</summary>
    public bool Step(ref SliceBudget budget)
    {
        for (; _parts.TryPeek(out byte[]? part); _parts.Dequeue(), _at = 0)
        {
            var from = new FieldReader(part, _at);
            while (from.HasMore)
            {
                Values.Add(from.Bytes().ToArray());
                _at = from.Position;
                if (!budget.Spend()) return false;
            }

            IsMalformed |= !from.IsComplete;
        }

        return true;
    }
}

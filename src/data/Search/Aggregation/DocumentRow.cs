using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Keyspace;

namespace Hexad.Search.Aggregation;

/// <summary>The row of a match. Numbers and SORTABLE fields come from the index; only other columns need the key.</summary>
internal sealed class DocumentRow(Account account, Column[] columns, SearchIndex index, Matches matches) : Row(account, columns.Length)
{
    private const int AllMatchesDialect = 3, MaxKeptTextBytes = 64;

    // Keys of groups repeat, so short texts are shared instead of allocated.
    private readonly byte[]?[] _recentTexts = new byte[256][];
    private readonly string? _firstPath = Array.Find(columns, static column => column.Kind == ColumnKind.Content)?.Path;
    private int _document, _position;
    private EntryRef _fetched;
    private bool? _isOpen;

    public required QueryOptions Options { get; init; }

    /// <summary>Whether the current row has needed its key.</summary>
    public bool HasReadKey => _isOpen is not null;

    private bool IsOpen => _isOpen ??= index.Reader.Open(index.Documents, _document, _fetched);

    /// <summary>The first value at a path of the open document.</summary>
    public static Value ContentOf(DocumentReader reader, string path) => reader.Values(path) switch
    {
        { Count: 0 } => Value.Missing,
        { IsJson: false } field => Value.Of(field.Text(0).ToArray()),
        var found => found.Json(0).IsNumber ? found.Json(0).Real : Value.Of(reader.Load(path, dialect: 1)),
    };

    /// <summary>Brings the keys of the next rows into the cache, with the first field that they load.</summary>
    public void Fetch(ReadOnlySpan<int> documents, Span<EntryRef> entries) =>
        index.Reader.Fetch(index.Documents, documents, _firstPath is null ? null : index.Reader.SelectorOf(_firstPath), entries);

    /// <summary>Turns to a document and its position in the batch of matches, with its entry if that was fetched.</summary>
    public void MoveTo(int document, int position, EntryRef fetched)
    {
        (_document, _position, _fetched, _isOpen) = (document, position, fetched, null);
        Clear();
    }

    protected override Value Read(int column)
    {
        Column source = columns[column];
        return source.Kind switch
        {
            ColumnKind.Number => Known(index.NumberOf(source.Position, _document)),
            ColumnKind.SortText =>
                index.TryGetSortText(source.Position, _document, out ReadOnlySpan<byte> text) ? Shared(text) : Value.Missing,
            ColumnKind.Key => Value.Of(index.Documents.KeyOf(_document).ToArray()),
            ColumnKind.Score => matches.Scores[_position],
            ColumnKind.Distance => Known(matches.DistanceOf(source.Position, _document)),
            ColumnKind.Computed => Value.Missing,
            _ => IsOpen ? Checked(ReadDocument(source)) : Value.Missing,
        };
    }

    private static Value Known(double number) => double.IsNaN(number) ? Value.Missing : number;

    private Value Checked(Value value) => index.Reader.HasFailed ? Fail(DocumentReader.TooMuchWork) : Loaded(value);

    private Value Shared(ReadOnlySpan<byte> text)
    {
        if (text.Length > MaxKeptTextBytes) return Loaded(Value.Of(text.ToArray()));
        int hash = 0;
        foreach (byte letter in text) hash = hash * 31 + letter;
        byte[]? recent = _recentTexts[(byte)hash];
        return Value.Of(recent is not null && text.SequenceEqual(recent) ? recent : _recentTexts[(byte)hash] = text.ToArray());
    }

    private Value ReadDocument(Column source) => HasFailed ? Value.Missing : source.Kind switch
    {
        ColumnKind.Content => ContentOf(index.Reader, source.Path),
        ColumnKind.JsonMatches =>
            Value.Of(Options.Expands ? index.Reader.Expand(source.Path) : index.Reader.Load(source.Path, AllMatchesDialect)),
        ColumnKind.AllContent => AllContent(),
        _ => MatchedTerms(),
    };

    private Value AllContent()
    {
        List<(byte[] Name, byte[] Value)> fields = [];
        if (!index.Reader.LoadAll(fields, Options.Dialect, Options.Expands, SearchLimits.ResultBytes)) return Fail(LoadsTooMuch);
        return Value.ListOf([.. fields.SelectMany(static field => new[] { Value.Of(field.Name), Value.Of(field.Value) })]);
    }

    private Value MatchedTerms()
    {
        HashSet<Value> terms = [];
        WordBreaks breaks = index.ReadBreaks();
        foreach (FieldDefinition field in index.Definition.Fields.Where(static field => field.Type == FieldType.Text))
        {
            FieldValues values = index.Reader.Values(field.Path);
            for (int i = 0; values.Count > 0 && i < values.ItemCount && Works(values.ItemText(i).Length); i++)
            {
                for (var words = new Tokenizer(values.ItemText(i), index.Scratch, breaks); words.MoveNext();)
                {
                    if (words.Word.ToArray() is var word && matches.IsMatchedWord(word)) terms.Add(Value.Of(word));
                }
            }
        }

        return Value.ListOf([.. terms]);
    }
}

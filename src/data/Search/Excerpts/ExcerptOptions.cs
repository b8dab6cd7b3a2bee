using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Search.Excerpts;

/// <summary>What surrounds a matched word.</summary>
internal sealed record Tags(byte[] Open, byte[] Close);

/// <summary>How many fragments of about how many words stand for a text.</summary>
internal sealed record Summary(int Fragments, int Words, byte[] Separator);

/// <summary>HIGHLIGHT and SUMMARIZE. Each may be repeated for different fields; without FIELDS it is for all TEXT fields.</summary>
public sealed class ExcerptOptions
{
    private const int MaxMarkBytes = 256;
    private const string AllFields = "";

    private readonly Dictionary<string, Tags> _tags = [];
    private readonly Dictionary<string, Summary> _summaries = [];

    public bool IsUsed => _tags.Count + _summaries.Count > 0;

    /// <summary>Returns the error if the options do not fit an index.</summary>
    public string? Check(IndexDefinition definition)
    {
        if (IsUsed && definition.Has(IndexOptions.NoHighlight))
            return "Cannot use highlight/summarize because NOOFSETS was specified at index level";
        return _tags.Keys.Concat(_summaries.Keys).FirstOrDefault(name => name != AllFields && definition.IndexOf(name) < 0) is { } unknown
            ? $"No such property `{ArgumentCursor.Shown(unknown)}`" : null;
    }

    /// <summary>The field with a name or a path, if the options apply to it.</summary>
    public FieldDefinition? FieldOf(IndexDefinition definition, string name)
    {
        FieldDefinition? field = definition.IndexOf(name) is >= 0 and int position
            ? definition.Fields[position] : definition.Fields.FirstOrDefault(candidate => candidate.Path == name);
        return field is { Type: FieldType.Text } && (For(_tags, field) is not null || For(_summaries, field) is not null) ? field : null;
    }

    /// <summary>The text of such a field, as the reply shows it.</summary>
    internal byte[] Apply(
        IndexDefinition definition, FieldDefinition field, byte[] text, WordBreaks breaks, Func<ReadOnlySpan<byte>, bool> isMatchedWord)
    {
        var excerpt = new Excerpt(text, For(_tags, field) ?? new([], []), definition, breaks, isMatchedWord);
        return For(_summaries, field) is { } summary ? excerpt.Summarize(summary) : excerpt.Whole();
    }

    internal bool TryTake(ArgumentCursor cursor)
    {
        bool isSummary = cursor.Accept("SUMMARIZE");
        if (!isSummary && !cursor.Accept("HIGHLIGHT")) return false;
        List<string> fields = cursor.Accept("FIELDS") ? cursor.CountedTexts("FIELDS") : [];
        Tags tags = !isSummary && cursor.Accept("TAGS")
            ? new(Mark(cursor, "TAGS"), Mark(cursor, "TAGS")) : new([.. "<b>"u8], [.. "</b>"u8]);
        var summary = new Summary(3, 20, [.. "... "u8]);
        while (isSummary)
        {
            if (cursor.Accept("FRAGS")) summary = summary with { Fragments = (int)cursor.Integer("FRAGS", 0, ushort.MaxValue) };
            else if (cursor.Accept("LEN")) summary = summary with { Words = (int)cursor.Integer("LEN", 0, SearchLimits.DocumentBytes) };
            else if (cursor.Accept("SEPARATOR")) summary = summary with { Separator = Mark(cursor, "SEPARATOR") };
            else break;
        }

        foreach (string field in fields.DefaultIfEmpty(AllFields))
        {
            if (isSummary) _summaries[field] = summary;
            else _tags[field] = tags;
        }

        return true;
    }

    private static T? For<T>(Dictionary<string, T> options, FieldDefinition field) where T : class =>
        options.GetValueOrDefault(field.Name) ?? options.GetValueOrDefault(AllFields);

    private static byte[] Mark(ArgumentCursor cursor, string option)
    {
        byte[] mark = cursor.Bytes(option);
        if (mark.Length > MaxMarkBytes) cursor.Fail($"Bad arguments for {option}: the limit is {MaxMarkBytes} bytes");
        return mark;
    }
}

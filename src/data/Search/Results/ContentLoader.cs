using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>Loads the fields of a result from the key that the reader of the index has open.</summary>
internal sealed class ContentLoader
{
    private const int BytesPerField = DocumentReader.BytesPerField;

    private readonly SearchIndex _index;
    private readonly SearchRequest _request;
    private readonly Matches _matches;
    private readonly List<ReturnedField> _named;

    // What a whole document leaves out: the fields that have been named, and those of SCORE_FIELD and the like.
    private readonly List<byte[]> _omitted = [];
    private long _excerptedBytes;

    public ContentLoader(SearchIndex index, SearchRequest request, Matches matches)
    {
        (_index, _request, _matches, _named) = (index, request, matches, request.Returned ?? []);
        ReadsKeys = request.Returned is null || request.HasPayloads || _named.Exists(field => field.Distance < 0);
        if (request.Returned is not null) return;
        IndexDefinition definition = request.Query.Definition;
        foreach (string name in request.Query.DistanceNames) _named.Add(request.FieldOf(name, LosslessUtf8.GetBytes(name)));
        if (request is { SortField: >= 0, SortName: { } sorted }) _named.Add(request.FieldOf(sorted, LosslessUtf8.GetBytes(sorted)));
        foreach (ReturnedField field in _named) _omitted.Add(field.Name);
        foreach (string? name in (ReadOnlySpan<string?>)[definition.ScoreField, definition.LanguageField, definition.PayloadField])
        {
            if (name is not null) _omitted.Add(LosslessUtf8.GetBytes(name));
        }
    }

    public bool ReadsKeys { get; }

    public string? Error { get; private set; }

    /// <summary>What the last result has read beyond the bytes that it has returned, in units of a budget.</summary>
    public int ExtraUnits => (int)(_excerptedBytes / 32);

    /// <summary>Returns the bytes that the fields take.</summary>
    public long Load(SearchHit hit, int document)
    {
        _excerptedBytes = 0;
        if (_request.HasPayloads && _index.Definition.PayloadField is { } path) hit.Payload = _index.Reader.Load(path, 1);
        long bytes = hit.Payload?.Length ?? 0;
        if (!_request.HasContent) return bytes;
        List<(byte[] Name, byte[] Value)> fields = hit.Fields = [];
        foreach (ReturnedField field in _named)
        {
            byte[]? value = ValueOf(field, document);
            if (field.Distance < 0 && _index.Reader.HasFailed) Error = DocumentReader.TooMuchWork;
            if (Error is not null) return bytes;
            if (value is null) continue;
            fields.Add((field.Name, _request.Excerpts.IsUsed ? Excerpt(field.Source, value) : value));
            if ((bytes += BytesPerField + field.Name.Length + fields[^1].Value.Length) > SearchLimits.ResultBytes) return bytes;
        }

        if (_request.Returned is not null) return bytes;
        int kept = fields.Count;
        if (!_index.Reader.LoadAll(fields, _request.Options.Dialect, _request.Options.Expands, SearchLimits.ResultBytes))
            return SearchLimits.ResultBytes + 1L;
        foreach ((byte[] name, byte[] value) in CollectionsMarshal.AsSpan(fields)[kept..])
        {
            if (IsOmitted(name)) continue;
            fields[kept] = (name, _request.Excerpts.IsUsed ? Excerpt(LosslessUtf8.GetString(name), value) : value);
            bytes += BytesPerField + name.Length + fields[kept++].Value.Length;
        }

        CollectionsMarshal.SetCount(fields, kept);
        return bytes;
    }

    private byte[]? ValueOf(ReturnedField field, int document)
    {
        QueryOptions options = _request.Options;
        if (field is { Distance: < 0, Path: Aggregation.PlanBuilder.KeyName })
            return options.Expands ? ExpandedValues.Of(_index.Reader.Key) : _index.Reader.Key.ToArray();
        if (field.Distance < 0) return options.Expands ? _index.Reader.Expand(field.Path) : _index.Reader.Load(field.Path, options.Dialect);
        double distance = _matches.DistanceOf(field.Distance, document);
        return options.Expands && !double.IsNaN(distance) ? ExpandedValues.Of(distance) : TextOf(distance);
    }

    // As RediSearch: twelve digits.
    private static byte[]? TextOf(double distance)
    {
        if (!double.IsFinite(distance)) return double.IsNaN(distance) ? null : (distance < 0 ? "-inf"u8 : "inf"u8).ToArray();
        Span<byte> text = stackalloc byte[32];
        int length;
        if (NumberText.TryWhole(distance, out long whole)) whole.TryFormat(text, out length);
        else distance.TryFormat(text, out length, "g12");
        return text[..length].ToArray();
    }

    private bool IsOmitted(ReadOnlySpan<byte> name)
    {
        foreach (byte[] omitted in _omitted)
        {
            if (name.SequenceEqual(omitted)) return true;
        }

        return false;
    }

    private byte[] Excerpt(string name, byte[] text)
    {
        IndexDefinition definition = _request.Query.Definition;
        if (_request.Excerpts.FieldOf(definition, name) is not { } field) return text;
        if ((_excerptedBytes += text.Length) <= SearchLimits.DocumentBytes)
            return _request.Excerpts.Apply(definition, field, text, _index.ReadBreaks(), _matches.IsMatchedWord);
        Error = $"A result has more than {SearchLimits.DocumentBytes} bytes to highlight or summarize";
        return text;
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>A definition in the words of FT.CREATE.</summary>
internal static class DefinitionText
{
    public static readonly (IndexOptions Option, string Word)[] IndexWords =
    [
        (IndexOptions.NoFrequencies, "NOFREQS"), (IndexOptions.NoFields, "NOFIELDS"), (IndexOptions.NoOffsets, "NOOFFSETS"),
        (IndexOptions.NoHighlight, "NOHL"), (IndexOptions.MaxTextFields, "MAXTEXTFIELDS"),
        (IndexOptions.SkipInitialScan, "SKIPINITIALSCAN"), (IndexOptions.UnicodeWords, "UNICODEWORDS"),
    ];

    /// <summary>In the order of FT.INFO.</summary>
    public static readonly (FieldOptions Option, string Word)[] FieldWords =
    [
        (FieldOptions.CaseSensitive, "CASESENSITIVE"), (FieldOptions.Sortable, "SORTABLE"), (FieldOptions.Unnormalized, "UNF"),
        (FieldOptions.NoStem, "NOSTEM"), (FieldOptions.NoIndex, "NOINDEX"), (FieldOptions.SuffixTrie, "WITHSUFFIXTRIE"),
        (FieldOptions.IndexEmpty, "INDEXEMPTY"), (FieldOptions.IndexMissing, "INDEXMISSING"),
    ];

    public static List<byte[]> ArgumentsOf(IndexDefinition index)
    {
        List<string> words = [index.Name, "ON", index.On == DocumentType.Json ? "JSON" : "HASH"];
        words.AddRange(["PREFIX", $"{index.Prefixes.Count}", .. index.Prefixes, "LANGUAGE", index.Language, "SCORE", $"{index.Score:R}"]);
        Add("FILTER", index.Filter);
        Add("LANGUAGE_FIELD", index.LanguageField);
        Add("SCORE_FIELD", index.ScoreField);
        Add("PAYLOAD_FIELD", index.PayloadField);
        if (index.TemporarySeconds > 0) Add("TEMPORARY", $"{index.TemporarySeconds}");
        if (index.Has(IndexOptions.IndexAll)) Add("INDEXALL", "ENABLE");
        words.AddRange(IndexWords.Where(row => index.Has(row.Option)).Select(row => row.Word));
        if (index.StopWords is { } stopWords) words.AddRange(["STOPWORDS", $"{stopWords.Count}", .. stopWords]);
        words.Add("SCHEMA");
        foreach (FieldDefinition field in index.Fields)
        {
            words.AddRange([field.Path, "AS", field.Name, field.TypeName]);
            if (field.Vector is { } vector) words.AddRange(vector.ToArguments().Select(word => LosslessUtf8.GetString(word)));
            if (field.Type == FieldType.Text) Add("WEIGHT", $"{field.Weight:R}");
            if (field.Type == FieldType.GeoShape) words.Add(field.Has(FieldOptions.Flat) ? "FLAT" : "SPHERICAL");
            if (field.Type == FieldType.Tag && (field.Separator != 0 || index.On == DocumentType.Hash))
            {
                Add("SEPARATOR", LosslessUtf8.GetString([field.Separator]));
            }

            Add("PHONETIC", field.Phonetic);
            // RediSearch takes the options that all types have only after the others.
            const FieldOptions Last = FieldOptions.Sortable | FieldOptions.Unnormalized | FieldOptions.NoIndex;
            words.AddRange(FieldWords.Where(row => field.Has(row.Option & ~Last)).Select(row => row.Word));
            words.AddRange(FieldWords.Where(row => field.Has(row.Option & Last)).Select(row => row.Word));
        }

        return words.ConvertAll(LosslessUtf8.GetBytes);

        void Add(string name, string? value)
        {
            if (value is not null) words.AddRange([name, value]);
        }
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Search.Vectors;

namespace Hexad.Search;

/// <summary>Parses FT.CREATE and FT.ALTER. The methods return the error reply, or null.</summary>
public static class DefinitionParser
{
    /// <summary><c>name [option …] SCHEMA field …</c></summary>
    public static string? Create(IReadOnlyList<byte[]> arguments, out IndexDefinition? definition)
    {
        var cursor = new ArgumentCursor(arguments);
        var index = new IndexDefinition { Name = cursor.Text("FT.CREATE") };
        while (cursor.HasMore && !cursor.Sees("SCHEMA")) index = WithOption(index, cursor);
        if (!cursor.Accept("SCHEMA")) cursor.Fail("No schema found");
        if (!Analyzer.IsLanguage(index.Language))
            cursor.Fail($"Invalid language {ArgumentCursor.Shown(index.Language)}{Analyzer.RemarkOn(index.Language)}");
        if (index.Score is not (>= 0 and <= 1)) cursor.Fail("Invalid score");
        if (index.Has(IndexOptions.NoOffsets)) index = index with { Options = index.Options | IndexOptions.NoHighlight };
        index = WithFields(index, cursor, ifNew: false);
        if (cursor.Error is null && index.Filter is not null) cursor.Fail(Aggregation.DocumentFilter.Parse(index, out _));
        definition = cursor.Error is null ? index : null;
        return cursor.Error;
    }

    /// <summary><c>[SKIPINITIALSCAN] SCHEMA ADD field …</c>; with <paramref name="ifNew"/>, fields that exist are passed over.</summary>
    public static string? Alter(
        IndexDefinition old, IReadOnlyList<byte[]> arguments, bool ifNew, out IndexDefinition? definition, out bool skipsScan)
    {
        var cursor = new ArgumentCursor(arguments);
        skipsScan = cursor.Accept("SKIPINITIALSCAN");
        if (!cursor.Accept("SCHEMA")) cursor.Fail("ALTER must be followed by SCHEMA");
        if (!cursor.Accept("ADD")) cursor.Fail("Unknown action passed to ALTER SCHEMA");
        IndexDefinition index = WithFields(old, cursor, ifNew);
        definition = cursor.Error is null ? index : null;
        return cursor.Error;
    }

    private static IndexDefinition WithOption(IndexDefinition index, ArgumentCursor cursor)
    {
        foreach ((IndexOptions option, string name) in DefinitionText.IndexWords)
        {
            if (cursor.Accept(name)) return index with { Options = index.Options | option };
        }

        string given = ArgumentCursor.Shown(cursor.Bytes("FT.CREATE")), word = given.ToUpperInvariant();
        return word switch
        {
            "ON" when cursor.Accept("HASH") => index with { On = DocumentType.Hash },
            "ON" when cursor.Accept("JSON") => index with { On = DocumentType.Json },
            "ON" => Refuse($"Invalid rule type: {ArgumentCursor.Shown(cursor.Bytes(word))}"),
            "PREFIX" => index with { Prefixes = cursor.CountedTexts(word) },
            "FILTER" => index with { Filter = cursor.Text(word) },
            "LANGUAGE" => index with { Language = cursor.Text(word).ToLowerInvariant() },
            "LANGUAGE_FIELD" => index with { LanguageField = cursor.Text(word) },
            "SCORE" => index with { Score = cursor.Real(word) },
            "SCORE_FIELD" => index with { ScoreField = cursor.Text(word) },
            "PAYLOAD_FIELD" => index with { PayloadField = cursor.Text(word) },
            "TEMPORARY" => index with { TemporarySeconds = cursor.Integer(word, 1, int.MaxValue) },
            "STOPWORDS" => index with { StopWords = cursor.CountedTexts(word).ConvertAll(Tokenizer.Fold) },
            // Every build runs in the background.
            "ASYNC" => index,
            "INDEXALL" when cursor.Accept("ENABLE") => index with { Options = index.Options | IndexOptions.IndexAll },
            "INDEXALL" when cursor.Accept("DISABLE") => index with { Options = index.Options & ~IndexOptions.IndexAll },
            "INDEXALL" => Refuse("Invalid argument for `INDEXALL`, use ENABLE/DISABLE"),
            _ => Refuse($"Unknown argument `{given}`"),
        };

        IndexDefinition Refuse(string error)
        {
            cursor.Fail(error);
            return index;
        }
    }

    private static IndexDefinition WithFields(IndexDefinition index, ArgumentCursor cursor, bool ifNew)
    {
        List<FieldDefinition> fields = [.. index.Fields];
        HashSet<string> names = [.. fields.Select(field => field.Name)];
        if (!cursor.HasMore) cursor.Fail("Fields arguments are missing");
        while (cursor.HasMore)
        {
            FieldDefinition field = ParseField(index, cursor);
            if (names.Add(field.Name)) fields.Add(field);
            else if (!ifNew) cursor.Fail($"Duplicate field in schema - {ArgumentCursor.Shown(field.Name)}");
            if (fields.Count > SearchLimits.Fields) cursor.Fail($"Schema is limited to {SearchLimits.Fields} fields");
        }

        if (fields.Count(field => field.Type == FieldType.Text && !field.Has(FieldOptions.NoIndex)) > SearchLimits.TextFields)
        {
            cursor.Fail($"Schema is limited to {SearchLimits.TextFields} TEXT fields");
        }

        return index with { Fields = fields };
    }

    private static FieldDefinition ParseField(IndexDefinition index, ArgumentCursor cursor)
    {
        string path = cursor.Text("SCHEMA"), name = cursor.Accept("AS") ? cursor.Text("AS") : path, shown = ArgumentCursor.Shown(name);
        if (!cursor.HasMore) cursor.Fail($"Field `{shown}` does not have a type");
        FieldType type = FieldType.Text;
        while (type <= FieldType.GeoShape && !cursor.Accept(type.ToString())) type++;
        if (type > FieldType.GeoShape) cursor.Fail($"Invalid field type for field `{shown}`");
        var field = new FieldDefinition(path, name, type);
        if (type == FieldType.Tag && index.On == DocumentType.Hash) field = field with { Separator = (byte)',' };
        if (type == FieldType.GeoShape && !cursor.Accept("SPHERICAL") && cursor.Accept("FLAT"))
            field = field with { Options = FieldOptions.Flat };
        if (type == FieldType.Vector)
        {
            cursor.Fail(VectorOptions.Parse(cursor.Arguments, ref cursor.At, out VectorOptions? vector));
            field = field with { Vector = vector };
        }

        while (WithFieldOption(field, cursor) is { } extended) field = extended;
        bool keepsCase = type == FieldType.Numeric || field.Has(FieldOptions.CaseSensitive) || index.On == DocumentType.Json;
        if (field.Has(FieldOptions.Sortable) && keepsCase) field = field with { Options = field.Options | FieldOptions.Unnormalized };
        if (field.Has(FieldOptions.NoIndex) && field.Has(FieldOptions.IndexMissing))
        {
            cursor.Fail($"Field cannot be defined with both `NOINDEX` and `INDEXMISSING` `{shown}`");
        }

        if (field.Phonetic is not (null or "dm:en" or "dm:fr" or "dm:pt" or "dm:es"))
        {
            cursor.Fail("Matcher Format: PHONETIC takes dm:en, dm:fr, dm:pt or dm:es");
        }

        if (index.On == DocumentType.Json && !DocumentReader.IsJsonPath(path))
        {
            cursor.Fail(
                $"Invalid JSONPath '{ArgumentCursor.Shown(path)}' in attribute '{shown}' in index '{ArgumentCursor.Shown(index.Name)}'");
        }

        return field;
    }

    // Options may come in any order, so a word is the name of the next field if what follows it says so, as in "weight NUMERIC".
    private static FieldDefinition? WithFieldOption(FieldDefinition field, ArgumentCursor cursor)
    {
        if (cursor.Sees("AS", 1) && !cursor.Sees("AS", 2)) return null;
        FieldOptions allowed = FieldOptions.IndexMissing | FieldOptions.NoIndex | field.Type switch
        {
            FieldType.Text => ~FieldOptions.CaseSensitive,
            FieldType.Tag => ~FieldOptions.NoStem,
            FieldType.Vector => FieldOptions.None,
            _ => FieldOptions.Sortable | FieldOptions.Unnormalized,
        };
        foreach ((FieldOptions option, string word) in DefinitionText.FieldWords)
        {
            if ((allowed & option) != 0 && cursor.Accept(word)) return field with { Options = field.Options | option };
        }

        if (Enum.GetNames<FieldType>().Any(type => cursor.Sees(type, 1))) return null;
        if (field.Type == FieldType.Text && cursor.Accept("WEIGHT")) return field with { Weight = cursor.Real("weight") };
        if (field.Type == FieldType.Text && cursor.Accept("PHONETIC")) return field with { Phonetic = cursor.Text("PHONETIC") };
        if (field.Type != FieldType.Tag || !cursor.Accept("SEPARATOR")) return null;
        byte[] separator = cursor.Bytes("SEPARATOR");
        if (separator.Length == 1) return field with { Separator = separator[0] };
        cursor.Fail($"Tag separator must be a single character. Got `{ArgumentCursor.Shown(separator)}`");
        return null;
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Persistence.Rdb;
using Hexad.Search;
using Hexad.Search.Vectors;
using static Hexad.Searching.RedisIndexFormat;

namespace Hexad.Searching;

/// <summary>
/// Reads definitions in <see cref="RedisIndexFormat"/>. Each passes the parser of FT.CREATE, so a file can define nothing else.
/// </summary>
internal static class RedisIndexReader
{
    private const string Damaged = "Bad data format: the definitions of search are damaged";

    /// <summary>Adds the entries of a record. Returns the fault, if any.</summary>
    public static string? Read(SearchRecord record, List<CatalogEntry> entries)
    {
        var reader = new TaggedReader(record.Body);
        reader.Number();
        for (int left = reader.IsDone ? 0 : reader.UpTo(); left > 0 && reader.IsGood; left--)
        {
            if (record.Module.Name == SearchRecord.Dictionaries) ReadDictionary(reader, entries);
            else if (ReadIndex(reader, record.Module.Version, entries) is { } fault) return fault;
        }

        return reader.IsDone ? null : Damaged;
    }

    /// <summary>Adds one index, and then its aliases.</summary>
    public static string? ReadIndex(TaggedReader reader, long version, List<CatalogEntry> entries)
    {
        if (version is < OldestVersion or > NewestVersion)
            return $"Search indexes of version {version} are not supported, only {OldestVersion} to {NewestVersion}";
        (string name, long flags) = (reader.Text(), reader.Number());
        var read = new IndexDefinition
        {
            Name = name,
            Fields = reader.List(() => ReadField(reader, version)),
            On = reader.Text() == "JSON" ? DocumentType.Json : DocumentType.Hash,
            Prefixes = reader.List(reader.Text),
            Filter = reader.OptionalText(),
            LanguageField = reader.OptionalText(),
            ScoreField = reader.OptionalText(),
            PayloadField = reader.OptionalText(),
            Score = reader.Double(),
            Language = Languages[reader.UpTo(Languages.Length - 1)],
            Options = OptionsOf(flags) | (version >= WithIndexAll && reader.Flag() ? IndexOptions.IndexAll : default),
            StopWords = (flags & HasStopWords) == 0 ? null : [.. reader.List(reader.Text).Order(StringComparer.Ordinal)],
            Synonyms = (flags & HasSynonyms) == 0 ? [] : ReadSynonyms(reader),
            TemporarySeconds = reader.Number() / 1000 * ((flags & Temporary) == 0 ? 0 : 1),
        };
        List<string> aliases = reader.List(reader.Text);
        if (!reader.IsGood) return Damaged;
        if (DefinitionParser.Create(read.ToArguments(), out IndexDefinition? parsed) is { } error)
            return $"Hexad does not support the definition of the search index '{SearchErrors.Shown(name)}': {error}";
        entries.Add(CatalogEntry.OfIndex(parsed! with { Synonyms = read.Synonyms }, skipsScan: false));
        entries.AddRange(aliases.Select(alias => CatalogEntry.OfAlias(alias, name)));
        return null;
    }

    private static void ReadDictionary(TaggedReader reader, List<CatalogEntry> entries)
    {
        string name = reader.Text();
        foreach ((string term, _) in reader.List(() => (reader.Text(), reader.Double()))) entries.Add(new(EntryKind.Term, name, term));
    }

    private static IndexOptions OptionsOf(long flags)
    {
        IndexOptions options = (flags & WideSchema) == 0 ? default : IndexOptions.MaxTextFields;
        foreach ((int bit, IndexOptions option) in StoredParts) options |= (flags & bit) == 0 ? option : default;
        return (flags & SkipsScan) == 0 ? options : options | IndexOptions.SkipInitialScan;
    }

    // Each shard of Redis has them in another order.
    private static List<Synonym> ReadSynonyms(TaggedReader reader) =>
    [
        .. reader.List(() => (Term: reader.Text(), Groups: reader.List(reader.Text)))
            .OrderBy(static one => one.Term, StringComparer.Ordinal)
            .SelectMany(static one => one.Groups.Select(group => new Synonym(one.Term, group))),
    ];

    private static FieldDefinition ReadField(TaggedReader reader, long version)
    {
        (string name, string? path, int type, long bits, _) =
            (reader.Text(), reader.OptionalText(), reader.UpTo(1 << Types.Length - 1), reader.Number(), reader.Number());
        if (!int.IsPow2(type)) reader.Refuse();
        FieldOptions options = default;
        foreach ((int bit, FieldOptions option) in FieldBits) options |= (bits & bit) == 0 ? default : option;
        var field = new FieldDefinition(path ?? name, name, Types[int.Log2(type)]) { Options = options };
        switch (field.Type)
        {
            case FieldType.Text:
                reader.Number();
                return field with { Weight = reader.Double(), Phonetic = (bits & Phonetic) == 0 ? null : "dm:en" };
            case FieldType.Tag:
                if ((reader.Number() & CaseSensitive) != 0) options |= FieldOptions.CaseSensitive;
                return field with { Options = options, Separator = reader.Bytes().FirstOrDefault() };
            case FieldType.Vector:
                return field with { Vector = ReadVector(reader, version) };
            case FieldType.GeoShape:
                return reader.Flag() ? field : field with { Options = options | FieldOptions.Flat };
            default:
                return field;
        }
    }

    // Skipped: the size of a vector, whether a path has several, hints for allocation, and a flag for indexes on disk.
    private static VectorOptions ReadVector(TaggedReader reader, long version)
    {
        reader.Number();
        (long algorithm, long threshold) = reader.Number() == Tiered ? (reader.Number(), reader.Number()) : (Flat, 0);
        var vector = new VectorOptions
        {
            ElementType = (VectorElementType)reader.UpTo((int)VectorElementType.UInt8),
            Dimensions = reader.UpTo(),
            Metric = (VectorMetric)reader.UpTo((int)VectorMetric.Cosine),
        };
        for (int skipped = version >= WithVamana ? 1 : algorithm == Flat ? 3 : 2; skipped > 0; skipped--) reader.Number();
        if (algorithm == Flat) return vector;
        if (algorithm == Vamana) return ReadVamana(reader, vector, threshold);
        vector = vector with
        {
            Algorithm = VectorAlgorithm.Hnsw,
            M = reader.UpTo(),
            EfConstruction = reader.UpTo(),
            EfRuntime = reader.UpTo(),
            Epsilon = version >= WithVamana && reader.Double() is > 0 and double epsilon ? epsilon : vector.Epsilon,
        };
        if (version >= WithRerank) reader.Number();
        return vector;
    }

    // Redis stores 0 for an option that has its default.
    private static VectorOptions ReadVamana(TaggedReader reader, VectorOptions vector, long threshold)
    {
        long number = reader.Number();
        string compression = Array.Find(Compressions, known => known.Number == number).Name ?? "unknown";
        return vector with
        {
            Algorithm = VectorAlgorithm.SvsVamana,
            Compression = compression,
            TrainingThreshold = number == 0 ? 0 : int.CreateSaturating(threshold),
            M = reader.UpTo(),
            EfConstruction = reader.UpTo(),
            ReducedDimensions = reader.UpTo() * (compression.StartsWith("LeanVec", StringComparison.Ordinal) ? 1 : 0),
            EfRuntime = reader.UpTo() is > 0 and int window ? window : vector.EfRuntime,
            Epsilon = reader.Double() is > 0 and double epsilon ? epsilon : vector.Epsilon,
        };
    }
}

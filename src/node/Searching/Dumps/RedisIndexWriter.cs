using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Search;
using Hexad.Search.Vectors;
using static Hexad.Searching.RedisIndexFormat;

namespace Hexad.Searching;

/// <summary>Writes definitions in <see cref="RedisIndexFormat"/>, in the oldest version that holds them.</summary>
internal static class RedisIndexWriter
{
    private const int NarrowTextFields = 32, DefaultBlockSize = 1024, DictionaryVersion = 1;

    public static IEnumerable<SearchRecord> Records(Catalog catalog)
    {
        List<IndexDefinition> indexes = [.. catalog.All(EntryKind.Index).Select(static entry => entry.Definition!)];
        if (indexes.Count > 0)
        {
            int version = indexes.Max(VersionFor);
            var aliases = catalog.All(EntryKind.Alias).ToLookup(static alias => alias.Target, static alias => alias.Name);
            TaggedWriter writer = new TaggedWriter().Number(BeforeKeys);
            writer.List(indexes, index => Write(writer, index, version).List([.. aliases[index.Name]], alias => writer.Text(alias)));
            yield return new SearchRecord(ModuleId.Of(SearchRecord.Indexes, version), writer.ToArray());
        }

        var dictionaries = catalog.All(EntryKind.Term).GroupBy(static entry => entry.Name, static entry => entry.Term).ToList();
        if (dictionaries.Count == 0) yield break;
        TaggedWriter terms = new TaggedWriter().Number(AfterKeys);
        terms.List(dictionaries, dictionary => terms.Text(dictionary.Key).List([.. dictionary], term => terms.Text(term).Double(1)));
        yield return new SearchRecord(ModuleId.Of(SearchRecord.Dictionaries, DictionaryVersion), terms.ToArray());
    }

    private static int VersionFor(IndexDefinition index) =>
        index.Fields.Any(static field => field.Vector?.Algorithm == VectorAlgorithm.SvsVamana) ? WithVamana
        : index.Options.HasFlag(IndexOptions.IndexAll) ? WithIndexAll : OldestVersion;

    private static TaggedWriter Write(TaggedWriter writer, IndexDefinition index, int version)
    {
        int sortables = 0, texts = 0;
        writer.Text(index.Name).Number(FlagsOf(index)).List(index.Fields, field =>
        {
            int options = FieldBits.Sum(known => field.Options.HasFlag(known.Option) ? known.Bit : 0);
            writer.Text(field.Name).OptionalText(field.Path == field.Name ? null : field.Path)
                .Number(1 << Array.IndexOf(Types, field.Type));
            writer.Number(field.Phonetic is null ? options : options | Phonetic);
            writer.Number(field.Options.HasFlag(FieldOptions.Sortable) ? sortables++ : -1);
            if (field.Type == FieldType.Text)
                writer.Number(field.Options.HasFlag(FieldOptions.NoIndex) ? ushort.MaxValue : texts++).Double(field.Weight);
            int tagFlags = DefaultTagFlags | (field.Options.HasFlag(FieldOptions.CaseSensitive) ? CaseSensitive : 0);
            if (field.Type == FieldType.Tag) writer.Number(tagFlags).Bytes([field.Separator]);
            if (field.Type == FieldType.GeoShape) writer.Flag(!field.Options.HasFlag(FieldOptions.Flat));
            if (field.Vector is { } vector) Write(writer, vector, index.On == DocumentType.Json && MayMatchSeveral(field.Path), version);
        });
        writer.Text(index.On == DocumentType.Json ? "JSON" : "HASH");
        writer.List([.. index.Prefixes.DefaultIfEmpty("")], prefix => writer.Text(prefix));
        writer.OptionalText(index.Filter).OptionalText(index.LanguageField).OptionalText(index.ScoreField).OptionalText(index.PayloadField);
        writer.Double(index.Score).Number(Math.Max(0, Array.IndexOf(Languages, index.Language)));
        if (version >= WithIndexAll) writer.Flag(index.Options.HasFlag(IndexOptions.IndexAll));
        if (index.StopWords is { } words) writer.List(words, word => writer.Bytes(LosslessUtf8.GetBytes(word)));
        var synonyms = index.Synonyms.GroupBy(static synonym => synonym.Term, static synonym => synonym.Group).ToList();
        if (synonyms.Count > 0) writer.List(synonyms, groups => writer.Text(groups.Key).List([.. groups], group => writer.Text(group)));
        return writer.Number(index.TemporarySeconds * 1000);
    }

    private static bool MayMatchSeveral(string path) => path.AsSpan().ContainsAny("*?:,") || path.Contains("..", StringComparison.Ordinal);

    private static int FlagsOf(IndexDefinition index)
    {
        int flags = StoredParts.Sum(part => index.Options.HasFlag(part.Option) ? 0 : part.Bit);
        int texts = index.Fields.Count(static field => field.Type == FieldType.Text);
        if (index.Options.HasFlag(IndexOptions.MaxTextFields) || texts > NarrowTextFields) flags |= WideSchema;
        if (index.StopWords is not null) flags |= HasStopWords;
        if (index.Synonyms.Count > 0) flags |= HasSynonyms;
        if (index.TemporarySeconds > 0) flags |= Temporary;
        if (index.Options.HasFlag(IndexOptions.SkipInitialScan)) flags |= SkipsScan;
        foreach (FieldDefinition field in index.Fields)
        {
            if (field.Phonetic is not null) flags |= HasPhonetic;
            if (field.Path != field.Name) flags |= HasFieldAlias;
            if (field.Type == FieldType.Vector) flags |= HasVectors;
            if (field.Type == FieldType.GeoShape) flags |= HasShapes;
            if (field.Type == FieldType.Text && field.Options.HasFlag(FieldOptions.SuffixTrie)) flags |= HasSuffixes;
            if (field.Type is FieldType.Text or FieldType.Tag && !field.Options.HasFlag(FieldOptions.IndexEmpty)) flags |= HasNonEmpty;
        }

        return flags;
    }

    private static void Write(TaggedWriter writer, VectorOptions vector, bool hasSeveral, int version)
    {
        (bool isFlat, bool isVamana) = (vector.Algorithm == VectorAlgorithm.Flat, vector.Algorithm == VectorAlgorithm.SvsVamana);
        writer.Number(vector.VectorBytes).Number(isFlat ? Flat : Tiered);
        if (!isFlat) writer.Number(isVamana ? Vamana : Hnsw).Number(vector.TrainingThreshold);
        writer.Number((int)vector.ElementType).Number(vector.Dimensions).Number((int)vector.Metric).Flag(hasSeveral);
        if (version < WithVamana) writer.Number(DefaultBlockSize);
        if (version < WithVamana && isFlat) writer.Number(DefaultBlockSize);
        if (isFlat) return;
        if (isVamana) writer.Number(Array.Find(Compressions, known => known.Name == vector.Compression).Number);
        writer.Number(vector.M).Number(vector.EfConstruction);
        if (isVamana) writer.Number(vector.ReducedDimensions);
        writer.Number(vector.EfRuntime);
        if (version >= WithVamana) writer.Double(vector.Epsilon);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Search;

/// <summary>
/// The reply of FT.INFO. It has all the names of RediSearch, because clients demand them; those of parts that do not exist are 0.
/// </summary>
public static class InfoReply
{
    private const double Megabyte = 1 << 20;

    /// <summary>A map, whose values are strings, numbers, lists and maps. In RESP2 its flags follow it as bare words.</summary>
    private sealed class Pairs : List<(string Name, object? Value)>
    {
        public List<object>? Flags { get; set; }
    }

    public static void Write(ReplyWriter reply, IndexDefinition index, IndexFigures figures) => Write(reply, Describe(index, figures));

    private static Pairs Describe(IndexDefinition index, IndexFigures figures) =>
    [
        ("index_name", index.Name),
        ("index_options",
            ListOf(DefinitionText.IndexWords.Where(row => index.Has(row.Option & ~IndexOptions.SkipInitialScan)), row => row.Word)),
        ("index_definition", Describe(index)),
        ("attributes", ListOf(index.Fields, Describe)),
        .. Sizes(figures),
        ("hash_indexing_failures", figures.Failures.Count),
        ("total_indexing_time", 0.0),
        ("indexing", figures.IsIndexing ? 1L : 0L),
        ("percent_indexed", figures.PercentIndexed),
        ("number_of_uses", figures.Uses),
        ("cleaning", 0L),
        ("gc_stats", Zeros("bytes_collected", "total_ms_run", "total_cycles", "average_cycle_time_ms", "last_run_time_ms",
            "gc_numeric_trees_missed", "gc_blocks_denied")),
        ("cursor_stats", MapOf([("global_idle", figures.Cursors), ("global_total", figures.Cursors),
            ("index_capacity", figures.CursorLimit), ("index_total", figures.Cursors)])),
        ("stopwords_list", index.StopWords is null ? null : ListOf(index.StopWords, word => word)),
        ("dialect_stats", MapOf([.. Enumerable.Range(0, 4).Select(i => ($"dialect_{i + 1}", Math.Min(1, figures[Figure.Dialect1 + i])))])),
        ("Index Errors", MapOf([.. Describe(figures.Failures),
            ("background indexing status", figures.WaitsForMemory ? "OOM: the build waits for memory" : "OK")])),
        ("field statistics", ListOf(index.Fields.Index(), field =>
            MapOf([("identifier", field.Item.Path), ("attribute", field.Item.Name),
                ("Index Errors", Describe(figures.FailuresOf(field.Index)))]))),
    ];

    private static Pairs Sizes(IndexFigures figures) =>
    [
        ("num_docs", figures.DocumentCount),
        ("max_doc_id", figures[Figure.DocumentNumbers]),
        ("num_terms", figures[Figure.Terms]),
        ("num_records", figures[Figure.Records]),
        ("inverted_sz_mb", figures[Figure.InvertedBytes] / Megabyte),
        ("vector_index_sz_mb", figures[Figure.VectorBytes] / Megabyte),
        ("total_inverted_index_blocks", 0L),
        ("offset_vectors_sz_mb", 0.0),
        ("doc_table_size_mb", figures[Figure.TableBytes] / Megabyte),
        ("sortable_values_size_mb", figures[Figure.SortBytes] / Megabyte),
        .. Zeros("key_table_size_mb", "tag_overhead_sz_mb", "text_overhead_sz_mb"),
        ("total_index_memory_sz_mb", figures.Bytes / Megabyte),
        ("geoshapes_sz_mb", figures[Figure.ShapeBytes] / Megabyte),
        ("records_per_doc_avg", Ratio(figures[Figure.Records], figures.DocumentCount)),
        ("bytes_per_record_avg", Ratio(figures[Figure.InvertedBytes], figures[Figure.Records])),
        ("offsets_per_term_avg", Ratio(figures[Figure.Words], figures[Figure.Records])),
        ("offset_bits_per_record_avg", 0.0),
    ];

    private static Pairs Describe(IndexDefinition index) =>
    [
        ("key_type", index.On == DocumentType.Json ? "JSON" : "HASH"),
        ("prefixes", ListOf(index.Prefixes, prefix => prefix)),
        ("filter", index.Filter),
        ("default_language", index.Language == "english" ? null : index.Language),
        ("language_field", index.LanguageField),
        ("default_score", index.Score),
        ("score_field", index.ScoreField),
        ("payload_field", index.PayloadField),
        ("indexes_all", index.Has(IndexOptions.IndexAll) ? "true" : "false"),
    ];

    private static Pairs Describe(FieldDefinition field)
    {
        Pairs pairs = [("identifier", field.Path), ("attribute", field.Name), ("type", field.TypeName)];
        if (field.Type == FieldType.Text) pairs.Add(("WEIGHT", field.Weight));
        if (field.Type == FieldType.Tag) pairs.Add(("SEPARATOR", field.Separator == 0 ? "" : LosslessUtf8.GetString([field.Separator])));
        if (field.Type == FieldType.GeoShape) pairs.Add(("coord_system", field.Has(FieldOptions.Flat) ? "FLAT" : "SPHERICAL"));
        foreach ((string name, string? text, long number) in field.Vector?.Describe() ?? []) pairs.Add((name, text ?? (object)number));
        pairs.Flags = ListOf(DefinitionText.FieldWords.Where(row => field.Has(row.Option)), row => row.Word);
        return pairs;
    }

    private static Pairs Describe(IndexFailures failures) =>
    [
        ("indexing failures", failures.Count),
        ("last indexing error", failures.LastError ?? "N/A"),
        ("last indexing error key", failures.LastKey ?? "N/A"),
    ];

    private static Pairs MapOf(Pairs pairs) => pairs;

    private static double Ratio(double sum, long count) => count == 0 ? 0 : sum / count;

    private static Pairs Zeros(params string[] names) => [.. names.Select(name => (name, 0.0))];

    private static List<object> ListOf<T>(IEnumerable<T> items, Func<T, object> describe) => [.. items.Select(describe)];

    private static void Write(ReplyWriter reply, object? value)
    {
        switch (value)
        {
            case string text:
                reply.Word(text);
                break;
            case long whole:
                reply.Integer(whole);
                break;
            case double real:
                reply.Double(real);
                break;
            case List<object> items:
                reply.Array(items.Count);
                foreach (object item in items) Write(reply, item);
                break;
            case Pairs pairs:
                if (reply.Resp3) pairs.Add(("flags", pairs.Flags));
                List<object> flat = [.. pairs.Where(pair => pair.Value is not null).SelectMany(pair => new[] { pair.Name, pair.Value! })];
                if (!reply.Resp3) flat.AddRange(pairs.Flags ?? []);
                if (reply.Resp3) reply.Map(flat.Count / 2);
                else reply.Array(flat.Count);
                foreach (object item in flat) Write(reply, item);
                break;
        }
    }
}

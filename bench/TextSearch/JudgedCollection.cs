using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Bench.TextSearch;

/// <summary>A query as its distinct words, with the documents that the authors of its collection have judged relevant.</summary>
internal sealed record JudgedQuery(string[] Words, HashSet<string> Relevant);

/// <summary>
/// A public test collection. NPL (Vaswani and Cameron) is read in the TREC format in which PyTerrier has it, and the others in the SMART
/// format in which the University of Glasgow offers them. A text is the title and the abstract. Queries without judgments are left out.
/// </summary>
internal sealed record JudgedCollection(string Name, (string Id, string Text)[] Documents, JudgedQuery[] Queries)
{
    public const string Npl = "NPL";

    private static readonly Layout[] Layouts =
    [
        new(Npl, "corpus/doc-text.trec", "query-text.trec", "qrels", DocumentColumn: 2),
        new("Cranfield", "cran.all.1400", "cran.qry", "cranqrel", DocumentColumn: 1, NumbersQueriesAnew: true),
        new("CACM", "cacm.all", "query.text", "qrels.text", DocumentColumn: 1),
        new("CISI", "CISI.ALL", "CISI.QRY", "CISI.REL", DocumentColumn: 1),
        new("Medline", "MED.ALL", "MED.QRY", "MED.REL", DocumentColumn: 2),
    ];

    private sealed record Layout(
        string Name, string Documents, string Queries, string Judgments, int DocumentColumn, bool NumbersQueriesAnew = false);

    /// <summary>Those in a directory and its subdirectories.</summary>
    public static JudgedCollection[] FindAll(string directory) =>
    [
        .. from layout in Layouts
           from folder in Directory.GetDirectories(directory).Prepend(directory)
           where File.Exists(Path.Combine(folder, layout.Documents))
           select Read(layout, folder),
    ];

    private static JudgedCollection Read(Layout layout, string folder)
    {
        // Cranfield marks a document of no interest with -1.
        ILookup<string, string> relevant = File.ReadLines(Path.Combine(folder, layout.Judgments))
            .Select(static line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(static row => row is [_, _, ..] and not [_, _, "-1"])
            .ToLookup(static row => row[0].TrimStart('0'), row => row[layout.DocumentColumn].TrimStart('0'));
        IEnumerable<JudgedQuery> queries = Entries(Path.Combine(folder, layout.Queries)).Select((query, i) => new JudgedQuery(
            [.. Regex.Matches(query.Text.ToLowerInvariant(), @"\w+").Select(static word => word.Value).Distinct()],
            [.. relevant[layout.NumbersQueriesAnew ? $"{i + 1}" : query.Id]]));
        return new(layout.Name, Entries(Path.Combine(folder, layout.Documents)), [.. queries.Where(static one => one.Relevant.Count > 0)]);
    }

    private static (string Id, string Text)[] Entries(string file)
    {
        string pattern = file.EndsWith(".trec", StringComparison.Ordinal)
            ? @"<(?:DOCNO|num)>(?<id>\d+)</\w+>(?:<title>)?(?<text>[^<]*)"
            : @"^\.I 0*(?<id>\d+).*\n(?:\.[TW]\s*?\n(?<text>(?:(?!\.[A-Z]\s).*\n)*)|(?!\.I ).*\n)*";
        return [.. Regex.Matches(File.ReadAllText(file) + "\n", pattern, RegexOptions.Multiline)
            .Select(static entry => (entry.Groups["id"].Value, string.Concat(entry.Groups["text"].Captures).ReplaceLineEndings(" ")))];
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Search.Spelling;

/// <summary>
/// FT.SPELLCHECK. For each word of the query, the shards count their documents with similar words. The coordinator adds the counts, and
/// reads the dictionaries. A correction's score is the share of all documents that have it.
/// </summary>
public sealed class SpellCheck
{
    internal const int WordsPerUnit = 8;
    private const int MaxWords = 256, MaxDistance = 4, MaxCorrections = 100_000;

    private readonly List<(IEnumerable<string> Words, bool Excludes)> _dictionaries = [];
    private readonly HashSet<int> _correct = [];
    private Dictionary<byte[], long>[] _corrections = [];
    private IEnumerator<int>? _reading;
    private long _documents;
    private int _found;

    public string? Error => TooMany(_found);

    internal byte[][] Words { get; private set; } = [];

    internal int Distance { get; private set; } = 1;

    /// <summary>The arguments begin with the query. A dictionary must not change while the check runs.</summary>
    public string? Parse(
        IndexDefinition definition, SearchSettings settings, IReadOnlyList<byte[]> arguments,
        Func<string, IEnumerable<string>?> dictionaryOf)
    {
        var cursor = new ArgumentCursor(arguments);
        var options = new QueryOptions(settings) { IsVerbatim = true };
        byte[] text = cursor.Bytes("FT.SPELLCHECK");
        while (cursor.HasMore)
        {
            if (cursor.Accept("TERMS")) TakeDictionary(cursor, dictionaryOf);
            else if (cursor.Accept("DISTANCE")) Distance = (int)cursor.Integer("DISTANCE", 1, MaxDistance);
            else if (!cursor.Sees("DIALECT") || !options.TryTake(cursor))
                cursor.Fail($"Unknown argument `{ArgumentCursor.Shown(cursor.Bytes(""))}`");
        }

        if (cursor.Error is not null) return cursor.Error;
        if (Query.Parse(definition, text, options, out Query? query) is { } error) return error;
        Words = [.. WordsOf(query!.Root).Distinct<byte[]>(ByteStrings.Comparer)];
        _corrections = Array.ConvertAll(Words, static _ => new Dictionary<byte[], long>(ByteStrings.Comparer));
        return Words.Length > MaxWords ? $"ERR FT.SPELLCHECK takes at most {MaxWords} words" : null;
    }

    /// <summary>Takes what a <see cref="SpellRun"/> has made. Returns false if it is malformed.</summary>
    public bool Add(ReadOnlySpan<byte> part)
    {
        var from = new FieldReader(part);
        _documents += from.UpTo(int.MaxValue);
        while (from.HasMore && Words.Length > 0)
        {
            (int word, byte[] correction) = (from.UpTo(Words.Length - 1), from.Bytes().ToArray());
            Count(word, correction, from.UpTo(int.MaxValue));
            if (correction.AsSpan().SequenceEqual(Words[word])) _correct.Add(word);
        }

        return from.IsComplete;
    }

    /// <summary>Returns true when the dictionaries have been read.</summary>
    public bool Finish(ref SliceBudget budget)
    {
        _reading ??= ReadDictionaries().GetEnumerator();
        while (Error is null && _reading.MoveNext())
        {
            if (!budget.Spend(_reading.Current)) return false;
        }

        return true;
    }

    public void Write(ReplyWriter reply)
    {
        if (reply.Resp3) reply.Raw("%1\r\n+results\r\n"u8);
        reply.MapOfTuples(Words.Length - _correct.Count, 0);
        foreach (int word in Enumerable.Range(0, Words.Length).Except(_correct))
        {
            if (!reply.Resp3) reply.Raw("*3\r\n+TERM\r\n"u8);
            reply.Bulk(Words[word]);
            reply.Array(_corrections[word].Count);
            foreach ((byte[] text, long count) in _corrections[word].OrderBy(static c => -c.Value)
                .ThenBy(static c => c.Key, ByteStrings.Comparer))
            {
                reply.Map(1);
                if (reply.Resp3) reply.Bulk(text);
                reply.Double((double)count / Math.Max(1, _documents));
                if (!reply.Resp3) reply.Bulk(text);
            }
        }
    }

    internal static string? TooMany(int found) => found > MaxCorrections ? $"ERR there are more than {MaxCorrections} corrections" : null;

    private static IEnumerable<byte[]> WordsOf(QueryNode node) =>
        node is TermNode { IsExpansion: false } term ? [term.Text] : node.Children.SelectMany(WordsOf);

    private void TakeDictionary(ArgumentCursor cursor, Func<string, IEnumerable<string>?> dictionaryOf)
    {
        bool excludes = cursor.Accept("EXCLUDE");
        if (!excludes && !cursor.Accept("INCLUDE")) cursor.Fail("Bad arguments for TERMS: Expected INCLUDE or EXCLUDE");
        string name = cursor.Text("TERMS");
        if (dictionaryOf(name) is { } words) _dictionaries.Add((words, excludes));
        else cursor.Fail($"Dict does not exist: {ArgumentCursor.Shown(name)}");
    }

    private IEnumerable<int> ReadDictionaries()
    {
        foreach ((IEnumerable<string> entries, bool excludes) in _dictionaries)
        {
            foreach (byte[] entry in entries.Select(LosslessUtf8.GetBytes))
            {
                byte[] folded = CaseFolding.Fold(entry);
                for (int word = 0; word < Words.Length; word++)
                {
                    if (excludes && folded.AsSpan().SequenceEqual(Words[word])) _correct.Add(word);
                    else if (!excludes && EditDistance.IsWithin(folded, Words[word], Distance)) Count(word, entry, 0);
                }

                yield return 1 + Words.Length / WordsPerUnit;
            }
        }
    }

    private void Count(int word, byte[] correction, int documents)
    {
        if (_corrections[word].TryAdd(correction, documents)) _found++;
        else _corrections[word][correction] += documents;
    }
}

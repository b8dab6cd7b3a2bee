using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Search;

/// <summary>
/// Splits one value of a query as the index splits its documents. All its words must match, and ideographs that touch must do so as a
/// phrase. A star applies to the word beside it. A value without words matches nothing, so it never widens a query.
/// </summary>
internal sealed class TextParser(IndexDefinition index, QueryLexer tokens, QueryOptions options, ClauseParser clauses)
{
    public WordBreaks Breaks => index.BreaksOf(options.Language ?? index.Language);

    /// <summary>Whether a word or a pattern may be several words of the index.</summary>
    public bool Takes(Token token) => token.Kind >= TokenKind.Word && (token.IsAffix || token.Kind != TokenKind.Quoted)
        && (tokens.IsPlain(token) || (Breaks != WordBreaks.Ascii && !IsOneWord(token)));

    public QueryNode Parse()
    {
        Token token = tokens.Take();
        List<Word> words = Split(tokens.ValueOf(token));
        var all = new List<QueryNode>();
        for (int start = 0, end; start < words.Count; start = end)
        {
            var run = new List<QueryNode>();
            for (end = start; end < words.Count && (end == start || words[end].Touches); end++)
            {
                if (NodeOf(words[end], token.HasStarBefore && end == 0, token.HasStarAfter && end == words.Count - 1) is { } node)
                    run.Add(node);
            }

            if (run.Count > 1) all.Add(new AndNode(run) { Slop = 0, IsInOrder = true });
            else all.AddRange(run);
        }

        // With nothing else to look for, the word at the star is a part of others, even if it is a stop word.
        if (all.Count == 0 && words is [.., var last] && (token.HasStarAfter || (token.HasStarBefore && words.Count == 1)))
        {
            QueryNode pattern = PatternOf(last, token.HasStarBefore && words.Count == 1, token.HasStarAfter);
            return new OrNode([new TermNode(last.Text), pattern]);
        }

        return all.Count == 0 ? new NothingNode() : all.Count == 1 ? all[0] : new AndNode(all);
    }

    // Chinese words without stars are phrases, which the query parser makes.
    private bool IsOneWord(Token token)
    {
        ReadOnlySpan<byte> text = token.Kind == TokenKind.Parameter ? tokens.ParameterOf(token) : tokens.TextOf(token);
        if (Breaks == WordBreaks.Chinese) return !token.IsAffix || Ascii.IsValid(text);
        return Ascii.IsValid(text) && UnicodeWords.Find(text, 0) is (0, int end, _) && end == text.Length;
    }

    private List<Word> Split(byte[] text)
    {
        var words = new List<Word>();
        int end = -1;
        for (var parts = new Tokenizer(text, options.Settings.Scratch, Breaks); parts.MoveNext() && tokens.CountNode(); end = parts.End)
            words.Add(new(parts.Word.ToArray(), parts.IsSingle, Touches: parts.Start == end));
        return words;
    }

    // A stop word drops out, and so does a start of one, or one that is too short for a prefix: the rest of the text still finds.
    private QueryNode? NodeOf(Word word, bool hasStarBefore, bool hasStarAfter)
    {
        if (!options.KeepsStopWords && index.IsStopWord(word.Text)) return null;
        var term = new TermNode(word.Text) { IsVerbatim = word.IsSingle };
        // The marks of a character, such as a Thai vowel, may have yet to be typed.
        if (word.IsSingle) return hasStarAfter && Breaks == WordBreaks.Unicode ? new OrNode([term, PatternOf(word, false, true)]) : term;
        if (!hasStarBefore && !hasStarAfter) return term;
        if (word.Text.Length < options.Settings.MinPrefix) return null;
        if (hasStarAfter && !options.KeepsStopWords && index.BeginsStopWord(word.Text)) return null;
        return new OrNode([term, PatternOf(word, hasStarBefore, hasStarAfter)]);
    }

    private QueryNode PatternOf(Word word, bool hasStarBefore, bool hasStarAfter) => clauses.Checked(
        new PatternNode(!hasStarBefore ? PatternKind.Prefix : hasStarAfter ? PatternKind.Infix : PatternKind.Suffix, word.Text));

    /// <summary>A folded word. It touches the one before it if nothing is between them.</summary>
    private readonly record struct Word(byte[] Text, bool IsSingle, bool Touches);
}

using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// Parses the operators and the words of a query; <see cref="ClauseParser"/> has the clauses of the other types of fields.
///
/// <code>
/// query       (expression | *) [=> [KNN …] [=> {attributes}]]
/// expression  operand | expression expression | expression '|' expression | expression => {attributes}
/// operand     word | "phrase" | pattern | (expression) | -expression | ~expression | @field|field:expression | clause
/// </code>
///
/// The dialects differ in how far an operator reaches: see <see cref="Continues"/>. A stop word parses to null, and so does an expression
/// of nothing else.
/// </summary>
internal sealed class QueryParser(IndexDefinition index, QueryLexer tokens, QueryOptions options)
{
    private readonly ClauseParser _clauses = new(index, tokens);
    private int _depth;

    /// <summary>The operator to the left of an expression.</summary>
    private enum Owner
    {
        None,
        Or,
        And,
        Not,
        Optional,
        Field,
    }

    private TextParser Texts => field ??= new(index, tokens, options, _clauses);

    public QueryNode Parse(out VectorNode? nearest)
    {
        QueryNode? root = tokens.Current.Kind == TokenKind.End ? null : ParseExpression(Owner.None, isText: false);
        nearest = tokens.Current.Kind == TokenKind.Arrow && !tokens.IsFirstDialect ? _clauses.ParseNearest() : null;
        if (tokens.Current.Kind != TokenKind.End) tokens.FailSyntax();
        return root ?? new NothingNode();
    }

    private QueryNode? ParseExpression(Owner owner, bool isText)
    {
        Deepen();
        int depth = _depth;
        QueryNode? left = ParseOperand(isText);
        while (Continues(owner))
        {
            if (tokens.Current.Kind == TokenKind.Arrow)
            {
                _clauses.ParseAttributes(left ?? new NothingNode());
                continue;
            }

            bool isOr = tokens.Accept('|');
            QueryNode? right = ParseExpression(isOr ? Owner.Or : Owner.And, isText);
            if (left is GroupNode && !IsPlainGroup(left, isOr) && right is not null) Deepen();
            left = Join(left, right, isOr);
        }

        _depth = depth - 1;
        return left;
    }

    private void Deepen()
    {
        if (++_depth > SearchLimits.QueryDepth) tokens.Fail(Query.TooDeep);
    }

    // Whether the next token still belongs to the operand of an operator. As RediSearch: in dialect 1, | binds tightest, and - and ~ reach
    // over most of what follows. From dialect 2 on they take one operand, together with any numbers, patterns and parameters after it.
    private bool Continues(Owner owner)
    {
        Token next = tokens.Current;
        char mark = tokens.MarkOf(next);
        if (next.Kind == TokenKind.Arrow) return tokens.MarkOf(tokens.Following) == '{' && (tokens.IsFirstDialect || owner != Owner.Field);
        if (mark == '|') return tokens.IsFirstDialect ? owner != Owner.Or : owner == Owner.None;
        if (next.Kind < TokenKind.Field && mark is not ('(' or '-' or '~' or '%')) return false;
        if (owner is Owner.None or Owner.And) return owner == Owner.None;
        if (!tokens.IsFirstDialect)
        {
            return owner == Owner.Or || next.IsAffix || mark == '%'
                || next is { Kind: TokenKind.Number or TokenKind.Parameter or TokenKind.Wildcard, IsPhrase: false };
        }

        return mark != '~' && (owner == Owner.Optional || (owner == Owner.Not && mark != '-' && next.Kind != TokenKind.Quoted));
    }

    private static bool IsPlainGroup(QueryNode node, bool isOr) =>
        node is { Weight: 1, IsPhonetic: null } && node.TextFields == UInt128.MaxValue
        && (isOr ? node is OrNode : node is AndNode { IsExact: false, Slop: -1, IsInOrder: null });

    private static QueryNode? Join(QueryNode? left, QueryNode? right, bool isOr)
    {
        if (left is null || right is null) return left ?? right;
        GroupNode group = IsPlainGroup(left, isOr) ? (GroupNode)left : isOr ? new OrNode([left]) : new AndNode([left]);
        if (group != left && IsPlainGroup(right, isOr)) group.Members.AddRange(right.Children);
        else group.Members.Add(right);
        return group;
    }

    private QueryNode? ParseOperand(bool isText)
    {
        if (!tokens.CountNode()) return null;
        Token token = tokens.Current;
        if (tokens.Accept('-')) return ParseExpression(Owner.Not, isText) is { } unwanted ? new NotNode(unwanted) : null;
        if (tokens.Accept('~')) return ParseExpression(Owner.Optional, isText) is { } wished ? new OptionalNode(wished) : null;
        if (tokens.Accept('('))
        {
            QueryNode? inner = ParseExpression(Owner.None, isText);
            tokens.Expect(')');
            return inner;
        }

        if (!isText && (_depth == 1 || !tokens.IsFirstDialect) && tokens.Accept('*')) return new AllNode();
        if (tokens.Sees('%')) return ParseFuzzy();
        if (token.Kind == TokenKind.Field) return isText ? tokens.FailSyntax() : ParseField();
        if (token.IsAffix && Texts.Takes(token)) return Texts.Parse();
        if (token.IsAffix || token.Kind == TokenKind.Wildcard) return _clauses.ParsePattern(folds: true, trims: false);
        if (token.Kind == TokenKind.Quoted || token.IsPhrase) return PhraseOf(tokens.RawValueOf(tokens.Take()));
        if (!isText && !tokens.IsFirstDialect && tokens.MarkOf(tokens.Following) == '(' && tokens.Accept("ismissing"))
        {
            return _clauses.ParseMissing();
        }

        QueryNode? words = ParseWord();
        if (!tokens.IsFirstDialect || words is null) return words;
        // In dialect 1 a run of words is one operand.
        for (bool isSecond = true; ContinuesRun(isSecond) && tokens.CountNode(); isSecond = false) words = Join(words, ParseWord(), false);
        return words;
    }

    private bool ContinuesRun(bool isSecond) => tokens.Current switch
    {
        { IsAffix: true } => false,
        { Kind: TokenKind.Word } word => !IsStopWord(CaseFolding.Fold(tokens.TextOf(word))),
        var other => isSecond && other.Kind == TokenKind.Number,
    };

    private bool IsStopWord(ReadOnlySpan<byte> word) => !options.KeepsStopWords && index.IsStopWord(word);

    private QueryNode? ParseWord()
    {
        if (Texts.Takes(tokens.Current)) return Texts.Parse();
        bool isParameter = tokens.Current.Kind == TokenKind.Parameter;
        byte[] word = CaseFolding.Fold(tokens.TakeValue());
        if (Texts.Breaks == WordBreaks.Chinese && !Ascii.IsValid(word)) return PhraseOf(word);
        // A parameter never drops out, which would widen the query. A control character would make it a derived term.
        return word is [<= (byte)TermKind.Synonym, ..] ? new NothingNode() : !isParameter && IsStopWord(word) ? null : new TermNode(word);
    }

    private QueryNode PhraseOf(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty) return tokens.IsFirstDialect ? tokens.FailSyntax() : new TermNode([]) { IsVerbatim = true };
        var words = new List<QueryNode>();
        for (var parts = new Tokenizer(text, options.Settings.Scratch, Texts.Breaks); parts.MoveNext() && tokens.CountNode();)
        {
            if (!IsStopWord(parts.Word)) words.Add(new TermNode(parts.Word.ToArray()) { IsVerbatim = true });
        }

        if (words.Count == 0) return new NothingNode();
        return words.Count == 1 && tokens.IsFirstDialect ? words[0] : new AndNode(words) { IsExact = true };
    }

    private QueryNode ParseFuzzy()
    {
        const int MaxEdits = 3;
        int edits = 0;
        while (edits < MaxEdits && tokens.Accept('%')) edits++;
        byte[] word = CaseFolding.Fold(tokens.TakeValue());
        for (int i = 0; i < edits; i++) tokens.Expect('%');
        return _clauses.Checked(new PatternNode(PatternKind.Fuzzy, word, edits));
    }

    private QueryNode? ParseField()
    {
        Token name = tokens.Take();
        if (tokens.Current.Kind == TokenKind.Comparison) return _clauses.ParseComparison(name);
        if (tokens.MarkOf(tokens.Following) is '{' or '[' && tokens.Accept(':')) return _clauses.ParseClause(name);
        if (!tokens.Sees(':') && !tokens.Sees('|')) return tokens.FailSyntax();
        List<Token> names = [name];
        while (tokens.Accept('|')) names.Add(tokens.Expect(tokens.Current.Kind == TokenKind.Number ? TokenKind.Number : TokenKind.Word));
        tokens.Expect(':');
        QueryNode? inner = ParseExpression(Owner.Field, isText: !tokens.IsFirstDialect);
        UInt128 fields = 0;
        foreach (Token one in names) fields |= BitOf(one);
        inner?.TextFields &= fields;
        return inner;
    }

    private UInt128 BitOf(Token name) => _clauses.FieldOf(name, FieldType.Text) is >= 0 and int field ? index.TextBitOf(field) : 0;
}

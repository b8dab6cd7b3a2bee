using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Search.Vectors;

namespace Hexad.Search;

public enum DocumentType : byte
{
    Hash,
    Json,
}

public enum FieldType : byte
{
    Text,
    Tag,
    Numeric,
    Geo,
    Vector,
    GeoShape,
}

[Flags]
public enum IndexOptions
{
    None = 0,
    NoOffsets = 1,
    NoHighlight = 2,
    NoFields = 4,
    NoFrequencies = 8,
    MaxTextFields = 16,
    SkipInitialScan = 32,
    IndexAll = 64,
    UnicodeWords = 128,
}

[Flags]
public enum FieldOptions
{
    None = 0,
    Sortable = 1,
    Unnormalized = 2,
    NoStem = 4,
    NoIndex = 8,
    CaseSensitive = 16,
    SuffixTrie = 32,
    IndexEmpty = 64,
    IndexMissing = 128,

    /// <summary>A GEOSHAPE in the plane instead of on the sphere.</summary>
    Flat = 256,
}

public readonly record struct Synonym(string Term, string Group);

/// <summary>A field of the schema: where a document has it, and what queries call it.</summary>
public sealed record FieldDefinition(string Path, string Name, FieldType Type)
{
    public FieldOptions Options { get; init; }

    public double Weight { get; init; } = 1;

    /// <summary>What separates tags; 0 for nothing.</summary>
    public byte Separator { get; init; }

    public string? Phonetic { get; init; }

    public VectorOptions? Vector { get; init; }

    public string TypeName => Type.ToString().ToUpperInvariant();

    public bool Has(FieldOptions option) => (Options & option) != 0;
}

/// <summary>What FT.CREATE, FT.ALTER and FT.SYNUPDATE have said about an index. Fields are only ever appended.</summary>
public sealed record IndexDefinition
{
    private static readonly WordSet DefaultStopWords = new(
        "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with"
            .Split(' '));

    private readonly byte[][] _prefixes = [[]];
    private readonly WordSet _stopWords = DefaultStopWords;
    private readonly Dictionary<string, int> _fieldsByName = [];
    private readonly UInt128[] _textBits = [];
    private readonly Dictionary<byte[], List<byte[]>> _groups = new(ByteStrings.Comparer);

    public required string Name { get; init; }

    public DocumentType On { get; init; }

    public IReadOnlyList<string> Prefixes
    {
        get;
        init => _prefixes = [.. (field = value.Count == 0 ? [""] : value).Select(LosslessUtf8.GetBytes)];
    } = [""];

    public string? Filter { get; init; }

    public string Language { get; init; } = "english";

    public string? LanguageField { get; init; }

    public double Score { get; init; } = 1;

    public string? ScoreField { get; init; }

    public string? PayloadField { get; init; }

    public IndexOptions Options { get; init; }

    /// <summary>How long the index may be unused before it is dropped; 0 for ever.</summary>
    public long TemporarySeconds { get; init; }

    /// <summary>Null for the default list.</summary>
    public IReadOnlyList<string>? StopWords
    {
        get;
        init => _stopWords = (field = value) is null ? DefaultStopWords : new WordSet(field);
    }

    public IReadOnlyList<FieldDefinition> Fields
    {
        get;
        init
        {
            (field, _fieldsByName, _textBits, StemmedFields, PhoneticFields, EmptyFields) = (value, [], new UInt128[value.Count], 0, 0, 0);
            for (int i = 0, texts = 0; i < value.Count; i++)
            {
                _fieldsByName[value[i].Name] = i;
                if (value[i].Type != FieldType.Text || value[i].Has(FieldOptions.NoIndex)) continue;
                _textBits[i] = UInt128.One << texts++;
                if (!value[i].Has(FieldOptions.NoStem)) StemmedFields |= _textBits[i];
                if (value[i].Has(FieldOptions.IndexEmpty)) EmptyFields |= _textBits[i];
                if (value[i].Phonetic is not null) PhoneticFields |= _textBits[i];
            }
        }
    } = [];

    public IReadOnlyList<Synonym> Synonyms
    {
        get;
        init
        {
            (field, _groups) = (value, new(ByteStrings.Comparer));
            foreach ((string term, string group) in value)
            {
                (CollectionsMarshal.GetValueRefOrAddDefault(_groups, LosslessUtf8.GetBytes(term), out _) ??= [])
                    .Add([(byte)TermKind.Synonym, .. LosslessUtf8.GetBytes(group)]);
            }

            MaxGroupsOfWord = _groups.Values.Select(groups => groups.Count).DefaultIfEmpty().Max();
        }
    } = [];

    internal int MaxGroupsOfWord { get; private init; }

    internal UInt128 StemmedFields { get; private init; }

    internal UInt128 PhoneticFields { get; private init; }

    internal UInt128 EmptyFields { get; private init; }

    public bool Has(IndexOptions option) => (Options & option) != 0;

    /// <summary>The position of the field with a name, or -1.</summary>
    public int IndexOf(string name) => _fieldsByName.GetValueOrDefault(name, -1);

    /// <summary>The bit of a field in a set of TEXT fields; 0 if it has no indexed text.</summary>
    public UInt128 TextBitOf(int position) => _textBits[position];

    public bool Covers(ReadOnlySpan<byte> key)
    {
        // A restore keeps the older version of a document under such a name, and a query must not find both.
        if (key.StartsWith("hexad-conflict:"u8)) return false;
        foreach (byte[] prefix in _prefixes)
        {
            if (key.StartsWith(prefix)) return true;
        }

        return false;
    }

    public WordBreaks BreaksOf(string language) =>
        Has(IndexOptions.UnicodeWords) ? WordBreaks.Unicode : Analyzer.SplitsIdeographs(language) ? WordBreaks.Chinese : WordBreaks.Ascii;

    public bool IsStopWord(ReadOnlySpan<byte> word) => _stopWords.Has(word);

    public bool BeginsStopWord(ReadOnlySpan<byte> start) => _stopWords.HasStart(start);

    public IndexDefinition WithSynonyms(string group, IEnumerable<string> terms) =>
        this with { Synonyms = [.. Synonyms.Concat(terms.Select(term => new Synonym(Tokenizer.Fold(term), group))).Distinct()] };

    /// <summary>The arguments of an FT.CREATE that makes this index, but for its synonyms.</summary>
    public List<byte[]> ToArguments() => DefinitionText.ArgumentsOf(this);

    /// <summary>The terms that stand for the synonym groups of a word.</summary>
    internal ReadOnlySpan<byte[]> GroupsOf(ReadOnlySpan<byte> word) =>
        _groups.Count > 0 && _groups.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(word, out List<byte[]>? groups)
            ? CollectionsMarshal.AsSpan(groups)
            : default;

    private sealed class WordSet(IEnumerable<string> words)
    {
        private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _words =
            new HashSet<byte[]>(words.Select(LosslessUtf8.GetBytes), ByteStrings.Comparer).GetAlternateLookup<ReadOnlySpan<byte>>();

        public bool Has(ReadOnlySpan<byte> word) => _words.Contains(word);

        public bool HasStart(ReadOnlySpan<byte> start)
        {
            foreach (byte[] word in _words.Set)
                if (word.AsSpan().StartsWith(start)) return true;
            return false;
        }
    }
}

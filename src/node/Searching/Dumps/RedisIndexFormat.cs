// The definitions of RediSearch in an RDB file, as tagged values of the modules ft_index0 and scdtype00:
//
//   indexes       when  count  index*
//   index         name  flags  count field*  rule  [stop words]  [synonyms]  timeout  count alias*
//   field         name  [path]  type  options  sort position  parameters of the type
//   rule          HASH|JSON  count prefix*  [filter]  [language field]  [score field]  [payload field]  score  language  INDEXALL
//   dictionaries  when  count (name  count (term score)*)*
//
// Version 24 has added INDEXALL, 25 has changed the parameters of vectors, and 27 has added a flag to those of HNSW.
using Hexad.Search;

namespace Hexad.Searching;

/// <summary>The numbers that reader and writer share.</summary>
internal static class RedisIndexFormat
{
    public const int OldestVersion = 23, WithIndexAll = 24, WithVamana = 25, WithRerank = 27, NewestVersion = 27;
    public const int BeforeKeys = 1, AfterKeys = 2;

    // Flags of an index.
    public const int HasStopWords = 0x08, WideSchema = 0x80, HasSynonyms = 0x100, Temporary = 0x200, HasPhonetic = 0x400;
    public const int SkipsScan = 0x1000, HasFieldAlias = 0x4000, HasVectors = 0x8000, HasSuffixes = 0x10000, HasShapes = 0x40000;
    public const int HasNonEmpty = 0x80000;

    // Options of a field, and of a tag.
    public const int Phonetic = 0x08, CaseSensitive = 0x01, DefaultTagFlags = 0x06;

    // Algorithms of vectors. A graph is "tiered".
    public const int Flat = 0, Hnsw = 1, Tiered = 2, Vamana = 3;

    /// <summary>Flags that are set unless the index has the option.</summary>
    public static (int Bit, IndexOptions Option)[] StoredParts =>
    [
        (0x01, IndexOptions.NoOffsets), (0x02, IndexOptions.NoFields), (0x10, IndexOptions.NoFrequencies),
        (0x40, IndexOptions.NoHighlight),
    ];

    public static (int Bit, FieldOptions Option)[] FieldBits =>
    [
        (0x01, FieldOptions.Sortable), (0x02, FieldOptions.NoStem), (0x04, FieldOptions.NoIndex), (0x20, FieldOptions.Unnormalized),
        (0x40, FieldOptions.SuffixTrie), (0x100, FieldOptions.IndexEmpty), (0x200, FieldOptions.IndexMissing),
    ];

    /// <summary>In the order of their bits.</summary>
    public static FieldType[] Types =>
        [FieldType.Text, FieldType.Numeric, FieldType.Geo, FieldType.Tag, FieldType.Vector, FieldType.GeoShape];

    public static (int Number, string Name)[] Compressions =>
    [
        (0, "NO_COMPRESSION"), (4, "LVQ4"), (8, "LVQ8"), (0x404, "LVQ4x4"), (0x804, "LVQ4x8"), (0x10804, "LeanVec4x8"),
        (0x10808, "LeanVec8x8"), (1, "LVQ8"),
    ];

    /// <summary>In the order of their numbers.</summary>
    public static string[] Languages =>
    [
        "english", "arabic", "basque", "catalan", "chinese", "danish", "dutch", "finnish", "french", "german", "greek", "hindi",
        "hungarian", "italian", "indonesian", "irish", "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "russian", "spanish",
        "swedish", "tamil", "turkish", "armenian", "serbian", "yiddish", "tagalog", "malay",
    ];
}

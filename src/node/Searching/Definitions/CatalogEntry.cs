using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Search;

namespace Hexad.Searching;

/// <summary>What an entry of the catalog defines. Files and messages have these numbers.</summary>
internal enum EntryKind
{
    Index,
    Alias,
    Term,
}

/// <summary>An index, an alias or one term of a dictionary, or the mark that it has been dropped.</summary>
/// <param name="Kind">What it defines.</param>
/// <param name="Name">The name of the index, the alias or the dictionary.</param>
/// <param name="Term">The term; empty for other kinds.</param>
internal sealed record CatalogEntry(EntryKind Kind, string Name, string Term = "")
{
    private const long MaxVersion = 1L << 62;

    /// <summary>Orders entries by what they define, whatever their state.</summary>
    public static Comparer<CatalogEntry> ByName { get; } = Comparer<CatalogEntry>.Create(static (a, b) =>
        a.Kind != b.Kind ? a.Kind - b.Kind : string.CompareOrdinal(a.Name, b.Name) is not 0 and int order ? order
        : string.CompareOrdinal(a.Term, b.Term));

    /// <summary>A Unix time in ms, or more, so that it exceeds all earlier versions. 0 if it was made outside a sharded cluster.</summary>
    public long Version { get; init; }

    public bool IsDropped { get; private init; }

    /// <summary>Equal for equal values, whatever their versions.</summary>
    public long Fingerprint { get; private init; }

    /// <summary>Of an index.</summary>
    public IndexDefinition? Definition { get; private init; }

    /// <summary>Whether the last change of an index leaves existing keys out (SKIPINITIALSCAN).</summary>
    public bool SkipsScan { get; private init; }

    public bool HasUnicodeWords => Definition?.Has(IndexOptions.UnicodeWords) == true;

    /// <summary>The index of an alias.</summary>
    public string Target => LosslessUtf8.GetString(Value);

    public CatalogEntry Dropped => new(Kind, Name, Term) { IsDropped = true };

    /// <summary>The same for all states of a name.</summary>
    public int Bucket => (int)(Checksum(Checksum(0, Name), Term) % Catalog.BucketCount);

    /// <summary>Whether a file or a message gives this index back as it is.</summary>
    public bool IsStorable => Parsed() is { Definition: { } read } && OfIndex(read, SkipsScan).Fingerprint == Fingerprint;

    /// <summary>An estimate of its managed memory.</summary>
    public long Bytes => 160 + 2L * (Name.Length + Term.Length) + 4L * Value.Length;

    // Kept as it has come, so that nodes of different releases compute the same digest.
    private byte[] Value
    {
        get;
        init => (field, Fingerprint) = (value, (long)Crc64.Continue(0, value));
    } = [];

    public static CatalogEntry OfIndex(IndexDefinition definition, bool skipsScan)
    {
        TaggedWriter value = new TaggedWriter().Arguments(definition.ToArguments()).Flag(skipsScan);
        value.List(definition.Synonyms, synonym => value.Text(synonym.Term).Text(synonym.Group));
        return new(EntryKind.Index, definition.Name) { Value = value.ToArray(), Definition = definition, SkipsScan = skipsScan };
    }

    public static CatalogEntry OfAlias(string alias, string index) => new(EntryKind.Alias, alias) { Value = LosslessUtf8.GetBytes(index) };

    public static byte[] Encode(IEnumerable<CatalogEntry> entries)
    {
        var writer = new TaggedWriter();
        foreach (CatalogEntry entry in entries)
            writer.Number((int)entry.Kind).Text(entry.Name).Text(entry.Term).Number(entry.Version).Flag(entry.IsDropped).Bytes(entry.Value);
        return writer.ToArray();
    }

    /// <summary>Null if the bytes are damaged.</summary>
    public static List<CatalogEntry>? Decode(byte[] bytes)
    {
        List<CatalogEntry> entries = [];
        for (var reader = new TaggedReader(bytes); !reader.IsDone;)
        {
            var entry = new CatalogEntry((EntryKind)reader.UpTo((int)EntryKind.Term), reader.Text(), reader.Text())
            {
                Version = reader.Number(),
                IsDropped = reader.Flag(),
                Value = reader.Bytes(),
            };
            bool isValid = reader.IsGood && entry.Version is >= 0 and < MaxVersion && (entry.Kind == EntryKind.Term || entry.Term == "");
            if (!isValid || entry.Parsed() is not { } parsed) return null;
            entries.Add(parsed);
        }

        return entries;
    }

    /// <summary>Whether it replaces another state of the same name. The order is total, so all nodes choose alike.</summary>
    public bool Supersedes(CatalogEntry other) =>
        (Version, IsDropped, Fingerprint).CompareTo((other.Version, other.IsDropped, other.Fingerprint)) > 0;

    public long ComputeDigest()
    {
        ReadOnlySpan<long> numbers = [(int)Kind, Name.Length, Term.Length, Version, IsDropped ? 1 : 0, Fingerprint];
        ulong checksum = Checksum(Checksum(Crc64.Continue(0, MemoryMarshal.AsBytes(numbers)), Name), Term);
        // Digests are summed, and the differences of checksums could cancel each other.
        return (long)unchecked((checksum ^ (checksum >> 32)) * 0x9E3779B97F4A7C15);
    }

    private static ulong Checksum(ulong before, string text) => Crc64.Continue(before, MemoryMarshal.AsBytes(text.AsSpan()));

    private CatalogEntry? Parsed()
    {
        if (Kind != EntryKind.Index || IsDropped) return this;
        var reader = new TaggedReader(Value);
        (List<byte[]> arguments, bool skipsScan) = (reader.Arguments(), reader.Flag());
        List<Synonym> synonyms = reader.List(() => new Synonym(reader.Text(), reader.Text()));
        if (!reader.IsDone || arguments.Count == 0 || DefinitionParser.Create(arguments, out IndexDefinition? read) is not null)
            return null;
        return read!.Name == Name ? this with { Definition = read with { Synonyms = synonyms }, SkipsScan = skipsScan } : null;
    }
}

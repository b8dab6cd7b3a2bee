// The facts of a whole cluster, as named entries. The primary of slot 0 orders its versions, and every node stores the committed ones.
//
//   reader:ID      a registered backup or standby
//   settings       exists while users and options are shared, and changes with each of their changes
//   user:NAME      the rules of a user
//   option:NAME    the value of an option
//   holders        the nodes whose copies count for a quorum
//   tool:NAME      what a tool has stored with CLUSTER FACTS
//
// A node keeps entries that it does not know. Each version is written whole, so a change costs O(size).
using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Durability;

/// <summary>
/// Orders documents: by the generation of slot 0, the last takeover of its shard, and a count. So a primary that an operator has replaced
/// cannot overtake its successor.
/// </summary>
public readonly record struct DocumentVersion(long Generation, long TakeoverTime, long Number)
{
    public static DocumentVersion Read(ref FieldReader fields)
    {
        var version = new DocumentVersion(fields.Number(), fields.Number(), fields.Number());
        fields.Require(version is { Generation: >= 0, Number: >= 0 and < long.MaxValue / 2 });
        return version;
    }

    public bool IsAbove(DocumentVersion other) =>
        (Generation, TakeoverTime, Number).CompareTo((other.Generation, other.TakeoverTime, other.Number)) > 0;

    public FieldWriter Write(FieldWriter fields) => fields.Number(Generation).Number(TakeoverTime).Number(Number);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Generation}-{TakeoverTime}-{Number}");
}

/// <summary>One version of the document. Names and values have one character for each byte.</summary>
public sealed record SharedDocument(DocumentVersion Version, ImmutableSortedDictionary<string, string> Entries)
{
    /// <summary>The limit of the names and values in one share: the cluster's own entries, settings, or those of tools.</summary>
    public const int MaxBytes = 1 << 20;

    public const string ToolPrefix = "tool:";

    /// <summary>An entry of the tools. It exists once the cluster has imported users, or has stopped sharing its own.</summary>
    public const string HadUsers = "had-users";

    public static SharedDocument Empty { get; } = new(default, ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    public string? this[string name] => Entries.GetValueOrDefault(name);

    /// <summary>Null if the bytes are no document, or are damaged.</summary>
    public static SharedDocument? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        (var version, var entries) = (DocumentVersion.Read(ref fields), Empty.Entries.ToBuilder());
        for (int count = fields.Count(); count > 0; count--) entries[fields.Text()] = fields.Text();
        fields.Require(!fields.HasFailed && (long)Crc64.Of(bytes[..fields.Position]) == fields.Int64());
        return fields.IsComplete ? new SharedDocument(version, entries.ToImmutable()) : null;
    }

    public byte[] Encode()
    {
        FieldWriter fields = Version.Write(new FieldWriter()).Number(Entries.Count);
        foreach ((string name, string value) in Entries) fields.Text(name).Text(value);
        return fields.Int64((long)Crc64.Of(fields.ToArray())).ToArray();
    }

    /// <summary>The entries with a prefix, by the rest of their names.</summary>
    public IEnumerable<(string Name, string Value)> Under(string prefix) => Entries
        .Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(entry => (entry.Key[prefix.Length..], entry.Value));

    /// <summary>This one, unless the other has a higher version.</summary>
    public SharedDocument OrNewer(SharedDocument? other) => other?.Version.IsAbove(Version) == true ? other : this;

    /// <summary>The next version, above <paramref name="floor"/>; this one if nothing changes. Null deletes an entry.</summary>
    public SharedDocument With(IReadOnlyDictionary<string, string?> values, DocumentVersion floor = default)
    {
        ImmutableSortedDictionary<string, string> entries = Entries;
        foreach ((string name, string? value) in values) entries = value is null ? entries.Remove(name) : entries.SetItem(name, value);
        return entries == Entries ? this : Next(floor) with { Entries = entries };
    }

    /// <summary>The same entries in the next version.</summary>
    public SharedDocument Next(DocumentVersion floor) =>
        this with { Version = (floor.IsAbove(Version) ? floor : Version) with { Number = Version.Number + 1 } };
}

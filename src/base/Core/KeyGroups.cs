using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Hexad.Core;

/// <summary>
/// The key groups of a cluster, and the function from key to slot that they define (docs/design/slot-moves.md). Immutable. As text, the
/// groups are written <c>name=prefix,prefix;name=prefix</c>, in the order of their names.
/// </summary>
public sealed class KeyGroups : IEquatable<KeyGroups>
{
    public const int MaxGroups = 64, MaxPrefixes = 128, MaxNameLength = 64, MaxPrefixBytes = 128, MaxTextLength = 2048;

    /// <summary>The id of their record in an RDB file: the module name "keygroups", version 0.</summary>
    public const ulong RecordId = 0x91ECA0AE8BA9B000;

    /// <summary>The word that stands for the groups of <see cref="Known"/>.</summary>
    public const string KnownWord = "known";

    private const string KnownText =
        "bee-queue=bq:;bull=bull:;dramatiq=dramatiq;message_bus=__mb_,_message_bus_;rq=rq:;sidekiq-unique-jobs=uniquejobs:";

    private readonly string _text;
    private readonly (byte[] Prefix, KeyGroup Group)[]?[] _byFirstByte = new (byte[], KeyGroup)[]?[256];
    private readonly KeyGroup? _ofEmptyKey;

    private KeyGroups(IEnumerable<KeyGroup> groups)
    {
        All = [.. groups.OrderBy(static group => group.Name, StringComparer.Ordinal)];
        _text = string.Join(';', All);
        foreach (KeyGroup group in All)
        {
            foreach (byte[] prefix in group.Prefixes)
            {
                if (prefix.Length == 0) _ofEmptyKey = group;
                else _byFirstByte[prefix[0]] = [.. _byFirstByte[prefix[0]] ?? [], (prefix, group)];
            }
        }
    }

    /// <summary>Every key has the slot that the specification of Redis Cluster gives it.</summary>
    public static KeyGroups None { get; } = new([]);

    /// <summary>The groups of the libraries that always use the same prefixes.</summary>
    public static KeyGroups Known => OnFirstUse.Known;

    public static string TooLong => $"The names and prefixes of all key groups together can have {MaxTextLength} characters";

    public IReadOnlyList<KeyGroup> All { get; }

    /// <summary>A checksum, by which nodes compare their groups.</summary>
    public string Digest => Crc64.Continue(0, Encoding.ASCII.GetBytes(_text)).ToString("x16", CultureInfo.InvariantCulture);

    public bool IsEmpty => _text.Length == 0;

    /// <summary>Reads text that is known to be valid.</summary>
    public static KeyGroups Parse(string text) =>
        TryParse(text, out KeyGroups? groups, out string? error) ? groups : throw new FormatException(error);

    /// <summary>Reads groups with semicolons or spaces between them. <see cref="KnownWord"/> may be one of them.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out KeyGroups? groups, [NotNullWhen(false)] out string? error)
    {
        (groups, error) = (null, null);
        List<KeyGroup> all = [];
        string[] words = text.Split([';', ' '], StringSplitOptions.RemoveEmptyEntries);
        foreach (string word in words.SelectMany(static word => word == KnownWord ? KnownText.Split(';') : [word]))
        {
            if ((error = Read(word, out KeyGroup? group)) is not null) return false;
            if (all.Exists(other => other.ToString() == group!.ToString())) continue;
            if ((error = WhyUnfit(group!, all)) is not null) return false;
            all.Add(group!);
        }

        var parsed = new KeyGroups(all);
        if (parsed._text.Length > MaxTextLength) error = TooLong;
        else groups = parsed;
        return groups is not null;
    }

    /// <summary>These groups and those of a text, which replace any of the same name.</summary>
    public bool TryAdd(string text, [NotNullWhen(true)] out KeyGroups? groups, [NotNullWhen(false)] out string? error)
    {
        groups = null;
        return TryParse(text, out KeyGroups? added, out error)
            && TryParse($"{string.Join(';', All.Where(group => added.Find(group.Name) is null))};{added}", out groups, out error);
    }

    public KeyGroup? Find(string name) => All.FirstOrDefault(group => group.Name == name);

    /// <summary>These groups without one. <see cref="KnownWord"/> means the known ones that have not been replaced.</summary>
    public KeyGroups Without(string name) => name == KnownWord && Find(name) is null
        ? new(All.Where(static group => Known.Find(group.Name)?.ToString() != group.ToString()))
        : new(All.Where(group => group.Name != name));

    /// <summary>
    /// The slot of a key. A prefix wins over later braces, which the id of a job can contain, but not over a hash tag that follows it at
    /// once. A key with a tag has the slot of the key that is named like the tag, as it has without groups.
    /// </summary>
    public SlotIndex SlotOf(ReadOnlySpan<byte> key) => Place(ref key)?.Slot ?? SlotIndex.OfWhole(key);

    /// <summary>What gives a key its slot: the first prefix of its group, its hash tag, or else all of it.</summary>
    public ReadOnlySpan<byte> HashedPartOf(ReadOnlySpan<byte> key) => Place(ref key) is { } group ? group.Prefixes[0] : key;

    /// <summary>Whether a group or a hash tag gives a key its slot, and so keeps it with others.</summary>
    public bool Relates(ReadOnlySpan<byte> key) => !SlotIndex.TagOf(key).IsEmpty || GroupOf(key) is not null;

    /// <summary>The group that gives a key its slot, or null.</summary>
    public KeyGroup? GroupOf(ReadOnlySpan<byte> key) => Place(ref key);

    /// <summary>
    /// The group that has all keys which match a glob-style pattern, or null. The literal start must be longer than the prefix, since a
    /// hash tag could follow.
    /// </summary>
    public KeyGroup? GroupOfPattern(ReadOnlySpan<byte> pattern)
    {
        int end = pattern.IndexOfAny("*?[\\"u8);
        if (end < 0) return GroupOf(pattern);
        ReadOnlySpan<byte> literal = pattern[..end];
        KeyGroup? group = Match(literal, out int length);
        if (group is not null && literal.Length > length && literal[length] != '{') return group;
        return SlotIndex.TagOf(literal).IsEmpty ? null : GroupOf(literal);
    }

    /// <summary>Finds the slot of all keys that match a glob-style pattern, if they must have the same.</summary>
    public bool TrySlotOfPattern(ReadOnlySpan<byte> pattern, out SlotIndex slot)
    {
        if (GroupOfPattern(pattern) is not { } group) return SlotIndex.TryOfPattern(pattern, out slot);
        slot = group.Slot;
        return true;
    }

    public bool Equals(KeyGroups? other) => _text == other?._text;

    public override bool Equals(object? obj) => Equals(obj as KeyGroups);

    public override int GetHashCode() => _text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => _text;

    private static string? Read(string word, out KeyGroup? group)
    {
        group = null;
        if (word.Split('=', 2) is not [var name, { Length: > 0 } list]) return "A key group is written as name=prefix,prefix";
        if (name.Length is 0 or > MaxNameLength || !name.All(static each => char.IsAsciiLetterOrDigit(each) || each is '_' or '-' or '.'))
            return $"The name of a key group has 1 to {MaxNameLength} letters, digits, dots, hyphens and underscores";
        List<byte[]> prefixes = [];
        foreach (string text in list.Split(',', MaxPrefixes + 1))
        {
            if (prefixes.Count == MaxPrefixes) return $"All key groups together can have {MaxPrefixes} prefixes";
            if (KeyGroup.Unescape(text) is not { } prefix) return $"A prefix of the key group {name} has a % without two hex digits";
            if (prefix.Length > MaxPrefixBytes) return $"A prefix of the key group {name} is longer than {MaxPrefixBytes} bytes";
            if (prefix.AsSpan().ContainsAny("{}"u8)) return $"A prefix of the key group {name} has a brace, which belongs to a hash tag";
            if (text.Contains('*', StringComparison.Ordinal))
                return $"A prefix of the key group {name} has a *. A prefix is no pattern; write %2A for a * that is part of the keys";
            prefixes.Add(prefix);
        }

        group = new KeyGroup(name, [.. prefixes]);
        return null;
    }

    private static string? WhyUnfit(KeyGroup group, List<KeyGroup> others)
    {
        if (others.Count == MaxGroups) return $"A cluster can have {MaxGroups} key groups";
        if (others.Exists(other => other.Name == group.Name)) return $"Two key groups have the name {group.Name}";
        List<byte[]> taken = [.. others.SelectMany(static other => other.Prefixes)];
        foreach (byte[] prefix in group.Prefixes)
        {
            if (taken.Count == MaxPrefixes) return $"All key groups together can have {MaxPrefixes} prefixes";
            if (taken.Find(other => Overlap(prefix, other)) is { } rival)
                return $"The prefix '{KeyGroup.Escape(prefix)}' of the key group {group.Name} overlaps '{KeyGroup.Escape(rival)}'";
            taken.Add(prefix);
        }

        return null;
    }

    private static bool Overlap(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        one.IsEmpty || other.IsEmpty ? one.Length == other.Length : one.StartsWith(other) || other.StartsWith(one);

    // Without a group, the key is cut down to the part that is hashed.
    private KeyGroup? Place(ref ReadOnlySpan<byte> key)
    {
        KeyGroup? group = Match(key, out int length);
        if (group is not null && !key[length..].StartsWith((byte)'{')) return group;
        ReadOnlySpan<byte> tag = SlotIndex.TagOf(key);
        if (tag.IsEmpty) return group;
        key = tag;
        return Match(tag, out _);
    }

    private KeyGroup? Match(ReadOnlySpan<byte> text, out int length)
    {
        length = 0;
        if (text.IsEmpty) return _ofEmptyKey;
        if (_byFirstByte[text[0]] is not { } candidates) return null;
        foreach ((byte[] prefix, KeyGroup group) in candidates)
        {
            if (!text.StartsWith(prefix)) continue;
            length = prefix.Length;
            return group;
        }

        return null;
    }

    // Every node needs None at its start, and few need these.
    private static class OnFirstUse
    {
        public static readonly KeyGroups Known = Parse(KnownText);
    }
}

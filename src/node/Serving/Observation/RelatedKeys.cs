// The prefixes of keys that calls use together although their slots differ, as far as that strains these calls.
//
// The prefixes follow from the names of the keys and groups, and not from the present shards. A reader of INFO joins those of all
// nodes into key groups. Each entry is one line, whose lists have "|" between items that are escaped like a prefix:
//
//   related_keys0:prefixes=queue:|job:,bytes=81920|4096,strains=size,calls=MULTI,refused_ms_ago=12,refused_calls=MULTI,keys=queue:a|job:7
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>What brings a call with keys in several slots near a limit. INFO has these names.</summary>
[Flags]
public enum Strain
{
    None = 0,

    /// <summary>Its values, arguments or replies are large.</summary>
    Size = 1,

    /// <summary>It runs long on copies.</summary>
    Duration = 2,

    /// <summary>It starts again for each key that it finds.</summary>
    Restarts = 4,

    /// <summary>It needs another slot after a write, and so fails halfway unless it runs on copies.</summary>
    Undeclared = 8,

    /// <summary>Many such calls lock the same key.</summary>
    Contention = 16,
}

/// <summary>A call by its command, function or SHA-1, with the keys that would have to share a slot.</summary>
public readonly record struct StrainedCall(string Name, IReadOnlyList<byte[]> Keys, Strain Strain)
{
    public bool IsRefused { get; init; }

    /// <summary>Whether it would run on copies also if a group had all its keys.</summary>
    public bool IgnoresGroups { get; init; }
}

/// <summary>A bounded list of the keys that strained calls have used together.</summary>
public sealed class RelatedKeys
{
    public const int MaxEntries = 32;

    /// <summary>A nightly job stays listed.</summary>
    public const long LifetimeMs = 25 * TimeSpan.MillisecondsPerHour;

    // More prefixes of one call than this, such as user:ann: and user:bob:, probably contain ids.
    private const int MaxSiblings = 4;

    private readonly List<KeyRelation> _entries = [];
    private (MonotonicMs At, KeyGroups Groups)? _overflow;

    /// <summary>Grows when prefixes are added.</summary>
    public long Version { get; private set; }

    /// <summary>The estimated memory of each prefix's keys on all shards, without those in groups. The prefixes are escaped.</summary>
    public IReadOnlyDictionary<string, long> BytesByPrefix { get; set; } = new Dictionary<string, long>();

    /// <summary>A call whose keys have one slot is ignored, if that is all it needs.</summary>
    public void Add(StrainedCall call, KeyGroups present, MonotonicMs now)
    {
        if (!call.IgnoresGroups && KeyRelation.ShareSlot(call.Keys, present)) return;
        DropOutdated(present, now);
        KeyRelation? covering = call.IgnoresGroups ? null : _entries.Find(entry => entry.Covers(call.Keys));
        covering ??= EntryFor(call, present);
        covering.Add(call, present, now);
        if (covering.Used.Cover(call.Keys)) Version++;
        if (_entries.Count <= MaxEntries) return;
        _entries.Remove(_entries.MinBy(static entry => (entry.Urgency, entry.SeenAt.Value))!);
        _overflow = (now, present);
    }

    /// <summary>Whether a group for the listed prefixes would have some of these keys, but not all.</summary>
    public bool WouldDivide(IReadOnlyList<byte[]> keys) =>
        !_entries.Exists(entry => entry.Covers(keys)) && _entries.Exists(entry => keys.Any(key => entry.Covers([key])));

    /// <summary>If the listed prefixes have some keys of this call, they get all, as far as the list has room.</summary>
    public void KeepTogether(StrainedCall call, KeyGroups present, MonotonicMs now)
    {
        DropOutdated(present, now);
        if (_entries.Count < MaxEntries && WouldDivide(call.Keys)) Add(call, present, now);
        foreach (KeyRelation entry in _entries)
            if (entry.Covers(call.Keys) && entry.Used.HasAny(call.Keys) && entry.Used.Cover(call.Keys)) Version++;
    }

    /// <summary>The entries that have neither expired nor been mended by a group.</summary>
    public IReadOnlyList<KeyRelation> Current(KeyGroups present, MonotonicMs now)
    {
        DropOutdated(present, now);
        return _entries;
    }

    /// <summary>Lines of INFO transactions.</summary>
    public void AddInfo(InfoText text, KeyGroups present, MonotonicMs now)
    {
        if (text.IsForMetrics) return;
        foreach ((int index, KeyRelation entry) in Current(present, now).Index())
            text.Line($"related_keys{index}", entry.Describe(text.Reader, BytesByPrefix, now));
        if (_overflow is var (at, groups) && now - at < LifetimeMs && groups.Equals(present)) text.Line("related_keys_incomplete", true);
    }

    private void DropOutdated(KeyGroups present, MonotonicMs now) =>
        _entries.RemoveAll(entry => now - entry.SeenAt >= LifetimeMs || entry.IsMendedBy(present));

    // All calls that no group would mend share one entry.
    private KeyRelation EntryFor(StrainedCall call, KeyGroups present)
    {
        KeyGroup? group = call.IgnoresGroups ? null : KeyGroups.None.Suggest(call.Keys);
        if (group is null && _entries.Find(static entry => entry.Prefixes.Count == 0) is { } shared) return shared;
        if (group is not null) group = NarrowerGroup.Find(group, call.Keys, present) ?? group;
        var added = new KeyRelation(ParentOfSiblings(group, call) ?? group);
        foreach (KeyRelation narrower in _entries.FindAll(entry => entry.Prefixes.Count > 0 && added.Covers(entry.Prefixes)))
        {
            added.Absorb(narrower);
            _entries.Remove(narrower);
        }

        _entries.Add(added);
        Version++;
        return added;
    }

    private KeyGroup? ParentOfSiblings(KeyGroup? group, StrainedCall call)
    {
        if (group?.Prefixes is not [var prefix]) return null;
        byte[][] nearest = [.. _entries.Where(entry => entry.Prefixes.Count == 1 && entry.HasCall(call.Name))
            .Select(static entry => entry.Prefixes[0])
            .OrderByDescending(other => other.AsSpan().CommonPrefixLength(prefix)).Take(MaxSiblings)];
        if (nearest.Length < MaxSiblings) return null;
        return KeyGroups.None.Suggest([.. nearest, .. call.Keys]) is { Prefixes.Count: 1 } parent ? parent : null;
    }
}

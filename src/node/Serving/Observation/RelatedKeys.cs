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

    /// <summary>It would run on copies, or as a transaction across shards. Only a single shard lists a call for that alone.</summary>
    Apart = 32,

    /// <summary>It is frequent, and copies large values each time. <see cref="CallCosts"/> has the figures.</summary>
    Copying = 64,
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
    private readonly List<string> _unlisted = [];
    private (MonotonicMs At, KeyGroups Groups)? _overflow;

    /// <summary>Grows when prefixes are added.</summary>
    public long Version { get; private set; }

    /// <summary>Whether an entry ends after <see cref="LifetimeMs"/> without a call.</summary>
    public bool Expires { get; init; } = true;

    /// <summary>Grows with each call that is added, forgotten or left out for the first time.</summary>
    internal long ChangeCount { get; private set; }

    /// <summary>The first calls that have prefixes for which there was no room.</summary>
    internal string UnlistedText => string.Join('|', _unlisted.Select(ObservedCalls.Escaped));

    /// <summary>The estimated memory of each prefix's keys on all shards, without those in groups. The prefixes are escaped.</summary>
    public IReadOnlyDictionary<string, long> BytesByPrefix { get; set; } = new Dictionary<string, long>();

    /// <summary>On a node of several shards: what its calls copy.</summary>
    public CallCosts Costs => field ??= new CallCosts();

    /// <summary>A call whose keys have one slot is ignored, if that is all it needs.</summary>
    public void Add(StrainedCall call, KeyGroups present, MonotonicMs now)
    {
        if (!call.IgnoresGroups && KeyRelation.ShareSlot(call.Keys, present)) return;
        DropOutdated(present, now);
        KeyRelation? covering = call.IgnoresGroups ? null : _entries.Find(entry => entry.Covers(call.Keys));
        covering ??= EntryFor(call, present);
        covering.Add(call, present, now);
        if (covering.Used.Cover(call.Keys)) Version++;
        ChangeCount++;
        if (_entries.Count <= MaxEntries) return;
        Evict();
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
        Costs.AddInfo(text, name => _entries.Exists(entry => entry.HasCall(name)));
        if (_overflow is var (at, groups) && now - at < LifetimeMs && groups.Equals(present)) text.Line("related_keys_incomplete", true);
    }

    /// <summary>Whether an entry has a call already. It does not allocate.</summary>
    internal bool Has(string name, KeyTrace keys, Strain strain)
    {
        foreach (KeyRelation entry in _entries)
            if (entry.Has(name, keys, strain)) return true;
        return false;
    }

    /// <summary>Whether a call is listed as one that no group would mend.</summary>
    internal bool HasWithoutPrefixes(string name) => _entries.Find(static entry => entry.Prefixes.Count == 0)?.HasCall(name) == true;

    internal void NoteUnlisted(string name)
    {
        if (_unlisted.Count == KeyRelation.MaxCalls || _unlisted.Contains(KeyRelation.Shortened(name))) return;
        _unlisted.Add(KeyRelation.Shortened(name));
        ChangeCount++;
    }

    /// <summary>Forgets a call wherever all others are known, or with null everything.</summary>
    internal void Forget(string? name)
    {
        bool areAllNamed = _unlisted.Count < KeyRelation.MaxCalls;
        ChangeCount += _unlisted.RemoveAll(other => name is null || (areAllNamed && other == name));
        foreach (KeyRelation entry in _entries)
            if (name is null || entry.TryRemoveCall(name)) ChangeCount++;
        _entries.RemoveAll(entry => name is null || entry.Calls.Count == 0);
    }

    /// <summary>Lines for <see cref="Merge"/>. Entries are evicted until they have at most this length.</summary>
    internal List<string> Encode(int maxLength)
    {
        while (_entries.Sum(static entry => entry.Encode().Length) > maxLength) Evict();
        List<string> lines = [.. _entries.Select(static entry => $"keys {entry.Encode()}")];
        if (_unlisted.Count > 0) lines.Add($"unlisted {UnlistedText}");
        return lines;
    }

    internal void Merge(string[] words)
    {
        if (words is ["unlisted", var calls])
            foreach (string name in calls.Split('|')) NoteUnlisted(ObservedCalls.Unescaped(name));
        if (words is not ["keys", .. var fields] || KeyRelation.Decode(fields) is not { } stored) return;
        KeyRelation? wider = _entries.Find(it => stored.Prefixes.Count == 0 ? it.Prefixes.Count == 0 : it.Covers(stored.Prefixes));
        if (wider is null) Insert(stored);
        else wider.Absorb(stored);
        if (_entries.Count > MaxEntries) Evict();
    }

    // A list that never expires keeps its old entries, and a call with ever new prefixes evicts only its own.
    private void Evict()
    {
        KeyRelation evicted = Expires ? _entries.MinBy(static entry => (entry.Urgency, entry.SeenAt.Value))!
            : _entries.GroupBy(static entry => entry.Calls[0]).MaxBy(static ofCall => ofCall.Count())!.Last();
        _entries.Remove(evicted);
        foreach (string name in evicted.Calls) NoteUnlisted(name);
    }

    private void DropOutdated(KeyGroups present, MonotonicMs now) =>
        _entries.RemoveAll(entry => (Expires && now - entry.SeenAt >= LifetimeMs) || entry.IsMendedBy(present));

    // All calls that no group would mend share one entry.
    private KeyRelation EntryFor(StrainedCall call, KeyGroups present)
    {
        KeyGroup? group = call.IgnoresGroups ? null : KeyGroups.None.Suggest(call.Keys);
        if (group is null && _entries.Find(static entry => entry.Prefixes.Count == 0) is { } shared) return shared;
        if (group is not null) group = NarrowerGroup.Find(group, call.Keys, present) ?? group;
        return Insert(new KeyRelation(ParentOfSiblings(group, call) ?? group));
    }

    private KeyRelation Insert(KeyRelation added)
    {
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

// A rule links two keys. It is in force while the source names the destination, the destination names the source, and in a sharded
// cluster both have the same slot. So deleting, evicting or overwriting one key needs no look at the other, and two keys that are
// restored one after the other find each other again. Halves without a counterpart do nothing, and are not shown. They are removed when
// their series gets or loses a rule, or is renamed.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

/// <summary>Follows and changes the links of a database. A look-up can remove an expired key, so entries do not survive a call.</summary>
internal readonly struct SeriesLinks(CommandServices services, Database db)
{
    public SeriesLinks(scoped in CommandContext call) : this(call.Services, call.Db)
    {
    }

    public bool MayLink(ReadOnlySpan<byte> key, ReadOnlySpan<byte> other)
    {
        if (!services.Options.ClusterEnabled || db.KeySlots.Of(key) == db.KeySlots.Of(other)) return !key.SequenceEqual(other);
        if (services.Options.IsSharded) return false;
        services.CountUnshardable("one that uses", "a compaction rule");
        return true;
    }

    /// <summary>The destination of a rule of <paramref name="key"/>; not found if the rule is not in force.</summary>
    public EntryRef DestinationOf(ReadOnlySpan<byte> key, in CompactionRule rule)
    {
        EntryRef entry = MayLink(key, rule.Destination) ? db.Peek(rule.Destination) : default;
        return IsSeries(entry) && SeriesOf(entry).HasSource && SeriesOf(entry).Source.SequenceEqual(key) ? entry : default;
    }

    /// <summary>The source of the series under <paramref name="key"/>; not found if it has none.</summary>
    public EntryRef SourceOf(ReadOnlySpan<byte> key, TimeSeries series)
    {
        EntryRef entry = series.HasSource && MayLink(key, series.Source) ? db.Peek(series.Source) : default;
        return IsSeries(entry) && SeriesOf(entry).RuleFor(key) >= 0 ? entry : default;
    }

    /// <summary>The open bucket of a destination, for LATEST.</summary>
    public Sample? LatestOf(ReadOnlySpan<byte> key, TimeSeries series) =>
        SourceOf(key, series) is { Found: true } entry && SeriesOf(entry) is var source ? source.Rules[source.RuleFor(key)].Latest : null;

    public int CountRules(ReadOnlySpan<byte> key, TimeSeries series)
    {
        int count = 0;
        foreach (ref CompactionRule rule in series.Rules) count += DestinationOf(key, rule).Found ? 1 : 0;
        return count;
    }

    /// <summary>The source of a series and all destinations of either, without the series itself.</summary>
    public List<byte[]> FamilyOf(ReadOnlySpan<byte> key, TimeSeries series)
    {
        List<byte[]> keys = [];
        AddDestinations(keys, key, series, key);
        if (SourceOf(key, series) is not { Found: true } source) return keys;
        keys.Add(series.Source.ToArray());
        AddDestinations(keys, series.Source, SeriesOf(source), key);
        return keys;
    }

    public void Link(ReadOnlySpan<byte> source, ReadOnlySpan<byte> destination, in CompactionRule rule)
    {
        Prune(source, source);
        Prune(destination, destination);
        EntryRef entry = db.Peek(source);
        CollectionEdit edit = db.Edit(ref entry);
        StoreOf(db).AddRule(SeriesOf(entry), rule, destination);
        edit.Commit(ref entry);
        SetSource(db.Peek(destination), source);
    }

    public void Unlink(ReadOnlySpan<byte> source, ReadOnlySpan<byte> destination)
    {
        RemoveRule(source, SeriesOf(db.Peek(source)).RuleFor(destination));
        Prune(destination, destination);
    }

    /// <summary>Gives the new name of a series to the keys that are linked with it.</summary>
    public void Renamed(ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> key)
    {
        Prune(key, oldKey);
        TimeSeries series = SeriesOf(db.Peek(key));
        foreach (ref CompactionRule rule in series.Rules)
        {
            SetSource(db.Peek(rule.Destination), key);
            Changed(rule.Destination);
        }

        if (!series.HasSource) return;
        TimeSeries source = SeriesOf(db.Peek(series.Source));
        if (source.RuleFor(key) is >= 0 and var replaced) RemoveRule(series.Source, replaced);
        EntryRef entry = db.Peek(series.Source);
        CollectionEdit edit = db.Edit(ref entry);
        StoreOf(db).SetDestination(source, source.RuleFor(oldKey), key);
        edit.Commit(ref entry);
        Changed(series.Source);
    }

    /// <summary>Reports the change of a key that the call does not name.</summary>
    public void Changed(ReadOnlySpan<byte> key)
    {
        services.KeyChanged(db, key);
        services.WriteShowsIn(key);
        services.LinkedKeyChanged(db, key);
    }

    private void AddDestinations(List<byte[]> keys, ReadOnlySpan<byte> key, TimeSeries series, ReadOnlySpan<byte> except)
    {
        foreach (ref CompactionRule rule in series.Rules)
            if (!rule.Destination.SequenceEqual(except) && DestinationOf(key, rule).Found) keys.Add(rule.Destination.ToArray());
    }

    // Removes the halves that have no counterpart. Others know the series by `knownAs`.
    private void Prune(ReadOnlySpan<byte> key, ReadOnlySpan<byte> knownAs)
    {
        TimeSeries series = SeriesOf(db.Peek(key));
        for (int i = series.Rules.Length - 1; i >= 0; i--)
            if (series.Rules[i].Destination.SequenceEqual(key) || !DestinationOf(knownAs, series.Rules[i]).Found) RemoveRule(key, i);
        if (!series.HasSource || (!series.Source.SequenceEqual(key) && SourceOf(knownAs, series).Found)) return;
        EntryRef entry = db.Peek(key);
        CollectionEdit edit = db.Edit(ref entry);
        StoreOf(db).RemoveSource(series);
        edit.Commit(ref entry);
    }

    private void RemoveRule(ReadOnlySpan<byte> key, int index)
    {
        EntryRef entry = db.Peek(key);
        CollectionEdit edit = db.Edit(ref entry);
        StoreOf(db).RemoveRule(SeriesOf(entry), index);
        edit.Commit(ref entry);
    }

    private void SetSource(EntryRef entry, ReadOnlySpan<byte> source)
    {
        CollectionEdit edit = db.Edit(ref entry);
        StoreOf(db).SetSource(SeriesOf(entry), source);
        edit.Commit(ref entry);
    }
}

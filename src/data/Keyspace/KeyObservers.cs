using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// The observers of one <see cref="TableSet"/>. It is a field of the set, so that a write reaches the mask with one load.
/// </summary>
internal struct KeyObservers(TableSet set)
{
    private KeyObserver[] _all = [];
    private ulong _types;

    public readonly ReadOnlySpan<KeyObserver> All => _all;

    public readonly bool Watch(Entry entry) => (_types & KeyObserver.BitOf(entry.Type)) != 0;

    public void Add(KeyObserver observer)
    {
        observer.Attach(set);
        _all = [.. _all, observer];
        _types |= observer.Types;
    }

    public void Remove(KeyObserver observer)
    {
        _all = Array.FindAll(_all, other => other != observer);
        _types = 0;
        foreach (KeyObserver other in _all) _types |= other.Types;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly void Changed(EntryRef entry)
    {
        foreach (KeyObserver observer in _all)
            if (observer.Observes(entry.Type)) observer.Changed(entry);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly void Removed(EntryRef entry)
    {
        foreach (KeyObserver observer in _all)
            if (observer.Observes(entry.Type)) observer.Removed(entry);
    }

    /// <summary>Reports an entry of a dropped slot, but not to those who know a newer key of that name, or are about to.</summary>
    public readonly void Dropped(nint address)
    {
        ReadOnlySpan<byte> key = new Entry(NativeTable.BlockAt(address)).Key;
        int slot = set.KeySlots.Of(key).Value;
        var entry = new EntryRef(address, slot);
        var newer = new EntryRef(set.Table(slot).Count == 0 ? 0 : set.Tables.Find(set.Table(slot), set.Tables.HashOf(key), key), slot);
        foreach (KeyObserver observer in _all)
            if (observer.Observes(entry.Type) && !(newer.Found && observer.Observes(newer.Type))) observer.Removed(entry);
    }

    public readonly void Adopted(TableSet source, int slot)
    {
        foreach (KeyObserver observer in _all)
            if (observer.NeedsKeysOf(source)) observer.Expect(slot);
    }

    /// <summary>The set has been flushed away: its tables must not be scanned any more.</summary>
    public readonly void Detach()
    {
        foreach (KeyObserver observer in _all) observer.Detach();
    }

    public bool FreeSlice(ref SliceBudget budget)
    {
        for (; _all.Length > 0; _all = _all[..^1])
            if (!_all[^1].FreeSlice(ref budget)) return false;
        return true;
    }
}

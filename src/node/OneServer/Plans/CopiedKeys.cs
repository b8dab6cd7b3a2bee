using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The keys of a <see cref="CopyPlan"/>: those that its calls declare, and those that its runs have lacked.</summary>
internal sealed class CopiedKeys(KeySlots slots)
{
    private readonly List<CallKey> _all = [];

    // What runs have lacked, and later ones have not used. Null once one of these was needed again: from then on all keys stay.
    private Dictionary<string, LockedKey>? _dropped = [];
    private int _firstAdditionOfRun = int.MaxValue;

    /// <summary>The keys that are locked, by their names.</summary>
    public Dictionary<string, LockedKey> Locked { get; } = [];

    /// <summary>How often keys have been added to the declared ones.</summary>
    public int AdditionCount { get; private set; }

    /// <summary>The number of these additions that the last run has used. Others had names from data that has changed since.</summary>
    public int UsedAdditionCount => Locked.Values.Where(static each => each is { IsUsed: true, Addition: > 0 })
        .DistinctBy(static each => each.Addition).Count();

    /// <summary>Each key in each database that a call has named it in.</summary>
    public CallKey[] ToRead() => [.. _all.DistinctBy(static key => key.Identity)];

    public void Declare(CallKey key, bool isWritable)
    {
        _all.Add(key);
        string name = key.Identity.Name;
        if (!Locked.TryGetValue(name, out LockedKey? locked)) Locked[name] = locked = new LockedKey(key, AdditionCount);
        locked.IsWritable |= isWritable;
    }

    /// <summary>Adds the keys of the call at which a run has ended.</summary>
    public void Add(byte[][] names, int database, bool isWritable)
    {
        AdditionCount++;
        foreach (byte[] name in names) Declare(new CallKey(0, name, slots.Of(name).Value, database, KeyFlags.None), isWritable);
    }

    /// <summary>The same for a run on these copies. Keys that earlier runs have added go, unless this one has used them.</summary>
    public void Revise(byte[][] names, int database, bool isWritable)
    {
        HashSet<string> needed = [.. names.Select(static name => Encoding.Latin1.GetString(name))];
        if (_dropped is { } dropped)
        {
            if (needed.Any(dropped.ContainsKey)) Restore(dropped);
            else DropUnused(needed, dropped);
        }

        Add(names, database, isWritable);
        _firstAdditionOfRun = Math.Min(_firstAdditionOfRun, AdditionCount);
    }

    public void BeginRun()
    {
        foreach (LockedKey each in Locked.Values) each.IsUsed = false;
    }

    /// <summary>
    /// The keys that a group must have. A script that reaches the group by a redirect may declare plain values too. An unused entry of
    /// KEYS is taken for one, unless it has a colon.
    /// </summary>
    public byte[][] ForGroup(bool isRedirected) => [.. Locked.Values
        .Where(each => !isRedirected || each.IsUsed || each.Addition > 0 || each.Key.Name.Contains((byte)':'))
        .Select(static each => each.Key.Name)];

    /// <summary>What all keys begin with. An empty key is skipped: it means "none".</summary>
    public ReadOnlySpan<byte> CommonPrefix()
    {
        ReadOnlySpan<byte> prefix = _all.MaxBy(static key => key.Name.Length).Name;
        foreach (CallKey key in _all)
            if (key.Name.Length > 0) prefix = prefix[..prefix.CommonPrefixLength(key.Name)];
        return prefix;
    }

    private void DropUnused(HashSet<string> needed, Dictionary<string, LockedKey> dropped)
    {
        int countBefore = Locked.Count;
        foreach ((string name, LockedKey each) in Locked)
        {
            if (each.IsUsed || each.Addition < _firstAdditionOfRun || needed.Contains(name)) continue;
            dropped.Add(name, each);
            Locked.Remove(name);
        }

        if (Locked.Count < countBefore) _all.RemoveAll(key => !Locked.ContainsKey(key.Identity.Name));
    }

    // The script takes turns among some keys, or has met a new one before those that it had found.
    private void Restore(Dictionary<string, LockedKey> dropped)
    {
        foreach ((string name, LockedKey each) in dropped)
        {
            Locked.Add(name, each);
            _all.Add(each.Key);
        }

        _dropped = null;
    }
}

/// <summary>A key of a <see cref="CopyPlan"/>. <paramref name="Addition"/> is 0 for a declared one.</summary>
internal sealed record LockedKey(CallKey Key, int Addition)
{
    /// <summary>Whether its lock is exclusive.</summary>
    public bool IsWritable { get; set; }

    /// <summary>Whether the last run has used it.</summary>
    public bool IsUsed { get; set; }
}

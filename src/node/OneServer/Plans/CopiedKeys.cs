using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The keys of a <see cref="CopyPlan"/>: those that its calls declare, and those that its runs have lacked.</summary>
internal sealed class CopiedKeys(KeySlots slots)
{
    private readonly List<CallKey> _all = [];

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
}

/// <summary>A key of a <see cref="CopyPlan"/>. <paramref name="Addition"/> is 0 for a declared one.</summary>
internal sealed record LockedKey(CallKey Key, int Addition)
{
    /// <summary>Whether its lock is exclusive.</summary>
    public bool IsWritable { get; set; }

    /// <summary>Whether the last run has used it.</summary>
    public bool IsUsed { get; set; }
}

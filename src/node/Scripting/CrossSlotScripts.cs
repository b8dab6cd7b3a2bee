// A script that runs in place cannot be undone, so it fails halfway if it needs another slot after a write. The next call would most likely
// do the same. So the node remembers the script with the prefix of its first declared key, and such calls run on copies from then on.
//
// Calls whose declared keys have a group or a hash tag always run in place: their values may be too large to copy.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>The scripts that have failed at a key of another slot since the key groups last changed. The oldest entries give way.</summary>
public sealed class CrossSlotScripts(NodeState node)
{
    public const int MaxEntries = 1024;

    private const int MaxTextLength = 64, MaxEntryLength = 2 * MaxTextLength + 1;

    private readonly HashSet<string> _entries = [];
    private readonly Queue<string> _byAge = new();
    private KeyGroups? _groups;

    /// <summary>Raised with the entry of each call that fails on this node.</summary>
    public event Action<string>? Failed;

    public bool IsEmpty => _entries.Count == 0 || !ReferenceEquals(_groups, node.KeySlots.Groups);

    /// <summary>Whether a call is to run on copies, by its SHA-1 or function name and its first declared key.</summary>
    public bool Contains(string name, ReadOnlySpan<byte> key) => !IsEmpty && EntryOf(name, key) is { } entry && _entries.Contains(entry);

    /// <summary>Takes an entry that <see cref="Failed"/> has reported on any node.</summary>
    public void Add(string entry)
    {
        if (!ReferenceEquals(_groups, node.KeySlots.Groups))
        {
            _entries.Clear();
            _byAge.Clear();
            _groups = node.KeySlots.Groups;
        }

        if (entry.Length > MaxEntryLength || !_entries.Add(entry)) return;
        _byAge.Enqueue(entry);
        if (_byAge.Count > MaxEntries) _entries.Remove(_byAge.Dequeue());
    }

    internal void NoteFailure(string name, ReadOnlySpan<byte> key)
    {
        if (EntryOf(name, key) is not { } entry) return;
        Add(entry);
        Failed?.Invoke(entry);
    }

    // What precedes the first colon, but no digit, so that keys which differ in an id have the same.
    private static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> prefix = key[..Math.Clamp(key.IndexOf((byte)':'), 0, MaxTextLength)];
        int digit = prefix.IndexOfAnyInRange((byte)'0', (byte)'9');
        return digit < 0 ? prefix : prefix[..digit];
    }

    private string? EntryOf(string name, ReadOnlySpan<byte> key) => ScriptSlots.HasGroupOrTag(key, node.KeySlots) ? null
        : $"{name[..Math.Min(name.Length, MaxTextLength)].ToUpperInvariant()} {Encoding.Latin1.GetString(PrefixOf(key))}";
}

// A script that runs in place cannot be undone, so it fails halfway if it needs another slot after a write. The next call would most likely
// do the same. So the node remembers the script with the prefix of its first declared key, and such calls try copies first.
//
// Calls whose declared keys have a group or a hash tag always run in place: their values may be too large to copy.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>The scripts that have failed at a key of another slot since the key groups last changed. The oldest entries give way.</summary>
public sealed class CrossSlotScripts(NodeState node)
{
    public const int MaxEntries = 1024;

    private const int MaxTextLength = 64, MaxEntryLength = 2 * MaxTextLength + 1;

    // A busy script is reported to the other nodes only this often.
    private const int RenewalsPerLifetime = 60;

    private readonly Dictionary<string, long> _renewedAtMs = [];
    private long _lastRenewalMs;
    private KeyGroups? _groups;

    /// <summary>Raised with an entry that a call on this node has added or renewed.</summary>
    public event Action<string>? Renewed;

    /// <summary>How long an entry lasts unless a run confirms it.</summary>
    public long LifetimeMs { get; set; } = 3_600_000;

    public bool IsEmpty =>
        _renewedAtMs.Count == 0 || !ReferenceEquals(_groups, node.KeySlots.Groups) || NowMs - _lastRenewalMs >= LifetimeMs;

    private long NowMs => node.Now.Monotonic.Value;

    /// <summary>Whether a call is to try copies, by its SHA-1 or function name and its first declared key.</summary>
    public bool Contains(string name, ReadOnlySpan<byte> key) => !IsEmpty && EntryOf(name, key) is { } entry && IsNewer(entry, LifetimeMs);

    /// <summary>Takes an entry that <see cref="Renewed"/> has reported on any node.</summary>
    public void Add(string entry)
    {
        if (entry.Length > MaxEntryLength) return;
        if (IsEmpty) _renewedAtMs.Clear();
        _groups = node.KeySlots.Groups;
        _renewedAtMs[entry] = _lastRenewalMs = NowMs;
        if (_renewedAtMs.Count > MaxEntries) _renewedAtMs.Remove(_renewedAtMs.MinBy(static each => each.Value).Key);
    }

    /// <summary>A run on copies has needed another slot, as predicted.</summary>
    public void Confirm(string name, ReadOnlySpan<byte> key)
    {
        if (EntryOf(name, key) is { } entry && !IsNewer(entry, LifetimeMs / RenewalsPerLifetime)) Renew(entry);
    }

    internal void NoteFailure(ScriptRun run)
    {
        ReportKeys(run);
        if (run.HomeKey is { } key && EntryOf(run.Name, key.Span) is { } entry) Renew(entry);
    }

    internal void NoteRefusal(DryRun run)
    {
        ReportKeys(run);
        Confirm(run.Name, run.HomeKey!.Span);
    }

    private void ReportKeys(ScriptRun run) => node.Statistics.RelatedKeys.Add(
        new StrainedCall(run.Name, run.KeysOfMiss!, Strain.Undeclared) { IsRefused = true }, node.KeySlots.Groups, node.Now.Monotonic);

    private void Renew(string entry)
    {
        Add(entry);
        Renewed?.Invoke(entry);
    }

    private bool IsNewer(string entry, long ageMs) => _renewedAtMs.TryGetValue(entry, out long atMs) && NowMs - atMs < ageMs;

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

// A script that has needed another slot after a write may do so again. So the node remembers it with the prefix of its first declared
// key, and SlotGuard sends such calls to copies unless a dry run shows that they stay in their slot.
//
// Keys with a group or a hash tag have entries of their own, so a failure on other keys does not slow their calls. A script that has come
// to its slot by a redirect, and not by its declared keys, is remembered by its name alone.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>The scripts that are expected to fail at a key of another slot under the present groups. The oldest entries give way.</summary>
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

    /// <summary>A change of the groups replaces all entries by those of these scripts whose keys it divides.</summary>
    public ScriptKeySamples Samples { get; } = new();

    public bool IsEmpty
    {
        get
        {
            if (!ReferenceEquals(_groups, node.KeySlots.Groups)) AdoptGroups(node.KeySlots.Groups);
            return _renewedAtMs.Count == 0 || NowMs - _lastRenewalMs >= LifetimeMs;
        }
    }

    private long NowMs => node.Now.Monotonic.Value;

    /// <summary>The SHA-1 of a script, or the name of a function.</summary>
    public static string NameOf(CommandRow row, in Arguments call) =>
        row.Has(Traits.NamesScript | Traits.NamesFunction) ? Encoding.Latin1.GetString(call[1]) : ScriptId.Of(call[1]).ToString();

    /// <summary>Whether a script may fail in the slot of its declared keys, by its SHA-1 or function name and its first key.</summary>
    public bool Contains(string name, ReadOnlySpan<byte> key) => !IsEmpty && IsNewer(EntryOf(name, key), LifetimeMs);

    /// <summary>Whether a script may fail in a slot to which it is redirected.</summary>
    public bool ContainsRedirected(string name) => !IsEmpty && IsNewer(EntryOf(name), LifetimeMs);

    /// <summary>Takes an entry that <see cref="Renewed"/> has reported on any node.</summary>
    public void Add(string entry)
    {
        if (entry.Length > MaxEntryLength) return;
        if (IsEmpty) _renewedAtMs.Clear();
        _renewedAtMs[entry] = _lastRenewalMs = NowMs;
        if (_renewedAtMs.Count > MaxEntries) _renewedAtMs.Remove(_renewedAtMs.MinBy(static each => each.Value).Key);
    }

    /// <summary>A run on copies has needed another slot, as predicted.</summary>
    public void Confirm(string name, ReadOnlySpan<byte> key) => RenewIfDue(EntryOf(name, key));

    /// <inheritdoc cref="Confirm"/>
    public void ConfirmRedirected(string name) => RenewIfDue(EntryOf(name));

    internal void NoteFailure(ScriptRun run)
    {
        ReportKeys(run);
        Renew(EntryOf(run));
    }

    internal void NoteRefusal(DryRun run)
    {
        ReportKeys(run);
        RenewIfDue(EntryOf(run));
    }

    private void ReportKeys(ScriptRun run) => node.Statistics.RelatedKeys.Add(
        new StrainedCall(run.Name, run.KeysOfMiss!, Strain.Undeclared) { IsRefused = true }, node.KeySlots.Groups, node.Now.Monotonic);

    private void AdoptGroups(KeyGroups groups)
    {
        _groups = groups;
        _renewedAtMs.Clear();
        foreach (ScriptKeySample sample in Samples.Current(node.Now.Monotonic))
        {
            if (KeyRelation.ShareSlot(sample.Keys, groups)) continue;
            foreach (byte[] key in sample.Keys.Where(key => ScriptSlots.HasGroupOrTag(key, node.KeySlots)))
            {
                Add(EntryOf(sample.Name, key));
                Add(EntryOf(sample.Name));
            }
        }
    }

    private void RenewIfDue(string entry)
    {
        if (IsEmpty || !IsNewer(entry, LifetimeMs / RenewalsPerLifetime)) Renew(entry);
    }

    private void Renew(string entry)
    {
        Add(entry);
        Renewed?.Invoke(entry);
    }

    private bool IsNewer(string entry, long ageMs) => _renewedAtMs.TryGetValue(entry, out long atMs) && NowMs - atMs < ageMs;

    // What precedes the first colon or brace, but no digit, so that keys which differ in an id have the same.
    private static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> prefix = key[..Math.Clamp(key.IndexOfAny(":{"u8), 0, MaxTextLength)];
        int digit = prefix.IndexOfAnyInRange((byte)'0', (byte)'9');
        return digit < 0 ? prefix : prefix[..digit];
    }

    private string EntryOf(ScriptRun run) => run.HomeKey is { } key ? EntryOf(run.Name, key.Span) : EntryOf(run.Name);

    private static string EntryOf(string name) => name[..Math.Min(name.Length, MaxTextLength)].ToUpperInvariant();

    private string EntryOf(string name, ReadOnlySpan<byte> key) =>
        EntryOf(name) + (ScriptSlots.HasGroupOrTag(key, node.KeySlots) ? "{" : " ") + Encoding.Latin1.GetString(PrefixOf(key));
}

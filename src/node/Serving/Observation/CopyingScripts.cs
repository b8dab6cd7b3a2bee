using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>The scripts that this node has run on copies of their keys. Beyond a limit, those that have copied least give way.</summary>
public sealed class CopyingScripts
{
    public const int MaxScripts = 32, MaxTextLength = 64;

    // Each call costs about a millisecond from here on.
    private const long LargeBytes = 256 << 10;
    private const int LogEveryMs = 10_000, GrowthBetweenLines = 4;

    private readonly Dictionary<string, Entry> _scripts = [];
    private long _calls, _bytes;
    private MonotonicMs? _loggedAt;

    /// <summary>Counts a call that has ended. Returns a line for the log if the script is new, or copies much more than before.</summary>
    /// <param name="name">The SHA-1 of a script, or the name of a function.</param>
    /// <param name="bytes">The memory of the values that it has copied.</param>
    /// <param name="prefix">What all its keys begin with.</param>
    /// <param name="now">The present time.</param>
    public string? Add(string name, long bytes, ReadOnlySpan<byte> prefix, MonotonicMs now)
    {
        if (name.Length > MaxTextLength) name = name[..MaxTextLength];
        bool isFull = _scripts.Count == MaxScripts;
        if (!_scripts.TryGetValue(name, out Entry? entry))
        {
            if (isFull) _scripts.Remove(_scripts.MinBy(static each => each.Value.Bytes).Key);
            _scripts[name] = entry = new Entry { Prefix = prefix[..Math.Min(prefix.Length, MaxTextLength)].ToArray() };
        }

        if (prefix.CommonPrefixLength(entry.Prefix) is var common && common < entry.Prefix.Length) entry.Prefix = entry.Prefix[..common];
        (_calls, _bytes) = (_calls + 1, _bytes + bytes);
        (entry.Calls, entry.Bytes, entry.MaxBytes) = (entry.Calls + 1, entry.Bytes + bytes, Math.Max(entry.MaxBytes, bytes));
        if (entry.Calls > 1 && bytes < entry.NextLineBytes) return null;
        // Programs that write their arguments into the script would fill the log.
        if (isFull && now - _loggedAt < LogEveryMs) return null;
        (entry.NextLineBytes, _loggedAt) = (Math.Max(LargeBytes, bytes * GrowthBetweenLines), now);
        return $"The script {name} has keys in several slots, and runs on copies of them: {bytes} bytes in this call. "
            + (entry.Prefix.Length == 0 ? "They have no common prefix." : $"They begin with '{KeyGroup.Escape(entry.Prefix)}'.")
            + (bytes < LargeBytes ? "" : " A key group or a hash tag would save these copies.");
    }

    /// <summary>Whether a call copies enough for a warning, given the limit at which it would be refused.</summary>
    public static bool IsLarge(long bytes, long limitBytes) => bytes >= Math.Min(LargeBytes, limitBytes / 8);

    /// <summary>The call that has just been added is large. With the present groups, this one would save its copies, or none.</summary>
    public void Advise(string name, KeyGroup? group, KeyGroups present) =>
        _scripts[name[..Math.Min(name.Length, MaxTextLength)]].Advice = (group, present);

    /// <summary>Lines of INFO transactions. Advice is outdated when the groups have changed, until the next large call.</summary>
    public void AddInfo(InfoText text, KeyGroups present)
    {
        text.Line("txn_calls_on_copies", _calls);
        text.Line("txn_copied_bytes", _bytes);
        foreach ((string name, Entry entry) in _scripts.OrderByDescending(static each => each.Value.Bytes))
        {
            string prefix = text.Reader?.MayReadKey(entry.Prefix) == false ? "" : KeyGroup.Escape(entry.Prefix);
            text.Line($"copying_script_{name}", $"calls={entry.Calls},bytes={entry.Bytes},max_bytes={entry.MaxBytes},prefix={prefix}");
            if (entry.Advice is not var (group, groups)) continue;
            bool isShown = group is not null && group.Prefixes.All(each => text.Reader?.MayReadKey(each) != false);
            // Clients split a line at its commas and equals signs.
            string advice = isShown ? $"{group!.Name} {group.PrefixText.Replace(',', '|')}" : "none";
            text.Line($"copying_advice_{name}", groups.Equals(present) ? advice : "outdated");
        }
    }

    private sealed class Entry
    {
        public required byte[] Prefix { get; set; }

        public (KeyGroup? Group, KeyGroups Groups)? Advice { get; set; }

        public long Calls { get; set; }

        public long Bytes { get; set; }

        public long MaxBytes { get; set; }

        public long NextLineBytes { get; set; } = LargeBytes;
    }
}

using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The keys that match any of some globs, in all databases.</summary>
public sealed class PausedKeys(IEnumerable<byte[]> patterns)
{
    private readonly byte[][] _patterns = [.. patterns];

    public bool IsEmpty => _patterns.Length == 0;

    public bool IsAll => Array.Exists(_patterns, static pattern => Glob.IsAll(pattern));

    /// <summary>True only if it has all keys of the other. Patterns count as equal only if their bytes are.</summary>
    public bool Includes(PausedKeys other) =>
        IsAll || Array.TrueForAll(other._patterns, theirs => Array.Exists(_patterns, own => own.AsSpan().SequenceEqual(theirs)));

    /// <summary>Whether a call names one of them, or can use one without naming it.</summary>
    internal bool AreReachedBy(CommandRow row, in Arguments call, KeySlots slots)
    {
        if (IsEmpty) return false;
        if (IsAll || FindsFurtherKeys(row, call, slots)) return true;
        bool namesKey = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            if ((keys.Flags & KeyFlags.NotKey) != 0) continue;
            foreach (byte[] pattern in _patterns)
                if (Glob.Matches(pattern, call[keys.Position])) return true;
            namesKey = true;
        }

        return !namesKey && (row.Flags & DataFlags.Uses) != 0;
    }

    // A write to a time series follows its rules, and LATEST reads the source of a rule.
    private static bool FindsFurtherKeys(CommandRow row, in Arguments call, KeySlots slots)
    {
        if ((row.Flags & Flags.RunsScript) != 0 || SortPatterns.NameKeys(row, call, slots)) return true;
        if ((row.Categories & Acl.TimeSeries) == 0) return false;
        for (int i = 1; i < call.Count; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "LATEST"u8)) return true;
        return row.MayWrite;
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>
/// A circuit breaker for remembered scripts that run in place, because their keys are too large to copy and a <see cref="DryRun"/> cannot
/// follow them. A worker whose every call fails halfway would empty its queue. A rare failure stops nothing.
/// </summary>
internal sealed class FailureStreaks(NodeState node, CrossSlotScripts remembered)
{
    private const int FailuresInARow = 2, MaxKeyBytes = 256, MaxKeys = 16;

    private const string Refusal = "CROSSSLOT This script keeps failing at a key of another slot after a write, and cannot run on copies "
        + "of its keys (see cluster-transaction-max-bytes). The script has written nothing. Its keys need one key group";

    private readonly Dictionary<(string Script, string Key), Streak> _streaks = [];

    /// <summary>Once calls are refused, only those with a good dry run get through. Their success says nothing about the others.</summary>
    public void NoteSuccess(ScriptRun run)
    {
        if (_streaks.Count > 0 && StreakOf(NameOf(run)) is not { Count: >= FailuresInARow }) _streaks.Remove(NameOf(run));
    }

    public void NoteFailure(ScriptRun run)
    {
        byte[][] keys = [.. run.KeysOfMiss!.Take(MaxKeys).Select(static key => key.Length <= MaxKeyBytes ? key : key[..MaxKeyBytes])];
        _streaks[NameOf(run)] = new Streak((StreakOf(NameOf(run))?.Count ?? 0) + 1, keys, node.KeySlots.Groups, node.Now.Monotonic);
        if (_streaks.Count > CrossSlotScripts.MaxEntries) _streaks.Remove(_streaks.MinBy(static each => each.Value.LastAt.Value).Key);
    }

    /// <summary>The error of a call that must not run, which is counted for the finding; otherwise null.</summary>
    public string? Refuse(ScriptRun run) => Refuse(run.Name, StreakOf(NameOf(run)));

    /// <summary>The same by its SHA-1 or function name, and its first declared key.</summary>
    public string? Refuse(string script, ReadOnlySpan<byte> key) => Refuse(script, StreakOf(NameOf(script, key)));

    private string? Refuse(string script, Streak? streak)
    {
        if (streak is not { Count: >= FailuresInARow }) return null;
        var call = new StrainedCall(script, streak.Keys, Strain.Undeclared) { IsRefused = true };
        node.Statistics.RelatedKeys.Add(call, node.KeySlots.Groups, node.Now.Monotonic);
        return Refusal + GroupedCalls.Advice(node.KeySlots.Groups.Suggest(streak.Keys), node);
    }

    private static (string, string) NameOf(ScriptRun run) =>
        run.HomeKey is { } key ? NameOf(run.Name, key.Span) : (run.Name, $"slot {run.Placement.Slot}");

    private static (string, string) NameOf(string script, ReadOnlySpan<byte> key) =>
        (script.ToUpperInvariant(), Encoding.Latin1.GetString(key[..int.Min(key.Length, MaxKeyBytes)]));

    private Streak? StreakOf((string, string) name) => _streaks.TryGetValue(name, out Streak? streak)
        && ReferenceEquals(streak.Groups, node.KeySlots.Groups) && node.Now.Monotonic - streak.LastAt < remembered.LifetimeMs
            ? streak
            : null;

    private sealed record Streak(int Count, byte[][] Keys, KeyGroups Groups, MonotonicMs LastAt);
}

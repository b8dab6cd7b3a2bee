using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The claims of one resource: those that are admitted, of which some hold a lock, and those that wait.</summary>
internal sealed class ResourceQueue
{
    private const int ModeCount = 8;

    private readonly List<(Claim Claim, LockMode Mode)> _holders = [];

    // The number of admitted claims with each mode, and a bit for each mode that one of them has.
    private ModeCounts _counts;
    private int _modes;

    public LinkedList<(Claim Claim, LockMode Mode)>? Waiting { get; set; }

    public bool IsLocked => _holders.Count > 0;

    public bool IsUnused => _modes == 0;

    public bool Admits(LockMode mode) => (_modes & mode.Conflicts()) == 0;

    public bool IsFreeFor(LockMode mode) => Waiting is not { Count: > 0 } && Admits(mode);

    public void Admit(LockMode mode)
    {
        _counts[(int)mode]++;
        _modes |= 1 << (int)mode;
    }

    public void Leave(LockMode mode)
    {
        if (--_counts[(int)mode] == 0) _modes &= ~(1 << (int)mode);
    }

    public void AddHolder(Claim claim, LockMode mode) => _holders.Add((claim, mode));

    public void RemoveHolder(Claim claim)
    {
        int index = 0;
        while (index < _holders.Count && _holders[index].Claim != claim) index++;
        Invariant.That(index < _holders.Count);
        _holders.RemoveAt(index);
    }

    public Claim? EarliestAgainst(LockMode mode, Claim? earliest)
    {
        if (Admits(mode)) return earliest;
        foreach ((Claim holder, LockMode held) in _holders)
            if (mode.ConflictsWith(held)) earliest = Claim.Earlier(holder, earliest);
        return earliest;
    }

    [InlineArray(ModeCount)]
    private struct ModeCounts
    {
        private int _first;
    }
}

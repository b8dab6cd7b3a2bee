// Writers on primary-port, and a reader of the stream of changes who checks what it gets.
//
//   running ─ BeginAudit ─▶ a write reads and extends all lists ─▶ the reader has its stamp ─▶ running
//
// Nothing has to stand still for an audit: its write marks its own place among the changes of each key.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Changes;

/// <summary>A reader has got CHANGESLOST.</summary>
/// <param name="IsGap">Whether no node has the changes. Otherwise the stream has a new name.</param>
/// <param name="Stamp">That of the reader's position.</param>
/// <param name="Error">The reply.</param>
public sealed record Break(bool IsGap, long Stamp, string Error);

/// <summary>The keys and the history that the writers and the reader share.</summary>
public sealed class ChangeTraffic
{
    /// <summary>Only writers that wait this long for a reply take part in audits.</summary>
    public const long AuditTimeoutUs = 6_000_000;

    private readonly Workload _beside;
    private readonly Func<Break, bool> _isExcused;
    private readonly List<Write> _writes = [];

    /// <param name="beside">The load of the ordinary port. This one keeps its pace, pauses with it, and uses its slots.</param>
    /// <param name="seed">Determines the choices.</param>
    /// <param name="isExcused">Whether the faults so far allow a break.</param>
    public ChangeTraffic(Workload beside, ulong seed, Func<Break, bool> isExcused)
    {
        (_beside, Random, _isExcused) = (beside, new SeededRandom(seed), isExcused);
        string[] Keys(string kind, int count) =>
            [.. Enumerable.Range(0, count).Select(i => $"{Workload.Tag(Random.Below(beside.Options.HashTags))}change:{kind}:{i}")];
        (Lists, Counters, Accounts, Expiring) = (Keys("list", 8), Keys("counter", 5), Keys("account", 6), Keys("expiring", 1)[0]);
    }

    /// <summary>Whether the stream can be read by slots.</summary>
    public bool IsSharded { get; init; } = true;

    public IReadOnlyList<string> Lists { get; }

    /// <summary>Scripts write them, as <c>id:count</c>.</summary>
    public IReadOnlyList<string> Counters { get; }

    /// <summary>Their sum stays 0.</summary>
    public IReadOnlyList<string> Accounts { get; }

    public IReadOnlyList<Write> Writes => _writes;

    /// <summary>Null until the reader has begun, or begun anew.</summary>
    public Reading? Reading { get; internal set; }

    public List<string> Violations { get; } = [];

    public bool IsAuditing { get; private set; }

    /// <summary>Set to make the reader read until nothing is left, also in a pause. It resets this then.</summary>
    public bool IsCatchingUp { get; set; }

    internal string Expiring { get; }

    internal SeededRandom Random { get; }

    internal bool IsPaused => _beside.IsPaused;

    /// <summary>A writer waits while it has no addresses.</summary>
    public IClient NewWriter(ITransport transport, Func<IReadOnlyList<string>> primaryPorts, long timeoutUs) =>
        new ChangeWriter(this, transport, primaryPorts, timeoutUs);

    public IClient NewReader(ITransport transport, Func<IReadOnlyList<string>> anyPorts) => new ChangeReader(this, transport, anyPorts);

    public void BeginAudit() => IsAuditing = true;

    /// <summary>Judges what the reader has got, unless the write of the audit has yet to reach it.</summary>
    public bool TryEndAudit()
    {
        if (Reading is not { HasAudit: true }) return false;
        Reading.CheckAudit();
        IsAuditing = false;
        return true;
    }

    /// <summary>The reader gives up its position, and asks for the name of the stream.</summary>
    public void BeginAnew()
    {
        Reading?.CheckOrder();
        Reading = null;
    }

    internal long DrawPauseUs() => IsAuditing ? 5_000 : 1 + Random.Below(_beside.Options.PauseUs);

    internal Write NewWrite(string[] keys, long nowUs)
    {
        _writes.Add(new Write($"w{_writes.Count}", keys, nowUs));
        return _writes[^1];
    }

    internal Write? Find(string id) => id is ['w', .. var digits] && int.TryParse(digits, out int n) ? _writes.ElementAtOrDefault(n) : null;

    internal void Judge(Break found)
    {
        if (!_isExcused(found)) Violations.Add($"No fault explains {found.Error}");
    }
}

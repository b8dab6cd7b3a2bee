using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>
/// The memory for the pages that readers fetch through this node. A reader reserves the most that it may get before it asks, and those
/// that find no room wait in their order. So neither this node nor the members hold a page for each reader.
/// </summary>
internal sealed class PageBudget(NodeState node)
{
    // The sources of a page together may send twice its length.
    private const long ReservationBytes = 2 * ChangeRead.MaxBytes;
    private const long MinBytes = 2 * ReservationBytes, MaxBytes = 16 * ReservationBytes;

    private readonly HashSet<object> _holders = [];
    private readonly List<(object Reader, Action Then)> _waiting = [];
    private long? _machineBytes;

    private bool HasRoom => (_holders.Count + 1) * ReservationBytes <= LimitBytes;

    private long LimitBytes
    {
        get
        {
            _machineBytes ??= node.Host.Facts().UsableBytes;
            long ofMachine = _machineBytes > 0 ? _machineBytes.Value / 32 : MaxBytes;
            long ofKeys = node.Options.MaxMemoryBytes > 0 ? (long)(node.Options.MaxMemoryBytes / 8) : MaxBytes;
            return Math.Clamp(Math.Min(ofMachine, ofKeys), MinBytes, MaxBytes);
        }
    }

    /// <summary>Calls an action once the reader has a reservation, which may be now. The action must only send requests.</summary>
    public void Reserve(object reader, Action then)
    {
        if (_holders.Contains(reader)) then();
        else _waiting.Add((reader, then));
        Admit();
    }

    /// <summary>Ends the reservation of a reader, or its wait for one.</summary>
    public void Release(object reader)
    {
        if (!_holders.Remove(reader)) _waiting.RemoveAll(waiting => waiting.Reader == reader);
        Admit();
    }

    private void Admit()
    {
        while (_waiting is [var first, ..] && HasRoom)
        {
            _waiting.RemoveAt(0);
            Invariant.That(_holders.Add(first.Reader));
            first.Then();
        }
    }
}

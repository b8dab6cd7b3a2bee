// The output of one link, as the commit point sees it. Positions in the output count bytes as OutputQueue.Written does.
//
//   sent │ released │ clear │ hold 1 │ hold 2 │ open
//                           ▲ ClearTo         ▲ SealedTo
using System;
using System.Collections.Generic;

namespace Hexad.Serving;

/// <summary>What the output of a link waits for. Only <see cref="CommitPoint"/> uses it.</summary>
internal struct LinkCommit
{
    /// <summary>Whether the link is in the list of those with output that is not sealed.</summary>
    public bool IsOpen;

    /// <summary>Whether the link is in the list of those with output to release.</summary>
    public bool IsClear;

    /// <summary>The end of the output whose dependencies are known.</summary>
    public long SealedTo;

    private Queue<(long From, long Position)>? _holds;

    /// <summary>Whether some of the output waits for the append-only file.</summary>
    public readonly bool IsHeld => _holds is { Count: > 0 };

    /// <summary>The end of the output that waits for nothing.</summary>
    public readonly long ClearTo => IsHeld ? Math.Min(_holds!.Peek().From, SealedTo) : SealedTo;

    /// <summary>The position in the file that the first hold waits for.</summary>
    public readonly long FirstPosition => _holds!.Peek().Position;

    /// <summary>The position in the file that the last hold waits for.</summary>
    public long LastPosition { readonly get; private set; }

    /// <summary>The output after <paramref name="from"/> waits until the file is safe up to <paramref name="position"/>.</summary>
    public void Hold(long from, long position)
    {
        if (IsHeld && position == LastPosition) return;
        (_holds ??= new()).Enqueue((from, position));
        LastPosition = position;
    }

    /// <summary>Ends the holds up to a position in the file. Returns whether there were any.</summary>
    public readonly bool EndHolds(long safe)
    {
        int before = _holds!.Count;
        while (_holds.Count > 0 && _holds.Peek().Position <= safe) _holds.Dequeue();
        return _holds.Count < before;
    }
}

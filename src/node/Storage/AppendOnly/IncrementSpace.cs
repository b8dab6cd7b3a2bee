// The disk space ahead of the appends to an increment.
//
// Space is reserved ahead of the commands. So when the disk fills up, there is still room for the writes that have been executed, and
// clients are refused the next ones with an error, instead of losing replies.
//
// With aof-preallocate, the first part of that space is filled with zeros, since overwriting them makes a sync cheaper. Overwritten sectors
// reach the disk in any order, and a loader takes a hole for a torn end only behind a #SYNCED (AofNotes). So that line is synced first:
//
//   Unnoted ── an append has #SYNCED ─▶ Noted ── it is on disk, and another append follows ─▶ Padded ── CutZeros ─▶ Noted
using System;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Reserves space for the file of a writer, and decides when it has zeros.</summary>
internal sealed class IncrementSpace(NodeState node, AofWriter writer, Action whenReserved, Action<FileWork> whenShort)
{
    private const int MinReservedBytes = 1 << 20;
    private const int MaxReservedBytes = 16 << 20;
    private const int MinSpareBytes = 64 << 10;
    private long _reservedTo;
    private int _largestAppend;
    private Padding _padding;
    private long _notedAt;

    private enum Padding
    {
        Unnoted,
        Noted,
        Padded,
    }

    /// <summary>See <see cref="AofWriter.IsShortOfSpace"/>.</summary>
    public bool IsShort { get; private set; }

    /// <summary>Whether the file may have zeros after the appends that are under way.</summary>
    public bool HasZeros => _padding == Padding.Padded;

    // Space that must be reserved beyond the last append. An iteration is rarely twice as large as all before it.
    private int SpareBytes => Math.Clamp(_largestAppend, MinSpareBytes / 2, int.MaxValue / 8) * 2 + LeadBytes;

    // A majority commits up to 4 MB ahead of this file. A primary without room for that could serve no read if all disks are full.
    private int LeadBytes => node.Options.ClusterDurableCommit == CommitQuorum.Majority ? 5 << 20 : 0;

    // More for a longer file: appends that follow a reservation wait for it.
    private long ReservedAtOnce => Math.Clamp(writer.FileBytes / 16, MinReservedBytes, MaxReservedBytes);

    /// <summary>The writer leaves its file.</summary>
    public void Reset()
    {
        Invariant.That(!HasZeros);
        (IsShort, _padding) = (false, Padding.Unnoted);
    }

    /// <summary>The writer's buffer has got a note of the synced length.</summary>
    public void SyncedNoted()
    {
        if (_padding == Padding.Unnoted) (_padding, _notedAt) = (Padding.Noted, writer.End);
    }

    /// <summary>Precedes an append. Returns its <see cref="FileWork.PaddingUnitBytes"/>.</summary>
    public int Prepare(int appendBytes, bool wantsZeros)
    {
        _largestAppend = Math.Max(_largestAppend, appendBytes);
        if (!IsShort && writer.FileBytes + appendBytes + SpareBytes > _reservedTo) Reserve(appendBytes);
        bool isNoteOnDisk = _padding != Padding.Unnoted && writer.Synced >= _notedAt;
        if (!wantsZeros || !isNoteOnDisk || appendBytes > AofPadding.MaxAppendBytes) return 0;
        _padding = Padding.Padded;
        return AofPadding.UnitBytes;
    }

    /// <summary>Reserves space for an append that follows, if any, and for the next ones. Reports if there is not enough.</summary>
    public void Reserve(int appendBytes = 0)
    {
        string path = writer.Path;
        long needed = writer.FileBytes + appendBytes + SpareBytes;
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Reserve,
            PassesScripts = true,
            Path = path,
            MaxBytes = (int)Math.Min(int.MaxValue, (long)appendBytes + Math.Max(ReservedAtOnce, 2 * SpareBytes)),
            WhenDone = work =>
            {
                if (path != writer.Path) return;
                _reservedTo = ((FileWork)work).Size;
                IsShort = ((FileWork)work).Fault == FileFault.NoSpace && _reservedTo < needed;
                if (IsShort) whenShort((FileWork)work);
                else whenReserved();
            },
        });
    }

    /// <summary>Removes the zeros, if any, and the reserved space with them. A failure keeps later appends from the next file.</summary>
    public void CutZeros(WriteChain chain)
    {
        if (!HasZeros) return;
        _padding = Padding.Noted;
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.CutZeros,
            PassesScripts = true,
            Path = writer.Path,
            Chain = chain,
            WhenDone = work =>
            {
                if (work is FileWork { Fault: not FileFault.None } failed && !writer.IsGivenUp) writer.Fail(failed);
            },
        });
    }
}

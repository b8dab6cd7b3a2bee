using System;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>
/// Decides whether a power failure explains the damage in an increment: a sector reads as zeros, and nothing in the rest of the file says
/// that it had been synced (<see cref="AofNotes"/>). Then no reply has depended on what follows, and it may be cut off.
/// Zeros that no data follows explain nothing: a file may be padded with them, and the parser has not got them.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="path">The file.</param>
/// <param name="start">Where the damaged command or transaction begins.</param>
/// <param name="end">How far the file had been read when the damage showed.</param>
/// <param name="then">Gets the answer.</param>
internal sealed class AofHole(NodeState node, string path, long start, long end, Action<bool> then)
{
    private const int SectorBytes = AofNotes.SectorBytes;
    private const int PieceBytes = 512 * SectorBytes;
    private byte[] _lastBytes = [];
    private bool _sectorHasData;
    private bool _hasEmptySector;
    private bool _isFound;

    /// <summary>The first sector counts from the damaged command on: it may have been synced up to there.</summary>
    public void Search() => Read(start);

    private void Read(long offset) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Read,
        Path = path,
        Offset = offset,
        MaxBytes = PieceBytes,
        WhenDone = work => Take((FileWork)work),
    });

    private void Take(FileWork work)
    {
        FindEmptySector(work.Result, work.Offset);

        // An annotation may begin in one piece and end in the next.
        byte[] text = [.. _lastBytes, .. work.Result];
        _lastBytes = text[Math.Max(0, text.Length - AofNotes.MaxLineBytes)..];
        if (work.Fault != FileFault.None || AofNotes.GreatestSynced(text) > start) then(false);
        else if (work.Result.Length == 0) then(_isFound);
        else Read(work.Offset + work.Result.Length);
    }

    private void FindEmptySector(ReadOnlySpan<byte> piece, long offset)
    {
        while (!_hasEmptySector && !piece.IsEmpty && offset < end + SectorBytes)
        {
            int length = Math.Min(piece.Length, SectorBytes - (int)(offset % SectorBytes));
            _sectorHasData |= piece[..length].ContainsAnyExcept((byte)0);
            piece = piece[length..];
            offset += length;
            if (offset % SectorBytes == 0) (_hasEmptySector, _sectorHasData) = (!_sectorHasData, false);
        }

        _isFound |= _hasEmptySector && piece.ContainsAnyExcept((byte)0);
    }
}

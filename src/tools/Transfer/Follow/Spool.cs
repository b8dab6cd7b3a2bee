using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// A queue of bytes in temporary files. They have no names, so they go with the process even if that is killed. They never grow into the
/// <see cref="DiskReserve"/>.
/// </summary>
internal sealed class Spool : IDisposable
{
    // A file gives its space back only when all of it has been read.
    private const int FileBytes = 64 << 20, FilesInRoom = 4;

    // The position of each file is the end of its bytes.
    private readonly List<Stream> _files = [];
    private string _folder = "";
    private long _readInFirst, _roomBytes = long.MaxValue;

    public long Length { get; private set; }

    /// <summary>False once it has taken half of the disk's room. A writer that can wait for the reader then does so.</summary>
    public bool HasRoom => Length < _roomBytes;

    private long FileLimit => Math.Clamp(_roomBytes / FilesInRoom, DiskReserve.StepBytes, FileBytes);

    /// <exception cref="ImportException">The disk has no room.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        try
        {
            if (_files.Count == 0 || _files[^1].Position >= FileLimit) AddFile();
            Stream last = _files[^1];
            if (DiskReserve.IsDue(last.Position + bytes.Length, bytes.Length)) _roomBytes = DiskReserve.Require(_folder);
            last.Write(bytes);
            Length += bytes.Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ImportException($"The temporary files cannot grow beyond {HistoryListing.SizeText(Length)}: {e.Message} "
                + "Make room, or name a directory on another disk in TMPDIR.");
        }
    }

    /// <summary>Removes the next bytes, and returns the part of the buffer that has them.</summary>
    public ReadOnlySpan<byte> Read(Span<byte> buffer)
    {
        if (Length == 0) return [];
        Stream first = _files[0];
        long end = first.Position;
        first.Position = _readInFirst;
        int count = first.Read(buffer);
        first.Position = end;
        (_readInFirst, Length) = (_readInFirst + count, Length - count);
        if (_readInFirst < end) return buffer[..count];
        first.Dispose();
        _files.RemoveAt(0);
        _readInFirst = 0;
        return buffer[..count];
    }

    public void Dispose() => _files.ForEach(static file => file.Dispose());

    private void AddFile()
    {
        string path = Files.CreateTemporary();
        _folder = Path.GetDirectoryName(path)!;
        _files.Add(Files.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0));
        Files.Delete(path);
    }
}

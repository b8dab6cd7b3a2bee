using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>A queue of bytes in temporary files. They have no names, so they go with the process even if that is killed.</summary>
internal sealed class Spool : IDisposable
{
    private const int FileBytes = 256 << 20;

    private readonly List<Stream> _files = [];
    private long _readInFirst;

    public long Length { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (_files.Count == 0 || _files[^1].Position >= FileBytes)
        {
            string path = Files.CreateTemporary();
            _files.Add(Files.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0));
            Files.Delete(path);
        }

        _files[^1].Write(bytes);
        Length += bytes.Length;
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
}

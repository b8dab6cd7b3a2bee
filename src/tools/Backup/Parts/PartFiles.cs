using System;
using System.Buffers;
using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Writes a file for each part. A file is open only while its buffer is appended.</summary>
internal sealed class PartFiles(string[] paths)
{
    private readonly ArrayBufferWriter<byte>[] _buffers = Array.ConvertAll(paths, static _ => new ArrayBufferWriter<byte>());
    private readonly byte[]?[] _selections = new byte[paths.Length][];

    /// <summary>Adds bytes to a file, which may be new.</summary>
    public static void Append(string path, ReadOnlySpan<byte> bytes)
    {
        using Stream file = Files.Open(path, FileMode.Append, FileAccess.Write);
        file.Write(bytes);
    }

    /// <summary><paramref name="selection"/> selects the database of the bytes, and is written if the part has had another.</summary>
    public void Write(int part, byte[] selection, ReadOnlySpan<byte> bytes)
    {
        if (_selections[part] != selection) _buffers[part].Write(selection);
        _selections[part] = selection;
        if (_buffers[part].WrittenCount + bytes.Length > DumpFacts.PieceBytes) Flush(part);
        if (bytes.Length > DumpFacts.PieceBytes) Append(paths[part], bytes);
        else _buffers[part].Write(bytes);
    }

    public void WriteToAll(byte[] selection, ReadOnlySpan<byte> bytes)
    {
        for (int part = 0; part < paths.Length; part++) Write(part, selection, bytes);
    }

    public void Finish()
    {
        for (int part = 0; part < paths.Length; part++) Flush(part);
    }

    private void Flush(int part)
    {
        Append(paths[part], _buffers[part].WrittenSpan);
        _buffers[part].ResetWrittenCount();
    }
}

using System;
using System.IO;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>An open file of a tool, without a buffer. It has the file's advisory lock until it is closed, or the tool ends.</summary>
internal sealed class VirtualFileStream : Stream
{
    private readonly VirtualTool _tool;
    private readonly Disk _disk;
    private readonly FileStreamOptions _options;
    private bool _isClosed;

    public VirtualFileStream(VirtualTool tool, string path, DiskFile file, FileStreamOptions options)
    {
        (_tool, _disk, _options) = (tool, tool.Machine.Disk, options);
        (Path, File) = (path, file);
        if (!file.TryLock(isExclusive: options.Share == FileShare.None))
            throw new IOException($"The process cannot access the file '{path}' because it is being used by another process.");
        tool.Resources.Add(this);
    }

    /// <summary>The path by which it was opened.</summary>
    public string Path { get; }

    public DiskFile File { get; }

    public override bool CanRead => _options.Access.HasFlag(FileAccess.Read);

    public override bool CanWrite => _options.Access.HasFlag(FileAccess.Write);

    public override bool CanSeek => true;

    public override long Length => File.Length;

    public override long Position { get; set; }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        Require(FileAccess.Read);
        ReadOnlySpan<byte> rest = File.Bytes[(int)Math.Min(Position, Length)..];
        int count = Math.Min(rest.Length, buffer.Length);
        rest[..count].CopyTo(buffer);
        Position += count;
        return count;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        Require(FileAccess.Write);
        if (buffer.IsEmpty) return;
        if (Position > Length) SetLength(Position);
        WriteAt(Position, buffer);
        Position += buffer.Length;
    }

    public override void SetLength(long value)
    {
        Require(FileAccess.Write);
        if (value > Length) WriteAt(Length, new byte[value - Length]);
        else _disk.Cut(File, (int)value);
        Position = Math.Min(Position, value);
    }

    public override long Seek(long offset, SeekOrigin origin)
    {
        long position = offset + origin switch { SeekOrigin.Begin => 0, SeekOrigin.Current => Position, _ => Length };
        return Position = position >= 0 ? position : throw new IOException($"Invalid argument : '{Path}'");
    }

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (_isClosed) return;
        _isClosed = true;
        _tool.Resources.Remove(this);
        File.Unlock();
        // On Unix it is the process that deletes such a file, and not the kernel.
        if (_options.Options.HasFlag(FileOptions.DeleteOnClose) && !_tool.HasEnded) _disk.Delete(Path);
    }

    private void WriteAt(long offset, ReadOnlySpan<byte> bytes)
    {
        if (!_disk.Write(Path, File, (int)offset, bytes)) throw new IOException($"No space left on device : '{Path}'");
    }

    private void Require(FileAccess access)
    {
        _tool.ThrowIfEnded();
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (!_options.Access.HasFlag(access)) throw new NotSupportedException($"The stream does not allow this access: {access}");
    }
}

using System;
using System.IO;
using System.Threading;
using Hexad.Host.Native;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Host.Files;

/// <summary>A file of <see cref="PortableFiles"/>. Each call names its offset, so several of these can share a handle.</summary>
internal sealed class PortableFile(SharedHandle shared, bool appends) : OpenFile
{
    private long _position;

    internal override SystemError GetLength(out long length)
    {
        long found = 0;
        SystemError error = Try(() => found = RandomAccess.GetLength(shared.Handle));
        length = found;
        return error;
    }

    internal override SystemError Read(long offset, Span<byte> buffer, out int filled)
    {
        filled = 0;
        try
        {
            while (filled < buffer.Length && RandomAccess.Read(shared.Handle, buffer[filled..], offset + filled) is > 0 and var got)
                filled += got;
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error;
        }
    }

    internal override SystemError Write(ReadOnlySpan<byte> bytes)
    {
        SystemError error = appends ? GetLength(out _position) : SystemError.None;
        if (error == SystemError.None) error = Write(_position, bytes);
        if (error == SystemError.None) _position += bytes.Length;
        return error;
    }

    internal override SystemError Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(shared.Handle, bytes, offset);
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error;
        }
    }

    internal override SystemError Truncate(long length) => Try(() => RandomAccess.SetLength(shared.Handle, length));

    internal override SystemError Reserve(long offset, long bytes) => SystemError.NotSupported;

    // As FlushToDisk: a file system that has no sync, as some shared folders of virtual machines, is no broken disk.
    internal override SystemError Sync(bool onlyData)
    {
        SystemError error = PosixCalls.IsAvailable ? PosixCalls.Sync(shared.Handle) : Try(() => RandomAccess.FlushToDisk(shared.Handle));
        return error is SystemError.Invalid or SystemError.NotSupported ? SystemError.None : error;
    }

    internal override OpenFile? Duplicate(out SystemError error)
    {
        error = shared.TryShare() ? SystemError.None : SystemError.BadDescriptor;
        return error == SystemError.None ? new PortableFile(shared, appends) : null;
    }

    public override void Dispose() => shared.Release();

    private static SystemError Try(Action operation)
    {
        try
        {
            operation();
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error;
        }
    }
}

/// <summary>A handle that is closed when the last of its users releases it. It starts with one.</summary>
internal sealed class SharedHandle(SafeFileHandle handle)
{
    private readonly Lock _gate = new();
    private int _users = 1;

    internal SafeFileHandle Handle => handle;

    /// <summary>Adds a user; false if it is closed.</summary>
    internal bool TryShare()
    {
        lock (_gate) return _users > 0 && ++_users > 0;
    }

    internal void Release()
    {
        lock (_gate)
        {
            if (--_users == 0) handle.Dispose();
        }
    }
}

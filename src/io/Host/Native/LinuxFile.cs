using System;
using System.Threading;
using Hexad.Host.Files;

namespace Hexad.Host.Native;

/// <summary>A file descriptor. Unsafe contract: buffers are pinned for their calls.</summary>
internal sealed unsafe class LinuxFile(int fd) : OpenFile
{
    private int _users = 1;

    internal override SystemError GetLength(out long length) =>
        (length = LibC.Seek(fd, 0, LibC.FromEnd)) < 0 ? LibC.Error : SystemError.None;

    internal override SystemError Read(long offset, Span<byte> buffer, out int filled)
    {
        filled = 0;
        if (LibC.Seek(fd, offset, LibC.FromStart) < 0) return LibC.Error;
        fixed (byte* start = buffer)
        {
            while (filled < buffer.Length)
            {
                nint got = LibC.Read(fd, start + filled, (nuint)(buffer.Length - filled));
                if (got == 0) break;
                if (got > 0) filled += (int)got;
                else if (LibC.Error != SystemError.Interrupted) return LibC.Error;
            }
        }

        return SystemError.None;
    }

    internal override SystemError Write(ReadOnlySpan<byte> bytes) => LinuxFiles.Write(fd, bytes);

    internal override SystemError Write(long offset, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            for (int written = 0; written < bytes.Length;)
            {
                nint took = LibC.WriteAt(fd, start + written, (nuint)(bytes.Length - written), offset + written);
                if (took >= 0) written += (int)took;
                else if (LibC.Error != SystemError.Interrupted) return LibC.Error;
            }
        }

        return SystemError.None;
    }

    internal override SystemError Truncate(long length) => LibC.ErrorOf(LibC.Truncate(fd, length));

    internal override SystemError Reserve(long offset, long bytes) =>
        LibC.ErrorOf(LibC.Allocate(fd, LibC.AllocateKeepsSize, offset, bytes));

    internal override SystemError Sync(bool onlyData) => LibC.ErrorOf(onlyData ? LibC.SyncData(fd) : LibC.Sync(fd));

    internal override OpenFile? Duplicate(out SystemError error)
    {
        Interlocked.Increment(ref _users);
        error = SystemError.None;
        return this;
    }

    public override void Dispose()
    {
        if (Interlocked.Decrement(ref _users) != 0) return;
        LibC.Close(fd);
        LinuxSpareDescriptors.Refill();
    }

    /// <summary>The result of a call that has just returned a descriptor, or has failed.</summary>
    internal static LinuxFile? Of(int fd, out SystemError error)
    {
        error = LibC.ErrorOf(fd);
        return fd < 0 ? null : new LinuxFile(fd);
    }

    /// <summary>The lock belongs to the open file (flock), not to the process (fcntl): it keeps the nodes of one process apart.</summary>
    internal SystemError Lock() => LibC.ErrorOf(LibC.FileLock(fd, LibC.LockExclusive | LibC.LockNonBlocking));
}

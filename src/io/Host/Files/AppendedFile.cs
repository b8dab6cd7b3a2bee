// A file that stays open for appends, and may end with zeros for the next ones to overwrite:
//
//   │ appended bytes │ zeros │ reserved space
//                    ▲ end   ▲ length
//
// An append within the zeros is one system call. It changes neither the length nor the blocks of the file, so its sync needs no commit of
// the file system's journal. A file without zeros is asked for its length each time, so the node notices if somebody has cut it.
using System;
using Hexad.Host.Native;

namespace Hexad.Host.Files;

/// <summary>Keeps the end of a file. Only one thread at a time may use it, but any other may sync <see cref="File"/>.</summary>
internal sealed class AppendedFile(OpenFile file) : IDisposable
{
    private static byte[] _zeros = [];
    private long _end;
    private long _length;

    internal OpenFile File => file;

    private bool HasZeros => _length > _end;

    /// <summary>The offset of the next append.</summary>
    internal SystemError GetEnd(out long end)
    {
        end = _end;
        return HasZeros ? SystemError.None : file.GetLength(out end);
    }

    /// <summary>Appends all bytes or none. After a failure, <paramref name="end"/> has moved only if a part may have stayed.</summary>
    internal SystemError Append(ReadOnlySpan<byte> bytes, int paddingUnitBytes, out long end)
    {
        SystemError error = GetEnd(out end);
        if (error != SystemError.None) return error;
        if (!HasZeros) _end = _length = end;
        error = file.Write(_end, bytes);
        if (error == SystemError.None)
        {
            end = _end += bytes.Length;
            if (!HasZeros && paddingUnitBytes > 0) Pad(paddingUnitBytes);
        }
        // A part that was written before the disk filled up would end the file in the middle of something.
        else if (CutTo(_end) != SystemError.None) file.GetLength(out end);

        return error;
    }

    internal SystemError CutZeros() => HasZeros ? CutTo(_end) : SystemError.None;

    /// <summary>Also frees the reserved space.</summary>
    internal SystemError CutTo(long length)
    {
        SystemError error = file.Truncate(length);
        if (error == SystemError.None) _end = _length = length;
        return error;
    }

    public void Dispose() => file.Dispose();

    // After a failure, the file has some of the zeros or none. Appends and cuts go by the end, so they are right either way.
    private void Pad(int unitBytes)
    {
        byte[] zeros = _zeros;
        if (zeros.Length < unitBytes) _zeros = zeros = new byte[unitBytes];
        int count = unitBytes - (int)(_end % unitBytes);
        _length = _end + count;
        file.Write(_end, zeros.AsSpan(0, count));
    }
}

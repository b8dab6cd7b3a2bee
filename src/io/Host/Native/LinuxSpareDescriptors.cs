using System;
using System.Collections.Generic;
using System.Threading;

namespace Hexad.Host.Native;

/// <summary>
/// Descriptors that a server holds from its start, and gives up for files. If its limit is lowered below the number of its connections, all
/// other numbers are taken.
/// </summary>
internal static class LinuxSpareDescriptors
{
    private const int Count = 8;

    private static readonly Lock Gate = new();
    private static readonly Queue<int> Held = new();
    private static int _wanted;

    /// <summary>Takes the descriptors, while low numbers are free.</summary>
    internal static void Reserve()
    {
        _wanted = Count;
        Refill();
    }

    /// <summary>Makes a call that returns a new descriptor, and repeats it in the place of a spare one if there is none.</summary>
    internal static int Open(Func<int> open)
    {
        int fd = open();
        if (fd >= 0 || LibC.Error != SystemError.ProcessFileLimit) return fd;
        lock (Gate)
        {
            while (fd < 0 && LibC.Error == SystemError.ProcessFileLimit && Held.TryDequeue(out int spare))
            {
                LibC.Close(spare);
                fd = open();
            }
        }

        return fd;
    }

    /// <summary>A file has been closed: its number is taken before a connection gets it.</summary>
    internal static void Refill()
    {
        lock (Gate)
        {
            while (Held.Count < _wanted && LibC.EventFd(0, LibC.EventCloseOnExec) is >= 0 and var spare) Held.Enqueue(spare);
        }
    }
}

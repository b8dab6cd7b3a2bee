using System.Runtime.InteropServices;

namespace Hexad.Host.Native;

/// <summary>
/// What differs between the architectures of Linux. All other constants and layouts are the same on both; a test compares each of them with
/// the C headers. Calls are made by number where older versions of the C library have no function for them.
/// </summary>
/// <param name="OpenDirectory">O_DIRECTORY.</param>
/// <param name="RenameCall">The number of renameat2.</param>
/// <param name="StatusCall">The number of newfstatat.</param>
/// <param name="MemoryFileCall">The number of memfd_create.</param>
/// <param name="SetSchedulingCall">The number of sched_setattr.</param>
/// <param name="GetSchedulingCall">The number of sched_getattr.</param>
/// <param name="FutexCall">The number of futex.</param>
/// <param name="StatusBytes">The size of struct stat.</param>
/// <param name="StatusModeOffset">Where st_mode is in it.</param>
/// <param name="EpollEventBytes">The size of struct epoll_event, which only x86-64 packs. It begins with the events.</param>
/// <param name="EpollDataOffset">Where its data is.</param>
internal sealed record LinuxAbi(
    int OpenDirectory, int RenameCall, int StatusCall, int MemoryFileCall, int SetSchedulingCall, int GetSchedulingCall, int FutexCall,
    int StatusBytes, int StatusModeOffset, int EpollEventBytes, int EpollDataOffset)
{
    internal static readonly LinuxAbi X64 = new(
        OpenDirectory: 0x10000, RenameCall: 316, StatusCall: 262, MemoryFileCall: 319, SetSchedulingCall: 314, GetSchedulingCall: 315,
        FutexCall: 202, StatusBytes: 144, StatusModeOffset: 24, EpollEventBytes: 12, EpollDataOffset: 4);

    internal static readonly LinuxAbi Arm64 = new(
        OpenDirectory: 0x4000, RenameCall: 276, StatusCall: 79, MemoryFileCall: 279, SetSchedulingCall: 274, GetSchedulingCall: 275,
        FutexCall: 98, StatusBytes: 128, StatusModeOffset: 16, EpollEventBytes: 16, EpollDataOffset: 8);

    /// <summary>That of this process.</summary>
    internal static LinuxAbi Current => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? Arm64 : X64;
}

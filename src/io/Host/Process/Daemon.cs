using System;
using System.IO;
using System.Runtime.InteropServices;

using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Process;

/// <summary>
/// Puts the server into the background. A managed process cannot fork, so it starts itself anew: the same program with the
/// same arguments in a session of its own, without terminal, told by an environment variable that it is the daemon.
/// <para>Unsafe contract: the native argument block is freed when the call is over.</para>
/// </summary>
internal static unsafe partial class Daemon
{
    private const string Mark = "HEXAD_DAEMON";
    private const int CloseOnExec = 1, WaitNoHang = 1;
    private const short NewSession = 0x80;
    private const int AttributeBytes = 512; // glibc: posix_spawnattr_t has 336, posix_spawn_file_actions_t 80

    /// <summary>Whether this process is the one that was started to be the daemon.</summary>
    internal static bool IsDaemon => Environment.GetEnvironmentVariable(Mark) is not null;

    /// <summary>The abstract socket on which the starter of this daemon awaits its reports; null if there is none.</summary>
    internal static string? StarterSocket => Environment.GetEnvironmentVariable(Mark) is ['@', _, ..] name ? name : null;

    /// <summary>Whether a daemon that this process has started has ended.</summary>
    internal static bool HasEnded(int daemon) => WaitForChild(daemon, null, WaitNoHang) != 0;

    /// <summary>
    /// Starts the daemon, with <paramref name="input"/> as its standard input.
    /// </summary>
    internal static bool TryStart(byte[] input, string? starterSocket, out int daemon, out string error)
    {
        string[] arguments = Entries("/proc/self/cmdline");
        string[] environment = [.. Entries("/proc/self/environ"), $"{Mark}={starterSocket ?? "1"}"];
        int source = OpenInput(input);
        byte* attributes = stackalloc byte[AttributeBytes];
        byte* actions = stackalloc byte[AttributeBytes];
        int failure = InitAttributes(attributes) | SetFlags(attributes, NewSession) | InitActions(actions)
            | AddDuplicate(actions, source, 0)
            | AddOpen(actions, 1, "/dev/null", LibC.OpenWriteOnly, 0)
            | AddOpen(actions, 2, "/dev/null", LibC.OpenWriteOnly, 0);
        byte** argumentBlock = CStrings.Block(arguments);
        byte** environmentBlock = CStrings.Block(environment);
        int child = 0;
        if (failure == 0) failure = Spawn(&child, Environment.ProcessPath!, actions, attributes, argumentBlock, environmentBlock);
        CStrings.Free(argumentBlock);
        CStrings.Free(environmentBlock);
        _ = DestroyActions(actions);
        _ = DestroyAttributes(attributes);
        LibC.Close(source);
        daemon = child;
        error = failure == 0 ? "" : ((SystemError)failure).Text();
        return failure == 0;
    }

    // Each entry ends with a zero byte, also an empty one.
    private static string[] Entries(string file) => LosslessUtf8.GetString(File.ReadAllBytes(file)).Split('\0')[..^1];

    /// <summary>A descriptor that gives the bytes: of a file without a name, gone with its last reader.</summary>
    private static int OpenInput(byte[] input)
    {
        int fd = CreateInMemory("configuration", CloseOnExec);
        if (fd >= 0 && LinuxFiles.Write(fd, input) == SystemError.None && LibC.Seek(fd, 0, 0) == 0) return fd;
        LibC.Close(fd);
        return -1;
    }

    [LibraryImport("libc", EntryPoint = "posix_spawn",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    private static partial int Spawn(int* child, string path, byte* actions, byte* attributes, byte** arguments, byte** environment);

    [LibraryImport("libc", EntryPoint = "waitpid")]
    private static partial int WaitForChild(int child, int* status, int options);

    private static int CreateInMemory(string name, nint flags) => (int)Call(LinuxAbi.Current.MemoryFileCall, name, flags);

    [LibraryImport("libc", EntryPoint = "syscall", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Call(nint number, string name, nint flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial int InitAttributes(byte* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial int SetFlags(byte* attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    private static partial int DestroyAttributes(byte* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int InitActions(byte* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addopen",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    private static partial int AddOpen(byte* actions, int fd, string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int AddDuplicate(byte* actions, int from, int to);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial int DestroyActions(byte* actions);
}

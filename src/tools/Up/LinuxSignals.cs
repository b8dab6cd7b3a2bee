using System.Runtime.InteropServices;

namespace Hexad.Up;

/// <summary>The signal that .NET cannot send.</summary>
public static class LinuxSignals
{
    private const int SigTerm = 15;

    /// <summary>Sends SIGTERM; returns whether it was sent.</summary>
    public static bool Terminate(int pid) => SendSignal(pid, SigTerm) == 0;

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int pid, int signal);
}

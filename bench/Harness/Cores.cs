using System.ComponentModel;
using System.IO;
using System.Runtime.InteropServices;

namespace Hexad.Bench.Harness;

/// <summary>Pins threads to cores.</summary>
public static class Cores
{
    private const int NoSuchThread = 3;

    /// <summary>Lets a thread of any process run only on these cores; 0 is the calling one. One that has ended is ignored.</summary>
    public static void Pin(int thread, int[] cores)
    {
        var mask = new byte[128];
        foreach (int core in cores) mask[core / 8] |= (byte)(1 << (core % 8));
        if (SetAffinity(thread, mask.Length, mask) != 0 && Marshal.GetLastPInvokeError() is var error and not NoSuchThread)
            throw new Win32Exception(error);
    }

    /// <summary>Lets this process, with the threads that it will start, run only on one core.</summary>
    public static void PinProcess(int core)
    {
        foreach (string path in Directory.GetDirectories("/proc/self/task")) Pin(int.Parse(Path.GetFileName(path)), [core]);
    }

    [DllImport("libc", EntryPoint = "sched_setaffinity", SetLastError = true)]
    private static extern int SetAffinity(int thread, nint maskBytes, byte[] mask);
}

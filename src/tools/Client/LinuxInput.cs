using System.IO;
using System.Runtime.InteropServices;

namespace Hexad.Client;

/// <summary>The standard input on Linux. The stream of .NET edits lines itself on a terminal, which a line editor cannot use.</summary>
internal sealed class LinuxInput : StandardInputStream
{
    private const int InterruptedCall = 4, WouldBlock = 11;

    // struct pollfd as a number: the descriptor, the events to wait for, and above them those that have occurred.
    public const ulong ForInput = 1UL << 32, ForOutput = 4UL << 32;
    private const int EventsShift = 48;

    /// <summary>Whether a read or a write that has failed with this error is to be repeated. It first waits for the descriptor.</summary>
    public static bool AwaitRetry(int error, ulong polled)
    {
        if (error == WouldBlock) _ = Poll([polled], 1, -1);
        return error is InterruptedCall or WouldBlock;
    }

    public override bool WaitBefore(Connection connection)
    {
        while (!connection.IsAborted && !connection.WaitReadable(0))
        {
            ulong[] polled = [ForInput | (uint)connection.Descriptor, ForInput];
            if (Poll(polled, 2, HasBuffered ? 0 : -1) < 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (error != InterruptedCall) throw new IOException(new System.ComponentModel.Win32Exception(error).Message);
            }
            else if (polled[0] >> EventsShift == 0)
            {
                return true;
            }

            // With TLS, the server may have sent no data but a message of the protocol.
        }

        return false;
    }

    private protected override int Fill(byte[] buffer)
    {
        nint got;
        do
        {
            got = ReadFile(0, buffer, buffer.Length);
        }
        while (got < 0 && AwaitRetry(Marshal.GetLastPInvokeError(), ForInput));
        return (int)got;
    }

    [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static extern int Poll([In, Out] ulong[] descriptors, nuint count, int timeoutMs);

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    private static extern nint ReadFile(int descriptor, [Out] byte[] buffer, nint count);
}

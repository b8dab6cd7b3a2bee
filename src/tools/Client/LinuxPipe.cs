using System;
using System.ComponentModel;
using System.IO;
using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Hexad.Client;

/// <summary>
/// The standard output on Linux, if it is a pipe. Any process that shares a pipe can make it non-blocking, as Node.js does. The stream of
/// .NET then throws, or takes a full pipe for a broken one.
/// </summary>
internal sealed class LinuxPipe() : PipeStream(PipeDirection.Out, bufferSize: 0)
{
    private const int Descriptor = 1;

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            nint written = WriteFile(Descriptor, in MemoryMarshal.GetReference(buffer), buffer.Length);
            int error = Marshal.GetLastPInvokeError();
            if (written >= 0) buffer = buffer[(int)written..];
            else if (!LinuxInput.AwaitRetry(error, LinuxInput.ForOutput | Descriptor))
                throw new IOException(new Win32Exception(error).Message);
        }
    }

    public override void Flush()
    {
    }

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint WriteFile(int descriptor, in byte buffer, nint count);
}

using System;
using System.IO;
using System.IO.Pipes;
using Hexad.Core;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Client;

/// <summary>The standard output. The console stream of .NET does not report that the reader of a pipe has gone.</summary>
internal static class PipeOutput
{
    /// <summary>Opens it; a <see cref="PipeStream"/> if it is a pipe.</summary>
    public static Stream Open()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected) return Console.OpenStandardOutput();
        try
        {
            var pipe = new AnonymousPipeClientStream(PipeDirection.Out, new SafePipeHandle(1, ownsHandle: false));
            return Platform.IsNative ? new LinuxPipe() : pipe;
        }
        catch (IOException)
        {
            // It is a file or a device.
            return Console.OpenStandardOutput();
        }
    }
}

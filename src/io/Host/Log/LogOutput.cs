using System;
using System.IO;
using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Log;

/// <summary>The standard output and error, for the log. A log that cannot be written must not stop the server, as in Redis.</summary>
internal static class LogOutput
{
    private const int Descriptor = 1, ErrorDescriptor = 2;

    internal static bool IsTerminal => Platform.IsNative ? LibC.IsTerminal(Descriptor) == 1 : !Console.IsOutputRedirected;

    internal static SystemError Write(byte[] bytes) => Write(Descriptor, bytes);

    /// <summary>Unlike <see cref="Console.Error"/>, this needs no free descriptor, and does not throw if the stream is closed.</summary>
    internal static void WriteError(string line) => Write(ErrorDescriptor, LosslessUtf8.GetBytes(line + "\n"));

    private static SystemError Write(int descriptor, byte[] bytes)
    {
        if (Platform.IsNative) return LinuxFiles.Write(descriptor, bytes);
        try
        {
            using Stream output = descriptor == Descriptor ? Console.OpenStandardOutput() : Console.OpenStandardError();
            output.Write(bytes);
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error;
        }
    }
}

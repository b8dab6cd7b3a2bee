using System;
using System.IO;
using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Log;

/// <summary>The standard output, for the log. A log that cannot be written must not stop the server, as in Redis.</summary>
internal static class LogOutput
{
    private const int Descriptor = 1;

    internal static bool IsTerminal => Platform.IsNative ? LibC.IsTerminal(Descriptor) == 1 : !Console.IsOutputRedirected;

    internal static SystemError Write(byte[] bytes)
    {
        if (Platform.IsNative) return LinuxFiles.Write(Descriptor, bytes);
        try
        {
            using Stream output = Console.OpenStandardOutput();
            output.Write(bytes);
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error;
        }
    }
}

using System;
using System.IO;
using System.Runtime.InteropServices;

using Hexad.Core;

using Microsoft.Win32.SafeHandles;

namespace Hexad.Tls;

/// <summary>OpenSSL loads certificates and keys from a path, so it gets the text of a <see cref="PemFile"/> as a file in memory.</summary>
internal static unsafe partial class OpenSslFiles
{
    private const uint CloseOnExec = 1;
    private const int ChunkBytes = 4096, MaxFileBytes = 64 << 20;

    /// <summary>Calls <paramref name="load"/> with the path of the text.</summary>
    /// <exception cref="TlsException">That has failed. The message begins with <paramref name="what"/>.</exception>
    internal static void Load(string file, string what, Func<string, bool> load)
    {
        if (WhyNotLoaded(file, load) is { } reason) throw new TlsException($"{what}: {reason}");
    }

    /// <summary>The same, which returns the reason of a failure, or null.</summary>
    internal static string? WhyNotLoaded(string file, Func<string, bool> load)
    {
        try
        {
            string text = PemFile.Read(BytesOf(file));
            int descriptor = CreateInMemory("pem", CloseOnExec);
            if (descriptor < 0) return Marshal.GetLastPInvokeErrorMessage();
            using var copy = new SafeFileHandle(descriptor, ownsHandle: true);
            RandomAccess.Write(copy, LosslessUtf8.GetBytes(text), fileOffset: 0);
            if (load($"/proc/self/fd/{descriptor}")) return null;
            string reason = OpenSslErrors.TakeReason();
            return PemFile.FaultOf(text) is { } fault ? $"the file {fault}" : reason;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    // Unlike .NET, OpenSSL opens names that are not UTF-8.
    private static byte[] BytesOf(string file)
    {
        nint source = OpenSsl.OpenFile(file, "r");
        if (source == 0) throw new IOException(OpenSslErrors.TakeReason());
        using var bytes = new MemoryStream();
        byte* chunk = stackalloc byte[ChunkBytes];
        int count;
        while ((count = OpenSsl.Take(source, chunk, ChunkBytes)) > 0 && bytes.Length < MaxFileBytes) bytes.Write(new(chunk, count));
        OpenSsl.FreeBuffer(source);
        return count == 0 ? bytes.ToArray()
            : throw new IOException(count < 0 ? OpenSslErrors.TakeReason() : $"the file has more than {MaxFileBytes >> 20} MB");
    }

    [LibraryImport("libc", EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateInMemory(string name, uint flags);
}

using System;
using System.IO;
using System.Runtime.InteropServices;
using System.Text;

using Microsoft.Win32.SafeHandles;

namespace Hexad.Tls;

#pragma warning disable RS0030 // Only the host and the tools call this, and the library reads these files, too.

/// <summary>OpenSSL opens its files itself. If it refuses one, it gets the <see cref="PemText"/> of that as a file in memory.</summary>
internal static partial class OpenSslFiles
{
    private const uint CloseOnExec = 1;

    /// <summary>Whether <paramref name="load"/> has succeeded. If not, OpenSSL has the error.</summary>
    internal static bool TryLoad(string file, Func<string, bool> load)
    {
        if (load(file)) return true;
        if (StrictTextOf(file) is not [_, ..] text) return false;
        int descriptor = CreateInMemory("pem", CloseOnExec);
        if (descriptor < 0) return false;
        using var copy = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(copy, Encoding.UTF8.GetBytes(text), fileOffset: 0);
        OpenSsl.ClearErrors();
        return load($"/proc/self/fd/{descriptor}");
    }

    private static string? StrictTextOf(string file)
    {
        try
        {
            // A pipe has no length, and cannot be read again.
            FileSystemInfo target = File.ResolveLinkTarget(Path.GetFullPath(file), returnFinalTarget: true) ?? new FileInfo(file);
            return target is FileInfo { Length: > 0 } ? PemText.Read(File.ReadAllBytes(file)) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // OpenSSL has met the same error, and its text is reported.
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "memfd_create", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateInMemory(string name, uint flags);
}

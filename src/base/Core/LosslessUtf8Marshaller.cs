using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;

namespace Hexad.Core;

/// <summary>Passes a string to a C function as the bytes of <see cref="LosslessUtf8"/>, with a zero byte at the end.</summary>
[CustomMarshaller(typeof(string), MarshalMode.ManagedToUnmanagedIn, typeof(LosslessUtf8Marshaller))]
public static class LosslessUtf8Marshaller
{
    /// <summary>Copies a string to native memory, which the caller passes to <see cref="Free"/>.</summary>
    public static nint ConvertToUnmanaged(string? managed)
    {
        if (managed is null) return 0;
        byte[] bytes = [.. LosslessUtf8.GetBytes(managed), 0];
        nint address = Marshal.AllocCoTaskMem(bytes.Length);
        Marshal.Copy(bytes, 0, address, bytes.Length);
        return address;
    }

    /// <summary>Frees a copy.</summary>
    public static void Free(nint unmanaged) => Marshal.FreeCoTaskMem(unmanaged);
}

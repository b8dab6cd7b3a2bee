using System.Runtime.InteropServices;

namespace Hexad.Tls;

/// <summary>The errors that OpenSSL keeps for each thread.</summary>
internal static class OpenSslErrors
{
    private const int MaxErrorBytes = 256;

    /// <summary>The oldest error of this thread, as OpenSSL writes it. There are none left afterwards.</summary>
    internal static unsafe string TakeReason()
    {
        ulong error = OpenSsl.TakeError();
        OpenSsl.ClearErrors();
        if (error == 0) return "unknown error";
        byte* text = stackalloc byte[MaxErrorBytes];
        OpenSsl.WriteError(error, text, MaxErrorBytes);
        return Marshal.PtrToStringUTF8((nint)text)!;
    }

    internal static TlsException Of(string what) => new($"{what}: {TakeReason()}");
}

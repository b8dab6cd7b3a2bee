using System;
using Hexad.Core;

namespace Hexad.ChangeLog;

/// <summary>A file with one password, as editors, shells and Kubernetes write it.</summary>
internal static class PasswordFile
{
    public const int MaxBytes = 4096;

    /// <summary>The password, without white space around it. Null if the file has none, or more than that.</summary>
    public static byte[]? Parse(ReadOnlySpan<byte> bytes, out string fault)
    {
        fault = $"it is longer than {MaxBytes} bytes";
        if (bytes.Length > MaxBytes) return null;
        bytes = LosslessUtf8.GetBytes(TextFile.Read(bytes).Trim(' ', '\t', '\n'));
        fault = bytes.IsEmpty ? "it is empty"
            : bytes.Contains((byte)0) ? "it has zero bytes; save it as UTF-8"
            : bytes.Contains((byte)'\n') ? "it has more than one line" : "";
        return fault.Length == 0 ? bytes.ToArray() : null;
    }
}

using System;
using System.Text;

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
        bytes = bytes switch
        {
            [0xEF, 0xBB, 0xBF, .. var rest] => rest,
            [0xFF, 0xFE, .. var rest] => Encoding.UTF8.GetBytes(Encoding.Unicode.GetString(rest)),
            [0xFE, 0xFF, .. var rest] => Encoding.UTF8.GetBytes(Encoding.BigEndianUnicode.GetString(rest)),
            _ => bytes,
        };
        bytes = bytes.Trim(" \t\r\n"u8);
        fault = bytes.IsEmpty ? "it is empty"
            : bytes.Contains((byte)0) ? "it has zero bytes; save it as UTF-8"
            : bytes.ContainsAny("\r\n"u8) ? "it has more than one line" : "";
        return fault.Length == 0 ? bytes.ToArray() : null;
    }
}

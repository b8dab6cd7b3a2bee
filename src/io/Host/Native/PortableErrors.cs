using System;
using System.IO;

namespace Hexad.Host.Native;

/// <summary>
/// <see cref="SystemError"/> has the numbers of Linux. This translates the errors of other systems to them, and has their texts.
/// </summary>
internal static class PortableErrors
{
    /// <summary>What an exception of System.IO means; null if it is a bug.</summary>
    internal static SystemError? Of(Exception failure) => failure switch
    {
        FileNotFoundException or DirectoryNotFoundException => SystemError.NotFound,
        PathTooLongException => SystemError.NameTooLong,
        UnauthorizedAccessException => SystemError.AccessDenied,
        IOException => OperatingSystem.IsWindows() ? OfWindows(failure.HResult) : OfUnix(failure.HResult, OperatingSystem.IsLinux()),
        ObjectDisposedException => SystemError.BadDescriptor,
        NotSupportedException => SystemError.NotSupported,
        ArgumentException => SystemError.Invalid,
        _ => null,
    };

    /// <summary>The error of an HRESULT.</summary>
    internal static SystemError OfWindows(int result) => (result & 0xFFFF) switch
    {
        4 => SystemError.ProcessFileLimit, // ERROR_TOO_MANY_OPEN_FILES
        19 => SystemError.ReadOnly, // ERROR_WRITE_PROTECT
        32 or 33 => SystemError.WouldBlock, // ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION
        39 or 112 => SystemError.NoSpace, // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL
        80 or 183 => SystemError.Exists, // ERROR_FILE_EXISTS, ERROR_ALREADY_EXISTS
        87 or 123 => SystemError.Invalid, // ERROR_INVALID_PARAMETER, ERROR_INVALID_NAME
        267 => SystemError.NotDirectory, // ERROR_DIRECTORY
        1295 => SystemError.QuotaExceeded, // ERROR_DISK_QUOTA_EXCEEDED
        _ => SystemError.InputOutput,
    };

    /// <summary>The error of an errno. macOS has the numbers of Linux up to 34, except for 11.</summary>
    internal static SystemError OfUnix(int errno, bool isLinux) => errno switch
    {
        35 when !isLinux => SystemError.WouldBlock,
        69 when !isLinux => SystemError.QuotaExceeded,
        _ when (isLinux || errno is < 35 and not 11) && errno > 0 && Enum.IsDefined((SystemError)errno) => (SystemError)errno,
        _ => SystemError.InputOutput,
    };

    /// <summary>The text that Linux has for an error.</summary>
    internal static string Text(SystemError error) => error switch
    {
        SystemError.None => "Success",
        SystemError.NotPermitted => "Operation not permitted",
        SystemError.NotFound => "No such file or directory",
        SystemError.Interrupted => "Interrupted system call",
        SystemError.InputOutput => "Input/output error",
        SystemError.BadDescriptor => "Bad file descriptor",
        SystemError.WouldBlock => "Resource temporarily unavailable",
        SystemError.AccessDenied => "Permission denied",
        SystemError.Exists => "File exists",
        SystemError.NotDirectory => "Not a directory",
        SystemError.IsDirectory => "Is a directory",
        SystemError.Invalid => "Invalid argument",
        SystemError.SystemFileLimit => "Too many open files in system",
        SystemError.ProcessFileLimit => "Too many open files",
        SystemError.NoSpace => "No space left on device",
        SystemError.ReadOnly => "Read-only file system",
        SystemError.BrokenPipe => "Broken pipe",
        SystemError.NameTooLong => "File name too long",
        SystemError.NotSupported => "Operation not supported",
        SystemError.FamilyNotSupported => "Address family not supported by protocol",
        SystemError.AddressInUse => "Address already in use",
        SystemError.AddressNotAvailable => "Cannot assign requested address",
        SystemError.NetworkUnreachable => "Network is unreachable",
        SystemError.ConnectionAborted => "Software caused connection abort",
        SystemError.ConnectionReset => "Connection reset by peer",
        SystemError.NotConnected => "Transport endpoint is not connected",
        SystemError.TimedOut => "Connection timed out",
        SystemError.ConnectionRefused => "Connection refused",
        SystemError.HostUnreachable => "No route to host",
        SystemError.InProgress => "Operation now in progress",
        SystemError.QuotaExceeded => "Disk quota exceeded",
        _ => $"Unknown error {(int)error}",
    };
}

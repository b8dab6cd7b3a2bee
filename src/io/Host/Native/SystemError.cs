using System.Runtime.InteropServices;

using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Host.Native;

/// <summary>The errno values that the host tells apart; any other number is carried along with its text.</summary>
public enum SystemError
{
    None = 0,
    NotPermitted = 1,
    NotFound = 2,
    Interrupted = 4,
    InputOutput = 5,
    BadDescriptor = 9,
    WouldBlock = 11,
    AccessDenied = 13,
    Exists = 17,
    NotDirectory = 20,
    IsDirectory = 21,
    Invalid = 22,
    SystemFileLimit = 23,
    ProcessFileLimit = 24,
    NoSpace = 28,
    ReadOnly = 30,
    BrokenPipe = 32,
    NameTooLong = 36,
    NotSupported = 95,
    FamilyNotSupported = 97,
    AddressInUse = 98,
    AddressNotAvailable = 99,
    NetworkUnreachable = 101,
    ConnectionAborted = 103,
    ConnectionReset = 104,
    NotConnected = 107,
    TimedOut = 110,
    ConnectionRefused = 111,
    HostUnreachable = 113,
    InProgress = 115,
    QuotaExceeded = 122,
}

/// <summary>The system's own words for a <see cref="SystemError"/>.</summary>
public static class SystemErrorText
{
    /// <summary>Like "Address already in use".</summary>
    public static string Text(this SystemError error) =>
        Platform.IsNative ? Marshal.GetPInvokeErrorMessage((int)error) : PortableErrors.Text(error);

    /// <summary>What the error means for a connection.</summary>
    internal static LinkFault Fault(this SystemError error) => error switch
    {
        SystemError.ConnectionRefused => LinkFault.Refused,
        SystemError.ConnectionReset or SystemError.BrokenPipe or SystemError.ConnectionAborted => LinkFault.Reset,
        SystemError.TimedOut => LinkFault.TimedOut,
        SystemError.HostUnreachable or SystemError.NetworkUnreachable or SystemError.AccessDenied => LinkFault.Unreachable,
        SystemError.AddressNotAvailable or SystemError.FamilyNotSupported or SystemError.Invalid or SystemError.AddressInUse =>
            LinkFault.BadAddress,
        _ => LinkFault.Other,
    };
}

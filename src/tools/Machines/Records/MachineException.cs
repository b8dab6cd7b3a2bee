using System;
using System.IO;
using System.Net.Sockets;
using System.Security.Cryptography;

using Hexad.Client;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>Why a verb has failed, for <c>--json</c>. Scripts match the names, so those never change.</summary>
public enum ErrorCode { Failed, Usage, NoMachine, PermissionDenied, Unreachable, NoBackup, NotConfirmed, Findings }

/// <summary>A command or a duty cannot go on. The message is for the operator.</summary>
public sealed class MachineException(string message, ErrorCode code = ErrorCode.Failed) : Exception(message)
{
    public ErrorCode Code => code;

    /// <summary>The error that a node has replied, if that is the cause.</summary>
    public string? Refusal { get; init; }

    /// <summary>Whether a service of the previous release does not know a request. It sends only a text, and no code.</summary>
    public bool IsUnknownRequest => Message.EndsWith(ServiceProtocol.UnknownRequest, StringComparison.Ordinal);

    /// <summary>The arguments of a verb are invalid.</summary>
    public static MachineException Usage(string message) => new(message, ErrorCode.Usage);

    /// <summary>Whether the cause of an exception is outside the program, so that its message is all that the operator needs.</summary>
    public static bool IsExpected(Exception e) => e is MachineException or ConnectionException or IOException
        or UnauthorizedAccessException or SocketException or TlsException or CryptographicException or FactsException;
}

using System;
using System.IO;
using System.Net.Sockets;
using System.Security.Cryptography;

using Hexad.Client;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>A command or a duty cannot go on. The message is for the operator.</summary>
public sealed class MachineException(string message) : Exception(message)
{
    /// <summary>Whether the cause of an exception is outside the program, so that its message is all that the operator needs.</summary>
    public static bool IsExpected(Exception e) => e is MachineException or ConnectionException or IOException
        or UnauthorizedAccessException or SocketException or TlsException or CryptographicException or FactsException;
}

using System;

namespace Hexad.Client;

/// <summary>Checks the name in a server's certificate after the handshake, before anything is sent. Any thread may use it.</summary>
public interface IHostNameCheck
{
    /// <summary>Returns why the server at this host must not be used, or null.</summary>
    /// <param name="host">The name or address to which the connection was made.</param>
    /// <param name="hasName">Whether the certificate is for a name or address.</param>
    string? Refusal(string host, Func<string, bool> hasName);
}

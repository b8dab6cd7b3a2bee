using System;
using System.IO;
using System.Threading;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>How the tools connect with TLS. The files are read for the first connection, and again when one has changed.</summary>
/// <param name="options">Certificates and ciphers.</param>
/// <param name="serverName">The name that is sent to the server (SNI), or null.</param>
public sealed class ClientTls(TlsContextOptions options, string? serverName)
{
    /// <summary>The options that the user has typed for this: <c> --tls --cacert ca.crt</c>.</summary>
    public string Typed { get; init; } = " --tls";

    private readonly Lock _lock = new();
    private TlsContext? _context;
    private (DateTime, DateTime, DateTime) _writeTimes;

    /// <summary>The client's side of a new connection.</summary>
    /// <exception cref="ConnectionException">An option is invalid, or a file cannot be read.</exception>
    public TlsConnection Connect()
    {
        try
        {
            return TlsConnection.Connect(CurrentContext(), serverName);
        }
        catch (TlsException e)
        {
            throw new ConnectionException(ConnectionFault.Refused, e.Message);
        }
    }

    // Kubernetes renews a secret behind a link.
    private static DateTime WriteTimeOf(string? file)
    {
        try
        {
            return Files.Exists(file) ? Files.WriteTimeOf(file) : default;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Reading the file reports the reason.
            return default;
        }
    }

    // An earlier context is not disposed, since open connections use it.
    private TlsContext CurrentContext()
    {
        lock (_lock)
        {
            var times = (WriteTimeOf(options.CertificateFile), WriteTimeOf(options.KeyFile), WriteTimeOf(options.AuthorityFile));
            try
            {
                if (_context is null || times != _writeTimes) (_context, _writeTimes) = (TlsContext.Create(options), times);
            }
            catch (TlsException) when (_context is not null)
            {
                // A renewal may have written only one of its files so far. The next connection tries again.
            }

            return _context;
        }
    }
}

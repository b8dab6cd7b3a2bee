using System;
using System.IO;
using System.Threading;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>A TLS context whose files are read at its first use, and again when one has changed.</summary>
internal sealed class ReloadingTlsContext(TlsContextOptions options)
{
    private readonly Lock _lock = new();
    private TlsContext? _context;
    private (DateTime, DateTime, DateTime) _writeTimes;

    // An earlier context is not disposed, since open connections use it.
    public TlsContext Current()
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
}

using System;
using System.Collections.Generic;
using System.Net;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>The options of import for the end of a live move, and for the TLS of its source.</summary>
public sealed record ImportOptions
{
    public bool CutsOver { get; init; }

    /// <summary>Whether the cut-over compares all data before the cluster opens. Null without an option, which means yes.</summary>
    public bool? Compares { get; init; }

    public bool Cancels { get; init; }

    /// <summary>Whether a one-time copy of a server also takes its functions, and databases other than 0.</summary>
    public bool TakesAllDatabases { get; init; }

    /// <summary>The operator's consent to a new copy from a source that no longer has the history of the present one.</summary>
    public bool DropsCopy { get; init; }

    /// <summary>
    /// Whether this is <c>hexad import</c>. It follows a source if it can, and otherwise copies it once. Its advice names that verb.
    /// </summary>
    public bool ChoosesWay { get; init; }

    public ImportProgress Progress { get; init; } = new();

    /// <summary>Whether the import begins although its report has found an obstacle.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether this dry run is the report of an import that begins after it.</summary>
    public bool BeginsAfterwards { get; init; }

    /// <summary>Called when a scan or a file has made the cluster refuse writes, before anything is copied.</summary>
    public Action? WhenClosed { get; init; }

    public string? AuthorityFile { get; init; }

    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    /// <summary>The name that the other side's certificate must have, in place of the host of its address.</summary>
    public string? ServerName { get; init; }

    /// <summary>The names of keys that the comparison leaves out, in any database.</summary>
    public IReadOnlyList<byte[]> UnverifiedKeys { get; init; } = [];

    /// <summary>
    /// Turns a URL in <see cref="ClusterRequest.From"/> into an address and a login. A plain address keeps the TLS of the cluster, as in
    /// redis-cli, unless the source has files of its own. Returns an error, or null.
    /// </summary>
    public static string? ResolveSource(ref ClusterRequest request)
    {
        Credentials login = request.FromCredentials;
        bool hasFiles = request.Import is not { AuthorityFile: null, CertificateFile: null, KeyFile: null, ServerName: null };
        if (request.From?.Contains("://", StringComparison.Ordinal) != true)
        {
            if (hasFiles) request = request with { FromCredentials = login with { Tls = request.Import.TlsFor(host: null) } };
            return null;
        }

        // A part of the password would be taken for the host, and be printed.
        if (request.From.AsSpan().Count('@') > 1) return "In a user or a password, write @ as %40";
        if (RedisUri.Parse(request.From, out RedisUri uri) is { } error) return error;
        if (uri.Port is { } port && !$"{request.From.Split('@')[^1]}/".Contains($":{port}/", StringComparison.Ordinal))
            return "Its port is no number";
        if (uri.Database > 0) return "It cannot choose a database";
        if (hasFiles && !uri.UsesTls) return "With certificates, it begins with rediss://";
        request = request with
        {
            From = $"{new Endpoint(uri.Host ?? "127.0.0.1", uri.Port ?? 6379)}",
            FromCredentials = new Credentials(login.User ?? (uri.User is "" ? null : uri.User), login.Password ?? uri.Password)
            {
                Tls = uri.UsesTls ? request.Import.TlsFor(uri.Host) : null,
                Sentinel = login.Sentinel,
            },
        };
        return null;
    }

    private ClientTls TlsFor(string? host)
    {
        string? serverName = IPAddress.TryParse(ServerName ?? host, out _) ? null : ServerName ?? host;
        var tls = new TlsArguments { IsOn = true };
        (string, string?)[] options = [("--cacert", AuthorityFile), ("--cert", CertificateFile), ("--key", KeyFile), ("--sni", serverName)];
        foreach ((string name, string? value) in options)
        {
            int at = 0;
            if (value is not null) tls.TryTake([name, value], ref at);
        }

        return tls.Result!;
    }
}

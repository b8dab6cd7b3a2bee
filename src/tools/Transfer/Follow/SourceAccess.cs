using System;
using System.IO;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>All that a machine's service needs to reach the source of an import. It is secret.</summary>
/// <param name="location">The URL with the login, or the full path of a dump.</param>
/// <param name="authority">The text of that TLS file; empty for none.</param>
/// <param name="certificate">The same for the client's certificate.</param>
/// <param name="key">The same for its private key.</param>
public sealed class SourceAccess(string location, string authority = "", string certificate = "", string key = "")
{
    /// <summary>Asks a service to finish or undo a cut-over if its command ends early. The arguments are <see cref="Encode"/>.</summary>
    public const string WatchRequest = "WATCH-CUT-OVER";

    private const int TimeoutMs = 15_000;

    public string Location => location;

    public string Authority => authority;

    public string Certificate => certificate;

    public string Key => key;

    /// <summary>See <see cref="ImportOptions.ServerName"/>; empty for none.</summary>
    public string ServerName { get; init; } = "";

    /// <summary>A URL with the login of the sentinel; empty if that has none of its own.</summary>
    public string Sentinel { get; init; } = "";

    /// <summary>Null for a dump.</summary>
    public RedisUri? Url => RedisUri.Parse(location, out RedisUri url) is null ? url : null;

    /// <summary>The location without the login.</summary>
    public override string ToString() => Url is null ? location : SchemeOf(Url.UsesTls) + location.Split('@', '/')[^1];

    /// <summary>Reads the TLS files that a request names for its source.</summary>
    public static SourceAccess Of(Endpoint source, ClusterRequest request)
    {
        (Credentials login, ImportOptions files) = (request.FromCredentials, request.Import);
        static string Read(string? file) => string.IsNullOrEmpty(file) ? "" : Files.ReadAllText(file);
        string UrlWith(Credentials its) =>
            SchemeOf(login.Tls is not null) + (its.Password is null ? "" : $"{Escaped(its.User ?? "")}:{Escaped(its.Password)}@") + source;
        return new SourceAccess(UrlWith(login), Read(files.AuthorityFile), Read(files.CertificateFile), Read(files.KeyFile))
        {
            ServerName = files.ServerName ?? "",
            Sentinel = login.Sentinel is { } sentinel ? UrlWith(sentinel) : "",
        };
    }

    public string[] Encode() => [location, authority, certificate, key, .. ServerName.Length == 0 ? [] : (string[])[ServerName]];

    /// <summary>Sends the <see cref="WatchRequest"/> for the cluster tool.</summary>
    internal static void Entrust(MachineAccess machine, Endpoint source, ClusterRequest request, ClusterLog log)
    {
        string? refusal;
        try
        {
            Reply reply = machine.CallService(TimeoutMs, WatchRequest, Of(source, request).Encode());
            refusal = reply.IsError ? reply.Text : null;
        }
        catch (Exception e) when (e is ConnectionException or IOException)
        {
            refusal = e.Message;
        }

        if (refusal is not null) log.Warn($"*** If this cut-over is interrupted, the machine's service cannot end it: {refusal}");
    }

    private static string SchemeOf(bool usesTls) => usesTls ? "rediss://" : "redis://";

    // A password need not be valid UTF-8.
    private static string Escaped(string text) => string.Concat(Array.ConvertAll(LosslessUtf8.GetBytes(text),
        static code => char.IsAsciiLetterOrDigit((char)code) ? $"{(char)code}" : $"%{code:X2}"));
}

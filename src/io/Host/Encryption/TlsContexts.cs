using System;
using System.Collections.Generic;
using System.IO;
using System.Security.Cryptography;

using Hexad.Core;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Tls;

namespace Hexad.Host.Encryption;

/// <summary>The certificates, keys and rules for new connections: of those that the node accepts, and of those that it opens.</summary>
internal sealed class TlsContexts(TlsContext server, TlsContext client, PeerCheck clientCheck, byte[] digest) : IDisposable
{
    private static FileSystem Files => FileSystem.Shared;

    internal TlsContext Server { get; } = server;

    internal TlsContext Client { get; } = client;

    /// <summary>Whether clients must have a certificate. Nodes always must.</summary>
    internal PeerCheck ClientCheck { get; } = clientCheck;

    /// <summary>The digest of all files and settings, to find out whether they have changed.</summary>
    internal byte[] Digest { get; } = digest;

    /// <summary>
    /// Loads the files of <paramref name="work"/> and sets its results. <paramref name="current"/> is what is in use. Called on a worker.
    /// </summary>
    internal static void Load(TlsWork work, TlsContexts? current, Func<string, string> absolutePath)
    {
        TlsSettings settings = work.Settings;
        string? At(string? path) => path is null ? null : absolutePath(path);
        TlsContext? server = null;
        try
        {
            if (settings.CertificateFile is null) throw new TlsException("No tls-cert-file configured!");
            if (settings.KeyFile is null) throw new TlsException("No tls-key-file configured!");
            bool verifies = settings.ConnectsToNodes || settings.ClientAuthentication != TlsClientAuth.No;
            if (verifies && settings.AuthorityFile is null && settings.AuthorityFolder is null)
                throw new TlsException("Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or "
                    + "tls-auth-clients are enabled!");
            byte[] digest = DigestOf(settings, At);
            work.IsUnchanged = work.OnlyIfChanged && current is not null && digest.AsSpan().SequenceEqual(current.Digest);
            if (work.IsUnchanged) return;

            var options = new TlsContextOptions
            {
                IsServer = true,
                CertificateFile = At(settings.CertificateFile),
                KeyFile = At(settings.KeyFile),
                KeyPassword = settings.KeyPassword,
                SniCertificateFile = At(settings.SniCertificateFile),
                SniKeyFile = At(settings.SniKeyFile),
                AuthorityFile = At(settings.AuthorityFile),
                AuthorityFolder = At(settings.AuthorityFolder),
                Protocols = settings.Protocols,
                Ciphers = settings.Ciphers,
                CipherSuites = settings.CipherSuites,
                PrefersServerCiphers = settings.PrefersServerCiphers,
                DhParametersFile = At(settings.DhParametersFile),
                AllowsResumption = settings.AllowsResumption,
                SessionCacheEntries = settings.SessionCacheEntries,
                SessionSeconds = settings.SessionSeconds,
            };
            server = TlsContext.Create(options);
            // OpenSSL accepts a key of another algorithm than the certificate's, and then has nothing to present.
            if (current?.Server.Certificate is not null && server.Certificate is null)
                throw new TlsException($"The private key does not match the certificate: {options.CertificateFile}");
            bool hasOwn = settings.ClientCertificateFile is not null;
            TlsContextOptions ofClient = options with { IsServer = false };
            if (hasOwn)
            {
                ofClient = ofClient with
                {
                    CertificateFile = At(settings.ClientCertificateFile),
                    KeyFile = At(settings.ClientKeyFile),
                    KeyPassword = settings.ClientKeyPassword,
                };
            }

            TlsContext client = TlsContext.Create(ofClient);
            work.Server = FactOf(server.Certificate);
            work.Sni = FactOf(server.SniCertificate);
            work.Client = hasOwn ? FactOf(client.Certificate) : null;
            work.Authority = FactOf(FirstToExpire(options));
            work.HostState = new TlsContexts(server, client, CheckFor(settings.ClientAuthentication), digest);
        }
        catch (Exception e) when (e is TlsException or IOException or UnauthorizedAccessException)
        {
            server?.Dispose();
            work.Error = e.Message;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Server.Dispose();
        Client.Dispose();
    }

    private static PeerCheck CheckFor(TlsClientAuth authentication) => authentication switch
    {
        TlsClientAuth.No => PeerCheck.None,
        TlsClientAuth.Optional => PeerCheck.Optional,
        _ => PeerCheck.Required,
    };

    private static TlsCertificate? FactOf(CertificateInfo? certificate) => certificate is null ? null
        : new TlsCertificate(certificate.Serial, certificate.ExpiresAtSeconds, certificate.ExpiresAtSeconds - certificate.StartsAtSeconds);

    private static CertificateInfo? FirstToExpire(TlsContextOptions options)
    {
        var authorities = new List<CertificateInfo>();
        if (options.AuthorityFile is { } file) authorities.AddRange(CertificateInfo.Read(file));
        if (options.AuthorityFolder is { } folder)
            foreach (string found in FilesIn(folder)) authorities.AddRange(CertificateInfo.Read(found));
        CertificateInfo? first = null;
        foreach (CertificateInfo authority in authorities)
            if (first is null || authority.ExpiresAtSeconds < first.ExpiresAtSeconds) first = authority;
        return first;
    }

    // An error of a file has its own text when the file is loaded, so a missing one counts as empty here.
    private static byte[] DigestOf(TlsSettings settings, Func<string?, string?> at)
    {
        using var all = new GrowableBuffer();
        all.Append(LosslessUtf8.GetBytes(settings.ToString()));
        foreach (string? file in (string?[])[settings.CertificateFile, settings.KeyFile, settings.ClientCertificateFile,
            settings.ClientKeyFile, settings.SniCertificateFile, settings.SniKeyFile, settings.DhParametersFile, settings.AuthorityFile])
            if (at(file) is { } path && Files.Read(path, out byte[] bytes) == SystemError.None) all.Append(SHA256.HashData(bytes));
        if (at(settings.AuthorityFolder) is { } folder)
            foreach (string found in FilesIn(folder))
                if (Files.Read(found, out byte[] bytes) == SystemError.None) all.Append(SHA256.HashData(bytes));
        return SHA256.HashData(all.Written);
    }

    private static string[] FilesIn(string folder)
    {
        Files.List(folder, out string[] names);
        return Array.FindAll(Array.ConvertAll(names, name => Path.Combine(folder, name)), static path => !Files.IsFolder(path));
    }
}

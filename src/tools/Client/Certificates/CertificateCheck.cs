using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

using Hexad.Tls;

namespace Hexad.Client;

/// <summary>How far a certificate gets in its check, from the worst to the best.</summary>
public enum Fitness
{
    /// <summary>A part is missing or cut off.</summary>
    Incomplete,

    /// <summary>.NET cannot read it with its key. The nodes still may, as with <c>tls-key-file-pass</c>.</summary>
    Unreadable,

    /// <summary>All peers refuse it, for its dates, its usage or its authority.</summary>
    Refused,

    /// <summary>Nodes accept it, since only clients check names.</summary>
    LacksName,
    Fit,
}

/// <summary>The result of a check. <paramref name="Reason"/> is null if the certificate is fit.</summary>
public sealed record CertificateVerdict(Fitness Fitness, string? Reason);

/// <summary>What a server's certificate has to meet, at the set-up and at each renewal.</summary>
/// <param name="Authorities">The trusted roots as PEM; null for those of the system.</param>
/// <param name="AuthorityPlace">Where they come from, for messages.</param>
/// <param name="Names">Those to which clients connect.</param>
/// <param name="Now">When it has to be valid.</param>
public sealed record CertificateCheck(string? Authorities, string AuthorityPlace, IEnumerable<string> Names, DateTimeOffset Now)
{
    /// <summary>Checks a text with a certificate, its chain and its key. Messages call it <paramref name="file"/>.</summary>
    public CertificateVerdict Of(string pem, string file)
    {
        if (PemFile.CertificatesIn(pem).Length == 0) return new(Fitness.Incomplete, $"{file} has no certificate in the PEM format.");
        if (PemFile.KeysIn(pem).Length == 0) return new(Fitness.Incomplete, $"The key file of {file} has no key in the PEM format.");
        if (!PemFile.IsComplete(pem)) return new(Fitness.Incomplete, $"{file} or its key is cut off.");
        if (pem.Contains("ENCRYPTED", StringComparison.Ordinal))
            return new(Fitness.Unreadable, $"The key of {file} has a passphrase. Remove that with 'openssl pkey'.");
        try
        {
            using X509Certificate2 certificate = TlsFiles.WithKey(pem, pem);
            if (WhyRefused(certificate, pem) is { } refusal) return new(Fitness.Refused, $"{file} {refusal}.");
            string[] own = TlsFiles.NamesOf(certificate);
            if (Names.FirstOrDefault(name => !own.Contains(name) && !Matches(certificate, name)) is not { } missing)
                return new(Fitness.Fit, null);
            return new(Fitness.LacksName,
                $"{file} lacks the alternative name {missing}. It has: {string.Join(", ", own.DefaultIfEmpty("none"))}.");
        }
        catch (CryptographicException e)
        {
            return new(Fitness.Unreadable, $"{file} is damaged, or the key is not its own: {e.Message}");
        }
    }

    private static bool Matches(X509Certificate2 certificate, string name) =>
        Uri.CheckHostName(name) != UriHostNameType.Unknown && certificate.MatchesHostname(name, allowCommonName: false);

    private string? WhyRefused(X509Certificate2 certificate, string pem)
    {
        DateTimeOffset from = certificate.NotBefore, until = certificate.NotAfter;
        if (Now < from || Now > until) return $"is valid from {from:u} until {until:u}, but the clock shows {Now:u}";
        if (CertificateFacts.Of(pem) is not { } facts) return "has a damaged certificate in its chain";
        if (!facts.IsForServers) return "needs the extended key usage serverAuth";
        if (PemFile.FaultOf(Authorities ?? "") is { } fault) return $"cannot be verified: {AuthorityPlace} {fault}";
        if (Authorities is not null && CertificateFacts.Of(Authorities) is null)
            return $"cannot be verified: {AuthorityPlace} has no certificate, or a damaged one";
        using var chain = new X509Chain();
        X509ChainPolicy policy = chain.ChainPolicy;
        policy.RevocationMode = X509RevocationMode.NoCheck;
        (policy.DisableCertificateDownloads, policy.VerificationTime) = (true, Now.UtcDateTime);
        policy.ExtraStore.ImportFromPem(pem);
        if (Authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.ImportFromPem(Authorities);
        }

        return chain.Build(certificate) ? null : $"does not lead to a root certificate in {AuthorityPlace}: "
            + string.Join("; ", chain.ChainStatus.Select(static status => status.StatusInformation.Trim()));
    }
}

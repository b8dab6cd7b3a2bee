using System;
using System.IO;
using System.Linq;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Client;

/// <summary>
/// The certificates of a machine, which follow from its secrets and its names.
/// <code>
/// machine.pem        the machine's certificate with its key, so that one rename replaces both
/// cluster-ca.crt     the cluster's authority: two while one replaces the other
/// own.*              the operator's certificate, if there is one: see OwnCertificate
/// ca.crt             what nodes and clients trust: the cluster's authority, and that of the operator
/// </code>
/// </summary>
public sealed class MachineCertificates(MachineDirectory machine)
{
    // After a third of the lifetime, so that a renewal can fail for months without harm.
    private static readonly TimeSpan RenewalAge = TimeSpan.FromDays(CertificateAuthority.CertificateDays / 3);

    /// <summary>The files from the cluster's authority, which the services use with each other.</summary>
    public TlsFiles Files => new(machine.PathOf("machine.pem"), machine.PathOf("machine.pem"), machine.PathOf("cluster-ca.crt"));

    /// <summary>Whether the operator provides the certificates of the nodes.</summary>
    public bool AreOwn => Client.Files.Exists(machine.SecretFile(MachineSecrets.OwnAuthority));

    /// <summary>The files of the nodes.</summary>
    public TlsFiles NodeFiles => AreOwn
        ? new(Own.AcceptedFile, Own.AcceptedFile, machine.TrustFile) : Files with { AuthorityFile = machine.TrustFile };

    public OwnCertificate Own => new(machine);

    /// <summary>The name under which clients verify this machine.</summary>
    public string ClientHost => machine.Settings.HostNames.FirstOrDefault(static name => !name.StartsWith('*')) ?? machine.Settings.Address;

    public CertificateAuthority Authority => CertificateAuthority.Parse(machine.Secret(MachineSecrets.Authority));

    /// <summary>
    /// Writes the trusted authorities. Replaces a certificate that is missing, damaged, old, not valid yet, for other names or from
    /// another authority, and returns whether it has.
    /// </summary>
    public bool Renew(DateTimeOffset now)
    {
        using (machine.Renewal.Enter())
        {
            // First, since the nodes can start with it even if the rest fails. The service's duty reports a refusal.
            _ = Own.Refresh();
            if (FileChecksum.IsDamaged(machine.SecretFile(MachineSecrets.Authority)))
                throw new IOException($"{machine.SecretFile(MachineSecrets.Authority)} is damaged.");
            string trusted = string.Concat(
                machine.AcceptedSecrets(MachineSecrets.Authority).Select(CertificateIn).Distinct().Order(StringComparer.Ordinal));
            MachineDirectory.Write(Files.AuthorityFile, trusted);
            WriteTrust();

            CertificateAuthority authority = Authority;
            string[] names = [.. machine.Settings.HostNames.Prepend(machine.Settings.Address)
                .Select(static name => IPAddress.TryParse(name, out IPAddress? address) ? address.ToString() : name)
                .Union(["localhost", "127.0.0.1", "::1"])];
            if (!FileChecksum.IsDamaged(Files.CertificateFile) && IsCurrent(authority, names, now)) return false;
            FileChecksum.Write(Files.CertificateFile, authority.Issue(names, now));
            return true;
        }
    }

    /// <summary>Takes a renewal of the operator's certificate or authority. Returns why it is refused, or null.</summary>
    public string? RefreshOwn()
    {
        using (machine.Renewal.Enter())
        {
            string? refusal = Own.Refresh();
            if (AreOwn) WriteTrust();
            return refusal;
        }
    }

    private void WriteTrust() =>
        MachineDirectory.Write(machine.TrustFile, (AreOwn ? Own.AcceptedAuthorities : "") + Client.Files.ReadAllText(Files.AuthorityFile));

    private static string CertificateIn(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.ExportCertificatePem() + "\n";
    }

    private bool IsCurrent(CertificateAuthority authority, string[] names, DateTimeOffset now)
    {
        try
        {
            string pem = Client.Files.ReadAllText(Files.CertificateFile);
            using X509Certificate2 current = TlsFiles.WithKey(pem, pem);
            TimeSpan age = now - new DateTimeOffset(current.NotBefore);
            return current.Issuer == authority.Name && age >= TimeSpan.Zero && age < RenewalAge
                && TlsFiles.NamesOf(current).ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(names);
        }
        catch (Exception e) when (e is FileNotFoundException or CryptographicException)
        {
            return false;
        }
    }
}

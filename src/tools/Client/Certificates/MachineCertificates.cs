using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Hexad.Client;

/// <summary>
/// The certificates of a machine that has the key of its cluster's authority. A key shares a file with its certificate, so that one
/// rename replaces both.
/// <code>
/// ca.crt          the authorities that nodes and clients trust: two while one replaces the other
/// authority.pem   the authority that signs, with its key
/// machine.pem     the machine's certificate, with its key
/// </code>
/// </summary>
public sealed class MachineCertificates(string folder)
{
    // After a third of the lifetime, so that a renewal can fail for months without harm.
    private static readonly TimeSpan RenewalAge = TimeSpan.FromDays(CertificateAuthority.CertificateDays / 3);

    public TlsFiles Files => new(PathOf("machine.pem"), PathOf("machine.pem"), PathOf("ca.crt"));

    /// <summary>False if the user provides the certificates.</summary>
    public bool HasAuthority => File.Exists(SignerFile);

    public CertificateAuthority Authority => CertificateAuthority.Parse(File.ReadAllText(SignerFile));

    private string SignerFile => PathOf("authority.pem");

    /// <summary>Writes all files. The certificate also has the names of the loopback interface.</summary>
    public void Install(CertificateAuthority authority, IEnumerable<string> names, DateTimeOffset now)
    {
        string issued = authority.Issue(names.Union(["localhost", "127.0.0.1", "::1"]), now);
        PrivateFiles.CreateFolder(folder);
        Adopt(authority, authority.CertificatePem);
        PrivateFiles.Replace(Files.CertificateFile, Encoding.ASCII.GetBytes(issued));
    }

    /// <summary>Sets the certificates that are trusted, and the authority that signs at the next <see cref="Renew"/>.</summary>
    public void Adopt(CertificateAuthority signer, string trustedPem)
    {
        PrivateFiles.Replace(Files.AuthorityFile, Encoding.ASCII.GetBytes(trustedPem));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Files.AuthorityFile,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }

        PrivateFiles.Replace(SignerFile, Encoding.ASCII.GetBytes(signer.Pem));
    }

    /// <summary>Replaces a certificate that is old, not valid yet or from another authority, and returns whether it has.</summary>
    public bool Renew(DateTimeOffset now)
    {
        if (!HasAuthority) return false;
        CertificateAuthority authority = Authority;
        using var current = X509Certificate2.CreateFromPem(File.ReadAllText(Files.CertificateFile));
        TimeSpan age = now - new DateTimeOffset(current.NotBefore);
        if (current.Issuer == authority.Name && age >= TimeSpan.Zero && age < RenewalAge) return false;
        PrivateFiles.Replace(Files.CertificateFile, Encoding.ASCII.GetBytes(authority.Issue(TlsFiles.NamesOf(current), now)));
        return true;
    }

    private string PathOf(string name) => Path.GetFullPath(Path.Combine(folder, name));
}

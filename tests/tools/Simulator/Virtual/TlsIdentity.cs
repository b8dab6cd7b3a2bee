using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>What the simulator knows of a certificate. It verifies no signature, so the name of an authority stands for its key.</summary>
public sealed record Certificate(string Subject, string Issuer, string Serial, long FromSeconds, long UntilSeconds, string[] Names)
{
    public TlsCertificate Shown => new(Serial, UntilSeconds, UntilSeconds - FromSeconds);

    public bool IsValidOn(Machine machine) =>
        machine.Clock.WallUs / 1_000_000 is var seconds && seconds >= FromSeconds && seconds <= UntilSeconds;
}

/// <summary>What one end of a TLS connection presents and trusts.</summary>
/// <param name="Own">Null if it has no certificate.</param>
/// <param name="Authorities">Null if it verifies nothing.</param>
public sealed record TlsIdentity(Certificate? Own, Certificate[]? Authorities)
{
    public static readonly TlsIdentity Unverified = new(null, null);

    /// <summary>Whether it accepts a peer by the clock of its machine, and under a name unless that is null.</summary>
    public bool Accepts(TlsIdentity peer, Machine machine, string? name = null)
    {
        if (Authorities is null) return true;
        if (peer.Own is not { } presented || !presented.IsValidOn(machine)) return false;
        if (name is not null && !presented.Names.Contains(name)) return false;
        return Authorities.Any(authority => authority.Subject == presented.Issuer && authority.IsValidOn(machine));
    }
}

/// <summary>Reads the PEM files on the disks of a world. Each text is parsed once.</summary>
public sealed class CertificateFiles
{
    private readonly Dictionary<string, Certificate[]> _parsed = [];

    /// <summary>Null if a file that is named is missing, or has no certificate.</summary>
    public TlsIdentity? Load(Disk disk, string? certificateFile, string? authorityFile)
    {
        Certificate[]? chain = Read(disk, certificateFile), authorities = Read(disk, authorityFile);
        return chain is [] || authorities is [] ? null : new TlsIdentity(chain?[0], authorities);
    }

    private Certificate[]? Read(Disk disk, string? path)
    {
        if (path is null) return null;
        string pem = Encoding.Latin1.GetString(disk.Peek(path) ?? []);
        return _parsed.TryGetValue(pem, out Certificate[]? known) ? known : _parsed[pem] = Parse(pem);
    }

    private static Certificate[] Parse(string pem)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(pem);
            return [.. found.Select(Describe)];
        }
        catch (CryptographicException)
        {
            return [];
        }
        finally
        {
            foreach (X509Certificate2 certificate in found) certificate.Dispose();
        }
    }

    private static Certificate Describe(X509Certificate2 certificate)
    {
        IEnumerable<string> names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static list => list.EnumerateDnsNames().Concat(list.EnumerateIPAddresses().Select(static ip => $"{ip}")));
        return new Certificate(certificate.Subject, certificate.Issuer, certificate.SerialNumber,
            new DateTimeOffset(certificate.NotBefore).ToUnixTimeSeconds(), new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds(),
            [.. names]);
    }
}

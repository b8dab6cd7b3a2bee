using System;
using System.Collections.Generic;
using System.Formats.Asn1;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Tls;

/// <summary>Reads certificates with .NET.</summary>
internal static class PortableCertificates
{
    private const string CommonName = "2.5.4.3", AlternativeNames = "2.5.29.17";
    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>Whether an exception means that a file cannot be used.</summary>
    internal static bool IsBadFile(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException;

    /// <summary>The certificates in a PEM file.</summary>
    /// <exception cref="TlsException">It cannot be read. The message begins with <paramref name="what"/>.</exception>
    internal static X509Certificate2Collection Load(string file, string what)
    {
        try
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPem(TextOf(file));
            return found;
        }
        catch (Exception e) when (IsBadFile(e))
        {
            throw new TlsException($"{what}: {e.Message}");
        }
    }

#pragma warning disable RS0030 // Only the host and the tools call this.
    internal static string TextOf(string file)
    {
        string text = PemFile.Read(File.ReadAllBytes(file));
        return PemFile.FaultOf(text) is { } fault ? throw new IOException($"the file {fault}") : text;
    }
#pragma warning restore RS0030

    internal static List<CertificateInfo> Read(string file) => [.. Load(file, "Failed to load " + file).Select(InfoOf)];

    // A zero byte before the serial number only keeps it positive.
    internal static CertificateInfo InfoOf(X509Certificate2 certificate) => new(
        certificate.SerialNumber is ['0', '0', _, ..] padded ? padded[2..] : certificate.SerialNumber,
        new DateTimeOffset(certificate.NotBefore).ToUnixTimeSeconds(),
        new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds());

    internal static CertificateNames NamesOf(X509Certificate2 certificate)
    {
        string? commonName = certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false)
            .FirstOrDefault(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
            ?.GetSingleElementValue();
        var uris = new List<string>();
        if (certificate.Extensions[AlternativeNames] is { } extension)
        {
            AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.BER).ReadSequence();
            while (names.HasData)
            {
                if (names.PeekTag() == UriTag) uris.Add(names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag));
                else names.ReadEncodedValue();
            }
        }

        return new CertificateNames(commonName, [.. uris]);
    }
}

using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Tls;

/// <summary>Reads certificates with OpenSSL.</summary>
internal static unsafe class OpenSslCertificates
{
    /// <summary>The certificates in a PEM file; none if it cannot be read, as OpenSSL treats the files of a directory.</summary>
    internal static List<CertificateInfo> Read(string file)
    {
        List<CertificateInfo> found = [];
        return OpenSslFiles.WhyNotLoaded(file, path => (found = ReadStrictly(path)).Count > 0) is null ? found : [];
    }

    private static List<CertificateInfo> ReadStrictly(string file)
    {
        var found = new List<CertificateInfo>();
        nint buffer = OpenSsl.OpenFile(file, "r");
        while (buffer != 0 && OpenSsl.ReadCertificate(buffer, 0, 0, 0) is var certificate and not 0)
        {
            found.Add(InfoOf(certificate));
            OpenSsl.FreeCertificate(certificate);
        }

        if (buffer != 0) OpenSsl.FreeBuffer(buffer);
        OpenSsl.ClearErrors();
        return found;
    }

    internal static CertificateInfo InfoOf(nint certificate)
    {
        nint serial = OpenSsl.SerialOf(certificate);
        string digits = Convert.ToHexString(new ReadOnlySpan<byte>(OpenSsl.BytesOf(serial), OpenSsl.LengthOfText(serial)));
        return new CertificateInfo(digits, UnixSecondsOf(OpenSsl.StartOf(certificate)), UnixSecondsOf(OpenSsl.ExpiryOf(certificate)));
    }

    private static long UnixSecondsOf(nint time)
    {
        nint epoch = OpenSsl.NewTime(0, 0);
        int days, seconds;
        bool isKnown = OpenSsl.Difference(&days, &seconds, epoch, time) == 1;
        OpenSsl.FreeTime(epoch);
        return isKnown ? (days * 86_400L) + seconds : 0;
    }

    internal static CertificateNames NamesOf(nint certificate)
    {
        string? commonName = null;
        nint subject = OpenSsl.SubjectOf(certificate);
        int at = OpenSsl.FindInName(subject, OpenSsl.CommonNameId, -1);
        if (at >= 0)
        {
            byte* text;
            int length = OpenSsl.ToUtf8(&text, OpenSsl.ValueOf(OpenSsl.EntryOf(subject, at)));
            if (length >= 0)
            {
                commonName = Encoding.UTF8.GetString(text, length);
                OpenSsl.FreeMemory((nint)text, 0, 0);
            }
        }

        var uris = new List<string>();
        nint names = OpenSsl.Extension(certificate, OpenSsl.AlternativeNameId, 0, 0);
        for (int i = 0; names != 0 && i < OpenSsl.CountOf(names); i++)
        {
            int type;
            nint value = OpenSsl.NameOf(OpenSsl.ItemOf(names, i), &type);
            if (type == OpenSsl.NameIsUri) uris.Add(Encoding.ASCII.GetString(OpenSsl.BytesOf(value), OpenSsl.LengthOfText(value)));
        }

        if (names != 0) OpenSsl.FreeNames(names);
        OpenSsl.ClearErrors();
        return new CertificateNames(commonName, [.. uris]);
    }
}

using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Text;

using Hexad.Core;

namespace Hexad.Tls;

/// <summary>The settings of one side of TLS connections.</summary>
public sealed record TlsContextOptions
{
    /// <summary>Whether it accepts connections.</summary>
    public bool IsServer { get; init; }

    /// <summary>The file with its certificate, and those between it and the authority.</summary>
    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    public string? KeyPassword { get; init; }

    /// <summary>The file with the certificates of trusted authorities.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The directory with the certificates of trusted authorities, whose names are their hashes (<c>openssl rehash</c>).</summary>
    public string? AuthorityFolder { get; init; }

    /// <summary>Whether the authorities that this machine trusts are trusted, too.</summary>
    public bool TrustsSystem { get; init; }

    /// <summary>Whether the certificate of the server is verified. Only for clients: a server decides that for each connection.</summary>
    public bool VerifiesServer { get; init; } = true;

    /// <summary>Names of versions, separated by spaces; null: 1.2 and 1.3.</summary>
    public string? Protocols { get; init; }

    public string? Ciphers { get; init; }

    public string? CipherSuites { get; init; }

    public bool PrefersServerCiphers { get; init; }

    public string? DhParametersFile { get; init; }

    /// <summary>Whether clients can resume sessions.</summary>
    public bool AllowsResumption { get; init; }

    /// <summary>The number of sessions that are kept for that; 0: no limit.</summary>
    public int SessionCacheEntries { get; init; }

    public int SessionSeconds { get; init; }
}

/// <summary>
/// Certificates, keys and rules for new connections (SSL_CTX). It cannot be changed: new settings need another one. Connections keep what
/// they need of it, so it can be disposed at any time. Sessions can be resumed only with the context that has created them.
/// </summary>
public sealed unsafe class TlsContext : IDisposable
{
    private static readonly string[] Versions = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];
    private static readonly ulong[] Exclusions = [OpenSsl.NoTlsV1, OpenSsl.NoTlsV11, OpenSsl.NoTlsV12, OpenSsl.NoTlsV13];

    private TlsContext(nint handle) => Handle = handle;

    internal nint Handle { get; private set; }

    /// <summary>Reads the files of <paramref name="options"/>.</summary>
    /// <exception cref="TlsException">That failed, an option is invalid, or OpenSSL is missing.</exception>
    public static TlsContext Create(TlsContextOptions options)
    {
        if (OpenSsl.Missing is { } missing) throw new TlsException(missing);
        OpenSsl.ClearErrors();
        var context = new TlsContext(OpenSsl.NewContext(OpenSsl.AnyVersion()));
        if (context.Handle == 0) throw TlsException.Of("Can't create a TLS context");
        try
        {
            context.Configure(options);
            return context;
        }
        catch
        {
            context.Dispose();
            throw;
        }
    }

    /// <summary>Its own certificate, or null.</summary>
    public CertificateInfo? Certificate
    {
        get
        {
            nint certificate = OpenSsl.OwnCertificate(Handle);
            return certificate == 0 ? null : CertificateInfo.Of(certificate);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Handle != 0) OpenSsl.FreeContext(Handle);
        Handle = 0;
    }

    private void Configure(TlsContextOptions options)
    {
        OpenSsl.SetOptions(Handle, OpenSsl.NoSslV3 | OpenSsl.NoCompression | OpenSsl.NoRenegotiation | ExclusionsOf(options.Protocols));
        // A connection that waits has no buffers for records: that saves 34 KB each.
        OpenSsl.ControlContext(Handle, OpenSsl.CtrlMode, OpenSsl.ModeReleaseBuffers, 0);
        if (options.CertificateFile is { } certificate) Identify(certificate, options.KeyFile ?? certificate, options.KeyPassword);
        if (options.AuthorityFile is not null || options.AuthorityFolder is not null)
        {
            if (OpenSsl.TrustFiles(Handle, options.AuthorityFile, options.AuthorityFolder) != 1)
                throw TlsException.Of("Failed to configure CA certificate(s) file/directory");
        }

        if (options.TrustsSystem && OpenSsl.TrustSystem(Handle) != 1)
            throw TlsException.Of("Failed to load the CA certificates of the system");
        if (options.Ciphers is { } ciphers && OpenSsl.SetCiphers(Handle, ciphers) != 1)
            throw new TlsException("Failed to configure ciphers: " + ciphers);
        if (options.CipherSuites is { } suites && OpenSsl.SetCipherSuites(Handle, suites) != 1)
            throw new TlsException("Failed to configure ciphersuites: " + suites);
        OpenSsl.SetVerification(Handle, !options.IsServer && options.VerifiesServer ? OpenSsl.VerifyPeer : OpenSsl.VerifyNone, 0);
        if (options.IsServer) ConfigureServer(options);
    }

    private void Identify(string certificate, string key, string? password)
    {
        nint text = LosslessUtf8Marshaller.ConvertToUnmanaged(password);
        try
        {
            OpenSsl.SetPassword(Handle, text);
            OpenSsl.SetPasswordCallback(Handle, &CopyPassword);
            if (OpenSsl.UseCertificates(Handle, certificate) != 1) throw TlsException.Of("Failed to load certificate: " + certificate);
            if (OpenSsl.UseKey(Handle, key, OpenSsl.FileIsPem) != 1) throw TlsException.Of("Failed to load private key: " + key);
        }
        finally
        {
            OpenSsl.SetPassword(Handle, 0);
            Marshal.ZeroFreeCoTaskMemUTF8(text);
        }
    }

    private void ConfigureServer(TlsContextOptions options)
    {
        if (options.PrefersServerCiphers) OpenSsl.SetOptions(Handle, OpenSsl.PreferServerCiphers);
        if (options.AllowsResumption)
        {
            OpenSsl.ControlContext(Handle, OpenSsl.CtrlSessionCacheMode, OpenSsl.CacheServer, 0);
            OpenSsl.ControlContext(Handle, OpenSsl.CtrlSessionCacheSize, options.SessionCacheEntries, 0);
            OpenSsl.SetSessionTimeout(Handle, options.SessionSeconds);
            fixed (byte* scope = "hexad"u8)
            {
                long result = OpenSsl.SetSessionScope(Handle, scope, 5);
                Invariant.That(result == 1);
            }
        }
        else
        {
            OpenSsl.ControlContext(Handle, OpenSsl.CtrlSessionCacheMode, OpenSsl.CacheOff, 0);
            OpenSsl.SetOptions(Handle, OpenSsl.NoTicket);
            OpenSsl.SetTicketCount(Handle, 0);
        }

        if (options.DhParametersFile is { } file) LoadDhParameters(file);
        else OpenSsl.ControlContext(Handle, OpenSsl.CtrlDhAuto, 1, 0);
    }

    private void LoadDhParameters(string file)
    {
        nint buffer = OpenSsl.OpenFile(file, "r");
        if (buffer == 0) throw TlsException.Of("Failed to load " + file);
        nint parameters = OpenSsl.ReadParameters(buffer, 0);
        OpenSsl.FreeBuffer(buffer);
        if (parameters == 0) throw TlsException.Of(file + ": failed to read DH params");
        if (OpenSsl.SetDhParameters(Handle, parameters) == 1) return;
        OpenSsl.FreeKey(parameters);
        throw TlsException.Of("Failed to load DH params file: " + file);
    }

    private static ulong ExclusionsOf(string? protocols)
    {
        if (protocols is null) return OpenSsl.NoTlsV1 | OpenSsl.NoTlsV11;
        ulong excluded = OpenSsl.NoTlsV1 | OpenSsl.NoTlsV11 | OpenSsl.NoTlsV12 | OpenSsl.NoTlsV13;
        foreach (string name in protocols.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            int version = Array.FindIndex(Versions, known => known.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (version < 0)
                throw new TlsException(
                    "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.");
            excluded &= ~Exclusions[version];
        }

        return excluded;
    }

    // OpenSSL would ask for the password on the terminal if there were no callback.
    [UnmanagedCallersOnly]
    private static int CopyPassword(byte* target, int size, int writes, nint password)
    {
        if (password == 0) return -1;
        ReadOnlySpan<byte> text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated((byte*)password);
        if (text.Length > size) return -1;
        text.CopyTo(new Span<byte>(target, size));
        return text.Length;
    }
}

/// <summary>What INFO shows of a certificate.</summary>
public sealed record CertificateInfo(string Serial, long ExpiresAtSeconds)
{
    /// <summary>The certificates in a PEM file.</summary>
    public static List<CertificateInfo> Read(string file)
    {
        var found = new List<CertificateInfo>();
        nint buffer = OpenSsl.OpenFile(file, "r");
        while (buffer != 0 && OpenSsl.ReadCertificate(buffer, 0, 0, 0) is var certificate and not 0)
        {
            found.Add(Of(certificate));
            OpenSsl.FreeCertificate(certificate);
        }

        if (buffer != 0) OpenSsl.FreeBuffer(buffer);
        OpenSsl.ClearErrors();
        return found;
    }

    internal static unsafe CertificateInfo Of(nint certificate)
    {
        nint serial = OpenSsl.SerialOf(certificate);
        string digits = Convert.ToHexString(new ReadOnlySpan<byte>(OpenSsl.BytesOf(serial), OpenSsl.LengthOfText(serial)));
        nint epoch = OpenSsl.NewTime(0, 0);
        int days, seconds;
        bool isKnown = OpenSsl.Difference(&days, &seconds, epoch, OpenSsl.ExpiryOf(certificate)) == 1;
        OpenSsl.FreeTime(epoch);
        return new CertificateInfo(digits, isKnown ? (days * 86_400L) + seconds : 0);
    }
}

/// <summary>The names in the verified certificate of a peer.</summary>
/// <param name="CommonName">The common name (CN) of its subject; null if there is none.</param>
/// <param name="Uris">The URIs among its alternative names.</param>
public sealed record CertificateNames(string? CommonName, string[] Uris)
{
    internal static unsafe CertificateNames Of(nint certificate)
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

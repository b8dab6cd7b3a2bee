using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Tls;

/// <summary>A context of the native host (SSL_CTX).</summary>
internal sealed unsafe class OpenSslContext : TlsContext
{
    private static readonly ulong[] Exclusions = [OpenSsl.NoTlsV1, OpenSsl.NoTlsV11, OpenSsl.NoTlsV12, OpenSsl.NoTlsV13];

    private CertificateInfo? _certificate;

    private OpenSslContext(nint handle) => Handle = handle;

    internal nint Handle { get; private set; }

    /// <summary>The context with the second certificate, or null.</summary>
    internal OpenSslContext? Sni { get; private set; }

    public override CertificateInfo? SniCertificate => Sni?.Certificate;

    internal static OpenSslContext Load(TlsContextOptions options)
    {
        if (OpenSsl.Missing is { } missing) throw new TlsException(missing);
        OpenSsl.ClearErrors();
        var context = new OpenSslContext(OpenSsl.NewContext(OpenSsl.AnyVersion()));
        if (context.Handle == 0) throw OpenSslErrors.Of("Can't create a TLS context");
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

    public override CertificateInfo? Certificate => _certificate;

    internal override TlsConnection Accept(PeerCheck check) => OpenSslConnection.OfServer(this, check);

    internal override TlsConnection Connect(string? serverName) => OpenSslConnection.OfClient(this, serverName);

    public override void Dispose()
    {
        if (Handle != 0) OpenSsl.FreeContext(Handle);
        Handle = 0;
        Sni?.Dispose();
    }

    private void Configure(TlsContextOptions options)
    {
        OpenSsl.SetOptions(Handle, OpenSsl.NoSslV3 | OpenSsl.NoCompression | OpenSsl.NoRenegotiation | ExclusionsOf(options.Protocols));
        // A connection that waits has no buffers for records: that saves 34 KB each.
        OpenSsl.ControlContext(Handle, OpenSsl.CtrlMode, OpenSsl.ModeReleaseBuffers, 0);
        if (options.CertificateFile is { } certificate) Identify(certificate, options.KeyFile ?? certificate, options.KeyPassword);
        if (OpenSsl.OwnCertificate(Handle) is not 0 and var own) _certificate = OpenSslCertificates.InfoOf(own);
        if (options.AuthorityFile is not null || options.AuthorityFolder is not null)
        {
            bool Trust(string? path) => OpenSsl.TrustFiles(Handle, path, options.AuthorityFolder) == 1;
            const string Failed = "Failed to configure CA certificate(s) file/directory";
            if (options.AuthorityFile is { } file) OpenSslFiles.Load(file, Failed, Trust);
            else if (!Trust(null)) throw OpenSslErrors.Of(Failed);
        }

        if (options.TrustsSystem && OpenSsl.TrustSystem(Handle) != 1)
            throw OpenSslErrors.Of("Failed to load the CA certificates of the system");
        if (options.Ciphers is { } ciphers && OpenSsl.SetCiphers(Handle, ciphers) != 1)
            throw new TlsException("Failed to configure ciphers: " + ciphers);
        if (options.CipherSuites is { } suites && OpenSsl.SetCipherSuites(Handle, suites) != 1)
            throw new TlsException("Failed to configure ciphersuites: " + suites);
        OpenSsl.SetVerification(Handle, !options.IsServer && options.VerifiesServer ? OpenSsl.VerifyPeer : OpenSsl.VerifyNone, 0);
        if (options.IsServer) ConfigureServer(options);
        if (options.ForSni() is not { } second) return;
        Sni = Load(second);
        if (Sni.Certificate is null) throw new TlsException("The private key does not match the certificate: " + second.CertificateFile);
        OpenSsl.SetCallback(Handle, OpenSsl.CtrlServerNameCallback, &OpenSslConnection.ChooseCertificate);
    }

    private void Identify(string certificate, string key, string? password)
    {
        nint text = LosslessUtf8Marshaller.ConvertToUnmanaged(password);
        try
        {
            OpenSsl.SetPassword(Handle, text);
            OpenSsl.SetPasswordCallback(Handle, &CopyPassword);
            OpenSslFiles.Load(certificate, "Failed to load certificate: " + certificate,
                path => OpenSsl.UseCertificates(Handle, path) == 1);
            OpenSslFiles.Load(key, "Failed to load private key: " + key, path => OpenSsl.UseKey(Handle, path, OpenSsl.FileIsPem) == 1);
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
        if (buffer == 0) throw OpenSslErrors.Of("Failed to load " + file);
        nint parameters = OpenSsl.ReadParameters(buffer, 0);
        OpenSsl.FreeBuffer(buffer);
        if (parameters == 0) throw OpenSslErrors.Of(file + ": failed to read DH params");
        if (OpenSsl.SetDhParameters(Handle, parameters) == 1) return;
        OpenSsl.FreeKey(parameters);
        throw OpenSslErrors.Of("Failed to load DH params file: " + file);
    }

    private static ulong ExclusionsOf(string? protocols)
    {
        if (protocols is null) return OpenSsl.NoTlsV1 | OpenSsl.NoTlsV11;
        ulong excluded = OpenSsl.NoTlsV1 | OpenSsl.NoTlsV11 | OpenSsl.NoTlsV12 | OpenSsl.NoTlsV13;
        foreach (int version in VersionsIn(protocols)) excluded &= ~Exclusions[version];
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

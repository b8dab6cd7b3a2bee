using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Tls;

/// <summary>
/// The functions of OpenSSL 3 that are used here. The libraries are loaded by the first call, so a program that does not use TLS starts
/// without them. None of the calls suppresses the transition of the garbage collector: a signature takes a millisecond, and OpenSSL
/// allocates and locks.
/// </summary>
internal static unsafe partial class OpenSsl
{
    internal const int CtrlMode = 33, CtrlSessionCacheSize = 42, CtrlSessionCacheMode = 44, CtrlSetServerName = 55, CtrlDhAuto = 118;
    internal const int CtrlServerNameCallback = 53, NameAccepted = 0, NameIgnored = 3;
    internal const int ModeReleaseBuffers = 0x10;
    internal const int CacheOff = 0, CacheServer = 2;
    internal const int VerifyNone = 0, VerifyPeer = 1, VerifyRequired = 3;
    internal const int ErrorSsl = 1, ErrorWantRead = 2, ErrorSystem = 5, ErrorClosed = 6;
    internal const int FileIsPem = 1;
    internal const int CommonNameId = 13, AlternativeNameId = 85;
    internal const int NameIsUri = 6;

    internal const ulong NoSslV3 = 1UL << 25, NoTlsV1 = 1UL << 26, NoTlsV11 = 1UL << 28, NoTlsV12 = 1UL << 27, NoTlsV13 = 1UL << 29;
    internal const ulong NoCompression = 1UL << 17, NoRenegotiation = 1UL << 30, PreferServerCiphers = 1UL << 22, NoTicket = 1UL << 14;

    // The process may end while other threads are in OpenSSL, so its data must not be freed then.
    private const ulong NoCleanupAtExit = 0x00080000, LoadTlsErrors = 0x00200000, LoadErrors = 0x00000002;

    private const string Tls = "libssl.so.3";
    private const string Crypto = "libcrypto.so.3";
    private static readonly string? LoadError = TryLoad();

    /// <summary>Why TLS is not available on this machine; null if it is.</summary>
    internal static string? Missing => LoadError;

    private static string? TryLoad()
    {
        if (!NativeLibrary.TryLoad(Crypto, out _) || !NativeLibrary.TryLoad(Tls, out _))
            return $"TLS needs OpenSSL 3, but the libraries {Tls} and {Crypto} cannot be loaded";
        return Initialize(NoCleanupAtExit | LoadTlsErrors | LoadErrors, 0) == 1 ? null : "OpenSSL cannot be initialized";
    }

    [LibraryImport(Tls, EntryPoint = "OPENSSL_init_ssl")]
    private static partial int Initialize(ulong options, nint settings);

    [LibraryImport(Tls, EntryPoint = "TLS_method")]
    internal static partial nint AnyVersion();

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_new")]
    internal static partial nint NewContext(nint method);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_free")]
    internal static partial void FreeContext(nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_up_ref")]
    internal static partial void KeepContext(nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_callback_ctrl")]
    internal static partial void SetCallback(nint context, int command, delegate* unmanaged<nint, nint, nint, int> callback);

    [LibraryImport(Tls, EntryPoint = "SSL_set_SSL_CTX")]
    internal static partial nint ChangeContext(nint ssl, nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_get_servername")]
    internal static partial byte* RequestedName(nint ssl, int type);

    [LibraryImport(Tls, EntryPoint = "SSL_set_ex_data")]
    internal static partial int Attach(nint ssl, int index, nint value);

    [LibraryImport(Tls, EntryPoint = "SSL_get_ex_data")]
    internal static partial nint Attached(nint ssl, int index);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_options")]
    internal static partial ulong SetOptions(nint context, ulong options);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_ctrl")]
    internal static partial long ControlContext(nint context, int command, long number, nint pointer);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_timeout")]
    internal static partial long SetSessionTimeout(nint context, long seconds);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_num_tickets")]
    internal static partial void SetTicketCount(nint context, nuint count);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_verify")]
    internal static partial void SetVerification(nint context, int mode, nint callback);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_default_passwd_cb")]
    internal static partial void SetPasswordCallback(nint context, delegate* unmanaged<byte*, int, int, nint, int> callback);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_default_passwd_cb_userdata")]
    internal static partial void SetPassword(nint context, nint password);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_use_certificate_chain_file",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int UseCertificates(nint context, string file);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_use_PrivateKey_file",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int UseKey(nint context, string file, int type);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_get0_certificate")]
    internal static partial nint OwnCertificate(nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_load_verify_locations",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int TrustFiles(nint context, string? file, string? folder);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_default_verify_paths")]
    internal static partial int TrustSystem(nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_cipher_list",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int SetCiphers(nint context, string names);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set_ciphersuites",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int SetCipherSuites(nint context, string names);

    [LibraryImport(Tls, EntryPoint = "SSL_CTX_set0_tmp_dh_pkey")]
    internal static partial int SetDhParameters(nint context, nint key);

    [LibraryImport(Tls, EntryPoint = "SSL_new")]
    internal static partial nint New(nint context);

    [LibraryImport(Tls, EntryPoint = "SSL_free")]
    internal static partial void Free(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_set_bio")]
    internal static partial void SetBuffers(nint ssl, nint input, nint output);

    [LibraryImport(Tls, EntryPoint = "SSL_set_accept_state")]
    internal static partial void BeServer(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_set_connect_state")]
    internal static partial void BeClient(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_set_num_tickets")]
    internal static partial void SetTicketCountOf(nint ssl, nuint count);

    [LibraryImport(Tls, EntryPoint = "SSL_set_session_id_context")]
    internal static partial int SetSessionScopeOf(nint ssl, byte* scope, uint length);

    [LibraryImport(Tls, EntryPoint = "SSL_set_verify")]
    internal static partial void SetVerificationOf(nint ssl, int mode, nint callback);

    [LibraryImport(Tls, EntryPoint = "SSL_ctrl",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial long Control(nint ssl, int command, long number, string text);

    [LibraryImport(Tls, EntryPoint = "SSL_set1_host",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial int SetExpectedHost(nint ssl, string host);

    [LibraryImport(Tls, EntryPoint = "SSL_do_handshake")]
    internal static partial int Handshake(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_read")]
    internal static partial int Read(nint ssl, byte* buffer, int length);

    [LibraryImport(Tls, EntryPoint = "SSL_write")]
    internal static partial int Write(nint ssl, byte* bytes, int length);

    [LibraryImport(Tls, EntryPoint = "SSL_shutdown")]
    internal static partial int End(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_get_error")]
    internal static partial int ErrorOf(nint ssl, int result);

    [LibraryImport(Tls, EntryPoint = "SSL_session_reused")]
    internal static partial int IsResumed(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_get_verify_result")]
    internal static partial long VerificationOf(nint ssl);

    [LibraryImport(Tls, EntryPoint = "SSL_get1_peer_certificate")]
    internal static partial nint PeerCertificate(nint ssl);

    [LibraryImport(Crypto, EntryPoint = "BIO_s_mem")]
    internal static partial nint MemoryBuffers();

    [LibraryImport(Crypto, EntryPoint = "BIO_new")]
    internal static partial nint NewBuffer(nint method);

    [LibraryImport(Crypto, EntryPoint = "BIO_new_file",
        StringMarshalling = StringMarshalling.Custom, StringMarshallingCustomType = typeof(LosslessUtf8Marshaller))]
    internal static partial nint OpenFile(string file, string mode);

    [LibraryImport(Crypto, EntryPoint = "BIO_free")]
    internal static partial void FreeBuffer(nint buffer);

    [LibraryImport(Crypto, EntryPoint = "BIO_write")]
    internal static partial int Fill(nint buffer, byte* bytes, int length);

    [LibraryImport(Crypto, EntryPoint = "BIO_read")]
    internal static partial int Take(nint buffer, byte* bytes, int length);

    [LibraryImport(Crypto, EntryPoint = "BIO_ctrl_pending")]
    internal static partial nuint LengthOf(nint buffer);

    [LibraryImport(Crypto, EntryPoint = "ERR_get_error")]
    internal static partial ulong TakeError();

    [LibraryImport(Crypto, EntryPoint = "ERR_error_string_n")]
    internal static partial void WriteError(ulong error, byte* text, nuint length);

    [LibraryImport(Crypto, EntryPoint = "ERR_clear_error")]
    internal static partial void ClearErrors();

    [LibraryImport(Crypto, EntryPoint = "X509_verify_cert_error_string")]
    internal static partial byte* VerificationText(long result);

    [LibraryImport(Crypto, EntryPoint = "PEM_read_bio_X509")]
    internal static partial nint ReadCertificate(nint buffer, nint target, nint passwordCallback, nint password);

    [LibraryImport(Crypto, EntryPoint = "PEM_read_bio_Parameters")]
    internal static partial nint ReadParameters(nint buffer, nint target);

    [LibraryImport(Crypto, EntryPoint = "EVP_PKEY_free")]
    internal static partial void FreeKey(nint key);

    [LibraryImport(Crypto, EntryPoint = "X509_free")]
    internal static partial void FreeCertificate(nint certificate);

    [LibraryImport(Crypto, EntryPoint = "X509_cmp_current_time")]
    internal static partial int CompareToNow(nint time);

    [LibraryImport(Crypto, EntryPoint = "X509_check_ip")]
    internal static partial int HasAddress(nint certificate, byte* address, nuint length, uint flags);

    [LibraryImport(Crypto, EntryPoint = "X509_check_host")]
    internal static partial int HasHost(nint certificate, byte* name, nuint length, uint flags, nint matched);

    [LibraryImport(Crypto, EntryPoint = "X509_get0_notBefore")]
    internal static partial nint StartOf(nint certificate);

    [LibraryImport(Crypto, EntryPoint = "X509_get0_notAfter")]
    internal static partial nint ExpiryOf(nint certificate);

    [LibraryImport(Crypto, EntryPoint = "X509_get0_serialNumber")]
    internal static partial nint SerialOf(nint certificate);

    [LibraryImport(Crypto, EntryPoint = "X509_get_subject_name")]
    internal static partial nint SubjectOf(nint certificate);

    [LibraryImport(Crypto, EntryPoint = "X509_NAME_get_index_by_NID")]
    internal static partial int FindInName(nint name, int id, int after);

    [LibraryImport(Crypto, EntryPoint = "X509_NAME_get_entry")]
    internal static partial nint EntryOf(nint name, int index);

    [LibraryImport(Crypto, EntryPoint = "X509_NAME_ENTRY_get_data")]
    internal static partial nint ValueOf(nint entry);

    [LibraryImport(Crypto, EntryPoint = "ASN1_STRING_to_UTF8")]
    internal static partial int ToUtf8(byte** text, nint value);

    [LibraryImport(Crypto, EntryPoint = "ASN1_STRING_get0_data")]
    internal static partial byte* BytesOf(nint value);

    [LibraryImport(Crypto, EntryPoint = "ASN1_STRING_length")]
    internal static partial int LengthOfText(nint value);

    [LibraryImport(Crypto, EntryPoint = "ASN1_TIME_set")]
    internal static partial nint NewTime(nint time, long unixSeconds);

    [LibraryImport(Crypto, EntryPoint = "ASN1_TIME_free")]
    internal static partial void FreeTime(nint time);

    [LibraryImport(Crypto, EntryPoint = "ASN1_TIME_diff")]
    internal static partial int Difference(int* days, int* seconds, nint from, nint to);

    [LibraryImport(Crypto, EntryPoint = "X509_get_ext_d2i")]
    internal static partial nint Extension(nint certificate, int id, nint critical, nint index);

    [LibraryImport(Crypto, EntryPoint = "GENERAL_NAMES_free")]
    internal static partial void FreeNames(nint names);

    [LibraryImport(Crypto, EntryPoint = "GENERAL_NAME_get0_value")]
    internal static partial nint NameOf(nint name, int* type);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_num")]
    internal static partial int CountOf(nint stack);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_value")]
    internal static partial nint ItemOf(nint stack, int index);

    [LibraryImport(Crypto, EntryPoint = "CRYPTO_free")]
    internal static partial void FreeMemory(nint memory, nint file, int line);
}

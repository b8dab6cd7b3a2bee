using System;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>The TLS options on the command lines of all tools, which are those of redis-cli.</summary>
public sealed class TlsArguments
{
    private static readonly (string Name, string Text)[] Options =
    [
        ("--tls", "Connect with TLS."),
        ("--sni <host>", "Server name to send in the TLS handshake (SNI)."),
        ("--cacert <file>", "CA certificates to verify the server with (default: those of the system)."),
        ("--cacertdir <dir>", "Directory with CA certificates."),
        ("--insecure", "Do not verify the certificate of the server."),
        ("--cert <file>", "Client certificate."),
        ("--key <file>", "Private key of the client certificate."),
        ("--tls-ciphers <list>", "Ciphers to allow for TLS 1.2, separated by colons."),
        ("--tls-ciphersuites <list>", "Cipher suites to allow for TLS 1.3, separated by colons."),
    ];

    private TlsContextOptions _options = new();
    private string? _serverName;
    private string _typed = "";
    private ClientTls? _result;

    /// <summary>Whether the tool connects with TLS.</summary>
    public bool IsOn { get; set; }

    /// <summary>Whether there are options besides <c>--tls</c>.</summary>
    public bool HasOptions => _typed.Length > 0;

    /// <summary>How it does that; null: without TLS. Call it when all arguments have been taken.</summary>
    public ClientTls? Result => !IsOn ? null : _result ??= new ClientTls(
        _options with { TrustsSystem = _options.AuthorityFile is null && _options.AuthorityFolder is null }, _serverName)
        { Typed = " --tls" + _typed };

    /// <summary>A warning if there are TLS options, but TLS is off; otherwise null. Call it when all arguments have been taken.</summary>
    public string? Warning => IsOn || _typed.Length == 0 ? null : $"Warning: Without --tls, these options have no effect:{_typed}";

    /// <summary>The lines about these options for the help of a program.</summary>
    public static string Help(int indent, int width) => string.Concat(Array.ConvertAll(Options, option =>
        new string(' ', indent) + option.Name.PadRight(width) + option.Text + "\n"));

    /// <summary>
    /// Takes the argument at <paramref name="at"/> if it is one of these options. If the option has a value, the position moves to that.
    /// </summary>
    public bool TryTake(string[] arguments, ref int at)
    {
        if (arguments[at] == "--tls") return IsOn = true;
        if (arguments[at] == "--insecure")
        {
            _options = _options with { VerifiesServer = false };
            _typed += " --insecure";
            return true;
        }

        if (at + 1 == arguments.Length) return false;
        string value = arguments[at + 1];
        switch (arguments[at])
        {
            case "--sni": _serverName = value; break;
            case "--cacert": _options = _options with { AuthorityFile = value }; break;
            case "--cacertdir": _options = _options with { AuthorityFolder = value }; break;
            case "--cert": _options = _options with { CertificateFile = value }; break;
            case "--key": _options = _options with { KeyFile = value }; break;
            case "--tls-ciphers": _options = _options with { Ciphers = value }; break;
            case "--tls-ciphersuites": _options = _options with { CipherSuites = value }; break;
            default: return false;
        }

        _typed += $" {arguments[at]} {Invocation.Word(value)}";
        at++;
        return true;
    }
}

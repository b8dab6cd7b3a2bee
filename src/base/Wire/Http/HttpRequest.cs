using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Wire.Http;

/// <summary>The result of <see cref="HttpRequest.Read"/>.</summary>
public enum HttpOutcome
{
    /// <summary>The request is complete, up to its content.</summary>
    Complete,

    /// <summary>More data is needed.</summary>
    NeedMore,

    /// <summary>The data is no request.</summary>
    Malformed,

    /// <summary>The request is longer than <see cref="HttpRequest.MaxBytes"/>.</summary>
    TooLong,

    /// <summary>Its first line alone is.</summary>
    TargetTooLong,

    /// <summary>Its major version is not 1.</summary>
    OtherVersion,
}

/// <summary>
/// The head of a request of HTTP/1.1 (RFC 9112). Content is never read: a request that has some is the last one of its connection.
///
/// <code>
///   GET /metrics?x=y HTTP/1.1\r\n
///   Host: 10.0.0.1:9121\r\n
///   \r\n
/// </code>
/// </summary>
public sealed class HttpRequest
{
    /// <summary>The maximum length of a request.</summary>
    public const int MaxBytes = 8192;

    private readonly Dictionary<string, string> _headers = new(StringComparer.OrdinalIgnoreCase);
    private string _port = "";

    private HttpRequest(string method, bool isOld) => (Method, IsOld) = (method, isOld);

    /// <summary>GET, HEAD, …</summary>
    public string Method { get; }

    /// <summary>The path in its normal form, without the query; empty for CONNECT and for OPTIONS *.</summary>
    public string Path { get; private set; } = "";

    /// <summary>What follows the question mark in the target, with its escapes.</summary>
    public string Query { get; private set; } = "";

    /// <summary>The name or address that the client has used, in lower case and without brackets; empty if it names none.</summary>
    public string Host { get; private set; } = "";

    /// <summary>Whether content follows.</summary>
    public bool HasContent { get; private set; }

    // HTTP/1.0, where a connection ends with the response.
    private bool IsOld { get; }

    /// <summary>Whether more requests may follow on the connection.</summary>
    public bool KeepsAlive => !IsOld && !HasContent
        && !Array.Exists(HttpSyntax.Elements(this["Connection"]), static option => Ascii.EqualsIgnoreCase(option, "close"));

    /// <summary>Whether a browser has sent it for a page of another web site. The scheme may differ: a proxy can add TLS.</summary>
    public bool IsCrossOrigin
    {
        get
        {
            if (this["Origin"].Length == 0) return false;
            if (!HttpSyntax.TryUrl(this["Origin"], out string scheme, out string authority, out string rest) || rest != "") return true;
            string usual = scheme == "http" ? "80" : "443";
            return !HttpSyntax.TryAuthority(authority, out string host, out string port) || host != Host
                || (port == "" ? usual : port) != (_port == "" ? usual : _port);
        }
    }

    /// <summary>The value of a header; empty if it is missing. The values of a repeated one are joined with commas.</summary>
    public string this[string header] => _headers.GetValueOrDefault(header, "");

    /// <summary>Reads a request, whose length is then <paramref name="length"/>, from the start of the data.</summary>
    public static HttpOutcome Read(ReadOnlySpan<byte> bytes, out HttpRequest? request, out int length)
    {
        request = null;
        ReadOnlySpan<byte> allowed = bytes[..Math.Min(bytes.Length, MaxBytes)];
        // Empty lines before a request are ignored, and a line may end without CR (RFC 9112, 2.2).
        int start = allowed.Length - allowed.TrimStart("\r\n"u8).Length;
        int end = EndOfHead(allowed[start..]);
        length = start + end;
        if (end < 0 && bytes.Length < MaxBytes) return HttpOutcome.NeedMore;
        if (end < 0)
            return allowed[start..].Contains((byte)'\n') || !allowed.Contains((byte)' ') ? HttpOutcome.TooLong : HttpOutcome.TargetTooLong;

        // request-line = method SP request-target SP HTTP-version
        string[] lines = Encoding.Latin1.GetString(allowed[start..length]).Split(["\r\n", "\n"], StringSplitOptions.RemoveEmptyEntries);
        if (lines[0].Split(' ') is not [string method, string target, string version] || !HttpSyntax.IsToken(method)
            || version is not ['H', 'T', 'T', 'P', '/', >= '0' and <= '9', '.', >= '0' and <= '9']) return HttpOutcome.Malformed;
        if (version[^3] != '1') return HttpOutcome.OtherVersion;
        request = new HttpRequest(method, isOld: version[^1] == '0');
        foreach (string line in lines.AsSpan(1))
            if (!request.TryAddField(line)) return HttpOutcome.Malformed;
        return request.TryTarget(target) && request.TryFraming() ? HttpOutcome.Complete : HttpOutcome.Malformed;
    }

    // The length with the empty line; -1 if that has not come yet.
    private static int EndOfHead(ReadOnlySpan<byte> bytes)
    {
        int strict = bytes.IndexOf("\n\r\n"u8);
        int bare = (strict < 0 ? bytes : bytes[..(strict + 1)]).IndexOf("\n\n"u8);
        return bare >= 0 ? bare + 2 : strict >= 0 ? strict + 3 : -1;
    }

    // field-line = field-name ":" OWS field-value OWS
    private bool TryAddField(string line)
    {
        int colon = line.IndexOf(':');
        // A proxy could understand it differently: a blank in the name or before it, another line end, two hosts.
        if (colon < 0 || !HttpSyntax.IsToken(line.AsSpan(0, colon)) || line.AsSpan().ContainsAny('\r', '\0')) return false;
        (string name, string value) = (line[..colon], line[(colon + 1)..].Trim(' ', '\t'));
        if (_headers.TryAdd(name, value)) return true;
        _headers[name] += ", " + value;
        return !Ascii.EqualsIgnoreCase(name, "Host");
    }

    // request-target = origin-form / absolute-form / authority-form / asterisk-form
    private bool TryTarget(string target)
    {
        // RFC 9112 requires a Host header, but health probes that a shell script writes often have none.
        if (!HttpSyntax.TryAuthority(this["Host"], out string host, out _port)) return false;
        Host = host;
        if (target.AsSpan().ContainsAnyInRange('\0', ' ') || target.Contains('\x7f')) return false;
        if (Method == "CONNECT") return HttpSyntax.TryAuthority(target, out _, out _);
        if (target == "*") return Method == "OPTIONS";
        if (!target.StartsWith('/'))
        {
            // The host of a URL counts, and not the header (RFC 9112, 3.2.2).
            if (!HttpSyntax.TryUrl(target, out _, out string authority, out target)
                || !HttpSyntax.TryAuthority(authority, out host, out _port)) return false;
            Host = host;
        }

        int query = target.IndexOf('?');
        Query = query < 0 ? "" : target[(query + 1)..];
        Path = HttpSyntax.NormalPath(query < 0 ? target : target[..query]);
        return true;
    }

    // RFC 9112, 6.3
    private bool TryFraming()
    {
        if (_headers.TryGetValue("Transfer-Encoding", out string? codings))
        {
            HasContent = true;
            return !IsOld && !_headers.ContainsKey("Content-Length")
                && HttpSyntax.Elements(codings) is [.., string last] && Ascii.EqualsIgnoreCase(last, "chunked");
        }

        if (!_headers.TryGetValue("Content-Length", out string? list)) return true;
        string[] lengths = HttpSyntax.Elements(list);
        if (lengths.Length == 0 || lengths[0].AsSpan().ContainsAnyExceptInRange('0', '9')) return false;
        HasContent = lengths[0].AsSpan().ContainsAnyExcept('0');
        return Array.TrueForAll(lengths, other => other == lengths[0]);
    }
}

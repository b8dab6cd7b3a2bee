using System;
using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.Text;

namespace Hexad.Wire.Http;

/// <summary>The parts of the grammar of RFC 9110 and RFC 3986 that requests consist of.</summary>
internal static class HttpSyntax
{
    private const string Alphanumeric = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private static readonly SearchValues<char> TokenCharacters = SearchValues.Create(Alphanumeric + "!#$%&'*+-.^_`|~");
    private static readonly SearchValues<char> Unreserved = SearchValues.Create(Alphanumeric + "-._~");
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create(Alphanumeric + "-._~%!$&'()*+,;=");
    private static readonly SearchValues<char> LiteralCharacters = SearchValues.Create(Alphanumeric + "-._~%:");

    /// <summary>Whether a text is a method, or the name of a field.</summary>
    public static bool IsToken(ReadOnlySpan<char> text) => text.Length > 0 && !text.ContainsAnyExcept(TokenCharacters);

    /// <summary>The elements of a list, without the empty ones: <c>a, b,,c</c>.</summary>
    public static string[] Elements(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Reads <c>host [ ":" port ]</c>. The host is in lower case and has no brackets; a port that is left out is empty.</summary>
    public static bool TryAuthority(string text, out string host, out string port)
    {
        bool isLiteral = text.StartsWith('[');
        int end = isLiteral ? text.IndexOf(']') + 1 : text.Contains(':') ? text.IndexOf(':') : text.Length;
        (host, port) = ("", "");
        if (isLiteral && end < 3) return false;
        host = (isLiteral ? text[1..(end - 1)] : text[..end]).ToLowerInvariant();
        if (end < text.Length && text[end] != ':') return false;
        port = end < text.Length ? text[(end + 1)..].TrimStart('0') : "";
        return !host.AsSpan().ContainsAnyExcept(isLiteral ? LiteralCharacters : NameCharacters)
            && !port.AsSpan().ContainsAnyExceptInRange('0', '9');
    }

    /// <summary>Splits <c>scheme "://" authority path-abempty [ "?" query ]</c>, if the scheme is http or https.</summary>
    public static bool TryUrl(string text, out string scheme, out string authority, out string rest)
    {
        int start = text.IndexOf("://", StringComparison.Ordinal);
        (scheme, authority, rest) = (start < 0 ? "" : text[..start].ToLowerInvariant(), "", "");
        if (scheme is not ("http" or "https")) return false;
        start += "://".Length;
        int end = text.IndexOfAny(['/', '?'], start);
        (authority, rest) = end < 0 ? (text[start..], "") : (text[start..end], text[end..]);
        return TryAuthority(authority, out string host, out _) && host.Length > 0;
    }

    /// <summary>The normal form of a path (RFC 3986, 6.2.2): without needless escapes, "." and "..". An empty path is "/".</summary>
    public static string NormalPath(string path)
    {
        var kept = new List<string>();
        string[] segments = path.Split('/');
        for (int i = 1; i < segments.Length; i++)
        {
            string segment = Unescaped(segments[i]);
            if (segment == ".." && kept.Count > 0) kept.RemoveAt(kept.Count - 1);
            if (segment is not ("." or "..")) kept.Add(segment);
            else if (i == segments.Length - 1) kept.Add("");
        }

        return "/" + string.Join('/', kept);
    }

    private static string Unescaped(string segment)
    {
        var text = new StringBuilder();
        for (int i = 0; i < segment.Length; i++)
        {
            if (segment[i] == '%' && i + 2 < segment.Length
                && byte.TryParse(segment.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte code)
                && Unreserved.Contains((char)code))
            {
                text.Append((char)code);
                i += 2;
            }
            else text.Append(segment[i]);
        }

        return text.ToString();
    }
}

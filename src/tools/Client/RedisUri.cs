using System;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>
/// The URI of a server: <c>redis://[[user:]password@][host[:port]][/database]</c>, with percent-encoded user and password. Parts that it
/// does not contain are null. <c>valkey://</c> is the same, and <c>rediss://</c> and <c>valkeys://</c> connect with TLS.
/// </summary>
public sealed record RedisUri
{
    public string? User { get; private set; }
    public string? Password { get; private set; }
    public string? Host { get; private set; }
    public int? Port { get; private set; }
    public int? Database { get; private set; }
    public bool UsesTls { get; private set; }

    /// <summary>Parses a URI; returns an error message, or null.</summary>
    public static string? Parse(string text, out RedisUri uri)
    {
        uri = new RedisUri();
        int schemeEnd = text.IndexOf("://", StringComparison.Ordinal);
        string scheme = schemeEnd < 0 ? "" : text[..schemeEnd].ToLowerInvariant();
        uri.UsesTls = scheme is "rediss" or "valkeys";
        if (!uri.UsesTls && scheme is not ("redis" or "valkey")) return "Invalid URI scheme";
        string rest = text[(schemeEnd + 3)..];
        int at = rest.IndexOf('@');
        if (at >= 0)
        {
            if (!uri.TakeUser(rest[..at])) return "Illegal character in URI encoding";
            rest = rest[(at + 1)..];
        }

        int slash = rest.IndexOf('/');
        if (slash >= 0 && slash + 1 < rest.Length) uri.Database = CNumber.Int32(rest[(slash + 1)..]);
        uri.TakeHost(slash >= 0 ? rest[..slash] : rest);
        return uri.Port is < 0 or > 65535 ? "Invalid server port." : null;
    }

    private void TakeHost(string authority)
    {
        if (authority.Length == 0) return;
        int colon = authority.LastIndexOf(':');
        int bracket = authority[0] == '[' ? authority.IndexOf(']') : -1;
        if (colon > bracket)
        {
            Port = CNumber.Int32(authority[(colon + 1)..]);
            authority = authority[..colon];
        }

        string host = bracket > 0 ? authority[1..bracket] : authority;
        if (host.Length > 0) Host = host;
    }

    private bool TakeUser(string text)
    {
        int colon = text.IndexOf(':');
        if (colon >= 0)
        {
            User = Decode(text[..colon]);
            if (User is null) return false;
            text = text[(colon + 1)..];
        }

        Password = Decode(text);
        return Password is not null;
    }

    private static string? Decode(string encoded)
    {
        var bytes = new ByteText();
        for (int i = 0; i < encoded.Length; i++)
        {
            if (encoded[i] != '%')
            {
                int length = char.IsSurrogatePair(encoded, i) ? 2 : 1;
                bytes.Add(encoded.Substring(i, length));
                i += length - 1;
                continue;
            }

            if (i + 2 >= encoded.Length || !char.IsAsciiHexDigit(encoded[i + 1]) || !char.IsAsciiHexDigit(encoded[i + 2])) return null;
            bytes.Add([Convert.ToByte(encoded.Substring(i + 1, 2), 16)]);
            i += 2;
        }

        return LosslessUtf8.GetString(bytes.Bytes);
    }
}

using System;
using System.Buffers.Text;
using System.Globalization;
using System.Linq;
using System.Net;
using System.Text;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>
/// The line with which a relay names its client to the primary. It begins with a zero byte, which no request does. The primary answers
/// with <see cref="Accepted"/>, or closes the connection; only then do the client's bytes follow.
/// </summary>
/// <param name="Token">The secret that the relay has announced on the cluster bus.</param>
/// <param name="Client">The address of the client.</param>
/// <param name="Names">The names in the client's certificate, which the relay has verified; null without one.</param>
internal sealed record Preamble(string Token, Endpoint Client, PeerNames? Names)
{
    public const byte FirstByte = 0, Accepted = (byte)'+';

    public const int MaxBytes = 64 * 1024;

    /// <summary>Whether it only reports that the connection of this client has broken. To the primary, its end looked orderly.</summary>
    public bool IsBroken { get; init; }

    /// <summary>The port of a client without TLS whose relay uses TLS; otherwise 0. It takes the place of the names.</summary>
    public int PlainPort { get; init; }

    /// <summary>Reads a line without its first and last byte; null if it is damaged.</summary>
    public static Preamble? Parse(ReadOnlySpan<byte> line)
    {
        if (Encoding.Latin1.GetString(line).Split(' ')
                is not [("RELAY" or "BROKEN" or "PLAIN") and string kind, string token, string address, string portText, .. string[] names]
            || !IPAddress.TryParse(address, out _)
            || !ushort.TryParse(portText, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            return null;
        if (kind == "PLAIN")
        {
            return names is [string text] && ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort plainPort)
                ? new Preamble(token, new Endpoint(address, port), null) { PlainPort = plainPort } : null;
        }

        if (!names.All(static name => name == "-" || Base64.IsValid(name))) return null;
        PeerNames? peer = names is [string common, .. string[] uris]
            ? new PeerNames(common == "-" ? null : Decode(common), [.. uris.Where(static uri => uri != "-").Select(Decode)])
            : null;
        return new Preamble(token, new Endpoint(address, port), peer) { IsBroken = kind == "BROKEN" };
    }

    public byte[] ToBytes()
    {
        if (PlainPort != 0) return Encoding.Latin1.GetBytes($"\0PLAIN {Token} {Client.Address} {Client.Port} {PlainPort}\n");
        string[] names = Names is null ? [] : [Names.CommonName is { } common ? Encode(common) : "-", .. Names.Uris.Select(Encode)];
        string kind = IsBroken ? "BROKEN" : "RELAY";
        return Encoding.Latin1.GetBytes($"\0{string.Join(' ', [kind, Token, Client.Address, $"{Client.Port}", .. names])}\n");
    }

    private static string Encode(string name) => Convert.ToBase64String(LosslessUtf8.GetBytes(name));

    private static string Decode(string text) => LosslessUtf8.GetString(Convert.FromBase64String(text));
}

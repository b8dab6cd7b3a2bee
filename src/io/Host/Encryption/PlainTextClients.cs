using System.Text;

using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Host.Encryption;

/// <summary>Clients that send commands to a TLS port without TLS. A closed connection would not tell them what is wrong.</summary>
internal static class PlainTextClients
{
    /// <summary>A request begins with an asterisk or, if it is inline, a letter. No version of TLS or SSL does.</summary>
    public static bool BeginsRequest(LinkKind kind, byte first) =>
        kind is LinkKind.Client or LinkKind.Sentinel && (first == '*' || char.IsAsciiLetter((char)first));

    public static byte[] ErrorAt(Listener listener) => Encoding.ASCII.GetBytes(
        $"{TlsRefusal.Prefix}, but the client sent plain text. Enable TLS in the client (rediss://, --tls)"
        + (listener.IsShared ? ". On a managed cluster, 'hexad clients --plain on' opens a port without TLS\r\n" : "\r\n"));
}

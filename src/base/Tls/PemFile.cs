using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Core;

namespace Hexad.Tls;

/// <summary>Files with certificates and keys in the format of RFC 7468.</summary>
public static class PemFile
{
    private const string Dashes = "-----", Begin = "-----BEGIN", End = "-----END";

    /// <summary>
    /// The text of a file, with its blocks in the strict form that OpenSSL needs. All other text stays for OpenSSL to judge, such as an
    /// encrypted key with headers, which is older than the RFC.
    /// </summary>
    public static string Read(ReadOnlySpan<byte> file)
    {
        var text = new StringBuilder();
        // A chain is several files joined, each of which may have had a byte order mark.
        ReadOnlySpan<char> rest = TextFile.Read(file).Replace('\uFEFF', '\n');
        for (; PemEncoding.TryFind(rest, out PemFields block); rest = rest[block.Location.End..].TrimStart())
        {
            text.Append(rest[..block.Location.Start].TrimEnd(" \t"))
                .Append(PemEncoding.Write(rest[block.Label], Convert.FromBase64String($"{rest[block.Base64Data]}"))).Append('\n');
        }

        return text.Append(rest).ToString();
    }

    /// <summary>Why libraries would refuse or skip blocks that look right in an editor, to follow the file's name; or null.</summary>
    public static string? FaultOf(string text) => TextFile.FaultOfStart(text) ?? (
        text.Contains(Dashes + Begin, StringComparison.Ordinal) ? "has no line break between two blocks. Insert one before BEGIN's dashes"
        : BlocksOf(text).All(static block => Ascii.IsValid(block.Text)) ? null
        : "has a character within a block that is not ASCII, such as a no-break space. Delete it, or write a plain space");

    public static string CertificatesIn(string text) => Select(text, "CERTIFICATE");

    public static string KeysIn(string text) => Select(text, "PRIVATE KEY");

    /// <summary>Whether each block has its last line.</summary>
    public static bool IsComplete(string text) => BlocksOf(text).All(static block => block.IsComplete);

    private static string Select(string text, string label) => string.Concat(
        BlocksOf(text).Where(block => block.Label.EndsWith(label, StringComparison.Ordinal)).Select(static block => block.Text + "\n"));

    // Unlike PemEncoding, this skips no damaged block: a chain that is cut off must be refused, and not become shorter.
    private static IEnumerable<(string Label, string Text, bool IsComplete)> BlocksOf(string text) =>
        from block in text.Split(Begin).Skip(1)
        let label = block.Split(Dashes, 2)[0]
        let parts = block.Split(End + label + Dashes, 2)
        select (label, Begin + parts[0] + (parts.Length == 2 ? End + label + Dashes : ""), parts.Length == 2);
}

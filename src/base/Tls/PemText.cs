using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Core;

namespace Hexad.Tls;

/// <summary>
/// Rewrites PEM in the strict form of RFC 7468, which all libraries read. Editors, mail and secret stores change its line ends, indent
/// it, or put it on one line. Text between the blocks is dropped. A block that is cut off stays so, and is refused by its reader.
/// </summary>
public static class PemText
{
    private const string Dashes = "-----", Begin = "-----BEGIN ", End = "-----END ";
    private const int LineLength = 64;

    /// <summary>All blocks of a file, in any encoding.</summary>
    public static string Read(ReadOnlySpan<byte> file) => Select(TextFile.Read(file), static _ => true);

    public static string CertificatesIn(string text) =>
        Select(text, static label => label.EndsWith("CERTIFICATE", StringComparison.Ordinal));

    public static string KeysIn(string text) => Select(text, static label => label.EndsWith("PRIVATE KEY", StringComparison.Ordinal));

    /// <summary>Whether each block has its last line.</summary>
    public static bool IsComplete(string text) => text.AsSpan().Count(Begin) == text.AsSpan().Count(End);

    private static string Select(string text, Func<string, bool> isWanted)
    {
        List<string> lines = [];
        foreach (string block in text.Replace('\u00A0', ' ').Split(Begin).Skip(1))
        {
            if (block.Split(Dashes, 2) is not [var label, var rest] || !isWanted(label)) continue;
            lines.Add(Begin + label + Dashes);
            lines.AddRange(LinesOf(rest.Split(Dashes)[0]));
            if (rest.Contains(End + label + Dashes, StringComparison.Ordinal)) lines.Add(End + label + Dashes);
        }

        return string.Concat(lines.Select(static line => line + "\n"));
    }

    // An encrypted key of the old format begins with headers, and an empty line after them.
    private static IEnumerable<string> LinesOf(string body)
    {
        ILookup<bool, string> byIsHeader = body.Split(['\r', '\n'], StringSplitOptions.TrimEntries).ToLookup(static it => it.Contains(':'));
        IEnumerable<string> data = string.Concat(byIsHeader[false]).Where(static c => !char.IsWhiteSpace(c))
            .Chunk(LineLength).Select(static line => new string(line));
        return byIsHeader.Contains(true) ? byIsHeader[true].Append("").Concat(data) : data;
    }
}

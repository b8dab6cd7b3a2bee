using System;
using System.Text;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>The checks of <see cref="OptionCheck"/>.</summary>
internal static class OptionChecks
{
    /// <returns>Null if the text is valid, else what is wrong.</returns>
    public static string? Run(OptionCheck check, string text) => check switch
    {
        OptionCheck.Path or OptionCheck.DumpFileName or OptionCheck.AppendFileName or OptionCheck.AppendDirName
            when text.Contains('\0', StringComparison.Ordinal) => OptionErrors.PathHasZero,
        OptionCheck.DumpFileName => IsBareName(text) ? null : OptionErrors.DumpFileIsPath,
        OptionCheck.AppendFileName =>
            text.Length == 0 ? OptionErrors.AppendFileEmpty : IsBareName(text) ? null : OptionErrors.AppendFileIsPath,
        OptionCheck.AppendDirName =>
            text.Length == 0 ? OptionErrors.AppendDirEmpty : IsBareName(text) ? null : OptionErrors.AppendDirIsPath,
        // It becomes a line of INFO.
        OptionCheck.Zone => text.AsSpan().ContainsAnyInRange('\0', '\x1f') ? "must not contain control characters" : null,
        OptionCheck.HostName => HostName(text),
        OptionCheck.NodeName => AddressText.IsNodeName(text) ? null : OptionErrors.NodeNameCharacters,
        OptionCheck.Name => AddressText.IsNodeName(text) ? null : OptionErrors.NameCharacters,
        // It becomes a field of nodes.conf and CLUSTER NODES.
        OptionCheck.Address => AddressText.IsNodeName(text) && !text.Contains('@', StringComparison.Ordinal)
            ? null : OptionErrors.AnnouncedAddress,
        OptionCheck.IpV4 => text.Length == 0 || AddressText.IsIpV4(text) ? null : OptionErrors.NotIpV4,
        OptionCheck.IpV6 => text.Length == 0 || AddressText.IsIpV6(text) ? null : OptionErrors.NotIpV6,
        OptionCheck.ProcessTitle => TitleTemplate(text),
        OptionCheck.Locale => IsLocale(text) ? null : OptionErrors.BadLocale,
        OptionCheck.RedisVersion =>
            Version.TryParse(text, out Version? version) && version >= new Version(6, 2) ? null : OptionErrors.NotRedisVersion,
        OptionCheck.JsonSource => IsJsonSource(text) ? null : OptionErrors.NotJsonSource,
        _ => null,
    };

    // It becomes an annotation of the append-only file.
    private static bool IsJsonSource(string text) => text.ToLowerInvariant().Split('-') switch
    {
        ["auto" or "hexad" or "valkey"] => true,
        ["redis", { Length: <= 12 } version] => !version.AsSpan().ContainsAnyExceptInRange('.', '9') && Version.TryParse(version, out _),
        _ => false,
    };

    private static bool IsBareName(string text) => System.IO.Path.GetFileName(text) == text;

    // language_TERRITORY[.codeset][@modifier]
    private static bool IsLocale(string text) => text.Split('.', '@')[0] switch
    {
        "" => text.Length == 0,
        "C" or "POSIX" => true,
        string name => name.Split('_') is [{ Length: 2 or 3 }, { Length: 2 }],
    };

    private static string? HostName(string text) => Encoding.UTF8.GetByteCount(text) >= 256 ? OptionErrors.HostNameTooLong
        : AddressText.IsHostName(text) ? null : OptionErrors.HostNameCharacters;

    /// <summary>Every {variable} must be known, and every brace must be closed.</summary>
    private static string? TitleTemplate(string text)
    {
        int at = 0;
        while ((at = text.IndexOf('{', at)) >= 0)
        {
            int end = text.IndexOf('}', at);
            if (end < 0) return OptionErrors.TitleTemplate;
            if (text[(at + 1)..end] is not ("title" or "listen-addr" or "server-mode" or "port" or "tls-port" or "unixsocket"
                or "config-file"))
                return OptionErrors.TitleTemplate;
            at = end;
        }

        return null;
    }
}

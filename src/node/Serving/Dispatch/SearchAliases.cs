using System;
using System.Text;

namespace Hexad.Serving;

/// <summary>
/// The names by which Redis propagates the writes of search: <c>_FT.SYNUPDATE</c>, <c>FT._CREATEIFNX</c>, <c>_FT._DROPINDEXIFX</c>. They
/// are other names of the commands that clients use, so permissions and rename-command cover them.
/// </summary>
public static class SearchAliases
{
    private const int MaxLength = 20;

    /// <summary>The name of the command; null if this is no alias.</summary>
    public static byte[]? Resolve(ReadOnlySpan<byte> name)
    {
        bool hasPrefix = name is [(byte)'_', ..];
        if (name.Length > MaxLength || !(hasPrefix || name is [_, _, (byte)'.', (byte)'_', ..])) return null;
        string rest = Encoding.Latin1.GetString(hasPrefix ? name[1..] : name).ToUpperInvariant();
        string? command = rest switch
        {
            "FT._CREATEIFNX" or "FT._ALTERIFNX" or "FT._ALIASADDIFNX" => "FT." + rest[4..^4],
            "FT._DROPINDEXIFX" or "FT._DROPIFX" or "FT._ALIASDELIFX" => "FT." + rest[4..^3],
            "FT.CREATE" or "FT.ALTER" or "FT.DROP" or "FT.DROPINDEX" or "FT.ALIASADD" or "FT.ALIASDEL" or "FT.ALIASUPDATE" or "FT.SYNUPDATE"
                or "FT.DICTADD" or "FT.DICTDEL" or "FT.SUGADD" or "FT.SUGDEL" or "FT._RESTOREIFNX" or "FT.CONFIG" => rest,
            _ => null,
        };
        return command is null ? null : Encoding.ASCII.GetBytes(command);
    }
}

using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Lua;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>Proves from the source of a script that it takes all its keys from KEYS.</summary>
internal static class DeclaredKeys
{
    // A script that waits in MULTI, and is not in the cache yet, is parsed at each tick.
    private const int MaxSourceBytes = 16 << 10;

    private static readonly HostNames Names = new(["redis", "server"], ["call", "pcall"], "KEYS",
    [
        "ARGV", "assert", "bit", "cjson", "cmsgpack", "error", "ipairs", "math", "next", "pairs", "pcall", "select", "string", "struct",
        "table", "tonumber", "tostring", "type", "unpack",
    ]);

    /// <summary>Whether no run of a script can use another key. False if in doubt.</summary>
    public static bool SufficeFor(ReadOnlySpan<byte> source, CommandNames commands) =>
        source.Length <= MaxSourceBytes && ScriptHeader.ReadFlags(source, out _, out int headerLength) is null
        && HostCalls.Find(source[headerLength..], Names) is { } calls
        && calls.All(call => commands.Top(call.Name.Span) is { Subcommands: null, NamesAllKeys: true } row && SufficeFor(row, call));

    private static bool SufficeFor(CommandRow row, HostCall call) => row.Keys.Length == 0
        ? !row.MayWrite && (row.Flags & DataFlags.Shows) == 0
        : row.Keys.All(spec => Cover(spec, call.IsElement));

    // The last argument in the source may stand for any number of values, unless it is a declared key.
    private static bool Cover(KeySpec spec, ReadOnlySpan<bool> isDeclared)
    {
        int end = spec.Last < 0 ? isDeclared.Length : spec.Index + spec.Last + 1;
        return spec is { Begin: KeyBegin.Index, Find: KeyFind.Range } && spec.Index < end && end <= isDeclared.Length
            && !isDeclared[spec.Index..end].Contains(false);
    }
}

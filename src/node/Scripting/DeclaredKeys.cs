using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>Proves from the source of a script or function that it takes all its keys from those that its call declares.</summary>
internal static class DeclaredKeys
{
    /// <summary>The limit for a script that is not in the cache. One that waits in MULTI is parsed at each tick.</summary>
    public const int MaxUncachedBytes = 16 << 10;

    // The node serves nothing else during the search.
    private const int MaxSourceBytes = 256 << 10;

    private static readonly HostNames Names = new(["redis", "server"], ["call", "pcall"], "KEYS",
    [
        "ARGV", "assert", "bit", "cjson", "cmsgpack", "error", "math", "next", "os", "pcall", "rawget", "select", "setmetatable", "string",
        "struct", "table", "tonumber", "tostring", "type", "xpcall",
    ])
    {
        Register = "register_function",
    };

    /// <summary>Whether no run of a script can use another key. False if in doubt.</summary>
    public static bool SufficeFor(ReadOnlySpan<byte> source, CommandNames commands) =>
        source.Length <= MaxSourceBytes && ScriptHeader.ReadFlags(source, out _, out int headerLength) is null
        && SufficeFor(HostCalls.Find(source[headerLength..], Names)?.OfChunk(), commands);

    /// <summary>The functions of a library for which the same holds.</summary>
    public static Function[] FunctionsOf(FunctionLibrary library, ReadOnlySpan<byte> code, CommandNames commands) =>
        code.Length <= MaxSourceBytes && HostCalls.Find(code, Names) is { } calls
            ? [.. library.Functions.Where(function => SufficeFor(calls.OfCallback(function.Name), commands))]
            : [];

    private static bool SufficeFor(List<HostCall>? calls, CommandNames commands) => calls?.TrueForAll(call =>
        call.Arguments is [{ Constant.AsString: { } name }, ..] && commands.Top(name.Span) is { Subcommands: null, NamesAllKeys: true } row
        && SufficeFor(row, call)) == true;

    private static bool SufficeFor(CommandRow row, HostCall call) => row.Keys.Length == 0
        ? !row.MayWrite && (row.Flags & DataFlags.Shows) == 0 && !ScriptSlots.UsesKeys(row) && !WaitsInExec.MustWait(row)
        : row.Keys.All(spec => spec.Begin == KeyBegin.Index && Cover(spec, call));

    private static bool Cover(KeySpec spec, HostCall call) => spec.Find switch
    {
        KeyFind.Range => Cover(call, spec.Index, spec.Last < 0 ? int.MaxValue : spec.Index + spec.Last, spec.Step),
        KeyFind.KeyNum when CountAt(call, spec.Index + spec.KeyNum) is { } count =>
            Cover(call, spec.Index + spec.FirstKey, spec.Index + spec.FirstKey + (count - 1) * spec.Step, spec.Step),
        _ => false,
    };

    private static bool Cover(HostCall call, int first, int last, int step)
    {
        for (int i = first; i <= last && i < call.Arguments.Length; i += step)
            if (!call.Arguments[i].IsElement) return false;
        return !call.IsOpen || last < call.Arguments.Length || call.Arguments[^1].IsElement;
    }

    private static int? CountAt(HostCall call, int position)
    {
        Value count = position < call.Arguments.Length ? call.Arguments[position].Constant : Value.Nil;
        return count.IsNumber && NumberText.TryWhole(count.Number, out long whole) && whole is > 0 and < short.MaxValue ? (int)whole : null;
    }
}

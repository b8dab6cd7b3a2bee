using System;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>JSON.DEBUG.</summary>
[Command("JSON.DEBUG", arity: -2, Flags.Module, Group.Module, since: "8.0.0", Categories = Acl.Json,
    Summary = "Contains the subcommands that inspect how a JSON document is stored.", Complexity = "Depends on the subcommand.")]
internal static class JsonDebug
{
    [Command("JSON.DEBUG|MEMORY", arity: -3, Flags.ReadOnly | Flags.Module, Group.Module, since: "8.0.0", syntax: "key:key [path]",
        Categories = Acl.Json, Summary = "Returns the memory that the values at a path of a JSON document take.",
        Complexity = "O(1) for a whole document, otherwise O(N) where N is the size of the values.")]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void Memory(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> path = PathAt(call, 3);
        bool isLegacy = JsonPath.IsLegacy(path);
        EntryRef entry = call.Find(call[2]);
        if (!entry.Found && isLegacy) call.Reply.Integer(0);
        else if (!entry.Found) call.Reply.Array(0);
        if (!entry.Found || !Holds(call, entry) || !json.TryFind(call, path, entry.Root)) return;
        if (isLegacy && !(json.Matches.Length > 0 || Fail(call, JsonErrors.NoPath))) return;

        // Matches that contain each other are measured again and again, so they have the limit of a reply.
        JsonDocument document = json.Tree.Open(entry.Root);
        ReadOnlySpan<JsonPlace> matches = isLegacy ? json.Matches[..1] : json.Matches;
        long room = JsonReplies.MaxSize;
        if (matches.Length > 1 && !JsonReplies.HaveRoom(call, document, matches, default, ref room)) return;
        if (!isLegacy) call.Reply.Array(matches.Length);
        foreach (JsonPlace match in matches)
            call.Reply.Integer(match.Depth == 0 ? document.MemoryBytes : sizeof(long) + match.Value.MeasureMemory());
    }

    [Command("JSON.DEBUG|HELP", arity: 2, Flags.Module | Flags.Loading | Flags.Stale, Group.Module, since: "8.0.0", Categories = Acl.Json,
        Summary = "Lists the subcommands of JSON.DEBUG.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call) => HelpText.Write(call.Reply, "JSON.DEBUG",
        ["MEMORY <key> [<path>]", "    Return the bytes of memory that the values at <path> take."]);
}

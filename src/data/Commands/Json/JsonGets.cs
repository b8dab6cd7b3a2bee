using System;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>The commands that return values of documents.</summary>
internal static class JsonGets
{
    private const Flags Reading = Flags.ReadOnly | Flags.Module;
    private const int KeptPaths = 64;

    private enum Word : byte { Path, Ignored, Format, Indent, Newline, Space }

    [Command("JSON.GET", arity: -2, Reading, Group.Module, since: "8.0.0",
        syntax: "key:key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT format:(STRING | EXPAND1 | EXPAND)] [path+]",
        Categories = Acl.Json, Summary = "Returns the values at paths of a JSON document.",
        Complexity = "O(N) where N is the size of the values.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Get(ref CommandContext call)
    {
        if (!TryOptions(call, out GetOptions options)) return;
        EntryRef entry = call.Find(call[1]);
        if (!Holds(call, entry)) return;
        JsonWorkspace json = call.Services.Json;
        if (!entry.Found) call.Reply.Null();
        else if (options.Format != JsonReplyFormat.Text && call.Reply.Resp3) ReplyExpanded(call, entry.Root, options);
        else if (options.PathCount > 1) ReplyByPath(call, entry.Root, options);
        else if (json.TryFind(call, options.LastPath, entry.Root)) ReplyText(call, entry.Root, options.IsLegacy, options.Layout);
    }

    [Command("JSON.MGET", arity: -3, Reading, Group.Module, since: "8.0.0", syntax: "key:key+ path", Categories = Acl.Json,
        Summary = "Returns the values at a path of several JSON documents.", Complexity = "O(N) where N is the size of the values.",
        AcrossSlots = AcrossSlots.SplitAndCollect)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = -2)]
    internal static void GetMany(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> path = call[call.Count - 1];
        bool isValid = new PathParser(json.Path, path).TryParse(), isLegacy = JsonPath.IsLegacy(path);
        call.Reply.Array(call.Count - 2);
        for (int i = 1; i < call.Count - 1 && !call.Reply.IsCut; i++)
        {
            EntryRef entry = call.Find(call[i]);
            if (!isValid || !entry.Found || entry.Type != ObjectType.Json)
            {
                call.Reply.Null();
                continue;
            }

            json.Search.Begin(json.Tree.Open(entry.Root));
            if (!json.Search.Find()) json.FailSearch(call);
            else if (isLegacy && json.Matches.IsEmpty) call.Reply.Null();
            else ReplyText(call, entry.Root, isLegacy, default);
        }
    }

    [Command("JSON.RESP", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the values at a path of a JSON document as nested replies.",
        Complexity = "O(N) where N is the size of the values.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Resp(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> path = PathAt(call, 2);
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found) call.Reply.Null();
        if (!entry.Found || !Holds(call, entry) || !json.TryFind(call, path, entry.Root)) return;
        long room = JsonReplies.MaxSize;
        if (!TryTake(call, entry.Root, JsonPath.IsLegacy(path), default, ref room, out ReadOnlySpan<JsonPlace> matches)) return;
        if (!JsonPath.IsLegacy(path)) call.Reply.Array(matches.Length);
        foreach (JsonPlace match in matches) JsonReplies.Bracketed(call.Reply, match.Value);
    }

    private static Word WordAt(in CommandContext call, int at) =>
        call[at] is [(byte)'$' or (byte)'.', ..] ? Word.Path
        : call.IsKeyword(at, "INDENT"u8) ? Word.Indent : call.IsKeyword(at, "NEWLINE"u8) ? Word.Newline
        : call.IsKeyword(at, "SPACE"u8) ? Word.Space : call.IsKeyword(at, "FORMAT"u8) ? Word.Format
        : call.IsKeyword(at, "NOESCAPE"u8) ? Word.Ignored : Word.Path;

    private static bool TryOptions(in CommandContext call, out GetOptions options)
    {
        options = new GetOptions { IsLegacy = true, LastPath = "."u8 };
        for (int i = 2; i < call.Count; i++)
        {
            Word word = WordAt(call, i);
            if (word == Word.Format && !call.Reply.Resp3 && options.PathCount == 0) return Fail(call, JsonErrors.FormatNeedsResp3);
            if (word >= Word.Format && ++i == call.Count) return FailArity(call);
            switch (word)
            {
                case Word.Indent: options.Layout.Indent = call[i]; break;
                case Word.Newline: options.Layout.Newline = call[i]; break;
                case Word.Space: options.Layout.Space = call[i]; break;
                case Word.Format when !JsonReplies.TryFormat(call, call[i], JsonReplyFormat.Text, out options.Format): return false;
                case Word.Path:
                    options.PathCount++;
                    options.LastPath = call[i];
                    options.IsLegacy &= JsonPath.IsLegacy(call[i]);
                    break;
            }
        }

        return true;
    }

    // Goes to the next argument that is a path.
    private static bool NextPath(in CommandContext call, ref int at)
    {
        at++;
        while (at < call.Count && WordAt(call, at) is not Word.Path and var word) at += word == Word.Ignored ? 1 : 2;
        return at < call.Count;
    }

    // The matches to return: for a legacy path the first, which must exist.
    private static bool TryTake(
        scoped in CommandContext call, nint root, bool isLegacy, scoped in JsonLayout layout, scoped ref long room,
        out ReadOnlySpan<JsonPlace> matches)
    {
        JsonWorkspace json = call.Services.Json;
        matches = json.Matches;
        if (isLegacy && matches.IsEmpty) return Fail(call, JsonErrors.NoPath);
        if (isLegacy) matches = matches[..1];
        return JsonReplies.HaveRoom(call, json.Tree.Open(root), matches, layout, ref room);
    }

    private static void ReplyText(in CommandContext call, nint root, bool isLegacy, in JsonLayout layout)
    {
        long room = JsonReplies.MaxSize;
        if (!TryTake(call, root, isLegacy, layout, ref room, out ReadOnlySpan<JsonPlace> matches)) return;
        var writer = new JsonWriter(call.Services.Json.Text, layout);
        if (isLegacy) writer.Write(matches[0].Value);
        else JsonReplies.WriteArray(ref writer, matches);
        JsonReplies.Send(call, ref writer);
    }

    // An object with a member for each different path. As Redis: a path that cannot be parsed is left out.
    private static void ReplyByPath(in CommandContext call, nint root, in GetOptions options)
    {
        JsonWorkspace json = call.Services.Json;
        if (!CanReplyToAll(call, root, options, options.IsLegacy)) return;
        var writer = new JsonWriter(json.Text, options.Layout);
        writer.Open('{');
        for (int at = 1; NextPath(call, ref at);)
        {
            if (!TryFindAgain(json, call[at]) || !json.WrittenPaths.Add(call.Db.Collections.Hasher.Hash(call[at]))) continue;
            writer.Next(json.WrittenPaths.Count - 1);
            writer.Name(call[at]);
            if (options.IsLegacy) writer.Write(json.Matches[0].Value);
            else JsonReplies.WriteArray(ref writer, json.Matches);
        }

        writer.Close('}', json.WrittenPaths.Count == 0);
        json.WrittenPaths.Clear();
        if (json.WrittenPaths.Capacity > 4 * KeptPaths) json.WrittenPaths.TrimExcess(KeptPaths);
        JsonReplies.Send(call, ref writer);
    }

    // An array of matches for each path.
    private static void ReplyExpanded(in CommandContext call, nint root, in GetOptions options)
    {
        JsonWorkspace json = call.Services.Json;
        if (!CanReplyToAll(call, root, options, isLegacy: false)) return;
        call.Reply.Array(Math.Max(1, options.PathCount));
        for (int at = 1, left = Math.Max(1, options.PathCount); left > 0; left--)
        {
            ReadOnlySpan<JsonPlace> matches = TryFindAgain(json, NextPath(call, ref at) ? call[at] : "."u8) ? json.Matches : default;
            call.Reply.Array(matches.Length);
            foreach (JsonPlace match in matches) JsonReplies.Value(call, match.Value, options.Format, options.Layout);
        }
    }

    // Tries all paths before anything is written, and renews the budget for the same searches.
    private static bool CanReplyToAll(in CommandContext call, nint root, in GetOptions options, bool isLegacy)
    {
        JsonWorkspace json = call.Services.Json;
        long room = JsonReplies.MaxSize;
        json.Search.Begin(json.Tree.Open(root));
        for (int at = 1, left = Math.Max(1, options.PathCount); left > 0; left--)
        {
            ReadOnlySpan<byte> path = NextPath(call, ref at) ? call[at] : "."u8;
            if (!new PathParser(json.Path, path).TryParse()) continue;
            room -= JsonValue.SizeOfText(path) + options.Layout.BytesAt(2);
            if (!(json.Search.Find() || json.FailSearch(call))) return false;
            if (!TryTake(call, root, isLegacy, options.Layout, ref room, out _)) return false;
        }

        json.Search.Begin(json.Tree.Open(root));
        return true;
    }

    private static bool TryFindAgain(JsonWorkspace json, ReadOnlySpan<byte> path) =>
        new PathParser(json.Path, path).TryParse() && json.Search.Find();

    private ref struct GetOptions
    {
        public JsonLayout Layout;
        public JsonReplyFormat Format;
        public ReadOnlySpan<byte> LastPath;
        public int PathCount;

        /// <summary>Whether all paths are legacy paths.</summary>
        public bool IsLegacy;
    }
}

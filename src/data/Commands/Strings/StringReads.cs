// Commands that read strings.
using System;
using System.Runtime.CompilerServices;
using Hexad.Keyspace;

namespace Hexad.Commands;

internal static class StringReads
{
    [Command("GET", arity: 2, Flags.ReadOnly | Flags.Fast, Group.String, since: "1.0.0",
        syntax: "key:key",
        Summary = "Returns the string value of a key.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Get(ref CommandContext call) => ReplyValue(ref call, call.Find(call[1]));

    [Command("MGET", arity: -2, Flags.ReadOnly | Flags.Fast, Group.String, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Returns the string values of several keys.",
        Complexity = "O(N) where N is the number of keys.", Tips = "request_policy:multi_shard", AcrossSlots = AcrossSlots.SplitAndCollect)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void MGet(ref CommandContext call)
    {
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        call.Reply.Array(call.Count - 1);
        var keys = new KeysAhead(call.Count);
        for (int i = 1; i < call.Count; i++)
        {
            EntryRef entry = call.Find(call[i], keys.Next(call, i));
            if (entry.Found && entry.IsString) call.Reply.Bulk(entry.GetString(scratch));
            else call.Reply.Null();
        }
    }

    [Command("STRLEN", arity: 2, Flags.ReadOnly | Flags.Fast, Group.String, since: "2.2.0",
        syntax: "key:key",
        Summary = "Returns the length of the string value of a key, in bytes.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly)]
    internal static void StrLen(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found) call.Reply.Integer(0);
        else if (!entry.IsString) call.Reply.Error(ErrorReplies.WrongType);
        else call.Reply.Integer(entry.StringLength);
    }

    [Command("GETRANGE", arity: 4, Flags.ReadOnly, Group.String, since: "2.4.0",
        syntax: "key:key start:integer end:integer",
        Summary = "Returns the part of a string value between two offsets.",
        Complexity = "O(N) where N is the length of the returned string.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void GetRange(ref CommandContext call)
    {
        if (!call.TryLong(2, out long start) || !call.TryLong(3, out long end)) return;
        EntryRef entry = call.Find(call[1]);
        if (entry.Found && !entry.IsString)
        {
            call.Reply.Error(ErrorReplies.WrongType);
            return;
        }

        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        ReadOnlySpan<byte> text = entry.Found ? entry.GetString(scratch) : default;
        long length = text.Length;
        bool backwards = start < 0 && end < 0 && start > end;
        if (start < 0) start = Math.Max(length + start, 0);
        if (end < 0) end = Math.Max(length + end, 0);
        end = Math.Min(end, length - 1);
        if (backwards || start > end) call.Reply.Bulk(default(ReadOnlySpan<byte>));
        else call.ReplyWhole(text[(int)start..((int)end + 1)]);
    }

    [Command("SUBSTR", arity: 4, Flags.ReadOnly, Group.String, since: "1.0.0",
        syntax: "key:key start:integer end:integer",
        Summary = "Returns the part of a string value between two offsets.",
        Complexity = "O(N) where N is the length of the returned string.", Doc = DocFlags.Deprecated, DeprecatedSince = "2.0.0",
        ReplacedBy = "`GETRANGE`")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void SubStr(ref CommandContext call) => GetRange(ref call);

    /// <summary>
    /// Replies with the string of an entry, or null if there is none. Replies with an error and returns false if it has another type.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool ReplyValue(ref CommandContext call, EntryRef entry)
    {
        if (!entry.Found)
        {
            call.Reply.Null();
            return true;
        }

        if (!entry.IsString)
        {
            call.Reply.Error(ErrorReplies.WrongType);
            return false;
        }

        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        call.ReplyWhole(entry.GetString(scratch));
        return true;
    }
}

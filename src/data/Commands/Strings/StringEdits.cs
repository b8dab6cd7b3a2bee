// Commands that change a string in place, or return it and change its key.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class StringEdits
{
    /// <summary>The length limit of strings, whatever proto-max-bulk-len is.</summary>
    internal const long MaxBytes = 512L << 20;

    [Command("APPEND", arity: 3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.String, since: "2.0.0",
        syntax: "key:key value",
        Summary = "Appends bytes to the string value of a key, creating the key if it does not exist.",
        Complexity = "O(1) amortized: the memory of a growing string doubles each time.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void Append(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        int length;
        if (!entry.Found)
        {
            call.Db.SetString(call[1], call[2]);
            call.Created(call[1], call.Db);
            length = call[2].Length;
        }
        else
        {
            if (!call.Holds(entry, ObjectType.String) || !Fits(ref call, entry.StringLength, call[2].Length)) return;
            call.Db.Append(ref entry, call[2]);
            length = entry.StringLength;
        }

        call.Wrote(call[1], EventClass.String, "append");
        call.Reply.Integer(length);
    }

    [Command("SETRANGE", arity: 4, Flags.Write | Flags.DenyOom, Group.String, since: "2.2.0",
        syntax: "key:key offset:integer value",
        Summary = "Overwrites the string value of a key from an offset on, creating the key if it does not exist.",
        Complexity = "O(1) for short values, O(M) where M is the length of the value.", Traits = Traits.GrowsByOffset)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void SetRange(ref CommandContext call)
    {
        if (!call.TryLong(2, out long offset)) return;
        if (offset < 0)
        {
            call.Reply.Error(ErrorReplies.OffsetOutOfRange);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && !call.Holds(entry, ObjectType.String)) return;
        if (call[3].IsEmpty)
        {
            call.Reply.Integer(entry.Found ? entry.StringLength : 0);
            return;
        }

        if (!Fits(ref call, offset, call[3].Length)) return;
        if (!entry.Found)
        {
            entry = call.Db.SetString(call[1], default, Lifetime.Forever, StringForm.Raw);
            call.Created(call[1], call.Db);
        }

        call.Db.SetRange(ref entry, (int)offset, call[3]);
        int length = entry.StringLength;
        call.Wrote(call[1], EventClass.String, "setrange");
        call.Reply.Integer(length);
    }

    [Command("GETDEL", arity: 2, Flags.Write | Flags.Fast, Group.String, since: "6.2.0",
        syntax: "key:key",
        Summary = "Returns the string value of a key and deletes the key.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void GetDel(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!StringReads.ReplyValue(ref call, entry) || !entry.Found) return;
        call.Db.Delete(entry);
        call.Deleted(call[1]);
        call.Propagation.InsteadRemoval(call.Db.Index, call[1]);
    }

    [Command("GETEX", arity: -2, Flags.Write | Flags.Fast, Group.String, since: "6.2.0",
        syntax: "key:key [expiration:(EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT "
            + "unix-time-milliseconds:unix-time | PERSIST)]",
        Summary = "Returns the string value of a key and sets or removes its expiration time.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void GetEx(ref CommandContext call)
    {
        if (!Expiration.TryRead(ref call, 2, StringOptions.OfGetEx, out Expiration expiration)) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            call.Reply.Null();
            return;
        }

        UnixMs when = default;
        if (!call.Holds(entry, ObjectType.String) || (expiration.HasTime && !expiration.TryTime(ref call, out when))) return;
        StringReads.ReplyValue(ref call, entry);
        if (expiration.HasTime) Expirations.Apply(ref call, ref entry, when);
        else if (expiration.Has(StringOptions.Persist) && call.Db.Persist(ref entry))
        {
            call.Wrote(call[1], EventClass.Generic, "persist");
            Propagation instead = call.Propagation;
            instead.Instead(call.Db.Index, 2);
            instead.Add("PERSIST"u8);
            instead.Add(call[1]);
        }
    }

    /// <summary>
    /// Whether a string of <paramref name="length"/> bytes may grow by <paramref name="more"/>. Replies with an error if not.
    /// </summary>
    internal static bool Fits(ref CommandContext call, long length, long more)
    {
        long most = LongestFor(call);
        if (length <= most && length + more <= most) return true;
        call.Reply.Error(ErrorReplies.StringTooLong);
        return false;
    }

    /// <summary>The longest string that a call may make. The option does not limit the primary or the append-only file.</summary>
    internal static long LongestFor(in CommandContext call) =>
        call.Db.Expired == ExpiredKeys.Ignore ? MaxBytes : Math.Min(call.Services.Options.ProtoMaxBulkBytes, MaxBytes);
}

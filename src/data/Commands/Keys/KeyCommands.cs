// Commands on keys of any type: delete, test, rename, copy, move.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class KeyCommands
{
    [Command("DEL", arity: -2, Flags.Write, Group.Generic, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Deletes keys and returns how many of them existed.",
        Complexity = "O(N) where N is the number of keys, plus the number of elements in each deleted collection.",
        Tips = "request_policy:multi_shard response_policy:agg_sum", AcrossSlots = AcrossSlots.SplitAndSum)]
    [Key(1, KeyFlags.Remove | KeyFlags.Delete, Last = -1)]
    internal static void Del(ref CommandContext call) =>
        Remove(ref call, call.Services.Options.LazyUserDelete ? FreeMode.Later : FreeMode.Now);

    [Command("UNLINK", arity: -2, Flags.Write | Flags.Fast, Group.Generic, since: "4.0.0",
        syntax: "key:key+",
        Summary = "Deletes keys right away and frees the memory of large values later, in small steps.",
        Complexity = "O(1) for each key, whatever it holds.", Tips = "request_policy:multi_shard response_policy:agg_sum",
        AcrossSlots = AcrossSlots.SplitAndSum)]
    [Key(1, KeyFlags.Remove | KeyFlags.Delete, Last = -1)]
    internal static void Unlink(ref CommandContext call) => Remove(ref call, FreeMode.Later);

    [Command("EXISTS", arity: -2, Flags.ReadOnly | Flags.Fast, Group.Generic, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Returns how many of the given keys exist.",
        Complexity = "O(N) where N is the number of keys.", Tips = "request_policy:multi_shard response_policy:agg_sum",
        History = ["3.0.3|Accepts several `key` arguments."], AcrossSlots = AcrossSlots.SplitAndSum)]
    [Key(1, KeyFlags.ReadOnly, Last = -1)]
    internal static void Exists(ref CommandContext call)
    {
        int count = 0;
        var keys = new KeysAhead(call.Count);
        for (int i = 1; i < call.Count; i++)
            if (call.Peek(call[i], keys.Next(call, i)).Found) count++;
        call.Reply.Integer(count);
    }

    [Command("TOUCH", arity: -2, Flags.ReadOnly | Flags.Fast | Flags.AlwaysTouches, Group.Generic, since: "3.2.1",
        syntax: "key:key+",
        Summary = "Updates the last access time of keys and returns how many of them exist.",
        Complexity = "O(N) where N is the number of keys.", Tips = "request_policy:multi_shard response_policy:agg_sum",
        AcrossSlots = AcrossSlots.SplitAndSum)]
    [Key(1, KeyFlags.ReadOnly, Last = -1)]
    internal static void Touch(ref CommandContext call)
    {
        int count = 0;
        var keys = new KeysAhead(call.Count);
        for (int i = 1; i < call.Count; i++)
            if (call.Find(call[i], keys.Next(call, i)).Found) count++;
        call.Reply.Integer(count);
    }

    [Command("TYPE", arity: 2, Flags.ReadOnly | Flags.Fast, Group.Generic, since: "1.0.0",
        syntax: "key:key",
        Summary = "Returns the type of the value stored at a key.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly)]
    internal static void Type(ref CommandContext call)
    {
        EntryRef entry = call.Peek(call[1]);
        call.Reply.Simple(entry.Found ? DataType.Of(entry.Type).Name : "none"u8);
    }

    [Command("RENAME", arity: 3, Flags.Write, Group.Generic, since: "1.0.0",
        syntax: "key:key newkey:key",
        Summary = "Renames a key, replacing any key that already has the new name.",
        Complexity = "O(1), unless a large value is replaced.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.Overwrite | KeyFlags.Update)]
    internal static void Rename(ref CommandContext call) => Rename(ref call, onlyIfFree: false);

    [Command("RENAMENX", arity: 3, Flags.Write | Flags.Fast, Group.Generic, since: "1.0.0",
        syntax: "key:key newkey:key",
        Summary = "Renames a key only if no key has the new name.", Complexity = "O(1)",
        History = ["3.2.0|Renaming a key to its own name is no longer an error."], AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.Overwrite | KeyFlags.Insert)]
    internal static void RenameNx(ref CommandContext call) => Rename(ref call, onlyIfFree: true);

    [Command("COPY", arity: -3, Flags.Write | Flags.DenyOom, Group.Generic, since: "6.2.0",
        syntax: "source:key destination:key [DB destination-db:integer] [REPLACE]",
        Summary = "Copies the value and the expiration time of a key to another key.",
        Complexity = "O(N) for collections of N elements, O(1) for strings.",
        Traits = Traits.MayWriteOtherDatabase, AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    [Key(2, KeyFlags.Overwrite | KeyFlags.Update)]
    internal static void Copy(ref CommandContext call)
    {
        if (!TryCopyOptions(ref call, out Database target, out bool replace)) return;
        if (ReferenceEquals(target, call.Db) && call[1].SequenceEqual(call[2]))
        {
            call.Reply.Error(ErrorReplies.SameObject);
            return;
        }

        if (!call.Find(call[1]).Found || (target.Find(call[2]).Found && !replace))
        {
            call.Reply.Integer(0);
            return;
        }

        // Looking up the target may have removed an expired key, which invalidates the entry of the source.
        var replacement = new Replacement(target.Peek(call[2]));
        ObjectType type = call.Db.Copy(call.Db.Peek(call[1]), target, call[2]).Type;
        call.Created(call[2], target);
        call.Changed(target, call[2]);
        call.Notify(EventClass.Generic, "copy_to", call[2], target);
        replacement.Notify(call, call[2], target, type);
        call.Reply.Integer(1);
    }

    [Command("MOVE", arity: 3, Flags.Write | Flags.Fast, Group.Generic, since: "1.0.0",
        syntax: "key:key db:integer",
        Summary = "Moves a key from the selected database to another one.", Complexity = "O(1)", Traits = Traits.WritesOtherDatabase)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Move(ref CommandContext call)
    {
        if (call.Services.Databases is { Settings.ClusterMode: true, VisibleCount: 1 })
        {
            call.Reply.Error(call.Services.ShowsOneServer ? ErrorReplies.DbIndexOutOfRange : ErrorReplies.MoveInCluster);
            return;
        }

        if (!TryDatabase(ref call, 2, out Database? target)) return;
        if (ReferenceEquals(target, call.Db))
        {
            call.Reply.Error(ErrorReplies.SameObject);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found || target.Find(call[1]).Found)
        {
            call.Reply.Integer(0);
            return;
        }

        call.Db.Move(entry, target, call[1]);
        call.Created(call[1], target);
        call.Changed(call[1]);
        call.Services.KeyChanged(target, call[1]);
        call.Notify(EventClass.Generic, "move_from", call[1]);
        call.Notify(EventClass.Generic, "move_to", call[1], target);
        call.Reply.Integer(1);
    }

    /// <summary>Reads the number of a database. Replies with an error and returns false if it is none.</summary>
    internal static bool TryDatabase(
        ref CommandContext call, int index, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out Database? database)
    {
        database = null;
        if (!call.TryLong(index, out long number)) return false;
        if (number is < int.MinValue or > int.MaxValue)
        {
            call.Reply.Error(ErrorReplies.IntegerOutOfRange);
            return false;
        }

        if (number < 0 || number >= call.Services.Databases.SelectableCount)
        {
            call.Reply.Error(ErrorReplies.DbIndexOutOfRange);
            return false;
        }

        database = call.Db.Select((int)number);
        return true;
    }

    private static void Remove(ref CommandContext call, FreeMode mode)
    {
        int count = 0;
        var keys = new KeysAhead(call.Count);
        for (int i = 1; i < call.Count; i++)
        {
            if (!call.Db.Delete(call[i], mode, keys.Next(call, i))) continue;
            call.Deleted(call[i]);
            count++;
        }

        call.Reply.Integer(count);
    }

    private static void Rename(ref CommandContext call, bool onlyIfFree)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found)
        {
            call.Reply.Error(ErrorReplies.NoSuchKey);
            return;
        }

        bool same = call[1].SequenceEqual(call[2]);
        var replacement = new Replacement(call.FindForWrite(call[2]));
        if (same || (onlyIfFree && replacement.Existed))
        {
            if (onlyIfFree) call.Reply.Integer(0);
            else call.Reply.Ok();
            return;
        }

        // Looking up the new name may have removed an expired key, which invalidates the entry of the old one.
        entry = call.FindForWrite(call[1]);
        ObjectType type = entry.Type;
        call.Db.Move(entry, call.Db, call[2], call.Services.Options.LazyServerDelete ? FreeMode.Later : FreeMode.Now);
        DataType.Of(type).Renamed(call, call[1], call[2]);
        call.Created(call[2], call.Db);
        call.Changed(call[1]);
        call.Services.KeyChanged(call.Db, call[2]);
        if (!MovingKeyNames.IsTemporary(call[2])) call.Notify(EventClass.Generic, "rename_from", call[1]);
        if (!MovingKeyNames.IsTemporary(call[1])) call.Notify(EventClass.Generic, "rename_to", call[2]);
        replacement.Notify(call, call[2], call.Db, type);
        if (onlyIfFree) call.Reply.Integer(1);
        else call.Reply.Ok();
    }

    private static bool TryCopyOptions(ref CommandContext call, out Database target, out bool replace)
    {
        target = call.Db;
        replace = false;
        for (int i = 3; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "REPLACE"u8)) replace = true;
            else if (call.IsKeyword(i, "DB"u8) && i + 1 < call.Count)
            {
                if (!TryDatabase(ref call, ++i, out Database? selected)) return false;
                target = selected;
            }
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }
        }

        return true;
    }
}

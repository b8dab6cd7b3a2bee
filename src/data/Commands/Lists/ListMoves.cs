// Commands that move an element from one list to another.
//
// A blocking command that finds no element blocks its client, and runs again from the start when the key holds a list (KeyWait.cs). It is
// propagated as the command that does not block.
using System;
using System.Buffers;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class ListMoves
{
    [Command("LMOVE", arity: 5, Flags.Write | Flags.DenyOom, Group.List, since: "6.2.0",
        syntax: "source:key destination:key wherefrom:(LEFT | RIGHT) whereto:(LEFT | RIGHT)",
        Summary = "Moves an element from either end of a list to either end of another list and returns it.", Complexity = "O(1)",
        AcrossSlots = AcrossSlots.MoveElement)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void LMove(ref CommandContext call)
    {
        if (TryEnd(call, 3, out bool fromHead) && TryEnd(call, 4, out bool toHead)) MoveOrNull(ref call, fromHead, toHead);
    }

    [Command("RPOPLPUSH", arity: 3, Flags.Write | Flags.DenyOom, Group.List, since: "1.2.0",
        syntax: "source:key destination:key",
        Summary = "Moves the last element of a list to the head of another list and returns it.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "6.2.0",
        ReplacedBy = "`LMOVE` with the `RIGHT` and `LEFT` arguments", AcrossSlots = AcrossSlots.MoveElement)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void RPopLPush(ref CommandContext call) => MoveOrNull(ref call, fromHead: false, toHead: true);

    [Command("BLMOVE", arity: 6, Flags.Write | Flags.DenyOom | Flags.Blocking, Group.List, since: "6.2.0",
        syntax: "source:key destination:key wherefrom:(LEFT | RIGHT) whereto:(LEFT | RIGHT) timeout:double",
        Summary = "Moves an element from either end of a list to either end of another list and returns it. Blocks until there is one.",
        Complexity = "O(1)", AcrossSlots = AcrossSlots.MoveElement)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void BLMove(ref CommandContext call)
    {
        if (!TryEnd(call, 3, out bool fromHead) || !TryEnd(call, 4, out bool toHead)) return;
        if (!call.TryTimeoutSeconds(5, out long timeoutMs)) return;
        MoveOrBlock(ref call, fromHead, toHead, timeoutMs, "LMOVE"u8, 5);
    }

    [Command("BRPOPLPUSH", arity: 4, Flags.Write | Flags.DenyOom | Flags.Blocking, Group.List, since: "2.2.0",
        syntax: "source:key destination:key timeout:double",
        Summary = "Moves the last element of a list to the head of another list and returns it. Blocks until there is one.",
        Complexity = "O(1)",
        History = ["6.0.0|`timeout` may be a fraction of a second."], Doc = DocFlags.Deprecated, DeprecatedSince = "6.2.0",
        ReplacedBy = "`BLMOVE` with the `RIGHT` and `LEFT` arguments", AcrossSlots = AcrossSlots.MoveElement)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void BRPopLPush(ref CommandContext call)
    {
        if (call.TryTimeoutSeconds(3, out long timeoutMs))
            MoveOrBlock(ref call, fromHead: false, toHead: true, timeoutMs, "RPOPLPUSH"u8, 3);
    }

    /// <summary>Reads LEFT or RIGHT. Replies with an error and returns false if the argument is neither.</summary>
    private static bool TryEnd(in CommandContext call, int index, out bool isHead)
    {
        isHead = call.IsKeyword(index, "LEFT"u8);
        if (isHead || call.IsKeyword(index, "RIGHT"u8)) return true;
        call.Reply.Error(ErrorReplies.Syntax);
        return false;
    }

    private static void MoveOrNull(ref CommandContext call, bool fromHead, bool toHead)
    {
        EntryRef source = call.FindForWrite(call[1]);
        if (!call.Holds(source, ObjectType.List)) return;
        if (source.Found) Move(ref call, source, fromHead, toHead);
        else call.Reply.Null();
    }

    private static void MoveOrBlock(
        ref CommandContext call, bool fromHead, bool toHead, long timeoutMs, ReadOnlySpan<byte> propagatedAs, int arguments)
    {
        EntryRef source = call.FindForWrite(call[1]);
        if (!call.Holds(source, ObjectType.List)) return;
        if (!source.Found)
        {
            // As Redis: a client that cannot block gets the null of LMOVE, one whose timeout passed a null array.
            if (call.MayBlock) call.Block(ObjectType.List, 1, 1, timeoutMs);
            else call.Reply.Null();
            return;
        }

        if (!Move(ref call, source, fromHead, toHead)) return;
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, arguments);
        instead.Add(propagatedAs);
        for (int i = 1; i < arguments; i++) instead.Add(call[i]);
    }

    /// <summary>
    /// Moves an element and replies with it. Replies with an error and returns false if the destination holds another type.
    /// </summary>
    private static bool Move(ref CommandContext call, EntryRef source, bool fromHead, bool toHead)
    {
        if (call[1].SequenceEqual(call[2]))
        {
            Rotate(ref call, source, fromHead, toHead);
            return true;
        }

        EntryRef target = call.FindForWrite(call[2]);
        if (!call.Holds(target, ObjectType.List)) return false;
        source = call.Db.PeekRaw(call[1]); // Looking up the target may have removed an expired key, which invalidates entries.
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        ListView from = ListView.Of(call, source);
        ReadOnlySpan<byte> text = from.Read(from.End(fromHead)).WriteText(scratch);
        call.Reply.Bulk(text);

        ListEdit to = ListEdit.Begin(call, target);
        to.Grow(text.Length, 1);
        to.Push(toHead, text);
        to.Save(call, call[2]);

        // As Redis: the move counts as one change, that of the source.
        call.Services.KeyChanged(call.Db, call[2]);
        call.Notify(EventClass.List, toHead ? "lpush" : "rpush", call[2]);
        ListPops.Remove(call, call[1], call.Db.PeekRaw(call[1]), fromHead, 1);
        return true;
    }

    /// <summary>Moves an element of a list from one end to the other, when source and destination are the same key.</summary>
    private static void Rotate(ref CommandContext call, EntryRef entry, bool fromHead, bool toHead)
    {
        ListEdit list = ListEdit.Begin(call, entry);
        ListpackElement element = list.View.Read(list.View.End(fromHead));
        int length = element.Length;
        byte[] text = ArrayPool<byte>.Shared.Rent(Math.Max(length, DecimalText.MaxBytes));
        element.CopyTo(text);
        list.DeleteEnd(fromHead);
        list.Grow(length, 1);
        list.Push(toHead, text.AsSpan(0, length));
        list.Save(call, call[1]);
        call.Reply.Bulk(text.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(text);
        call.Wrote(call[1], EventClass.List, toHead ? "lpush" : "rpush");
        call.Notify(EventClass.List, fromHead ? "lpop" : "rpop", call[1]);
    }
}

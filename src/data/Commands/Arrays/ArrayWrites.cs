// Commands that set and delete elements of an array. Each checks all its indexes before it changes anything.
//
// ARINSERT and ARRING write at the cursor of the array, which only they and ARSEEK move.
using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class ArrayWrites
{
    /// <summary>An array that is being changed or built: see <see cref="CollectionWrites"/>.</summary>
    private ref struct ArrayEdit
    {
        private CollectionEdit _edit;
        private EntryRef _entry;

        public ArrayEdit(scoped in CommandContext call, EntryRef entry)
        {
            Arrays = ArrayArguments.Arrays(call);
            _edit = CollectionWrites.Begin(call, ref entry, ObjectType.Array);
            _entry = entry;
            if (!entry.Found) _edit.Become(ObjectEncoding.Native, Arrays.Create());
        }

        public SparseArrays Arrays { get; }

        public readonly nint Root => _edit.Root;

        /// <summary>Ends the edit, with the name of the command as its event.</summary>
        public void Finish(scoped in CommandContext call, long changes) => CollectionWrites.Finish(
            call, ref _edit, ref _entry, call[1], Arrays.CountOf(Root) == 0, EventClass.Array, call.Row.FullName, changes);
    }

    [Command("ARSET", arity: -4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key index:integer value+",
        Categories = Acl.Array,
        Summary = "Sets consecutive elements of an array, and returns how many of them are new.",
        Complexity = "O(log(N)) for each value, where N is the number of elements.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Set(ref CommandContext call)
    {
        if (!ArrayArguments.TryIndex(call, 2, out ulong index)) return;
        if (!ArrayArguments.Check(call, Fits(index, call.Count - 3), "ERR array index overflow"u8)) return;
        if (!TryFind(call, out EntryRef entry)) return;
        var array = new ArrayEdit(call, entry);
        long added = 0;
        for (int i = 3; i < call.Count; i++) added += array.Arrays.Set(array.Root, index++, call[i]) ? 1 : 0;
        array.Finish(call, call.Count - 3);
        call.Reply.Integer(added);
    }

    [Command("ARMSET", arity: -4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key data:{index:integer value}+",
        Categories = Acl.Array,
        Summary = "Sets elements at any indexes of an array, and returns how many of them are new.",
        Complexity = "O(log(N)) for each value, where N is the number of elements.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void SetMany(ref CommandContext call)
    {
        if (!ArrayArguments.HasArity(call, call.Count % 2 == 0) || !ArrayArguments.AreIndexes(call, step: 2)) return;
        if (!TryFind(call, out EntryRef entry)) return;
        var array = new ArrayEdit(call, entry);
        long added = 0;
        for (int i = 2; i < call.Count; i += 2) added += array.Arrays.Set(array.Root, ArrayArguments.IndexAt(call, i), call[i + 1]) ? 1 : 0;
        array.Finish(call, call.Count / 2 - 1);
        call.Reply.Integer(added);
    }

    [Command("ARDEL", arity: -3, Flags.Write | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key index:integer+",
        Categories = Acl.Array,
        Summary = "Deletes elements of an array, and the array itself when none is left. The others keep their indexes.",
        Complexity = "O(log(N)) for each index, where N is the number of elements.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call) => Remove(call, step: 1);

    [Command("ARDELRANGE", arity: -4, Flags.Write, Group.Array, since: "8.8.0",
        syntax: "key:key range:{start:integer end:integer}+",
        Categories = Acl.Array,
        Summary = "Deletes the elements of an array in ranges of indexes.",
        Complexity = "O(log(N)+M) for each range, where N is the number of elements and M the number of deleted ones.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void DeleteRanges(ref CommandContext call)
    {
        if (ArrayArguments.HasArity(call, call.Count % 2 == 0)) Remove(call, step: 2);
    }

    [Command("ARINSERT", arity: -3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key value+",
        Categories = Acl.Array,
        Summary = "Sets consecutive elements at the cursor of an array, advances the cursor, and returns the last index.",
        Complexity = "O(log(N)) for each value, where N is the number of elements.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Insert(ref CommandContext call)
    {
        if (!TryFind(call, out EntryRef entry)) return;
        ulong index = entry.Found ? SparseArrays.CursorOf(entry.Root) : 0;
        if (!ArrayArguments.Check(call, Fits(index, call.Count - 2), "ERR insert index overflow"u8)) return;
        var array = new ArrayEdit(call, entry);
        for (int i = 2; i < call.Count; i++) array.Arrays.Set(array.Root, index++, call[i]);
        SparseArrays.SetCursor(array.Root, index);
        array.Finish(call, call.Count - 2);
        call.Reply.Unsigned(index - 1);
    }

    [Command("ARRING", arity: -4, Flags.Write | Flags.DenyOom, Group.Array, since: "8.8.0",
        syntax: "key:key size:integer value+",
        Categories = Acl.Array,
        Summary = "Inserts values into an array that is used as a ring of a given size, overwriting the oldest ones.",
        Complexity = "O(log(N)) for each value, where N is the number of elements; O(N*log(N)) when the size changes.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Ring(ref CommandContext call)
    {
        if (!call.TryLong(2, out long given, "ERR invalid size"u8)) return;
        if (!ArrayArguments.Check(call, given > 0, "ERR size must be positive"u8) || !TryFind(call, out EntryRef entry)) return;
        var array = new ArrayEdit(call, entry);
        ulong size = (ulong)given, length = SparseArrays.LengthOf(array.Root), cursor = SparseArrays.CursorOf(array.Root);

        // A smaller ring keeps the newest elements. A larger one that has wrapped around is unrolled, so that the new room comes next.
        if (size < length || (size > length && cursor > 0 && cursor < length))
            cursor = (ulong)array.Arrays.Unroll(array.Root, cursor == 0 ? length - 1 : (cursor - 1) % length, size);
        for (int i = 3; i < call.Count; i++, cursor++) array.Arrays.Set(array.Root, cursor %= size, call[i]);
        SparseArrays.SetCursor(array.Root, cursor);
        array.Finish(call, call.Count - 3);
        call.Reply.Unsigned(cursor - 1);
    }

    [Command("ARSEEK", arity: 3, Flags.Write | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key index:integer",
        Categories = Acl.Array,
        Summary = "Moves the cursor of an array, at which ARINSERT and ARRING write.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Seek(ref CommandContext call)
    {
        if (!ArrayArguments.TryIndex(call, 2, out ulong index, most: ulong.MaxValue) || !TryFind(call, out EntryRef entry)) return;
        call.Reply.Integer(entry.Found ? 1 : 0);
        if (!entry.Found) return;
        var array = new ArrayEdit(call, entry);
        SparseArrays.SetCursor(array.Root, index);
        array.Finish(call, changes: 1);
    }

    /// <summary>Removes single indexes, or with a step of 2 ranges, whose ends may come in either order.</summary>
    private static void Remove(in CommandContext call, int step)
    {
        if (!ArrayArguments.AreIndexes(call) || !TryFind(call, out EntryRef entry)) return;
        var array = new ArrayEdit(call, entry);
        long removed = 0;
        for (int i = 2; i < call.Count; i += step)
        {
            ulong one = ArrayArguments.IndexAt(call, i), other = ArrayArguments.IndexAt(call, i + step - 1);
            removed += array.Arrays.Remove(array.Root, Math.Min(one, other), Math.Max(one, other));
        }

        array.Finish(call, removed);
        call.Reply.Integer(removed);
    }

    private static bool Fits(ulong first, int count) => (ulong)count <= ulong.MaxValue - first;

    private static bool TryFind(scoped in CommandContext call, out EntryRef entry)
    {
        entry = call.FindForWrite(call[1]);
        return call.Holds(entry, ObjectType.Array);
    }
}

// How a command that changes a collection begins and ends. The edits of all types (ListEdit, SetEdit, HashEdit, SortedSetEdit,
// StreamEdit) work alike:
//
//   edit = XEdit.Begin(call, entry)              changes the value of a key that was found, or builds a new value
//   edit.Add(…), edit.Remove(…), …               nothing else may touch the keyspace here: see CollectionEdit
//   edit.Finish(call, key, "event", changes)     stores the value, or deletes the key if nothing is left; counts and notifies
//
// A command that notifies in another way calls Save in place of Finish, and then the methods of CommandContext. One that computes a new
// value from others (SUNIONSTORE, SORT … STORE) ends with Replace.
using System;
using System.Runtime.CompilerServices;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class CollectionWrites
{
    /// <summary>Begins to change the value of an entry, or to build a new one if the key does not exist.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static CollectionEdit Begin(scoped in CommandContext call, scoped ref EntryRef entry, ObjectType type) =>
        entry.Found ? call.Db.Edit(ref entry) : call.Db.Build(type);

    /// <summary>
    /// Ends a write: <see cref="Save"/>, then counts the changes and publishes the event, unless there were no changes, and "del" if the
    /// key is gone.
    /// </summary>
    public static void Finish(
        scoped in CommandContext call, ref CollectionEdit edit, ref EntryRef entry, scoped ReadOnlySpan<byte> key, bool isEmpty,
        EventClass eventClass, string eventName, long changes)
    {
        bool isDeleted = Save(call, ref edit, ref entry, key, isEmpty);
        if (changes > 0) call.Wrote(key, eventClass, eventName, changes);
        if (isDeleted) call.Notify(EventClass.Generic, "del", key);
    }

    /// <summary>
    /// Ends an edit: the value is stored under its key, or, if it is empty, the key is deleted or never created. Returns whether that
    /// deleted the key, which the caller still has to notify.
    /// </summary>
    public static bool Save(
        scoped in CommandContext call, ref CollectionEdit edit, ref EntryRef entry, scoped ReadOnlySpan<byte> key, bool isEmpty)
    {
        if (entry.Found)
        {
            edit.Commit(ref entry);
            if (isEmpty) call.Db.Delete(entry);
            return isEmpty;
        }

        if (isEmpty)
        {
            edit.Discard();
            return false;
        }

        entry = edit.Store(key);
        call.Created(key, call.Db);
        return false;
    }

    /// <summary>Ends the building of a value that replaces whatever the key holds. An empty value only deletes the key.</summary>
    public static void Replace(
        scoped in CommandContext call, ref CollectionEdit edit, scoped ReadOnlySpan<byte> key, bool isEmpty, EventClass eventClass,
        string eventName, long changes)
    {
        BuiltValue built = default;
        if (isEmpty) edit.Discard();
        else built = edit.End();
        EntryRef old = call.Db.Peek(key);
        var replacement = new Replacement(old);
        if (old.Found) call.Db.Delete(old, call.Services.Options.LazyServerDelete ? FreeMode.Later : FreeMode.Now);
        if (isEmpty)
        {
            if (replacement.Existed) call.Deleted(key);
            return;
        }

        replacement.Notify(call, key, call.Db, call.Db.Store(key, built).Type);
        if (!replacement.Existed) call.Created(key, call.Db);
        call.Wrote(key, eventClass, eventName, changes);
    }
}

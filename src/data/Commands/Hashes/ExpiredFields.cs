// A replica and the append-only file do not expire fields by their own clock: for them, a field exists until an HDEL arrives. So before a
// write works on fields, those of them that have expired are removed, and that is propagated first. It is a step of its own, as HDEL is
// there: if it removes the last field, the key goes with its expiration time, and the write creates a new one.
using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class ExpiredFields
{
    /// <summary>Removes those of the call's fields that have expired. <paramref name="entry"/> is a hash or none, and is updated.</summary>
    public static void Remove(scoped in CommandContext call, ref EntryRef entry, FieldRange fields)
    {
        if (entry.Found && entry.Encoding != ObjectEncoding.Listpack && HashView.Of(call, entry).HasExpired)
            RemoveExpired(call, ref entry, fields);
    }

    // A separate method, since clearing its large stack frame takes longer than the check.
    private static void RemoveExpired(scoped in CommandContext call, ref EntryRef entry, FieldRange fields)
    {
        HashEdit hash = HashEdit.Begin(call, entry);
        int removed = 0;
        for (int i = fields.First; i < fields.End; i += fields.Step)
        {
            if (!hash.View.IsExpired(hash.View.FindAny(call[i]).ExpiryMs)) continue;
            hash.Remove(call[i]);
            PropagateRemoval(call, call[i], PropagationTarget.Always);
            removed++;
        }

        bool isDeleted = hash.Save(call, call[1]);
        entry = call.Db.Peek(call[1]);
        if (removed == 0) return;
        call.Services.ExpiredFields += removed;
        call.Services.KeyChanged(call.Db, call[1]);
        call.Notify(EventClass.Hash, "hexpired", call[1]);
        hash.NotifyFields(call, "hexpired", call[1]);
        if (isDeleted) call.Notify(EventClass.Generic, "del", call[1]);
    }

    /// <summary>Propagates the removal of a field, in addition to what else the call propagates.</summary>
    public static void PropagateRemoval(
        scoped in CommandContext call, scoped ReadOnlySpan<byte> field, PropagationTarget target = PropagationTarget.Both)
    {
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, 3, target);
        also.Add("HDEL"u8);
        also.Add(call[1]);
        also.Add(field);
    }
}

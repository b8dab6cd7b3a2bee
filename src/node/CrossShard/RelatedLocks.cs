// Keys share a slot on purpose if they have one hash tag or one key group, and otherwise by chance. A pattern that computes the
// name of a key can rely only on the former. So a locked key is related to a call if its hashed part is that of one of the call's
// arguments, or if it is linked with one of the call's keys, as time series are by their rules.
//
// A lock has only a hash of its key, so the names come from the calls of its part. A lock without a name is related to all of its slot.
using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>The locks that a command other than a script may meet at keys which it does not name.</summary>
internal sealed class RelatedLocks(NodeState node, ServingModule serving, OpenParts parts)
{
    // For each part that was looked at: the hashed parts of its locked keys, and the slots of its other locks.
    private readonly ConditionalWeakTable<Part, HashSet<Resource>> _tags = [];

    /// <summary>Whether the slot of a call has any.</summary>
    public bool Exist(int slot, int database, CommandRow row, in Arguments call)
    {
        foreach (OpenPart holder in parts.All)
        {
            if (holder is not { HasLocks: true, Part: { } part } || !part.Locks.HasSlot(slot)) continue;
            if (!_tags.TryGetValue(part, out HashSet<Resource>? tags)) _tags.Add(part, tags = TagsOf(part));
            if (tags.Contains(Resource.OfSlot(slot))) return true;
            for (int i = 1; i < call.Count; i++)
            {
                if (tags.Contains(TagOf(slot, call[i]))) return true;
            }
        }

        Database db = node.Databases[database].With(ExpiredKeys.Ignore, touches: false);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            ReadOnlySpan<byte> key = call[keys.Position];
            if (db.Peek(key) is not { Found: true } entry) continue;
            foreach (byte[] linked in DataType.Of(entry.Type).LinkedKeys(serving.Services, db, key))
            {
                if (parts.Locks.LockAgainst(Resource.OfKey(slot, linked), writes: true) is not null) return true;
            }
        }

        return false;
    }

    private HashSet<Resource> TagsOf(Part part)
    {
        (HashSet<Resource> tags, HashSet<Resource> named) = ([], []);
        PartWork work = PartWork.Of(part.Work)!;
        for (int i = 0; i < work.Calls.Length; i++)
        {
            Arguments call = work.Calls[i].Arguments;
            if (work.RowOf(node.Commands, i) is not { } row || !row.Accepts(call.Count)) continue;
            for (var keys = new CallKeys(row, call); keys.MoveNext();)
            {
                int slot = keys.SlotBy(node.KeySlots);
                named.Add(Resource.OfKey(slot, call[keys.Position]));
                tags.Add(TagOf(slot, call[keys.Position]));
            }
        }

        for (int i = 0; i < part.Locks.Count; i++)
        {
            Resource locked = part.Locks[i].Resource;
            if (!named.Contains(locked)) tags.Add(Resource.OfSlot(locked.Slot));
        }

        return tags;
    }

    private Resource TagOf(int slot, ReadOnlySpan<byte> key) => Resource.OfKey(slot, node.KeySlots.Groups.HashedPartOf(key));
}

// WATCH: keys, and the sessions whose EXEC fails when they change.
//
//   database 0:  "stock" ─▶ { session 7, session 9 }      a key that changes makes both dirty
//
// Every change of a watched key is reported here and marks its sessions as dirty. So as long as a session is clean, the recorded state of
// its keys is still true: whether the key existed, and whether it had expired. A key that had already expired when it was watched counts as
// absent: its later deletion is no change. While no key is watched, KeyChanged is not called.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>All watched keys of a node.</summary>
public sealed class Watches : IDisposable
{
    // The recorded state of a watched key: whether it exists, and whether it had expired when it was watched and has not been deleted
    // since.
    private const int ExistsFlag = 1;
    private const int ExpiredFlag = 2;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly NameQueues _keys;

    // Slots change by the thousand, so their watches end together, before the next one is added or checked.
    private readonly HashSet<int> _changedSlots = [];

    public Watches(NodeState node, ServingModule serving, SeededRandom random)
    {
        _node = node;
        _serving = serving;
        _keys = new NameQueues(random);
        serving.Sessions.Ended += Forget;
    }

    /// <summary>Number of watches.</summary>
    public int Count { get; private set; }

    /// <summary>Number of watched keys.</summary>
    public long KeyCount
    {
        get
        {
            long count = 0;
            for (int db = 0; db < _node.Databases.VisibleCount; db++) count += _keys.CountOf(db);
            return count;
        }
    }

    /// <summary>Memory of all watches.</summary>
    public long MemoryBytes => _keys.MemoryBytes;

    /// <summary>Watches a key of the session's database.</summary>
    public void Add(Session session, ReadOnlySpan<byte> key)
    {
        EndThoseOfChangedSlots();
        int before = session.Watched.Count;
        QueuedName watched = _keys.Join(session.Db.Index, key, session.Id, ref session.Watched);
        if (session.Watched.Count == before) return;
        NameQueues.TagOf(_keys.PositionOf(watched, session.Id)) = Look(watched);
        Count++;
    }

    /// <summary>Whether a session watches a key. One whose keys have changed watches none.</summary>
    public bool Has(Session session, int database, ReadOnlySpan<byte> key) =>
        _keys.Find(database, key) is { Exists: true } watched && _keys.PositionOf(watched, session.Id).Exists;

    /// <summary>Shows the keys that a session watches.</summary>
    public static void ForEachKey(Session session, Action<ReadOnlySpan<byte>> take)
    {
        for (QueuePosition place = NameQueues.FirstOf(session.Watched); place.Exists; place = NameQueues.NextOf(place))
            take(NameQueues.TextOf(NameQueues.NameOf(place)));
    }

    /// <summary>Removes all watches of a session.</summary>
    public void Forget(Session session)
    {
        Count -= session.Watched.Count;
        while (session.Watched.Count > 0) _keys.Leave(NameQueues.FirstOf(session.Watched), ref session.Watched);
    }

    /// <summary>A key has changed: EXEC of the sessions that watch it will fail.</summary>
    public void KeyChanged(Database db, ReadOnlySpan<byte> key)
    {
        QueuedName watched = _keys.Find(db.Index, key);
        if (!watched.Exists) return;
        for (QueuePosition place = NameQueues.FirstIn(watched), next; place.Exists; place = next)
        {
            next = NameQueues.NextIn(place);
            ref int tag = ref NameQueues.TagOf(place);
            if ((tag & ExpiredFlag) != 0 && Look(watched) == 0) tag = 0;
            else MakeDirty(place);
        }
    }

    /// <summary>All keys of a database, or of all databases if it is null, have been removed or replaced.</summary>
    public void DatabaseChanged(Database? db)
    {
        for (int i = 0; i < _node.Databases.VisibleCount; i++)
        {
            if (db is not null && db.Index != i) continue;
            for (QueuedName watched = _keys.FirstOf(i), next; watched.Exists; watched = next)
            {
                // A session that becomes dirty loses its other watches at once. This one is needed to find the next.
                NameQueues.Hold(watched);
                LookAgain(watched);
                next = NameQueues.Next(watched);
                _keys.LetGo(watched);
            }
        }
    }

    /// <summary>Lets EXEC fail for the sessions that watch a key whose slot may change.</summary>
    public void EndThoseOfClosedKeys() => EndThose((_, key) => _node.KeySlots.IsClosed(key));

    /// <summary>Another node may write the keys of a slot, or may have: they count as changed for the clients of the port.</summary>
    public void SlotChanged(int slot)
    {
        if (Count > 0) _changedSlots.Add(slot);
    }

    /// <summary>
    /// Whether a watched key that counted as absent exists now, or the reverse: it has expired and has not been removed yet, or it has come
    /// or gone together with others.
    /// </summary>
    public bool AnyDiffers(Session session)
    {
        EndThoseOfChangedSlots();
        for (QueuePosition place = NameQueues.FirstOf(session.Watched); place.Exists; place = NameQueues.NextOf(place))
            if (NameQueues.TagOf(place) == ExistsFlag != (Look(NameQueues.NameOf(place)) == ExistsFlag)) return true;
        return false;
    }

    /// <summary>Frees all watches.</summary>
    public void Dispose() => _keys.Dispose();

    private void EndThoseOfChangedSlots()
    {
        if (_changedSlots.Count == 0) return;
        EndThose((session, key) =>
            (session.Port is not null || session.IsForwarded) && _changedSlots.Contains(_node.KeySlots.Of(key).Value));
        _changedSlots.Clear();
    }

    private void EndThose(Func<Session, ReadOnlySpan<byte>, bool> hasEnded)
    {
        foreach (Session session in _serving.Sessions.ToArray())
        {
            QueuePosition place = NameQueues.FirstOf(session.Watched);
            while (place.Exists && !hasEnded(session, NameQueues.TextOf(NameQueues.NameOf(place)))) place = NameQueues.NextOf(place);
            if (place.Exists) MakeDirty(place);
        }
    }

    private void LookAgain(QueuedName watched)
    {
        int now = Look(watched);
        for (QueuePosition place = NameQueues.FirstIn(watched), next; place.Exists; place = next)
        {
            next = NameQueues.NextIn(place);
            if (now == ExistsFlag || NameQueues.TagOf(place) == ExistsFlag) MakeDirty(place);
            else NameQueues.TagOf(place) = now;
        }
    }

    private void MakeDirty(QueuePosition place)
    {
        Session session = _serving.Sessions.Find(NameQueues.MemberOf(place))!;
        session.Flags |= SessionFlags.DirtyWatch;
        Forget(session);
    }

    private int Look(QueuedName watched)
    {
        Database db = _node.Databases[NameQueues.SpaceOf(watched)];
        EntryRef entry = db.PeekRaw(NameQueues.TextOf(watched));
        return !entry.Found ? 0 : db.IsExpired(entry) ? ExistsFlag | ExpiredFlag : ExistsFlag;
    }
}

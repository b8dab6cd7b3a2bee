// A replica does not remove expired keys: its primary does, and propagates that. On a writable replica, clients may create keys that the
// primary does not have. They are tracked here and removed when they expire, without propagation.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Serving;

/// <summary>Keys with an expiration time that clients of a writable replica created.</summary>
public sealed class ReplicaExpiry(NodeState node, ServingModule serving)
{
    private const int KeysPerRound = 64;
    private readonly Queue<(int Database, string Key)> _keys = [];
    private readonly HashSet<(int Database, string Key)> _known = [];

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text) => text.Line("slave_expires_tracked_keys", _keys.Count);

    /// <summary>A key has changed: tracks it if it has an expiration time and the change did not come from the primary.</summary>
    public void KeyChanged(Database db, ReadOnlySpan<byte> key)
    {
        if ((node.Conditions & (uint)NodeConditions.Replica) == 0 || node.IsReadOnlyAsReplica) return;
        if (serving.Dispatcher.Running is not { } session || (session.Flags & SessionFlags.Primary) != 0) return;
        EntryRef entry = db.PeekRaw(key);
        if (!entry.Found || !entry.HasExpiry) return;
        (int, string) name = (db.Index, Encoding.Latin1.GetString(key));
        if (_known.Add(name)) _keys.Enqueue(name);
    }

    /// <summary>Checks some of the keys and removes expired ones.</summary>
    public void Slice()
    {
        for (int left = Math.Min(_keys.Count, KeysPerRound); left > 0; left--)
        {
            (int database, string name) = _keys.Dequeue();
            Database db = node.Databases[database];
            byte[] key = Encoding.Latin1.GetBytes(name);
            EntryRef entry = db.PeekRaw(key);
            bool ends = entry.Found && entry.HasExpiry;
            if (ends && !db.IsExpired(entry))
            {
                _keys.Enqueue((database, name));
                continue;
            }

            _known.Remove((database, name));
            if (!ends) continue;
            db.Delete(entry);
            node.Statistics.ExpiredKeys++;
            if ((serving.Services.NotifiedClasses & EventClass.Expired) != 0)
                serving.Services.Notify(EventClass.Expired, "expired", key, db);
        }
    }

    /// <summary>The node is a primary now: these keys are like all others.</summary>
    public void Clear()
    {
        _keys.Clear();
        _known.Clear();
    }
}

using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Serving;

/// <summary>Propagates and notifies what the keyspace removes of its own accord: expired and evicted keys, expired hash fields.</summary>
internal sealed class RemovedKeys(ServingModule serving) : IKeyspaceEvents
{
    /// <inheritdoc/>
    public void Expired(int database, ReadOnlySpan<byte> key)
    {
        serving.State.Statistics.ExpiredKeys++;
        Removed(database, key, EventClass.Expired, "expired");
    }

    /// <inheritdoc/>
    public void Evicted(int database, ReadOnlySpan<byte> key)
    {
        serving.State.Statistics.EvictedKeys++;
        Removed(database, key, EventClass.Evicted, "evicted");
    }

    /// <inheritdoc/>
    public void FieldsExpired(int database, ReadOnlySpan<byte> key, KeyBuffer fields, bool keyRemoved)
    {
        EngineServices services = serving.Services;
        services.ExpiredFields += fields.Count;
        Propagation propagation = services.Propagation;
        serving.ChangeLog?.LabelRemoval(database, key, isEviction: false);
        propagation.Also(database, 2 + fields.Count, PropagationTarget.Always);
        propagation.Add("HDEL"u8);
        propagation.Add(key);
        for (int i = 0; i < fields.Count; i++) propagation.Add(fields[i]);
        Database db = serving.State.Databases[database];
        services.KeyChanged(db, key, by: null);
        if ((services.NotifiedClasses & EventClass.Hash) != 0) services.Notify(EventClass.Hash, "hexpired", key, db);
        services.FieldEvents.Publish("hexpired", key, fields, db);
        if (keyRemoved && (services.NotifiedClasses & EventClass.Generic) != 0) services.Notify(EventClass.Generic, "del", key, db);
    }

    private void Removed(int database, ReadOnlySpan<byte> key, EventClass eventClass, string name)
    {
        EngineServices services = serving.Services;
        Propagation propagation = services.Propagation;
        serving.ChangeLog?.LabelRemoval(database, key, isEviction: eventClass == EventClass.Evicted);
        propagation.Also(database, 2, PropagationTarget.Always);
        propagation.Add(serving.State.Options.LazyExpire ? "UNLINK"u8 : "DEL"u8);
        propagation.Add(key);
        Database db = serving.State.Databases[database];
        services.KeyChanged(db, key, by: null);
        if ((services.NotifiedClasses & eventClass) != 0) services.Notify(eventClass, name, key, db);
    }
}

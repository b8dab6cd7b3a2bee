using System;
using System.Diagnostics;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>
/// Finds the values of an RDB file that a node would refuse, such as a set with a member twice. Each value is loaded and deleted again.
/// </summary>
public sealed class ValueCheck : IDisposable
{
    private readonly ValueServices _services;

    public ValueCheck()
    {
        var options = new NodeOptions();
        _services = new ValueServices(new Databases(new KeyspaceSettings(1, false), options, new SeededRandom(1), new NoEvents()), options);
    }

    /// <summary>Takes the next record of a file. Returns what is wrong with its value, or null.</summary>
    public string? FaultOf(RdbRecord record)
    {
        if (record.Type == ObjectType.String) return null;
        Database db = _services.Databases[0].With(ExpiredKeys.Ignore);
        if (!ValueLoading.TryLoad(_services, db, record.Key, Lifetime.Forever, RdbLoad.PartOf(record))) return RdbLoad.Inconsistent(record);
        if (record.IsLast) db.Delete(record.Key);
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _services.Databases.Abandon();

    // Nothing expires or is evicted here.
    private sealed class NoEvents : IKeyspaceEvents
    {
        public void Expired(int database, ReadOnlySpan<byte> key) => throw new UnreachableException();

        public void FieldsExpired(int database, ReadOnlySpan<byte> key, KeyBuffer fields, bool keyRemoved) =>
            throw new UnreachableException();

        public void Evicted(int database, ReadOnlySpan<byte> key) => throw new UnreachableException();
    }
}

using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>
/// Builds a value of any type from a DUMP payload that arrives in pieces of any size. It has no key before <see cref="Store"/>.
/// </summary>
/// <param name="services">Those of the node.</param>
/// <param name="version">The version in the footer of the payload.</param>
public sealed class IncomingValue(ValueServices services, int version) : IDisposable
{
    private readonly PayloadDecoder _decoder = new(version);
    private readonly ValueBuilder _builder = new(services);

    /// <summary>What is wrong with the payload, as far as it has been read; null if nothing is.</summary>
    public string? Fault
    {
        get => field ?? _decoder.Fault;
        private set;
    }

    /// <summary>Whether all of the payload has arrived, and is valid.</summary>
    public bool IsComplete => _decoder.IsComplete;

    /// <summary>The type of the value, once a part has been read.</summary>
    public ObjectType Type { get; private set; }

    /// <summary>Takes the next bytes, for a value of this database. Returns false if there is a <see cref="Fault"/>.</summary>
    public bool Feed(Database db, ReadOnlySpan<byte> piece)
    {
        while (Fault is null && _decoder.TryRead(ref piece, out ValuePart part))
        {
            Type = part.Type;
            if (!_builder.TryAdd(db, part)) Fault = DataType.Of(Type).Fault;
        }

        return Fault is null;
    }

    /// <summary>Puts the complete value under a key that does not exist.</summary>
    public EntryRef Store(Database db, ReadOnlySpan<byte> key, Lifetime lifetime) => _builder.Store(db, key, lifetime);

    /// <summary>Frees the buffers, and the value if it has not been stored.</summary>
    public void Dispose()
    {
        _builder.Dispose();
        _decoder.Dispose();
    }
}

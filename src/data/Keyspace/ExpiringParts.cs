using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>Observes what expires inside values: the fields of hashes, and the idempotent IDs of streams.</summary>
/// <param name="set">The keys.</param>
/// <param name="collections">The structures of the values.</param>
/// <param name="isIndexed">False for a hidden database, in which nothing expires: it only notes whether anything would.</param>
internal sealed class ExpiringParts(TableSet set, Collections collections, bool isIndexed) : KeyObserver(ObjectType.Hash, ObjectType.Stream)
{
    /// <summary>The hashes of which fields expire, from the first one on.</summary>
    public FieldExpiries? Fields { get; private set; }

    /// <summary>The streams that remember idempotent IDs, each with the time at which it forgets the next one.</summary>
    public FieldExpiries? Producers { get; private set; }

    /// <summary>Whether a hidden database may have such values.</summary>
    public bool HasUnindexed { get; set; }

    /// <summary>Whether fields of hashes expire, as far as is known: they may be gone by now.</summary>
    public bool HasFields => HasUnindexed || !IsComplete || Fields is { Count: > 0 };

    public void Validate(Entry entry)
    {
        if (entry.Type == ObjectType.Hash && isIndexed && IsComplete)
            Invariant.That((Fields?.Of(entry.Key) ?? 0) == FirstFieldExpiryOf(entry));
    }

    protected internal override void Changed(EntryRef entry)
    {
        bool isHash = entry.Type == ObjectType.Hash;
        long firstMs = isHash ? FirstFieldExpiryOf(entry.Entry) : RecountProducers(entry.Root);
        if (!isIndexed) HasUnindexed |= firstMs != 0;
        else if (firstMs == 0) Removed(entry);
        else if (isHash) (Fields ??= new FieldExpiries(set.Tables, set.Memory)).Set(entry.Key, firstMs);
        else (Producers ??= new FieldExpiries(set.Tables, set.Memory)).Set(entry.Key, firstMs);
    }

    protected internal override void Removed(EntryRef entry) => (entry.Type == ObjectType.Hash ? Fields : Producers)?.Set(entry.Key, 0);

    protected internal override bool FreeSlice(ref SliceBudget budget)
    {
        if (Fields?.FreeSlice(ref budget) == false) return false;
        Fields = null;
        if (Producers?.FreeSlice(ref budget) == false) return false;
        Producers = null;
        return true;
    }

    // A slot that comes back can have keys whose records are still here.
    internal override bool NeedsKeysOf(TableSet source) => source.Parts.HasUnindexed || Fields is { Count: > 0 };

    private long RecountProducers(nint stream)
    {
        collections.Streams.Recount(stream);
        return StreamProducers.NextExpiryOf(stream) is var ms and < long.MaxValue ? ms : 0;
    }

    private long FirstFieldExpiryOf(Entry entry)
    {
        if (entry.Encoding == ObjectEncoding.ListpackWithExpiry) return ExpiringPack.FirstExpiryOf(entry.Value);
        return entry.IsCollection && collections.Members.FirstToExpire(entry.Root) is { Found: true } first ? first.ExpiryMs : 0;
    }
}

using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>Collects keys.</summary>
internal readonly struct Collector(KeyBuffer keys) : IBlockVisitor
{
    public void Visit(nint address) => keys.Add(new Entry(NativeTable.BlockAt(address)).Key);
}

/// <summary>Moves entries and what they hold to fuller pages.</summary>
internal struct Mover(Databases all, int database, ExpiryIndex index) : IBlockVisitor
{
    public int Seen;
    public int Moved;

    public void Visit(nint address)
    {
        Seen++;
        var entry = new Entry(NativeTable.BlockAt(address));
        Entry moved = entry.Relocate(all.Memory);
        if (moved.IsCollection) all.RelocateCollection(database, moved);
        if (moved.Block == entry.Block) return;
        Moved++;
        NativeTable.Replace(address, moved.Block);
        if (moved.IsIndexed) index.Replace(moved);
    }
}

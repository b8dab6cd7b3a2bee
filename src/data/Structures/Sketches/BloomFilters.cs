// A scalable Bloom filter: a row of layers, of which the last takes new items. When it is full, another one follows, larger by the
// expansion and with half the error rate, so that the rates of all layers add up to less than the one that was asked for.
//
// An item has two hashes a and b, and sets the bits (a + i·b) mod size in one layer. A look-up asks every layer. The hashes, the sizes and
// the saved forms are those of RedisBloom:
//
//   file    items, layers, options, expansion, then for each layer: capacity, rate, hashes, bits per item, bits, power, table, items
//   header  items u64, layers u32, options u32, expansion u32, then for each layer:           (the first chunk of BF.SCANDUMP)
//           bytes u64, bits u64, items u64, rate f64, bits per item f64, hashes u32, capacity u64, power u8
using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>What adding an item to a filter came to.</summary>
public enum FilterInsertion
{
    Added,

    /// <summary>The filter seems to have the item already.</summary>
    Present,

    /// <summary>The filter is full, and does not expand.</summary>
    Full,

    /// <summary>The filter is full, and would expand beyond the limit.</summary>
    TooLarge,
}

/// <summary>The head of a Bloom filter.</summary>
public record struct BloomHead(long Count, BloomOptions Options, uint Expansion)
{
    /// <summary>Whether all options are known.</summary>
    public readonly bool IsValid => (Options & ~(BloomOptions.ExactSize | BloomOptions.WideHash | BloomOptions.NonScaling)) == 0;
}

/// <summary>The Bloom filters of a node.</summary>
public sealed class BloomFilters(CollectionMemory memory) : ChunkedFilters(memory)
{
    /// <summary>The most layers. An error rate cannot be halved that often.</summary>
    public const int MaxLayers = 1100;

    private const ulong WideSeed = 0xC6A4A7935BD1E995;
    private const uint NarrowSeed = 0x9747B28C;

    public static BloomHead HeadOf(nint root) => Head<BloomHead>(root);

    public static BloomLayer LayerOf(nint root, int layer) => Facts<BloomLayer>(root, layer);

    /// <summary>Sets the head of a value that is being built. Its layers add their items to the count.</summary>
    public static void Start(nint root, BloomOptions options, uint expansion) => Head<BloomHead>(root) = new(0, options, expansion);

    /// <summary>Sets the number of items in the last layer of a value that is being built.</summary>
    public static void CountLastLayer(nint root, long count)
    {
        ref BloomLayer layer = ref Facts<BloomLayer>(root, TableCountOf(root) - 1);
        Head<BloomHead>(root).Count += count - layer.Count;
        layer.Count = count;
    }

    /// <summary>Whether the filter seems to have an item.</summary>
    public static bool Contains(nint root, ReadOnlySpan<byte> item) => Contains(root, HashesOf(root, item));

    /// <summary>Appends a layer without bits. Returns its table.</summary>
    public Span<byte> AddLayer(nint root, BloomLayer layer, long bytes)
    {
        Span<byte> table = AddTable(root, bytes);
        Facts<BloomLayer>(root, TableCountOf(root) - 1) = layer;
        Head<BloomHead>(root).Count += layer.Count;
        return table;
    }

    /// <summary>Adds an item. The filter does not grow beyond <paramref name="maxBytes"/>.</summary>
    public FilterInsertion Add(nint root, ReadOnlySpan<byte> item, long maxBytes = MaxBytes)
    {
        (ulong First, ulong Step) hashes = HashesOf(root, item);
        if (Contains(root, hashes)) return FilterInsertion.Present;
        BloomLayer layer = LayerOf(root, TableCountOf(root) - 1);
        if (layer.Count >= layer.Capacity && Expand(root, layer, maxBytes) is not FilterInsertion.Added and var refusal) return refusal;
        int last = TableCountOf(root) - 1;
        ChangeHead<BloomHead>(root).Count++;
        // The count of a layer is saved after its last byte.
        Change(root, last, TableOf(root, last).Length - 1, 1);
        ref BloomLayer target = ref Facts<BloomLayer>(root, last);
        target.Count++;
        ulong size = UsedBitsOf(root, last), hash = hashes.First;
        for (int i = 0; i < target.HashCount; i++, hash += hashes.Step)
        {
            ulong bit = hash % size;
            Change(root, last, (int)(bit >> 3), 1)[0] |= (byte)(1 << (int)(bit & 7));
        }

        return FilterInsertion.Added;
    }

    /// <inheritdoc/>
    public override byte[] HeaderOf(nint root)
    {
        BloomHead head = HeadOf(root);
        byte[] header = new byte[Unsafe.SizeOf<ChunkHead>() + TableCountOf(root) * Unsafe.SizeOf<ChunkLayer>()];
        MemoryMarshal.Write(header, new ChunkHead(head.Count, TableCountOf(root), head.Options, head.Expansion));
        Span<ChunkLayer> layers = MemoryMarshal.Cast<byte, ChunkLayer>(header.AsSpan(Unsafe.SizeOf<ChunkHead>()));
        for (int i = 0; i < layers.Length; i++)
        {
            (BloomLayer layer, long bytes) = (LayerOf(root, i), TableOf(root, i).Length);
            layers[i] = new(
                bytes, 8 * bytes, layer.Count, layer.ErrorRate, layer.BitsPerItem, layer.HashCount, layer.Capacity, layer.Power);
        }

        return header;
    }

    /// <inheritdoc/>
    public override long BytesFor(ReadOnlySpan<byte> header)
    {
        if (!MemoryMarshal.TryRead(header, out ChunkHead head) || head.LayerCount is < 1 or > MaxLayers) return 0;
        if (header.Length != Unsafe.SizeOf<ChunkHead>() + head.LayerCount * Unsafe.SizeOf<ChunkLayer>()) return 0;
        long bytes = 0, count = 0;
        foreach (ChunkLayer layer in LayersIn(header))
        {
            if (!layer.Layer.Fits(layer.Bytes) || layer.Bits != 8 * layer.Bytes) return 0;
            (bytes, count) = (bytes + layer.Bytes, count + layer.Count);
        }

        return bytes <= MaxBytes && count == head.Count && new BloomHead(count, head.Options, head.Expansion).IsValid ? bytes : 0;
    }

    /// <inheritdoc/>
    public override nint Create(ReadOnlySpan<byte> header)
    {
        ChunkHead head = MemoryMarshal.Read<ChunkHead>(header);
        nint root = NewRoot();
        Start(root, head.Options, head.Expansion);
        foreach (ChunkLayer layer in LayersIn(header)) AddLayer(root, layer.Layer, layer.Bytes);
        return root;
    }

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        BloomHead head = HeadOf(root);
        to.Note(HeaderOf(root));
        to.Unsigned((ulong)head.Count);
        to.Unsigned((ulong)TableCountOf(root));
        to.Unsigned((ulong)head.Options);
        to.Unsigned(head.Expansion);
    }

    /// <inheritdoc/>
    protected override void SavePiece(nint root, int table, int offset, int length, ModuleWriter to)
    {
        (BloomLayer layer, int bytes) = (LayerOf(root, table), TableOf(root, table).Length);
        if (offset == 0)
        {
            to.Unsigned((ulong)layer.Capacity);
            to.Double(layer.ErrorRate);
            to.Unsigned((ulong)layer.HashCount);
            to.Double(layer.BitsPerItem);
            to.Unsigned(8 * (ulong)bytes);
            to.Unsigned(layer.Power);
        }

        base.SavePiece(root, table, offset, length, to);
        if (offset + length == bytes) to.Unsigned((ulong)layer.Count);
    }

    private static (ulong First, ulong Step) HashesOf(nint root, ReadOnlySpan<byte> item)
    {
        bool isWide = (HeadOf(root).Options & BloomOptions.WideHash) != 0;
        ulong first = isWide ? Murmur.Hash64(item, WideSeed) : Murmur.Hash32(item, NarrowSeed);
        return (first, isWide ? Murmur.Hash64(item, first) : Murmur.Hash32(item, (uint)first));
    }

    private static bool Contains(nint root, (ulong First, ulong Step) hashes)
    {
        for (int layer = TableCountOf(root) - 1; layer >= 0; layer--)
        {
            ReadOnlySpan<byte> bits = TableOf(root, layer);
            ulong size = UsedBitsOf(root, layer), hash = hashes.First;
            int missing = Facts<BloomLayer>(root, layer).HashCount;
            for (; missing > 0; missing--, hash += hashes.Step)
            {
                ulong bit = hash % size;
                if ((bits[(int)(bit >> 3)] >> (int)(bit & 7) & 1) == 0) break;
            }

            if (missing == 0) return true;
        }

        return false;
    }

    private static ulong UsedBitsOf(nint root, int layer) =>
        Facts<BloomLayer>(root, layer).Power is > 0 and var power ? 1UL << power : 8 * (ulong)TableOf(root, layer).Length;

    private static ReadOnlySpan<ChunkLayer> LayersIn(ReadOnlySpan<byte> header) =>
        MemoryMarshal.Cast<byte, ChunkLayer>(header[Unsafe.SizeOf<ChunkHead>()..]);

    private FilterInsertion Expand(nint root, BloomLayer full, long maxBytes)
    {
        BloomHead head = HeadOf(root);
        if ((head.Options & BloomOptions.NonScaling) != 0) return FilterInsertion.Full;
        double capacity = (double)full.Capacity * head.Expansion;
        if (!BloomLayer.TryPlan(capacity, full.ErrorRate / 2, head.Options, out BloomLayer next, out long bytes)
            || bytes > maxBytes - BytesOf(root) || TableCountOf(root) == MaxLayers)
        {
            return FilterInsertion.TooLarge;
        }

        AddLayer(root, next, bytes);
        return FilterInsertion.Added;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct ChunkHead(long Count, int LayerCount, BloomOptions Options, uint Expansion);

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct ChunkLayer(
        long Bytes, long Bits, long Count, double ErrorRate, double BitsPerItem, int HashCount, long Capacity, byte Power)
    {
        public BloomLayer Layer => new(Capacity, Count, ErrorRate, BitsPerItem, HashCount, Power);
    }
}

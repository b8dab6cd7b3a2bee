using System;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// The documents of one term, in ascending order, in blocks of about 192 bytes.
///
/// <code>
/// list    [earlier blocks ─▶ directory][last block]
/// block   [document][posting][difference to the next document][posting] …       up to 8 bytes are kept in place of their address
/// </code>
///
/// Appending takes constant time. Inserting and removing anywhere cost a binary search and the scan of one block, so a deleted document
/// leaves nothing behind. Contract: a list lives in native memory and is used by reference; only the block of an empty list is empty.
/// </summary>
internal unsafe struct PostingList
{
    private const int TargetBytes = 192, InlineBytes = 8;

    private Block _last;
    private Block* _earlier;
    private int _earlierCount;

    internal struct Block
    {
        public nint Address;
        public int Length;
        public int LastDocument;

        public byte* Start => Length <= InlineBytes ? (byte*)Unsafe.AsPointer(ref Address) : (byte*)Address;

        public Span<byte> Bytes => new(Start, Length);
    }

    public int Count { get; private set; }

    public readonly int BlockCount => Count == 0 ? 0 : _earlierCount + 1;

    public readonly int LastDocument => Count == 0 ? -1 : _last.LastDocument;

    public ReadOnlySpan<byte> BytesOf(int block) => BlockAt(block)->Bytes;

    public void Add(IndexMemory memory, int document, ReadOnlySpan<byte> posting)
    {
        if (document > LastDocument)
        {
            if (Count > 0 && _last.Length + posting.Length + 2 > TargetBytes) InsertBlockAfter(memory, _earlierCount);
            Splice(memory, BlockAt(_earlierCount), _last.Length.._last.Length, document - _last.LastDocument, posting);
            _last.LastDocument = document;
        }
        else
        {
            int index = FindBlock(0, document);
            Block* block = BlockAt(index);
            Entry next = Find(block, document, int.MaxValue);
            Invariant.That(next.Document != document);
            Splice(memory, block, next.Start..next.PostingStart, next.Document - document, default);
            Splice(memory, block, next.Start..next.Start, document - next.Previous, posting);
            if (block->Length > TargetBytes * 5 / 4) Split(memory, index);
        }

        Count++;
    }

    public void Remove(IndexMemory memory, int document)
    {
        int index = FindBlock(0, document);
        Invariant.That(index < BlockCount);
        Block* block = BlockAt(index);
        Entry entry = Find(block, document, int.MaxValue);
        Invariant.That(entry.Document == document);
        if (document == block->LastDocument)
        {
            Resize(memory, block, entry.Start);
            block->LastDocument = entry.Previous;
        }
        else
        {
            int end = entry.End, next = document + (int)Varint.Read(block->Bytes, ref end);
            Splice(memory, block, entry.Start..end, next - entry.Previous, default);
        }

        if (--Count == 0) return;
        if (block->Length == 0) RemoveBlock(memory, index);
        else if (!TryJoin(memory, index)) TryJoin(memory, index + 1);
    }

    /// <summary>Appends a whole block, which the caller has checked.</summary>
    public void AddBlock(IndexMemory memory, ReadOnlySpan<byte> bytes, int count, int lastDocument)
    {
        if (Count > 0) InsertBlockAfter(memory, _earlierCount);
        Resize(memory, BlockAt(_earlierCount), bytes.Length);
        bytes.CopyTo(_last.Bytes);
        _last.LastDocument = lastDocument;
        Count += count;
    }

    public void Free(IndexMemory memory)
    {
        for (int i = 0; i < BlockCount; i++) Resize(memory, BlockAt(i), 0);
        ResizeDirectory(memory, 0);
        this = default;
    }

    internal Block* BlockAt(int index) => index < _earlierCount ? _earlier + index : (Block*)Unsafe.AsPointer(ref _last);

    /// <summary>The first block from <paramref name="low"/> on that reaches a document; <see cref="BlockCount"/> if none does.</summary>
    internal readonly int FindBlock(int low, int document)
    {
        if (document > LastDocument) return BlockCount;
        if (low < _earlierCount && _earlier[low].LastDocument >= document) return low;
        for (int high = _earlierCount; low < high;)
        {
            int middle = (low + high) >>> 1;
            if (_earlier[middle].LastDocument < document) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    private readonly record struct Entry(int Previous, int Document, int Start, int PostingStart, int End);

    // The first entry that reaches a document or an offset.
    private static Entry Find(Block* block, int document, int offset)
    {
        ReadOnlySpan<byte> bytes = block->Bytes;
        byte* first = block->Start;
        for (int previous = 0, start = 0; ;)
        {
            int at = start, current = previous + (int)Varint.Read(bytes, ref at), end = (int)(new Posting(first + at).End - first);
            if (current >= document || start >= offset) return new(previous, current, start, at, end);
            (previous, start) = (current, end);
        }
    }

    private void Split(IndexMemory memory, int index)
    {
        Entry middle = Find(BlockAt(index), BlockAt(index)->LastDocument, BlockAt(index)->Length / 2);
        InsertBlockAfter(memory, index);
        Block* first = BlockAt(index), second = BlockAt(index + 1);
        Splice(memory, second, ..0, middle.Document, first->Bytes[middle.PostingStart..]);
        Resize(memory, first, middle.Start);
        (first->LastDocument, second->LastDocument) = (middle.Previous, first->LastDocument);
    }

    private bool TryJoin(IndexMemory memory, int index)
    {
        if (index == 0 || index > _earlierCount) return false;
        Block* first = BlockAt(index - 1), second = BlockAt(index);
        if (first->Length + second->Length > TargetBytes * 3 / 4) return false;
        int at = 0, document = (int)Varint.Read(second->Bytes, ref at);
        Splice(memory, first, first->Length..first->Length, document - first->LastDocument, second->Bytes[at..]);
        first->LastDocument = second->LastDocument;
        Resize(memory, second, 0);
        RemoveBlock(memory, index);
        return true;
    }

    private void InsertBlockAfter(IndexMemory memory, int index)
    {
        ResizeDirectory(memory, _earlierCount + 1);
        var earlier = new Span<Block>(_earlier, _earlierCount);
        if (index == _earlierCount - 1) earlier[index] = _last;
        else earlier[(index + 1)..^1].CopyTo(earlier[(index + 2)..]);
        *BlockAt(index + 1) = default;
    }

    private void RemoveBlock(IndexMemory memory, int index)
    {
        var earlier = new Span<Block>(_earlier, _earlierCount);
        if (index == _earlierCount) _last = earlier[^1];
        else earlier[(index + 1)..].CopyTo(earlier[index..]);
        ResizeDirectory(memory, _earlierCount - 1);
    }

    private void ResizeDirectory(IndexMemory memory, int count)
    {
        _earlier = (Block*)memory.Reallocate((nint)_earlier, RoomFor(_earlierCount * sizeof(Block)), RoomFor(count * sizeof(Block)));
        _earlierCount = count;
    }

    // Replaces some bytes of a block by a varint and further bytes.
    private static void Splice(IndexMemory memory, Block* block, Range replaced, int number, ReadOnlySpan<byte> more)
    {
        int start = replaced.Start.Value, end = replaced.End.Value, oldLength = block->Length;
        int newEnd = start + BitOperations.Log2((uint)number) / 7 + 1 + more.Length;
        if (newEnd > end) Resize(memory, block, oldLength + newEnd - end);
        Span<byte> bytes = block->Bytes;
        if (end < oldLength && newEnd != end) bytes[end..oldLength].CopyTo(bytes[newEnd..]);
        more.CopyTo(bytes[(start + Varint.Write(bytes[start..], (uint)number))..]);
        if (newEnd < end) Resize(memory, block, oldLength + newEnd - end);
    }

    private static void Resize(IndexMemory memory, Block* block, int length)
    {
        long oldRoom = RoomFor(block->Length), room = RoomFor(length);
        if (oldRoom != room)
        {
            nint firstBytes = *(nint*)block->Start;
            block->Address = memory.Reallocate(block->Address, oldRoom, room);
            *(room == 0 ? &block->Address : (nint*)block->Address) = firstBytes;
        }

        block->Length = length;
    }

    // 16, 24, 32, 40, 48, 56, 64, 80, 96 …
    private static long RoomFor(int length)
    {
        long step = Math.Max(8, (1 << BitOperations.Log2((uint)length)) / 4);
        return length <= InlineBytes ? 0 : (length + step - 1) & -step;
    }
}

/// <summary>Reads a <see cref="PostingList"/> forwards. Valid until the dictionary of the list changes.</summary>
internal unsafe struct PostingCursor
{
    /// <summary>The document after the last one.</summary>
    public const int End = int.MaxValue;

    private readonly PostingList* _list;
    private byte* _posting;
    private int _block;
    private int _lastOfBlock;

    public PostingCursor(ref PostingList list, int first)
    {
        _list = (PostingList*)Unsafe.AsPointer(ref list);
        Document = _block = _lastOfBlock = -1;
        Seek(first);
    }

    public static PostingCursor Empty => new() { Document = End };

    public int Document { get; private set; }

    public readonly Posting Posting => new(_posting);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Advance() => Seek(Document + 1);

    /// <summary>Goes on to the first document that is not less than the target.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Seek(int target)
    {
        if (Document < target) GoTo(target);
    }

    /// <summary>Writes the postings of the candidates in a window, and returns their number. It needs room for all offsets.</summary>
    public int Collect(in WindowBits candidates, int start, int end, int term, Span<TermHit> hits)
    {
        int count = 0;
        for (int from = Math.Max(start, Document); from < end; from = Document + 1)
        {
            int first = start + candidates.Next(from - start, end - start);
            if (first >= end) break;
            Seek(first);
            if (Document >= end) break;
            int last = start + candidates.Previous(Math.Min(end - 1, _lastOfBlock) - start);
            count += CollectInBlock(candidates, start, last, term, hits[count..]);
        }

        return count;
    }

    /// <summary>For a list of tags: adds its documents in a window to an empty set, and returns about their number.</summary>
    public int MarkTags(int start, int end, ref WindowBits into)
    {
        int count = 0;
        for (Seek(start); Document < end; Advance())
        {
            int last = Math.Min(end - 1, _lastOfBlock) - start;
            count += MarkDenseTags(start, last, ref into);
            byte* at = _posting;
            int offset = Document - start;
            // The word stays in a register: reading it back after each store would take longer than the rest.
            for (ulong bits = into[offset >> 6]; ; count++)
            {
                int word = offset >> 6;
                into[word] = bits |= 1UL << offset;
                if (offset == last) break;
                at++;
                if ((offset += Posting.ReadNumber(ref at)) > last) break;
                bits &= offset >> 6 == word ? ulong.MaxValue : 0;
            }

            _posting = at;
            Document = start + offset;
            if (Document >= end) break;
        }

        return count;
    }

    // Passes four postings at a time while their gaps are below 16. They are then eight bytes, and one product adds up the gaps.
    private int MarkDenseTags(int start, int last, ref WindowBits into)
    {
        const ulong Gaps = 0x0F00_0F00_0F00_0F00, EachLane = 0x0001_0001_0001_0001;
        PostingList.Block* block = _list->BlockAt(_block);
        byte* at = _posting, end = block->Start + block->Length;
        int offset = Document - start, count = 0;
        for (; at + sizeof(ulong) <= end && offset < Window.MaxWidth - 64; at += sizeof(ulong), count += 4)
        {
            ulong four = BinaryPrimitives.ReadUInt64LittleEndian(new(at, sizeof(ulong))), sums = (four >> 8) * EachLane;
            if ((four & ~Gaps) != 0 || offset + (int)(sums >> 48) > last) break;
            ulong bits = 1 | 1UL << (int)sums | 1UL << (int)(sums >> 16) | 1UL << (int)(sums >> 32);
            into[offset >> 6] |= bits << offset;
            into[(offset >> 6) + 1] |= bits >> 1 >> ~offset;
            offset += (int)(sums >> 48);
        }

        _posting = at;
        Document = start + offset;
        return count;
    }

    // Every posting is written, and kept only if it is a candidate, because a branch on that would often be mispredicted.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int CollectInBlock(in WindowBits candidates, int start, int last, int term, Span<TermHit> hits)
    {
        byte* at = _posting;
        int count = 0, offset = Document - start;
        for (last -= start; offset <= last; offset += Posting.ReadNumber(ref at))
        {
            hits[count] = new(offset, term, new Posting(at));
            count += (int)(candidates[offset >> 6] >> offset) & 1;
            if (offset == last) break;
            at = new Posting(at).End;
        }

        _posting = at;
        Document = start + offset;
        return count;
    }

    private void GoTo(int target)
    {
        if (target > _lastOfBlock && !TryEnterBlock(target)) return;
        byte* at = _posting;
        int document = Document;
        for (; document < target; document += Posting.ReadNumber(ref at)) at = new Posting(at).End;
        _posting = at;
        Document = document;
    }

    private bool TryEnterBlock(int target)
    {
        Document = End;
        if ((_block = _list->FindBlock(_block + 1, target)) == _list->BlockCount) return false;
        PostingList.Block* block = _list->BlockAt(_block);
        byte* at = block->Start, next = _list->BlockAt(_block + 1)->Start;
        for (int line = 0; Sse.IsSupported && line < 3 * 64; line += 64)
        {
            Sse.Prefetch0(at + line);
            Sse.Prefetch0(next + line);
        }

        (Document, _lastOfBlock) = (Posting.ReadNumber(ref at), block->LastDocument);
        _posting = at;
        return true;
    }
}

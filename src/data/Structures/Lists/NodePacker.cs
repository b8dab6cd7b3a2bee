using System;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// Compresses list nodes, and expands them for reading. The last expanded node stays in a buffer, so that reading a range element by
/// element expands each node only once.
/// </summary>
internal sealed unsafe class NodePacker(SlabAllocator slabs)
{
    // As Redis: smaller nodes, or savings below this, are not worth it.
    private const int MinBytes = 48;
    private const int MinGain = 8;

    private LzfCompressor? _compressor;
    private byte[] _scratch = [];
    private byte[] _expanded = [];
    private ListNode* _expandedNode;

    /// <summary>Compresses a node if that saves enough.</summary>
    public void Compress(ListNode* node)
    {
        int length = node->Bytes.Length;
        if (node->IsCompressed != 0 || length < MinBytes) return;
        if (_scratch.Length < length) _scratch = new byte[Math.Max(length, 8192)];
        int packed = (_compressor ??= new()).Compress(node->Bytes.Bytes, _scratch.AsSpan(0, length - MinGain - 1));
        if (packed == 0) return;
        Forget(node);
        node->FreeBytes(slabs);
        node->Bytes = Blob.Of(slabs, _scratch.AsSpan(0, packed));
        node->ExpandedLength = length;
        node->IsCompressed = 1;
    }

    /// <summary>Replaces the compressed bytes of a node by the expanded ones.</summary>
    public void Expand(ListNode* node)
    {
        if (node->IsCompressed == 0) return;
        var expanded = new Blob(slabs.Allocate((nuint)node->ExpandedLength), node->ExpandedLength, node->ExpandedLength);
        Expand(node, expanded.Bytes);
        Forget(node);
        node->FreeBytes(slabs);
        node->Bytes = expanded;
        node->IsCompressed = 0;
    }

    /// <summary>The listpack or element of a node, for reading. Valid until another compressed node is read.</summary>
    public ReadOnlySpan<byte> Look(ListNode* node) => node->IsCompressed == 0 ? node->Bytes.Bytes : LookInto(node);

    /// <summary>Must be called before a node changes or is freed.</summary>
    public void Forget(ListNode* node)
    {
        if (node == _expandedNode) _expandedNode = null;
    }

    private static void Expand(ListNode* node, Span<byte> into)
    {
        bool isExpanded = Lzf.TryExpand(node->Bytes.Bytes, into);
        Invariant.That(isExpanded);
    }

    private ReadOnlySpan<byte> LookInto(ListNode* node)
    {
        Span<byte> expanded = _expanded.AsSpan(0, Math.Min(_expanded.Length, node->ExpandedLength));
        if (node == _expandedNode) return expanded;
        if (_expanded.Length < node->ExpandedLength) _expanded = new byte[Math.Max(node->ExpandedLength, 8192)];
        expanded = _expanded.AsSpan(0, node->ExpandedLength);
        Expand(node, expanded);
        _expandedNode = node;
        return expanded;
    }
}

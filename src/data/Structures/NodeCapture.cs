using System;

namespace Hexad.Structures;

/// <summary>
/// Copies a collection for a snapshot, node by node, while commands change it. The mark of a node shows whether it has been captured, and
/// the items of a node that has not are copied before it changes. So each node that existed at the start is captured once, with the items
/// that it had then. If the order of items matters, they are returned in the order that they had at the start.
/// </summary>
public abstract class NodeCapture : IDisposable
{
    /// <summary>The size of items that were copied before a change and have not been returned yet.</summary>
    public abstract long HeldBytes { get; }

    /// <summary>Adds the next items: about this many bytes, but at least one node. Returns true when there are no more.</summary>
    public abstract bool Copy(ElementBuffer into, int targetBytes);

    /// <summary>
    /// Before the first <see cref="Copy"/>: adds the next items as that will, from the first one to the end of the last long string, so
    /// that a writer of RDB can measure these strings. Returns true when there are no more.
    /// </summary>
    public virtual bool Rehearse(ElementBuffer into, int targetBytes) => true;

    /// <summary>Copies the items of a node that has not been captured and is about to change or to be removed, and marks it.</summary>
    public abstract void Take(nint node);

    /// <summary>Frees the items that are held.</summary>
    public abstract void Dispose();

    private protected static unsafe void SetMark(nint node, byte mark) => *(byte*)node = mark;
}

/// <summary>A structure whose items have no order.</summary>
public interface IUnorderedNodes
{
    /// <summary>
    /// Like <see cref="ICollection.CopyPage"/>, but only for nodes that do not have the mark <see cref="CollectionHeader.Mark"/>, which
    /// they get. The collection may change between calls; each node that is not captured in another way is returned once. Returns true when
    /// there are no more.
    /// </summary>
    bool CopyUncaptured(nint root, CaptureCursor cursor, ElementBuffer into, int targetBytes);

    /// <summary>Adds the items of one node.</summary>
    void CopyNode(nint root, nint node, ElementBuffer into);

    /// <summary>Copies the items of one node ahead of time. A node with several adds them one by one.</summary>
    void HoldNode(nint root, nint node, HeldItems held) => CopyNode(root, node, held.Next());
}

/// <summary>The progress of <see cref="IUnorderedNodes.CopyUncaptured"/>. Each structure uses it in its own way.</summary>
public sealed class CaptureCursor
{
    public ulong Cursor { get; set; }

    public double Score { get; set; }

    public byte[]? Member { get; set; }

    /// <summary>Items that have been copied and not returned yet, such as the rest of a node with very long ones.</summary>
    public HeldItems Held { get; } = new();
}

/// <summary>Returns the items that were copied before a change first, and then those of the remaining nodes.</summary>
public sealed unsafe class UnorderedCapture(IUnorderedNodes structure, nint root) : NodeCapture
{
    private readonly CaptureCursor _cursor = new();
    private bool _isScanned;

    /// <inheritdoc/>
    public override long HeldBytes => _cursor.Held.Bytes;

    /// <inheritdoc/>
    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        int start = into.Length;
        if (!_cursor.Held.MovePart(into)) return false;
        while (!_isScanned && into.Length - start < targetBytes) _isScanned = structure.CopyUncaptured(root, _cursor, into, targetBytes);
        return _isScanned && HeldBytes == 0;
    }

    /// <inheritdoc/>
    public override void Take(nint node)
    {
        SetMark(node, ((CollectionHeader*)root)->Mark);
        structure.HoldNode(root, node, _cursor.Held);
    }

    /// <inheritdoc/>
    public override void Dispose() => _cursor.Held.Dispose();
}

using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// Vector sets: named vectors in a hierarchical navigable small world graph (HNSW). Every element is on the base layer, and each layer
/// above has about one in 16 of the layer below.
///
/// <code>
/// root ─▶ slots ─▶ element: vector, links on each layer, name ─▶ attributes        see VectorNode
///      ├▶ tree of names, through the elements                                     see VectorNames
///      └▶ projection matrix                                                       see VectorProjection
/// </code>
///
/// Costs: with M = 16, about 190 bytes for an element, beside its vector, name and attributes. The table of slots does not shrink.
///
/// The same commands build the same graph on every node: levels come from names, and no decision depends on a slot or an address. The
/// exception is an insertion in slices while other commands change the set.
///
/// For snapshots, the pieces are those of <see cref="VectorPieces"/>.
/// </summary>
public sealed unsafe class VectorSets(CollectionMemory memory) : PiecewiseStructure(memory)
{
    private const int FirstSlotRoom = 4;
    private const int MaxFirstRoom = 32;
    private const nint EmptySlot = 1;

    // The former neighbours of the element that is being removed: for each layer their number, then their slots.
    private readonly List<int> _former = [];
    private long _nextId;

    private SlabAllocator Slabs => Memory.Slabs;

    /// <summary>Creates an empty set, with a new projection matrix if the shape has one.</summary>
    public nint Create(in VectorShape shape)
    {
        nint root = CreateShapeless();
        VectorProjection.Fill(SetShape(new VectorSet(root), shape), Math.Max(shape.InputDimensions, 1));
        return root;
    }

    /// <summary>Adds the element of a complete plan, or replaces its vector and keeps its attributes. Returns its slot.</summary>
    public int Add(VectorSet set, ReadOnlySpan<byte> name, VectorInsertion insertion)
    {
        BeforeChange(VectorPieces.Head);
        byte* attributes = null;
        _former.Clear();
        if (set.Find(name) is > 0 and int old)
        {
            attributes = set.Node(old)->Attributes;
            Detach(set, old);
        }

        int slot = TakeSlot(set);
        int baseRoom = Math.Min(set.Shape.LinksOn(0), MaxFirstRoom), upperRoom = Math.Min(set.Shape.LinksOn(1), MaxFirstRoom);
        Place(set, slot, name, insertion.Search.Query, insertion.Level, baseRoom, upperRoom)->Attributes = attributes;
        new VectorGraph(this, set).Connect(slot, insertion.Plan);
        new VectorNames(set).Add(slot);
        RepairFormer(set);
        set.Root->LastElementId++;
        return slot;
    }

    /// <summary>Adds an element with a new name to a set that has no links, and is only scanned. Returns its slot.</summary>
    public int AddUnlinked(VectorSet set, ReadOnlySpan<byte> name, EncodedVector vector)
    {
        BeforeChange(VectorPieces.Head);
        int slot = TakeSlot(set);
        Place(set, slot, name, vector, level: 0, baseRoom: 0, upperRoom: 0);
        new VectorNames(set).Add(slot);
        return slot;
    }

    /// <summary>Replaces the vector of an element by one with the same direction, so that its links stay.</summary>
    public void SetNorm(VectorSet set, int slot, float norm)
    {
        BeforeChanging(set, slot);
        set.Node(slot)->Norm = norm;
        set.Root->LastElementId++;
    }

    /// <summary>Removes an element.</summary>
    public void Remove(VectorSet set, int slot)
    {
        BeforeChange(VectorPieces.Head);
        SetAttributes(set, slot, default);
        _former.Clear();
        Detach(set, slot);
        RepairFormer(set);
    }

    /// <summary>Replaces the attributes of an element; an empty text removes them.</summary>
    public void SetAttributes(VectorSet set, int slot, ReadOnlySpan<byte> text)
    {
        BeforeChanging(set, slot);
        VectorNode* node = set.Node(slot);
        if (node->Attributes != null)
        {
            Slabs.Free((nint)node->Attributes, node->AttributeBlockBytes);
            node->Attributes = null;
            set.Root->AttributeCount--;
        }

        if (text.IsEmpty) return;
        node->Attributes = (byte*)Slabs.Allocate((nuint)(sizeof(int) + text.Length));
        *(int*)node->Attributes = text.Length;
        text.CopyTo(new Span<byte>(node->Attributes + sizeof(int), text.Length));
        set.Root->AttributeCount++;
    }

    /// <inheritdoc/>
    public override long CountOf(nint root) => new VectorSet(root).Count;

    /// <inheritdoc/>
    public override long PieceCountOf(nint root) => VectorPieces.OfSlot(new VectorSet(root), ((VectorRoot*)root)->LastSlot) + 1;

    /// <inheritdoc/>
    protected override long RehearsedPiecesOf(nint root) => VectorPieces.OfSlot(new VectorSet(root), 1);

    /// <inheritdoc/>
    public override void CopyPiece(nint root, long piece, ElementBuffer into) => VectorPieces.Copy(new VectorSet(root), piece, into);

    /// <inheritdoc/>
    public override nint Duplicate(nint root)
    {
        var copy = (VectorRoot*)Clone(root, (nuint)sizeof(VectorRoot));
        copy->Id = _nextId++;
        copy->Projection = (float*)Clone((nint)copy->Projection, ProjectionBytes(copy));
        copy->Slots = (nint*)Clone((nint)copy->Slots, SlotBytes(copy));
        var set = new VectorSet((nint)copy);
        for (int slot = 1; slot <= copy->LastSlot; slot++)
        {
            if (!set.Has(slot)) continue;
            copy->Slots[slot] = Clone(copy->Slots[slot], set.Node(slot)->BlockBytes(copy->PaddedBytes));
            VectorNode* node = set.Node(slot);
            if (node->Attributes != null) node->Attributes = (byte*)Clone((nint)node->Attributes, node->AttributeBlockBytes);
        }

        return (nint)copy;
    }

    /// <inheritdoc/>
    public override bool FreeSlice(nint root, ref SliceBudget budget)
    {
        var set = new VectorSet(root);
        for (; set.Root->LastSlot > 0; budget.Spend())
        {
            if (budget.IsSpent) return false;
            int slot = set.Root->LastSlot;
            if (set.Has(slot))
            {
                VectorNode* node = set.Node(slot);
                if (node->Attributes != null) Slabs.Free((nint)node->Attributes, node->AttributeBlockBytes);
                Slabs.Free((nint)node, node->BlockBytes(set.Root->PaddedBytes));
            }

            set.Root->LastSlot--;
        }

        if (set.Root->Projection != null) Slabs.Free((nint)set.Root->Projection, ProjectionBytes(set.Root));
        Slabs.Free((nint)set.Root->Slots, SlotBytes(set.Root));
        Slabs.Free(root, (nuint)sizeof(VectorRoot));
        return true;
    }

    /// <inheritdoc/>
    public override ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0)
        {
            var head = (VectorRoot*)(root = Moved(root, (nuint)sizeof(VectorRoot)));
            head->Slots = (nint*)Moved((nint)head->Slots, SlotBytes(head));
            if (head->Projection != null) head->Projection = (float*)Moved((nint)head->Projection, ProjectionBytes(head));
        }

        var set = new VectorSet(root);
        while (++cursor <= (ulong)set.Root->LastSlot)
        {
            int slot = (int)cursor;
            if (set.Has(slot))
            {
                set.Root->Slots[slot] = Moved(set.Root->Slots[slot], set.Node(slot)->BlockBytes(set.Root->PaddedBytes));
                VectorNode* node = set.Node(slot);
                if (node->Attributes != null) node->Attributes = (byte*)Moved((nint)node->Attributes, node->AttributeBlockBytes);
            }

            if (!budget.Spend() && slot < set.Root->LastSlot) return cursor;
        }

        return 0;
    }

    /// <inheritdoc/>
    public override void Validate(nint root)
    {
        var set = new VectorSet(root);
        int count = 0, withAttributes = 0, free = 0;
        for (int slot = 1; slot <= set.Root->LastSlot; slot++)
        {
            if (!set.Has(slot)) continue;
            count++;
            if (!set.AttributesOf(slot).IsEmpty) withAttributes++;
            Invariant.That(set.LevelOf(slot) <= set.TopLevel);
            for (int layer = 0; layer <= set.LevelOf(slot); layer++) ValidateLinks(set, slot, layer);
        }

        for (int slot = set.Root->FreeSlot; slot != 0; slot = (int)(set.Root->Slots[slot] >> 1)) free++;
        Invariant.That(count + free == set.Root->LastSlot);
        Invariant.That(count == new VectorNames(set).Validate(set.Root->NameRoot));
        Invariant.That(withAttributes == set.AttributeCount);
    }

    /// <summary>Creates a set that <see cref="SetShape"/> completes.</summary>
    internal nint CreateShapeless()
    {
        var root = (VectorRoot*)Slabs.AllocateZeroed((nuint)sizeof(VectorRoot));
        root->Header.RootBytes = (uint)sizeof(VectorRoot);
        root->Id = _nextId++;
        root->SlotRoom = FirstSlotRoom;
        root->Slots = (nint*)Slabs.AllocateZeroed(SlotBytes(root));
        return (nint)root;
    }

    /// <summary>Sets the shape of an empty set, and returns its projection matrix for the caller to fill.</summary>
    internal Span<float> SetShape(VectorSet set, in VectorShape shape)
    {
        set.Root->Shape = shape;
        set.Root->PaddedBytes = shape.PaddedBytes;
        if (shape.InputDimensions > 0) set.Root->Projection = (float*)Slabs.Allocate(ProjectionBytes(set.Root));
        return new Span<float>(set.Root->Projection, (int)shape.ProjectionCells);
    }

    /// <summary>Returns a slot without an element.</summary>
    internal int TakeSlot(VectorSet set)
    {
        VectorRoot* root = set.Root;
        int slot = root->FreeSlot;
        if (slot != 0)
        {
            root->FreeSlot = (int)(root->Slots[slot] >> 1);
            return slot;
        }

        if (root->LastSlot + 1 == root->SlotRoom)
        {
            nuint before = SlotBytes(root);
            root->SlotRoom = checked(root->SlotRoom + root->SlotRoom / 2);
            root->Slots = (nint*)Slabs.Reallocate((nint)root->Slots, before, SlotBytes(root));
        }

        root->Slots[++root->LastSlot] = EmptySlot;
        return root->LastSlot;
    }

    /// <summary>Puts an element without links and attributes into a slot. The caller adds it to the names.</summary>
    internal VectorNode* Place(
        VectorSet set, int slot, ReadOnlySpan<byte> name, EncodedVector vector, int level, int baseRoom, int upperRoom)
    {
        BeforeChanging(set, slot);
        var header = new VectorNode
        {
            NameLength = name.Length,
            BaseRoom = (ushort)baseRoom,
            UpperRoom = (ushort)upperRoom,
            Level = (byte)level,
            Norm = vector.Norm,
            Range = vector.Range,
        };
        VectorNode* node = Allocate(set, header, vector.Bytes, name);
        set.Root->Slots[slot] = (nint)node;
        return node;
    }

    /// <summary>Moves an element to a block with more room for links on a layer.</summary>
    internal void Widen(VectorSet set, int slot, int layer)
    {
        const int RoomBeyondLimit = 4;
        VectorNode* old = set.Node(slot);
        VectorNode header = *old;
        int room = header.RoomOn(layer), limit = set.Shape.LinksOn(layer), vectorBytes = set.Root->PaddedBytes;
        room = Math.Min(room < limit ? Math.Min(Math.Max(2 * room, MaxFirstRoom), limit) : room + RoomBeyondLimit, VectorNode.MaxRoom);
        if (layer == 0) header.BaseRoom = (ushort)room;
        else header.UpperRoom = (ushort)room;
        VectorNode* node = Allocate(set, header, new ReadOnlySpan<byte>(VectorNode.VectorOf(old), vectorBytes), set.NameOf(slot));
        for (int i = 0; i <= header.Level; i++)
        {
            int* links = set.Layer(slot, i);
            NativeMemory.Copy(links, VectorNode.LayerOf(node, vectorBytes, i), (nuint)(sizeof(int) * (1 + *links)));
        }

        Slabs.Free((nint)old, old->BlockBytes(vectorBytes));
        set.Root->Slots[slot] = (nint)node;
    }

    /// <summary>Must be called before anything that is saved of a slot changes.</summary>
    internal void BeforeChanging(VectorSet set, int slot)
    {
        set.Root->Version++;
        BeforeChange(VectorPieces.OfSlot(set, slot));
    }

    private VectorNode* Allocate(VectorSet set, in VectorNode header, ReadOnlySpan<byte> vector, ReadOnlySpan<byte> name)
    {
        int vectorBytes = set.Root->PaddedBytes;
        var node = (VectorNode*)Slabs.Allocate(header.BlockBytes(vectorBytes));
        *node = header;
        vector.CopyTo(new Span<byte>(VectorNode.VectorOf(node), vectorBytes));
        for (int layer = 0; layer <= header.Level; layer++) *VectorNode.LayerOf(node, vectorBytes, layer) = 0;
        name.CopyTo(new Span<byte>(VectorNode.LayerOf(node, vectorBytes, header.Level + 1), name.Length));
        return node;
    }

    // Frees an element but for its attributes, and notes its neighbours.
    private void Detach(VectorSet set, int slot)
    {
        for (int layer = 0; layer <= set.LevelOf(slot); layer++)
        {
            _former.Add(set.LinksOf(slot, layer).Length);
            _former.AddRange(set.LinksOf(slot, layer));
            new VectorGraph(this, set).Isolate(slot, layer);
        }

        new VectorNames(set).Remove(slot);
        Slabs.Free(set.Root->Slots[slot], set.Node(slot)->BlockBytes(set.Root->PaddedBytes));
        set.Root->Slots[slot] = (nint)set.Root->FreeSlot << 1 | EmptySlot;
        set.Root->FreeSlot = slot;
    }

    private void RepairFormer(VectorSet set)
    {
        ReadOnlySpan<int> rest = CollectionsMarshal.AsSpan(_former);
        for (int layer = 0; !rest.IsEmpty; layer++, rest = rest[(1 + rest[0])..])
            new VectorGraph(this, set).Repair(rest.Slice(1, rest[0]), layer);
    }

    private static void ValidateLinks(VectorSet set, int slot, int layer)
    {
        ReadOnlySpan<int> links = set.LinksOf(slot, layer);
        Invariant.That(links.Length <= set.Node(slot)->RoomOn(layer));
        foreach (int other in links)
        {
            Invariant.That(other != slot);
            Invariant.That(set.IsOn(other, layer));
            Invariant.That(set.LinksOf(other, layer).Count(slot) == 1);
        }
    }

    private nint Clone(nint block, nuint bytes)
    {
        if (block == 0) return 0;
        nint copy = Slabs.Allocate(bytes);
        NativeMemory.Copy((void*)block, (void*)copy, bytes);
        return copy;
    }

    private nint Moved(nint block, nuint bytes) => Slabs.TryRelocate(block, bytes, out nint moved) ? moved : block;

    private static nuint SlotBytes(VectorRoot* root) => (nuint)root->SlotRoom * (nuint)sizeof(nint);

    private static nuint ProjectionBytes(VectorRoot* root) => (nuint)root->Shape.ProjectionCells * sizeof(float);
}

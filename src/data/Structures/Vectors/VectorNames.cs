using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// The elements of a vector set in the order of their names: a weight-balanced binary tree (Nievergelt and Reingold, with the parameters 3
/// and 2 that Hirai and Yamamoto proved) whose nodes are the elements' blocks. The sizes that balance it also give ranks, for ranges and
/// random elements. Each subtree knows its highest level, so the entry of the graph follows from the contents alone. All operations take
/// O(log N) comparisons.
/// </summary>
internal readonly unsafe struct VectorNames(VectorSet set)
{
    private const int MaxImbalance = 3;
    private const int DoubleRotationRatio = 2;

    public int Find(ReadOnlySpan<byte> name)
    {
        int slot = set.Root->NameRoot;
        while (slot != 0)
        {
            int order = name.SequenceCompareTo(set.NameOf(slot));
            if (order == 0) break;
            slot = order < 0 ? set.Node(slot)->Left : set.Node(slot)->Right;
        }

        return slot;
    }

    public int CountBefore(ReadOnlySpan<byte> name, bool isIncluded)
    {
        int count = 0;
        for (int slot = set.Root->NameRoot; slot != 0;)
        {
            VectorNode* node = set.Node(slot);
            int order = set.NameOf(slot).SequenceCompareTo(name);
            bool isBefore = order < 0 || (order == 0 && isIncluded);
            if (isBefore) count += SizeOf(node->Left) + 1;
            slot = isBefore ? node->Right : node->Left;
        }

        return count;
    }

    public int AtRank(int rank)
    {
        for (int slot = set.Root->NameRoot; ;)
        {
            VectorNode* node = set.Node(slot);
            int before = SizeOf(node->Left);
            if (rank == before) return slot;
            slot = rank < before ? node->Left : node->Right;
            if (rank > before) rank -= before + 1;
        }
    }

    /// <summary>Adds an element whose name is not in the tree.</summary>
    public void Add(int slot) => SetRoot(Add(set.Root->NameRoot, slot, set.NameOf(slot)));

    public void Remove(int slot) => SetRoot(Remove(set.Root->NameRoot, set.NameOf(slot)));

    /// <summary>Checks a subtree, and returns its size.</summary>
    public int Validate(int slot)
    {
        if (slot == 0) return 0;
        VectorNode* node = set.Node(slot);
        int left = Validate(node->Left), right = Validate(node->Right);
        Invariant.That(node->Size == left + right + 1);
        Invariant.That(!Outweighs(node->Left, node->Right));
        Invariant.That(!Outweighs(node->Right, node->Left));
        Invariant.That(node->TopLevel == Math.Max(node->Level, Math.Max(TopOf(node->Left), TopOf(node->Right))));
        Invariant.That(Find(set.NameOf(slot)) == slot);
        return node->Size;
    }

    private void SetRoot(int slot)
    {
        set.Root->NameRoot = slot;
        for (int top = TopOf(slot); slot != 0;)
        {
            VectorNode* node = set.Node(slot);
            if (TopOf(node->Left) == top) slot = node->Left;
            else if (node->Level == top) break;
            else slot = node->Right;
        }

        set.Root->Entry = slot;
    }

    private int Add(int tree, int slot, ReadOnlySpan<byte> name)
    {
        if (tree == 0) return Join(0, slot, 0);
        VectorNode* node = set.Node(tree);
        return name.SequenceCompareTo(set.NameOf(tree)) < 0
            ? Balance(Add(node->Left, slot, name), tree, node->Right)
            : Balance(node->Left, tree, Add(node->Right, slot, name));
    }

    private int Remove(int tree, ReadOnlySpan<byte> name)
    {
        VectorNode* node = set.Node(tree);
        int order = name.SequenceCompareTo(set.NameOf(tree));
        if (order < 0) return Balance(Remove(node->Left, name), tree, node->Right);
        if (order > 0) return Balance(node->Left, tree, Remove(node->Right, name));
        if (node->Right == 0) return node->Left;
        int right = RemoveFirst(node->Right, out int successor);
        return Balance(node->Left, successor, right);
    }

    private int RemoveFirst(int tree, out int first)
    {
        VectorNode* node = set.Node(tree);
        first = tree;
        return node->Left == 0 ? node->Right : Balance(RemoveFirst(node->Left, out first), tree, node->Right);
    }

    // Joins two subtrees that were in balance before one of them gained or lost an element.
    private int Balance(int left, int middle, int right)
    {
        if (Outweighs(right, left))
        {
            int inner = set.Node(right)->Left, outer = set.Node(right)->Right;
            if (WeightOf(inner) < DoubleRotationRatio * WeightOf(outer)) return Join(Join(left, middle, inner), right, outer);
            return Join(Join(left, middle, set.Node(inner)->Left), inner, Join(set.Node(inner)->Right, right, outer));
        }

        if (Outweighs(left, right))
        {
            int inner = set.Node(left)->Right, outer = set.Node(left)->Left;
            if (WeightOf(inner) < DoubleRotationRatio * WeightOf(outer)) return Join(outer, left, Join(inner, middle, right));
            return Join(Join(outer, left, set.Node(inner)->Left), inner, Join(set.Node(inner)->Right, middle, right));
        }

        return Join(left, middle, right);
    }

    private int Join(int left, int middle, int right)
    {
        VectorNode* node = set.Node(middle);
        node->Left = left;
        node->Right = right;
        node->Size = SizeOf(left) + SizeOf(right) + 1;
        node->TopLevel = (byte)Math.Max(node->Level, Math.Max(TopOf(left), TopOf(right)));
        return middle;
    }

    private bool Outweighs(int tree, int other) => WeightOf(tree) > MaxImbalance * WeightOf(other);

    private long WeightOf(int tree) => SizeOf(tree) + 1L;

    private int SizeOf(int tree) => tree == 0 ? 0 : set.Node(tree)->Size;

    private int TopOf(int tree) => tree == 0 ? -1 : set.Node(tree)->TopLevel;
}

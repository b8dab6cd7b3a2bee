using System;
using System.Runtime.CompilerServices;

namespace Hexad.Search;

/// <summary>
/// An array in native memory that grows on demand; new items are zero. Contract: every access is checked, and a reference or a span is
/// valid until the length changes.
/// </summary>
public sealed unsafe class NativeArray<T>(IndexMemory memory) where T : unmanaged
{
    private T* _items;
    private int _capacity;

    public int Length { get; private set; }

    public Span<T> Span => new(_items, Length);

    public ref T this[int index] => ref Span[index];

    /// <summary>The item, or zero beyond the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T Get(int index) => (uint)index < (uint)Length ? _items[index] : default;

    /// <summary>The item, for which the array grows if needed.</summary>
    public ref T Reach(int index)
    {
        if (index >= Length) Resize(index + 1);
        return ref this[index];
    }

    public void Add(T item) => Reach(Length) = item;

    public T Pop()
    {
        T last = this[Length - 1];
        Resize(Length - 1);
        return last;
    }

    public void Insert(int index, T item)
    {
        Resize(Length + 1);
        Span[index..^1].CopyTo(Span[(index + 1)..]);
        this[index] = item;
    }

    public void RemoveAt(int index)
    {
        Span[(index + 1)..].CopyTo(Span[index..]);
        Resize(Length - 1);
    }

    public void Resize(int length)
    {
        if (length > _capacity || length < _capacity / 2 || length == 0)
        {
            int capacity = length == 0 ? 0 : (int)Math.Min(int.MaxValue, length + length / 8L + 4);
            _items = (T*)memory.Reallocate((nint)_items, (long)_capacity * sizeof(T), (long)capacity * sizeof(T));
            _capacity = capacity;
        }

        if (length > Length) new Span<T>(_items + Length, length - Length).Clear();
        Length = length;
    }

    public void Free() => Resize(0);
}

using System;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Builds a value from the inside out, for the parsers. The items of open arrays and objects wait on a stack, so that each block is
/// allocated once, with its exact size.
/// </summary>
public sealed class JsonBuilder(JsonHeap heap)
{
    private const int KeptItems = 64 * 1024;

    private JsonValue[] _stack = new JsonValue[64];
    private long _size;
    private int _depth;
    private int _deepest;

    /// <summary>How many integers beyond 64 bits have become doubles. Only valkey-json keeps their digits.</summary>
    public long RoundedIntegers { get; internal set; }

    internal JsonHeap Heap => heap;

    /// <summary>Room for a string whose escapes are replaced.</summary>
    internal GrowableBuffer Scratch { get; } = new();

    /// <summary>The number of items on the stack.</summary>
    internal int Count { get; private set; }

    /// <summary>The size of all of them.</summary>
    internal long Size => _size;

    internal JsonValue Last => _stack[Count - 1];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Push(JsonValue value)
    {
        if (Count == _stack.Length) Array.Resize(ref _stack, 2 * Count);
        _stack[Count++] = value;
        _size += value.OwnSize;
    }

    internal void ReplaceLast(JsonValue value)
    {
        _size -= heap.Free(_stack[--Count]);
        Push(value);
    }

    /// <summary>Begins an array or an object, whose first item will be at <see cref="Count"/>. False if that is too deep.</summary>
    internal bool TryOpen()
    {
        _deepest = Math.Max(_deepest, ++_depth);
        return _depth <= JsonValue.MaxDepth;
    }

    /// <summary>Replaces the items from <paramref name="first"/> on by the array or object that has them.</summary>
    internal void Close(int first, bool isMap)
    {
        ReadOnlySpan<JsonValue> items = _stack.AsSpan(first, Count - first);
        JsonValue container = isMap ? heap.NewMap(items, ref _size) : heap.NewArray(items);
        Count = first;
        _depth--;
        Push(container);
    }

    /// <summary>Ends a parse: hands out the one value on the stack, or after a fault frees all of them.</summary>
    internal JsonItem End(bool isComplete)
    {
        Invariant.That(!isComplete || Count == 1);
        JsonItem item = isComplete ? new(_stack[0], _size, _deepest) : new(JsonValue.Null);
        for (int i = 0; !isComplete && i < Count; i++) heap.Free(_stack[i]);
        (Count, _size, _depth, _deepest) = (0, 0, 0, 0);
        if (_stack.Length > KeptItems) _stack = new JsonValue[KeptItems];
        Scratch.Clear();
        return item;
    }
}

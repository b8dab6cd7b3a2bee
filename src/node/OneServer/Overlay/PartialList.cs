//   pushed on the left │ the elements from _start up to _end of the original │ pushed on the right
using System;
using System.Collections.Generic;
using System.Linq;
using static Hexad.OneServer.ReplyText;

namespace Hexad.OneServer;

/// <summary>Follows the changes at both ends of a large list.</summary>
internal sealed class PartialList(string key, OverlayStore store) : PartialValue
{
    private List<string> _head = [], _tail = [];
    private long _start, _end = IntegerOf(store.Read(["LLEN", key])!);

    public override bool IsGone => Count == 0;

    private long TailAt => _head.Count + _end - _start;

    private long Count => TailAt + _tail.Count;

    public override string? Run(string[] call)
    {
        switch (call)
        {
            case ["LLEN", _]:
                return Integer(Count);
            case ["LPUSH" or "LPUSHX", _, .. var elements]:
                _head.InsertRange(0, Enumerable.Reverse(elements));
                return Integer(Count);
            case ["RPUSH" or "RPUSHX", _, .. var elements]:
                _tail.AddRange(elements);
                return Integer(Count);
            case ["LPOP" or "RPOP", _]:
                return Pop(1, isLeft: call[0] == "LPOP") is [var element] ? Bulk(element) : null;
            case ["LPOP" or "RPOP", _, var count] when NumberOf(count) is >= 0 and long wanted:
                return Pop(Math.Min(wanted, Count), isLeft: call[0] == "LPOP") is { } popped ? ArrayOf(popped) : null;
            case ["LINDEX", _, var index] when RangeOf(index, index, Count) is var (start, end):
                return start == end ? Null : Read(start, end) is [var found] ? Bulk(found) : null;
            case ["LRANGE", _, var first, var last] when RangeOf(first, last, Count) is var (start, end):
                return Read(start, end) is { } range ? ArrayOf(range) : null;
            case ["LTRIM", _, var first, var last] when RangeOf(first, last, Count) is var (start, end):
                Keep(start, end);
                return Ok;
            default:
                return null;
        }
    }

    private static List<string> Slice(List<string> pushed, long start, long end) =>
        pushed[(int)Math.Clamp(start, 0, pushed.Count)..(int)Math.Clamp(end, 0, pushed.Count)];

    private string[]? Pop(long count, bool isLeft)
    {
        if ((isLeft ? Read(0, count) : Read(Count - count, Count)) is not { } popped) return null;
        if (!isLeft) Array.Reverse(popped);
        Keep(isLeft ? count : 0, isLeft ? Count : Count - count);
        return popped;
    }

    private string[]? Read(long start, long end)
    {
        (long from, long to) = (InOriginal(start), InOriginal(end));
        string? middle = from == to ? EmptyArray : store.Read(["LRANGE", key, $"{from}", $"{to - 1}"]);
        return middle is null ? null : [.. Slice(_head, start, end), .. TextsOf(middle), .. Slice(_tail, start - TailAt, end - TailAt)];
    }

    private void Keep(long start, long end) => (_head, _start, _end, _tail) =
        (Slice(_head, start, end), InOriginal(start), InOriginal(end), Slice(_tail, start - TailAt, end - TailAt));

    private long InOriginal(long position) => Math.Clamp(_start + position - _head.Count, _start, _end);
}

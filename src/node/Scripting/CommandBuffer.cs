using System;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>The arguments of <c>redis.call</c> as a request: copied once, into memory that the next call uses again.</summary>
public sealed class CommandBuffer
{
    private const int MostKeptBytes = 64 * 1024, MostKeptRanges = 1024, LongestNumber = 40;

    private byte[] _bytes = new byte[256];
    private ArgumentRange[] _ranges = new ArgumentRange[16];
    private int _length;
    private int _count;

    public Arguments Arguments => new(_bytes, _ranges.AsSpan(0, _count));

    /// <summary>The length of all strings among the arguments. One string can be among them thousands of times.</summary>
    public static long BytesOf(ReadOnlySpan<Value> arguments)
    {
        long bytes = 0;
        foreach (ref readonly Value argument in arguments) bytes += argument.AsString?.Length ?? 0;
        return bytes;
    }

    /// <summary>Takes the arguments of a call; false if one of them is neither string nor number.</summary>
    public bool TryFill(ReadOnlySpan<Value> arguments)
    {
        if (_bytes.Length > MostKeptBytes) _bytes = new byte[256];
        if (_ranges.Length > MostKeptRanges) _ranges = new ArgumentRange[16];
        if (_ranges.Length < arguments.Length) _ranges = new ArgumentRange[Math.Max(arguments.Length, _ranges.Length * 2)];
        _length = _count = 0;
        foreach (ref readonly Value argument in arguments)
        {
            int start = _length;
            if (argument.AsString is { } text)
            {
                MakeRoom(text.Length);
                text.Span.CopyTo(_bytes.AsSpan(start));
                _length += text.Length;
            }
            else if (argument.IsNumber)
            {
                MakeRoom(LongestNumber);
                _length += Write(argument.Number, _bytes.AsSpan(start));
            }
            else
            {
                return false;
            }

            _ranges[_count++] = new ArgumentRange(start, _length - start);
        }

        return true;
    }

    // With all digits: what scripts see of a number, 14 digits, would change it.
    private static int Write(double number, Span<byte> to)
    {
        if (!NumberText.TryWhole(number, out long whole)) return NumberText.Double(number, to);
        Utf8Formatter.TryFormat(whole, to, out int length);
        return length;
    }

    private void MakeRoom(int size)
    {
        if (_bytes.Length - _length < size) Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, checked(_length + size)));
    }
}

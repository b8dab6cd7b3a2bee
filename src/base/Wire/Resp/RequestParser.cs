using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;

namespace Hexad.Wire.Resp;

/// <summary>The position of an argument in the received data.</summary>
public readonly record struct ArgumentRange(int Start, int Length);

/// <summary>The arguments of a request, including the name of the command, as ranges of the received data.</summary>
public readonly ref struct Arguments(ReadOnlySpan<byte> bytes, ReadOnlySpan<ArgumentRange> ranges)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private readonly ReadOnlySpan<ArgumentRange> _ranges = ranges;

    /// <summary>The number of arguments, including the name of the command.</summary>
    public int Count => _ranges.Length;

    /// <summary>The argument at <paramref name="index"/>.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            ArgumentRange range = _ranges[index];
            return _bytes.Slice(range.Start, range.Length);
        }
    }

    /// <summary>
    /// A copy, field by field. A copy with wider loads, right after the fields were written, would have to wait until they are in memory.
    /// </summary>
    public Arguments Copy() => new(_bytes, _ranges);

    /// <summary>The arguments from <paramref name="index"/> on.</summary>
    public Arguments From(int index) => new(_bytes, _ranges[index..]);

    /// <summary>
    /// The whole call, if the bytes around its arguments are exactly those with which <see cref="CommandEncoder"/> would encode it: then it
    /// can be copied instead. Only for up to nine arguments of less than 100 bytes; with longer ones, copying them takes most of the time.
    /// </summary>
    public bool TryGetEncoded(out ReadOnlySpan<byte> encoded)
    {
        encoded = default;
        int start = _ranges[0].Start - HeaderBytes(_ranges[0].Length) - CountBytes;
        if (start < 0 || Count > 9) return false;
        ReadOnlySpan<byte> rest = _bytes[start..];
        if (BinaryPrimitives.ReadUInt32LittleEndian(rest) != CommandEncoder.ShortHeader((byte)'*', Count)) return false;
        int position = CountBytes;
        foreach (ArgumentRange range in _ranges)
        {
            int header = HeaderBytes(range.Length);
            int end = position + header + range.Length;
            if (range.Length >= 100 || range.Start != start + position + header || end + 2 > rest.Length) return false;
            ulong expected = CommandEncoder.ShortHeader((byte)'$', range.Length);
            ulong found = BinaryPrimitives.ReadUInt32LittleEndian(rest[position..]);
            found |= (ulong)rest[position + header - 1] << (8 * (header - 1));
            if (found != expected || BinaryPrimitives.ReadUInt16LittleEndian(rest[end..]) != CommandEncoder.LineEnd) return false;
            position = end + 2;
        }

        encoded = rest[..position];
        return true;
    }

    private const int CountBytes = 4;

    private static int HeaderBytes(int length) => length < 10 ? 4 : 5;
}

/// <summary>The result of <see cref="RequestParser.Parse"/>.</summary>
public enum ParseOutcome
{
    /// <summary>More data is needed.</summary>
    NeedMore,

    /// <summary>The maximum number of requests has been parsed. There may be more in the data.</summary>
    Full,

    /// <summary>The data is invalid; <see cref="RequestParser.Fault"/> has the reason. Requests before it are valid.</summary>
    Malformed,
}

/// <summary>The limits of a request.</summary>
public struct RequestLimits
{
    /// <summary>The maximum length of an argument in bytes (<c>proto-max-bulk-len</c>).</summary>
    public long MaxBulkLength;

    /// <summary>
    /// Whether the client has not authenticated yet. In this case, there may be at most 10 arguments of at most 16384 bytes.
    /// </summary>
    public bool Unauthenticated;
}

/// <summary>
/// Parses the requests of a client: RESP arrays of bulk strings, and inline commands.
///
/// <code>
///   request = "*" count CRLF count·( "$" length CRLF bytes CRLF )  |  arguments CRLF
/// </code>
///
/// The parser continues where it has stopped, so data that arrives byte by byte costs no more than data that arrives at once. It parses
/// several requests ahead, so that their keys can be prefetched before the first one is executed. Ranges are offsets into the span for <see
/// cref="Parse"/>, whose start must not change without a call of <see cref="Shift"/> or <see cref="Reset"/>.
///
/// A request of many short arguments can need more memory for their positions than for its bytes. It is counted with the input buffers in
/// <paramref name="memory"/>.
/// </summary>
public sealed class RequestParser(SpareBlocks? memory = null)
{
    /// <summary>The maximum number of requests that are parsed ahead.</summary>
    public const int Ahead = 16;

    private const int InlineMax = 64 * 1024;
    private const int CountMax = int.MaxValue;
    private const int FewRanges = 64;
    private const int KeptRanges = 16 * FewRanges;
    private const int ShortRun = 10;
    private const int ShortCountMax = 9;
    private const int ShortBulkMax = 99;
    private const int NoNumber = 0;
    private const int UnauthenticatedCountMax = 10;
    private const int UnauthenticatedBulkMax = 16384;
    private readonly RequestBounds[] _requests = new RequestBounds[Ahead];
    private ArgumentRange[] _ranges = new ArgumentRange[FewRanges];
    private int _rangeCount;
    private int _firstRange;
    private int _position;
    private int _argumentsLeft;
    private long _bulkLength = -1;
    private byte[] _unquoted = [];

    private record struct RequestBounds(int FirstRange, int Count, int End, bool Unquoted);

    /// <summary>The number of complete requests.</summary>
    public int Count { get; private set; }

    /// <summary>After <see cref="ParseOutcome.Malformed"/>: the text after "Protocol error: ".</summary>
    public string Fault { get; private set; } = "";

    /// <summary>The length of the current incomplete argument; -1 if it is unknown.</summary>
    public long AwaitedLength => _bulkLength;

    /// <summary>How many bytes that argument lacks, with its line end, if the parsed span had this length; 0 if that is unknown.</summary>
    public long MissingBytes(int parsedLength) => _bulkLength < 0 ? 0 : _position + _bulkLength + 2 - parsedLength;

    /// <summary>Memory for the positions of the arguments, beyond what every parser has.</summary>
    public long ExtraBytes => (_ranges.Length - FewRanges) * (long)Unsafe.SizeOf<ArgumentRange>();

    /// <summary>The position of the data that has not been parsed yet.</summary>
    public int Position => _position;

    /// <summary>The arguments of a request, in the span that was parsed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Arguments Request(int index, ReadOnlySpan<byte> bytes)
    {
        ref RequestBounds request = ref _requests[index];
        return new Arguments(request.Unquoted ? _unquoted : bytes, _ranges.AsSpan(request.FirstRange, request.Count));
    }

    /// <summary>The end of a request in the parsed span.</summary>
    public int EndOf(int index) => _requests[index].End;

    /// <summary>Resets the parser: the next data is the start of a request.</summary>
    public void Reset()
    {
        Count = _rangeCount = _firstRange = _position = _argumentsLeft = 0;
        _bulkLength = -1;
        FreeRanges();
    }

    /// <summary>Resets the parser and frees the memory for the positions of many arguments.</summary>
    public void Release()
    {
        Reset();
        if (_ranges.Length > FewRanges) Resize(FewRanges);
    }

    /// <summary>
    /// Removes the complete requests, after the caller has removed their <paramref name="bytes"/> bytes from the start of the buffer.
    /// </summary>
    public void Shift(int bytes)
    {
        int begun = _rangeCount - _firstRange;
        for (int i = 0; i < begun; i++)
        {
            ArgumentRange range = _ranges[_firstRange + i];
            _ranges[i] = range with { Start = range.Start - bytes };
        }

        _rangeCount = begun;
        _firstRange = 0;
        _position -= bytes;
        Count = 0;
        FreeRanges();
    }

    /// <summary>Continues parsing, until there are <see cref="Ahead"/> requests or many arguments, or the data ends.</summary>
    public ParseOutcome Parse(ReadOnlySpan<byte> bytes, in RequestLimits limits)
    {
        while (Count < Ahead)
        {
            if (_argumentsLeft == 0)
            {
                if (limits.MaxBulkLength >= ShortBulkMax && ParseShort(bytes)) return ParseOutcome.Full;
                if (_position >= bytes.Length) return ParseOutcome.NeedMore;
                if (bytes[_position] != '*')
                {
                    int before = Count;
                    int position = _position;
                    ParseOutcome inline = ParseInline(bytes);
                    if (inline != ParseOutcome.Full) return inline;
                    if (Count > before || _position == position) return ParseOutcome.Full;
                    continue;
                }

                int start = _position;
                ParseOutcome header = ParseCount(bytes, limits);
                if (header != ParseOutcome.Full) return header;
                if (_argumentsLeft == 0) continue;

                // Parsing ahead is not worth an array that must be allocated for each batch.
                if (Count > 0 && _argumentsLeft > KeptRanges - _rangeCount)
                {
                    (_position, _argumentsLeft) = (start, 0);
                    return ParseOutcome.Full;
                }

                if (limits.MaxBulkLength >= ShortBulkMax) ParseShortRuns(bytes);
            }

            ParseOutcome rest = ParseArguments(bytes, limits);
            if (rest != ParseOutcome.Full) return rest;
            _requests[Count++] = new RequestBounds(_firstRange, _rangeCount - _firstRange, _position, false);
            _firstRange = _rangeCount;
        }

        return ParseOutcome.Full;
    }

    // Whole requests whose numbers have one digit, or two for a length, with one load for each line. Stops before any other request.
    private bool ParseShort(ReadOnlySpan<byte> bytes)
    {
        const uint CountLine = '*' | '\r' << 16 | '\n' << 24;
        ArgumentRange[] ranges = _ranges;
        int position = _position, first = _rangeCount, count = Count;
        while (count < Ahead && bytes.Length - position >= sizeof(uint) && first + ShortCountMax <= ranges.Length)
        {
            uint line = BinaryPrimitives.ReadUInt32LittleEndian(bytes[position..]);
            int arguments = (byte)(line >> 8) - '0';
            if ((line & 0xFFFF00FF) != CountLine || (uint)(arguments - 1) >= ShortCountMax) break;
            int end = ShortArguments(bytes, position + sizeof(uint), ranges.AsSpan(first, arguments));
            if ((uint)end > (uint)bytes.Length) break;
            _requests[count++] = new RequestBounds(first, arguments, end, false);
            (position, first) = (end, first + arguments);
        }

        (_position, _rangeCount, _firstRange, Count) = (position, first, first, count);
        return count == Ahead;
    }

    // The same for the start of a long request.
    private void ParseShortRuns(ReadOnlySpan<byte> bytes)
    {
        while (_argumentsLeft >= ShortRun && _rangeCount + ShortRun <= _ranges.Length)
        {
            int end = ShortArguments(bytes, _position, _ranges.AsSpan(_rangeCount, ShortRun));
            if ((uint)end > (uint)bytes.Length) return;
            (_position, _rangeCount, _argumentsLeft) = (end, _rangeCount + ShortRun, _argumentsLeft - ShortRun);
        }
    }

    // Returns the end of the last argument, which may lie beyond the data; or -1.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ShortArguments(ReadOnlySpan<byte> bytes, int position, Span<ArgumentRange> ranges)
    {
        for (int i = 0; i < ranges.Length; i++)
        {
            if ((uint)position + sizeof(uint) > (uint)bytes.Length) return -1;
            uint line = BinaryPrimitives.ReadUInt32LittleEndian(bytes[position..]);
            uint length = (byte)(line >> 8) - (uint)'0', second = (byte)(line >> 16);
            if ((byte)line != '$' || length > 9) return -1;
            if (second != '\r')
            {
                if (line >> 24 != '\r' || length == 0 || second - '0' > 9) return -1;
                length = length * 10 + second - '0';
                position++;
            }

            ranges[i] = new ArgumentRange(position + sizeof(uint), (int)length);
            position += sizeof(uint) + (int)length + 2;
        }

        return position;
    }

    // "*" count CRLF
    private ParseOutcome ParseCount(ReadOnlySpan<byte> bytes, in RequestLimits limits)
    {
        ReadOnlySpan<byte> rest = bytes[_position..];
        int end = NumberEnd(rest, out long count);
        if (end < 0) return rest.Length > InlineMax ? Malformed("too big mbulk count string") : ParseOutcome.NeedMore;
        if (end == NoNumber || count > CountMax) return Malformed("invalid multibulk length");
        if (count > UnauthenticatedCountMax && limits.Unauthenticated) return Malformed("unauthenticated multibulk length");
        _position += end + 2;
        _argumentsLeft = count <= 0 ? 0 : (int)count;
        return ParseOutcome.Full;
    }

    // "$" length CRLF bytes CRLF
    private ParseOutcome ParseArguments(ReadOnlySpan<byte> bytes, in RequestLimits limits)
    {
        // The position is a local variable, so that it stays in a register: a field would be written and read for each argument.
        int position = _position;
        long bulkLength = _bulkLength;
        ParseOutcome outcome = ParseOutcome.Full;
        for (; _argumentsLeft > 0; _argumentsLeft--)
        {
            if (bulkLength < 0)
            {
                ReadOnlySpan<byte> rest = bytes[Math.Min(position, bytes.Length)..];
                int end = NumberEnd(rest, out long length);
                if (end <= NoNumber || rest[0] != '$' || !IsAllowed(length, limits))
                {
                    outcome = NoArgument(rest, end, length, limits);
                    break;
                }

                position += end + 2;
                bulkLength = length;
            }

            if (bytes.Length - position < bulkLength + 2)
            {
                outcome = ParseOutcome.NeedMore;
                break;
            }

            Add(new ArgumentRange(position, (int)bulkLength));
            position += (int)bulkLength + 2;
            bulkLength = -1;
        }

        _position = position;
        _bulkLength = bulkLength;
        return outcome;
    }

    private static bool IsAllowed(long length, in RequestLimits limits) =>
        length >= 0 && length <= limits.MaxBulkLength && (length <= UnauthenticatedBulkMax || !limits.Unauthenticated);

    private ParseOutcome NoArgument(ReadOnlySpan<byte> rest, int end, long length, in RequestLimits limits)
    {
        if (end < 0) return rest.Length > InlineMax ? Malformed("too big bulk count string") : ParseOutcome.NeedMore;
        if (rest[0] != '$') return Malformed($"expected '$', got '{(char)rest[0]}'");
        return Malformed(end == NoNumber || length < 0 || length > limits.MaxBulkLength
            ? "invalid bulk length"
            : "unauthenticated bulk length");
    }

    // The end of a line with a mark and a number; NoNumber if the number is invalid, negative if the line is incomplete.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int NumberEnd(ReadOnlySpan<byte> rest, out long number)
    {
        // Most numbers have one or two digits.
        if (rest.Length > 4 && (uint)(rest[1] - '0') <= 9)
        {
            number = rest[1] - '0';
            if (rest[2] == '\r') return 2;
            if (rest[3] == '\r' && number > 0 && (uint)(rest[2] - '0') <= 9)
            {
                number = number * 10 + rest[2] - '0';
                return 3;
            }
        }

        return AnyNumberEnd(rest, out number);
    }

    private static int AnyNumberEnd(ReadOnlySpan<byte> rest, out long number)
    {
        int end = LineEnd(rest);
        number = 0;
        return end < 0 || NumberText.TryInt64(rest[1..end], out number) ? end : NoNumber;
    }

    // arguments CRLF, or LF alone
    private ParseOutcome ParseInline(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> rest = bytes[_position..];
        int feed = rest.IndexOf((byte)'\n');
        if (feed < 0) return rest.Length > InlineMax ? Malformed("too big inline request") : ParseOutcome.NeedMore;
        ReadOnlySpan<byte> line = rest[..feed];
        if (line.Length > 0 && line[^1] == '\r') line = line[..^1];
        bool unquoted = line.IndexOfAny((byte)'"', (byte)'\'', (byte)0) >= 0;

        // There is only one buffer for unquoted arguments, so the requests before this one must be executed first.
        if (unquoted && Count > 0) return ParseOutcome.Full;
        int lineStart = _position;
        if (!(unquoted ? SplitQuoted(line) : SplitPlain(line, lineStart))) return Malformed("unbalanced quotes in request");
        _position += feed + 1;
        if (_rangeCount > _firstRange) _requests[Count++] = new RequestBounds(_firstRange, _rangeCount - _firstRange, _position, unquoted);
        _firstRange = _rangeCount;
        return ParseOutcome.Full;
    }

    private bool SplitPlain(ReadOnlySpan<byte> line, int start)
    {
        for (int i = 0; i < line.Length;)
        {
            if (IsSpace(line[i]))
            {
                i++;
                continue;
            }

            int from = i;
            while (i < line.Length && !IsSpace(line[i])) i++;
            Add(new ArgumentRange(start + from, i - from));
        }

        return true;
    }

    private bool SplitQuoted(ReadOnlySpan<byte> line)
    {
        var words = new QuotedArguments(line);
        _unquoted = new byte[line.Length];
        int used = 0;
        while (words.Next(_unquoted.AsSpan(used), out int length))
        {
            Add(new ArgumentRange(used, length));
            used += length;
        }

        return !words.Unbalanced;
    }

    private static bool IsSpace(byte b) => b is (byte)' ' or (byte)'\t' or (byte)'\v' or (byte)'\f' or (byte)'\r' or (byte)'\n';

    // As Redis: the first "\r" ends a line, whatever the next byte is; but this byte must have been received.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LineEnd(ReadOnlySpan<byte> rest)
    {
        // Most numbers have one to three digits.
        for (int i = 1; i < rest.Length - 1 && i < 8; i++)
            if (rest[i] == '\r') return i;
        if (rest.Length <= 8) return -1;
        int end = rest[8..].IndexOf((byte)'\r');
        return end < 0 || end + 8 >= rest.Length - 1 ? -1 : end + 8;
    }

    private void Add(ArgumentRange range)
    {
        if (_rangeCount == _ranges.Length) Resize(_ranges.Length * 2);
        _ranges[_rangeCount++] = range;
    }

    private void FreeRanges()
    {
        if (_ranges.Length > KeptRanges && _rangeCount < FewRanges) Resize(FewRanges);
    }

    private void Resize(int count)
    {
        long before = ExtraBytes;
        Array.Resize(ref _ranges, count);
        if (memory is not null) memory.UsedBytes += ExtraBytes - before;
    }

    private ParseOutcome Malformed(string fault)
    {
        Fault = fault;
        return ParseOutcome.Malformed;
    }
}

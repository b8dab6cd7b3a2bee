using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Wire.Resp;

/// <summary>
/// Writes replies in RESP2 or RESP3. Only this class knows the difference. A reply cannot fail, because the queue grows. Each method quotes
/// its line of the protocol specification.
/// </summary>
public sealed class ReplyWriter
{
    /// <summary>The room that <see cref="BulkHeader"/> needs.</summary>
    public const int MaxBulkHeaderBytes = 13;

    private OutputQueue _out;
    private bool _resp3;
    private readonly OutputQueue _aside;
    private readonly SegmentPool _pool;
    private OutputQueue? _main;

    /// <summary>Creates a writer. The pool is for collections whose size is only known at their end.</summary>
    public ReplyWriter(OutputQueue target, SegmentPool pool)
    {
        _out = target;
        _aside = new OutputQueue(pool);
        _pool = pool;
    }

    /// <summary>Whether replies are written as RESP3.</summary>
    public bool Resp3 => _resp3;

    /// <summary>The output queue of the current client.</summary>
    public OutputQueue Target => _out;

    /// <summary>
    /// Whether the reply exceeds the output limit of the client, so that further data is discarded. Commands whose replies can be larger
    /// than the dataset check this.
    /// </summary>
    public bool IsCut => _out.IsCut;

    /// <summary>Discards a reply that is too long, and closes the connection.</summary>
    public void Cut() => _out.Cut();

    /// <summary>
    /// Whether this is the queue for the elements of a collection whose header is not written yet (<see cref="BeginCounted"/>).
    /// </summary>
    public bool SetsAside(OutputQueue queue) => ReferenceEquals(queue, _aside);

    /// <summary>The number of error replies so far. The dispatcher uses it to recognize failed commands.</summary>
    public long Errors { get; set; }

    /// <summary>
    /// The code of the last error reply, such as ERR or WRONGTYPE, for INFO errorstats; empty if it has been counted already.
    /// </summary>
    public string LastErrorCode { get; private set; } = "ERR";

    /// <summary>Whether error replies are kept in <see cref="LastErrorText"/>.</summary>
    public bool KeepsErrorTexts { get; set; }

    /// <summary>The last error reply while <see cref="KeepsErrorTexts"/> is set.</summary>
    public string LastErrorText { get; private set; } = "";

    /// <summary>A writer with this protocol and a queue of its own, which the caller must clear or pass to another queue.</summary>
    public ReplyWriter CreateAside() => new(new OutputQueue(_pool), _pool) { _resp3 = _resp3 };

    /// <summary>Switches to another client.</summary>
    public void TurnTo(OutputQueue target, bool resp3)
    {
        Invariant.That(_main is null);
        _out = target;
        _resp3 = resp3;
    }

    /// <summary><c>+text\r\n</c></summary>
    public void Simple(ReadOnlySpan<byte> text)
    {
        Span<byte> to = _out.Reserve(text.Length + 3);
        to[0] = (byte)'+';
        text.CopyTo(to[1..]);
        to[text.Length + 1] = (byte)'\r';
        to[text.Length + 2] = (byte)'\n';
        _out.Advance(text.Length + 3);
    }

    /// <summary>Passes on the error of a command within this one: this one has failed, too, but the error is counted only once.</summary>
    public void InnerError(ReadOnlySpan<byte> text)
    {
        Error(text);
        LastErrorCode = "";
    }

    /// <summary><c>+OK\r\n</c></summary>
    public void Ok()
    {
        ShortBytes.Copy("+OK\r\n"u8, _out.Reserve(5));
        _out.Advance(5);
    }

    /// <summary><c>-text\r\n</c>; line breaks in the text become spaces, because they would end the reply.</summary>
    public void Error(ReadOnlySpan<byte> text)
    {
        Errors++;
        NoteCode(text);
        if (KeepsErrorTexts) LastErrorText = System.Text.Encoding.Latin1.GetString(text);
        Span<byte> to = _out.Reserve(text.Length + 3);
        to[0] = (byte)'-';
        text.CopyTo(to[1..]);
        foreach (ref byte b in to[1..(text.Length + 1)])
            if (b is (byte)'\r' or (byte)'\n') b = (byte)' ';
        to[text.Length + 1] = (byte)'\r';
        to[text.Length + 2] = (byte)'\n';
        _out.Advance(text.Length + 3);
    }

    /// <summary><c>-text\r\n</c></summary>
    public void Error(string text) => Error(LosslessUtf8.GetBytes(text));

    /// <summary><c>:number\r\n</c></summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Integer(long value)
    {
        if ((ulong)value < 10)
        {
            Span<byte> to = _out.Reserve(4);
            to[3] = (byte)'\n';
            to[2] = (byte)'\r';
            to[1] = (byte)('0' + value);
            to[0] = (byte)':';
            _out.Advance(4);
        }
        else Header((byte)':', value);
    }

    /// <summary><c>$length\r\nbytes\r\n</c></summary>
    public void Bulk(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= 100)
        {
            LongBulk(bytes);
            return;
        }

        Span<byte> to = _out.Reserve(bytes.Length + 16);
        int at = ShortHeader(to, bytes.Length);
        ShortBytes.Copy(bytes, to[at..]);
        EndLine(to, at + bytes.Length);
    }

    /// <summary>
    /// Writes <c>$length\r\n</c> to <paramref name="to"/>, which has <see cref="MaxBulkHeaderBytes"/> bytes. Returns the size.
    /// </summary>
    public static int BulkHeader(Span<byte> to, int length)
    {
        to[0] = (byte)'$';
        int at = 1 + PutNumber(to[1..], length);
        BinaryPrimitives.WriteUInt16LittleEndian(to[at..], CommandEncoder.LineEnd);
        return at + 2;
    }

    private void LongBulk(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= 8192)
        {
            Span<byte> to = _out.Reserve(bytes.Length + 16);
            int at = BulkHeader(to, bytes.Length);
            bytes.CopyTo(to[at..]);
            EndLine(to, at + bytes.Length);
        }
        else
        {
            _out.Advance(BulkHeader(_out.Reserve(MaxBulkHeaderBytes), bytes.Length));
            _out.Write(bytes);
            Raw("\r\n"u8);
        }
    }

    /// <summary>A bulk string of the UTF-8 form of <paramref name="text"/>.</summary>
    public void Bulk(string text) => Bulk(LosslessUtf8.GetBytes(text));

    /// <summary>A bulk string of the decimal form of <paramref name="value"/>.</summary>
    public void BulkInteger(long value)
    {
        Span<byte> to = _out.Reserve(32);
        int at = value is > -100_000_000 and < 1_000_000_000 ? 4 : 5;
        int length = PutNumber(to[at..], value);
        EndLine(to, ShortHeader(to, length) + length);
    }

    /// <summary>No value: <c>_\r\n</c>, in RESP2 <c>$-1\r\n</c>.</summary>
    public void Null() => Raw(_resp3 ? "_\r\n"u8 : "$-1\r\n"u8);

    /// <summary>No array: <c>_\r\n</c>, in RESP2 <c>*-1\r\n</c>.</summary>
    public void NullArray() => Raw(_resp3 ? "_\r\n"u8 : "*-1\r\n"u8);

    /// <summary><c>*count\r\n</c>, the elements follow.</summary>
    public void Array(long count) => Header((byte)'*', count);

    /// <summary><c>%pairs\r\n</c>, in RESP2 <c>*2·pairs\r\n</c>; key and value of each pair follow.</summary>
    public void Map(long pairs) => Header(_resp3 ? (byte)'%' : (byte)'*', _resp3 ? pairs : pairs * 2);

    /// <summary><c>~count\r\n</c>, in RESP2 an array.</summary>
    public void Set(long count) => Header(_resp3 ? (byte)'~' : (byte)'*', count);

    /// <summary><c>&gt;count\r\n</c>, in RESP2 an array: out-of-band data.</summary>
    public void Push(long count) => Header(_resp3 ? (byte)'>' : (byte)'*', count);

    /// <summary><c>|pairs\r\n</c>; RESP3 only.</summary>
    public void Attribute(long pairs)
    {
        Invariant.That(_resp3);
        Header((byte)'|', pairs);
    }

    /// <summary><c>#t\r\n</c> or <c>#f\r\n</c>, in RESP2 the integer 1 or 0.</summary>
    public void Boolean(bool value) => Raw(_resp3 ? (value ? "#t\r\n"u8 : "#f\r\n"u8) : (value ? ":1\r\n"u8 : ":0\r\n"u8));

    /// <summary><c>,number\r\n</c>, in RESP2 a bulk string of the same digits.</summary>
    public void Double(double value)
    {
        if (!_resp3 && value != 0 && NumberText.TryWhole(value, out long whole)) BulkInteger(whole);
        else Fraction(value);
    }

    private void Fraction(double value)
    {
        Span<byte> digits = stackalloc byte[40];
        int length = NumberText.Double(value, digits);
        DoubleText(digits[..length]);
    }

    /// <summary>A double that is already formatted.</summary>
    public void DoubleText(ReadOnlySpan<byte> digits)
    {
        if (!_resp3)
        {
            Bulk(digits);
            return;
        }

        Span<byte> to = _out.Reserve(digits.Length + 3);
        to[0] = (byte)',';
        digits.CopyTo(to[1..]);
        "\r\n"u8.CopyTo(to[(digits.Length + 1)..]);
        _out.Advance(digits.Length + 3);
    }

    /// <summary><c>(digits\r\n</c>, in RESP2 a bulk string.</summary>
    public void BigNumber(ReadOnlySpan<byte> digits)
    {
        if (!_resp3)
        {
            Bulk(digits);
            return;
        }

        Raw("("u8);
        Raw(digits);
        Raw("\r\n"u8);
    }

    /// <summary><c>=length\r\nfmt:text\r\n</c>, in RESP2 a bulk string; <paramref name="format"/> has three characters.</summary>
    public void Verbatim(ReadOnlySpan<byte> text, ReadOnlySpan<byte> format)
    {
        Invariant.That(format.Length == 3);
        if (!_resp3)
        {
            Bulk(text);
            return;
        }

        Header((byte)'=', text.Length + 4);
        Raw(format);
        Raw(":"u8);
        _out.Write(text);
        Raw("\r\n"u8);
    }

    /// <summary>Data that is already in RESP format.</summary>
    public void Raw(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > 8192)
        {
            _out.Write(bytes);
            return;
        }

        bytes.CopyTo(_out.Reserve(bytes.Length));
        _out.Advance(bytes.Length);
    }

    /// <summary>
    /// Starts a collection whose size is only known at its end. The elements are buffered until one of the End methods writes the header.
    /// Cannot be nested.
    /// </summary>
    public void BeginCounted()
    {
        Invariant.That(_main is null);
        _main = _out;
        _out = _aside;
    }

    /// <summary>Ends the collection as an array of <paramref name="count"/> elements.</summary>
    public void EndCountedArray(long count)
    {
        OutputQueue elements = Return();
        Array(count);
        _out.TakeAll(elements);
    }

    /// <summary>Ends the collection as a set of <paramref name="count"/> elements.</summary>
    public void EndCountedSet(long count)
    {
        OutputQueue elements = Return();
        Set(count);
        _out.TakeAll(elements);
    }

    /// <summary>Ends the collection as a map of <paramref name="pairs"/> pairs.</summary>
    public void EndCountedMap(long pairs)
    {
        OutputQueue elements = Return();
        Map(pairs);
        _out.TakeAll(elements);
    }

    /// <summary>Starts a pair for <see cref="EndCountedPairs"/>: <c>*2\r\n</c> in RESP2, nothing in RESP3. Key and value follow.</summary>
    public void Pair()
    {
        if (!_resp3) Array(2);
    }

    /// <summary>Starts a map whose keys have several values each, which RESP2 lists flat. <see cref="Tuple"/> follows each key.</summary>
    public void MapOfTuples(long keys, int values) => Header(_resp3 ? (byte)'%' : (byte)'*', _resp3 ? keys : keys * (1 + values));

    /// <summary>Starts the values of a key of <see cref="MapOfTuples"/>: an array in RESP3, if there are several.</summary>
    public void Tuple(int values)
    {
        if (_resp3 && values > 1) Array(values);
    }

    /// <summary>Ends the collection as a map; in RESP2, it is an array of arrays with two elements each.</summary>
    public void EndCountedPairs(long pairs)
    {
        if (_resp3) EndCountedMap(pairs);
        else EndCountedArray(pairs);
    }

    // Nothing is allocated for ERR, the most frequent code.
    private void NoteCode(ReadOnlySpan<byte> text)
    {
        int end = text.IndexOf((byte)' ');
        ReadOnlySpan<byte> code = end < 0 ? text : text[..end];
        if (code.SequenceEqual("ERR"u8)) LastErrorCode = "ERR";
        else if (code.Length > 0) LastErrorCode = System.Text.Encoding.Latin1.GetString(code);
    }

    private OutputQueue Return()
    {
        Invariant.That(_main is not null);
        _out = _main;
        _main = null;
        return _aside;
    }

    private void Header(byte type, long value)
    {
        Span<byte> to = _out.Reserve(24);
        to[0] = type;
        EndLine(to, 1 + PutNumber(to[1..], value));
    }

    // The header of a bulk string of up to 99 bytes; returns its size.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ShortHeader(Span<byte> to, int length)
    {
        const uint OneDigit = '$' | '0' << 8 | '\r' << 16 | '\n' << 24, TwoDigits = '$' | '0' << 8 | '0' << 16 | '\r' << 24;
        if (length < 10)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(to, OneDigit + ((uint)length << 8));
            return 4;
        }

        to[4] = (byte)'\n';
        BinaryPrimitives.WriteUInt32LittleEndian(to, TwoDigits + ((uint)length / 10 << 8) + ((uint)length % 10 << 16));
        return 5;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void EndLine(Span<byte> to, int at)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(to.Slice(at, 2), '\r' | '\n' << 8);
        _out.Advance(at + 2);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int PutNumber(Span<byte> to, long value)
    {
        if ((ulong)value < 10)
        {
            to[0] = (byte)('0' + value);
            return 1;
        }

        if ((ulong)value < 100)
        {
            to[1] = (byte)('0' + value % 10);
            to[0] = (byte)('0' + value / 10);
            return 2;
        }

        Utf8Formatter.TryFormat(value, to, out int length);
        return length;
    }
}

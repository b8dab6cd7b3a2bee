// Most values have the same bytes in all versions of RDB. These are written anew, part by part:
//
//   a hash with fields that expire     between Redis and Valkey, whose layouts differ
//   a set in a listpack                for version 10, as its members
//   a stream in its third form         for version 10, without the times at which its consumers were last active
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>Converts valid values for a server that reads a version of RDB, and meets their <see cref="ValueNeed"/>.</summary>
public sealed class ValueConverter : IDisposable
{
    /// <summary>The versions of Redis 7.0, of Redis 7.2 and Valkey 8, of Redis 7.4, of Redis 8.8, and of Valkey 9.</summary>
    public const int Redis70 = RdbVersion.Written, Redis72 = 11, Redis74 = 12, Redis88 = RdbVersion.OfRedis88,
        Valkey9 = RdbVersion.OldestValkey;

    private readonly RdbForm _form;
    private readonly GrowableBuffer _scratch = new(), _otherScratch = new();
    private readonly ElementBuffer _items = new();
    private readonly RdbBuffer _output = new();
    private readonly RdbCodecs _codecs = new();
    private readonly RdbValueReader _value;
    private readonly RdbStreamReader _stream = new();
    private Method _method;

    public ValueConverter(int rdbVersion) => (_form, _value) = (FormOf(rdbVersion), new RdbValueReader(_scratch, _otherScratch));

    private enum Method
    {
        Unchanged,

        /// <summary>The bytes stay, but the elements are read for their deadlines.</summary>
        Inspected,
        Elements,
        Stream,
    }

    /// <summary>The latest deadline of a hash field in the parts of the current value so far; 0 if there is none.</summary>
    public long LatestFieldDeadlineMs { get; private set; }

    private ObjectEncoding Encoding => _value.Encoding == ObjectEncoding.HashTable ? ObjectEncoding.HashTableWithExpiry : _value.Encoding;

    /// <summary>
    /// Converts a payload without its footer, or its next part. A part has whole elements, as those of <see cref="RdbSplitter"/>.
    /// The result is valid until the next call.
    /// </summary>
    public ReadOnlySpan<byte> Convert(ReadOnlySpan<byte> part, int rdbVersion, bool isFirst)
    {
        RdbForm source = FormOf(rdbVersion);
        if (isFirst) (_method, LatestFieldDeadlineMs) = (MethodFor(part[0], source), 0);
        if (_method == Method.Unchanged) return part;
        _output.Clear();
        if (_method == Method.Stream) ConvertStream(part, isFirst);
        else ConvertElements(part, source.Flavour, isFirst);
        return _method == Method.Inspected ? part : _output.Written;
    }

    public void Dispose()
    {
        _scratch.Dispose();
        _otherScratch.Dispose();
        _items.Dispose();
        _output.Dispose();
    }

    internal static RdbForm FormOf(int rdbVersion) => new(rdbVersion >= Valkey9 ? RdbFlavour.Valkey : RdbFlavour.Redis, rdbVersion);

    private Method MethodFor(byte type, RdbForm source) => type switch
    {
        >= RdbType.ValkeyHashWithExpiry and <= RdbType.HashListpackWithExpiry =>
            source.IsValkeys == _form.IsValkeys ? Method.Inspected : Method.Elements,
        RdbType.SetListpack when !_form.IsOf72 => Method.Elements,
        RdbType.StreamListpacks3 when !_form.IsOf72 => Method.Stream,
        _ => Method.Unchanged,
    };

    private void ConvertElements(ReadOnlySpan<byte> part, RdbFlavour flavour, bool isFirst)
    {
        var cursor = new RdbCursor(part);
        if (isFirst) Invariant.That(_value.TryBegin(cursor.Byte(), flavour, ref cursor));
        RdbCodec codec = _codecs[_value.Type];
        for (bool needsHead = isFirst; !cursor.IsAtEnd; needsHead = false)
        {
            _items.Clear();
            Invariant.That(_value.Read(ref cursor, _items));
            if (_value.Type == ObjectType.Hash) NoteDeadlines(_items.Bytes);
            if (_method == Method.Inspected) continue;
            if (needsHead)
            {
                _output.Byte(codec.CodeOf(Encoding, _form));
                codec.BeginWrite(_output, _form, Encoding, _value.ItemCount, _items.Bytes);
            }

            codec.Write(_output, _form, Encoding, _items.Bytes);
        }
    }

    private void NoteDeadlines(ReadOnlySpan<byte> fields)
    {
        if (Encoding == ObjectEncoding.ListpackWithExpiry)
        {
            for (int at = Listpack.First(fields); at != Listpack.None;)
            {
                ExpiringPack.ValueAt(fields, at, out long deadlineMs, out at);
                LatestFieldDeadlineMs = Math.Max(LatestFieldDeadlineMs, deadlineMs);
            }

            return;
        }

        // name, value, deadline
        for (var reader = new ElementReader(fields); !reader.IsAtEnd;)
        {
            reader.Bytes();
            reader.Bytes();
            LatestFieldDeadlineMs = Math.Max(LatestFieldDeadlineMs, reader.Int64());
        }
    }

    private void ConvertStream(ReadOnlySpan<byte> part, bool isFirst)
    {
        var cursor = new RdbCursor(part);
        if (isFirst)
        {
            _stream.Begin(cursor.Byte(), ref cursor);
            _output.Byte(RdbType.StreamListpacks2);
            _output.Raw(part[1..cursor.Place]);
        }

        while (!cursor.IsAtEnd)
        {
            int start = cursor.Place;
            _items.Clear();
            _stream.Read(ref cursor, _scratch, _items);
            Invariant.That(cursor.IsGood);
            if (_items.Bytes is [(byte)StreamPiece.Consumer, ..]) WriteConsumer(part[start..cursor.Place]);
            else _output.Raw(part[start..cursor.Place]);
        }
    }

    // consumer = name  seen ms  [active ms]  number of pending entries
    private void WriteConsumer(ReadOnlySpan<byte> consumer)
    {
        var cursor = new RdbCursor(consumer);
        cursor.String(_scratch);
        cursor.Int64();
        _output.Raw(consumer[..cursor.Place]);
        _output.Raw(consumer[(cursor.Place + sizeof(long))..]);
    }
}

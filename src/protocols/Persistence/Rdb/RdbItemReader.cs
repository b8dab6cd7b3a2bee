// Says of each item of an RDB file whose it is, so that the file can be divided into smaller ones without being loaded. It leaves out
// what only speeds up loading the whole: the sizes of tables, and the images of search indexes.
using System;
using System.Buffers;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Persistence.Rdb;

/// <summary>What an item of a file belongs to.</summary>
public enum RdbItemKind
{
    /// <summary>The header, an aux field, the key groups, or an end without a checksum.</summary>
    Frame,

    /// <summary>A library of functions, or definitions of search.</summary>
    Definition,

    /// <summary>A key, with its deadline and the beginning of its value.</summary>
    Key,

    /// <summary>More of the last key's value.</summary>
    Value,
}

/// <summary>Checks a file as it arrives, and passes its items on. The properties describe the item that is being passed.</summary>
public sealed class RdbItemReader : IDisposable
{
    private const int ElementOverheadBytes = 48;

    private readonly Action<RdbItemReader, RdbItemKind, ReadOnlySpan<byte>> _take;
    private readonly RdbDecoder _decoder;
    private readonly RdbBatch _batch = new();
    private readonly GrowableBuffer _scratch = new();
    private readonly ArrayBufferWriter<byte> _keyItem = new(), _name = new(), _valueHead = new();
    private Place _place = Place.AtStart;
    private long _countedBytes;

    public RdbItemReader(Action<RdbItemReader, RdbItemKind, ReadOnlySpan<byte>> take)
    {
        _take = take;
        _decoder = new RdbDecoder { Decoded = Classify };
    }

    private enum Place
    {
        AtStart,
        BeforeKeys,
        InValue,
        AfterKey,
    }

    public ReadOnlySpan<byte> Key => _name.WrittenSpan;

    /// <summary>The item that selects the key's database. It is the same array until another one is selected.</summary>
    public byte[] Selection { get; private set; } = [];

    /// <summary>About how much memory the item takes when it is loaded.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The <see cref="SeriesSource"/> of the key, with the item that has it; otherwise null.</summary>
    public byte[]? LinkedKey { get; private set; }

    public string Fault => _decoder.Fault;

    private long DecodedBytes => _batch.Length + (_decoder.ElementsRead * ElementOverheadBytes);

    public RdbOutcome Receive(ReadOnlySpan<byte> piece)
    {
        _batch.Clear();
        _countedBytes = DecodedBytes;
        RdbOutcome outcome = _decoder.Decode(piece, _batch);
        if (outcome != RdbOutcome.Finished) return outcome;
        byte[] checksum = new byte[_decoder.Version < RdbVersion.FirstWithChecksum ? 0 : sizeof(ulong)];
        _take(this, RdbItemKind.Frame, [RdbOpcode.End, .. checksum]);
        return outcome;
    }

    public void Dispose()
    {
        _decoder.Dispose();
        _batch.Dispose();
        _scratch.Dispose();
    }

    private void Classify(ReadOnlySpan<byte> item)
    {
        MemoryBytes = Math.Max(item.Length, DecodedBytes - _countedBytes);
        _countedBytes = DecodedBytes;
        LinkedKey = null;
        if (_place == Place.AtStart)
        {
            _place = Place.BeforeKeys;
            _take(this, RdbItemKind.Frame, item);
        }
        else if (_place == Place.InValue)
        {
            ReadValue(item);
            _take(this, RdbItemKind.Value, item);
        }
        else if (item[0] < RdbOpcode.First) ReadKey(item);
        else ReadOpcode(item);
    }

    private void ReadOpcode(ReadOnlySpan<byte> item)
    {
        var cursor = new RdbCursor(item);
        switch (cursor.Byte())
        {
            case RdbOpcode.SelectDb:
                Selection = item.ToArray();
                break;
            case RdbOpcode.ExpireMs or RdbOpcode.ExpireSeconds or RdbOpcode.Idle or RdbOpcode.Frequency:
                _keyItem.Write(item);
                break;
            case RdbOpcode.Function2:
                _take(this, RdbItemKind.Definition, item);
                break;
            case RdbOpcode.ModuleAux:
                _take(this, cursor.Unsigned() == KeyGroups.RecordId ? RdbItemKind.Frame : RdbItemKind.Definition, item);
                break;
            case RdbOpcode.Aux:
                if (!cursor.String(_scratch).SequenceEqual(SearchRecord.FieldName)) _take(this, RdbItemKind.Frame, item);
                else if (_place == Place.BeforeKeys) _take(this, RdbItemKind.Definition, item);
                break;
        }
    }

    private void ReadKey(ReadOnlySpan<byte> item)
    {
        var cursor = new RdbCursor(item);
        byte type = cursor.Byte();
        _name.ResetWrittenCount();
        _name.Write(cursor.String(_scratch));
        _valueHead.ResetWrittenCount();
        if (type == RdbType.Module2) _valueHead.Write([type]);
        ReadValue(item[cursor.Place..]);
        _keyItem.Write(item);
        _take(this, RdbItemKind.Key, _keyItem.WrittenSpan);
        _keyItem.ResetWrittenCount();
    }

    // The head of a module's value is gathered until it shows whether the key is linked.
    private void ReadValue(ReadOnlySpan<byte> bytes)
    {
        _place = _decoder.IsInValue ? Place.InValue : Place.AfterKey;
        if (_valueHead.WrittenCount == 0) return;
        _valueHead.Write(bytes);
        if (!SeriesSource.TryRead(_valueHead.WrittenSpan, out byte[]? source)) return;
        LinkedKey = source;
        _valueHead.ResetWrittenCount();
    }
}

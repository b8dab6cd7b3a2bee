// A value has the same bytes in an RDB file and in the payload of RESTORE, so a file can be sent key by key without being loaded:
//
//   file      … [expiry] type key value …
//   payload              type     value version checksum
using System;
using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Persistence.Rdb;

/// <summary>A key of a file. Its deadline is 0 if it does not expire.</summary>
public readonly record struct SplitKey(int Database, byte[] Name, long DeadlineMs);

/// <summary>Takes a payload, or the next part of a long one.</summary>
public delegate void PayloadPartHandler(SplitKey key, ReadOnlySpan<byte> part, bool isFirst, bool isLast);

/// <summary>Checks an RDB file as it arrives, and passes each value on as a payload.</summary>
public sealed class RdbSplitter : IDisposable
{
    private const int PartBytes = 256 * 1024, ChecksumBytes = 8;

    private readonly PayloadPartHandler _take;
    private readonly RdbDecoder _decoder;
    private readonly RdbBatch _batch = new();
    private readonly GrowableBuffer _name = new();
    private readonly ArrayBufferWriter<byte> _part = new(), _others = new(), _search = new();
    private readonly List<byte[]> _libraries = [];
    private SplitKey? _key;
    private int _database;
    private long _deadlineMs, _passedBytes, _emptyKeys;
    private ulong _crc;
    private bool _hasCatalog;

    public RdbSplitter(PayloadPartHandler take) => (_take, _decoder) = (take, new RdbDecoder { Decoded = Split });

    /// <summary>What a file may contain, as a replica announces it.</summary>
    public static string KnownFeatures => Features.Own.ToString();

    public int Version => _decoder.Version;

    public RdbFacts Facts => _decoder.Facts;

    public string Fault => _decoder.Fault;

    /// <summary>The code of each library of functions.</summary>
    public IReadOnlyList<byte[]> Libraries => _libraries;

    /// <summary>The items of the file that define indexes and dictionaries; empty if there are none.</summary>
    public ReadOnlySpan<byte> SearchItems => _search.WrittenSpan;

    /// <summary>The functions and the definitions of search, as an RDB file without a checksum.</summary>
    public byte[] FileWithoutKeys() => [.. _others.WrittenSpan, .. SearchItems, RdbOpcode.End, .. new byte[ChecksumBytes]];

    public RdbOutcome Receive(ReadOnlySpan<byte> piece)
    {
        _batch.Clear();
        return _decoder.Decode(piece, _batch);
    }

    public void Dispose()
    {
        _decoder.Dispose();
        _batch.Dispose();
        _name.Dispose();
    }

    private void Split(ReadOnlySpan<byte> item)
    {
        if (_key is not null) Continue(item);
        else if (_others.WrittenCount == 0) _others.Write(item);
        else Begin(item);
    }

    private void Begin(ReadOnlySpan<byte> item)
    {
        var cursor = new RdbCursor(item);
        switch (cursor.Byte())
        {
            case RdbOpcode.SelectDb: _database = (int)cursor.Length(); break;
            case RdbOpcode.ExpireMs: _deadlineMs = Math.Max(1, cursor.Int64()); break;
            case RdbOpcode.ExpireSeconds: _deadlineMs = Math.Max(1, cursor.Int32() * 1000L); break;
            case RdbOpcode.Aux or RdbOpcode.ModuleAux: KeepRecord(item); break;
            case RdbOpcode.Function2:
                _others.Write(item);
                _libraries.Add(_batch.Libraries[^1]);
                break;
            case < RdbOpcode.First:
                (_key, _deadlineMs, _passedBytes, _crc) = (new SplitKey(_database, cursor.String(_name).ToArray(), _deadlineMs), 0, 0, 0);
                _part.Write(item[..1]);
                Continue(item[cursor.Place..]);
                break;
        }
    }

    // Hexad's first record of search is its catalog. The later ones are images of indexes, which grow with the data.
    private void KeepRecord(ReadOnlySpan<byte> item)
    {
        if (_batch.SearchRecords is not [var record])
        {
            _others.Write(item);
            return;
        }

        if (!record.IsOwn || !_hasCatalog) _search.Write(item);
        _hasCatalog |= record.IsOwn;
        _batch.SearchRecords.Clear();
    }

    private void Continue(ReadOnlySpan<byte> bytes)
    {
        _part.Write(bytes);
        bool isLast = !_decoder.IsInValue;
        if (!isLast && _part.WrittenCount < PartBytes) return;
        if (isLast) _part.Write([(byte)Version, (byte)(Version >> 8)]);
        _crc = Crc64.Continue(_crc, _part.WrittenSpan);
        if (isLast)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(_part.GetSpan(ChecksumBytes), _crc);
            _part.Advance(ChecksumBytes);
        }

        // A collection without elements is no key.
        if (_decoder.EmptyKeys == _emptyKeys) _take(_key!.Value, _part.WrittenSpan, isFirst: _passedBytes == 0, isLast);
        (_key, _passedBytes, _emptyKeys) = (isLast ? null : _key, _passedBytes + _part.WrittenCount, _decoder.EmptyKeys);
        _part.ResetWrittenCount();
    }
}

// Writes an RDB file from the pages of a snapshot, page by page.
//
//   Begin ─▶ Page × n ─▶ End        each adds to one buffer that the caller empties in between
//
// It works on copies only, so it may run on any thread, one call at a time.
using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>What the keys of a file carry besides value and expiry, which depends on the eviction policy.</summary>
public enum AccessMetadata
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>For how long each key was idle (the LRU policies).</summary>
    Idle,

    /// <summary>Each key's counter of use (the LFU policies).</summary>
    Frequency,
}

/// <summary>Encodes one file.</summary>
public sealed class RdbEncoder
{
    private readonly RdbBuffer _buffer = new();
    private readonly RdbCodecs _codecs = new();
    private readonly Func<int, (long Keys, long Volatile)> _sizeOf;
    private readonly System.Collections.Generic.HashSet<int> _announced = [];
    private ulong _crc;
    private int _summedTo;
    private int _database = -1;

    /// <param name="sizeOf">How many keys, and keys with an expiry, a database has.</param>
    public RdbEncoder(Func<int, (long Keys, long Volatile)> sizeOf) => _sizeOf = sizeOf;

    /// <summary>Whether long strings are compressed (option <c>rdbcompression</c>).</summary>
    public bool Compresses
    {
        get => _buffer.Compresses;
        set => _buffer.Compresses = value;
    }

    /// <summary>Whether the file ends in its checksum (option <c>rdbchecksum</c>); else in zeros.</summary>
    public bool WritesChecksum { get; init; } = true;

    /// <summary>What the keys carry besides value and expiry.</summary>
    public AccessMetadata Notes { get; init; }

    /// <summary>Whose numbering the file follows, and which number it has.</summary>
    public RdbForm Form { get; init; } = RdbForm.Lowest;

    /// <summary>What has been encoded since <see cref="Take"/>.</summary>
    public ReadOnlySpan<byte> Written => _buffer.Written;

    /// <summary>How many keys have been encoded.</summary>
    public long KeyCount { get; private set; }

    /// <summary>Encodes the magic, the version and the aux fields.</summary>
    public void Begin(RdbFacts facts)
    {
        _buffer.Raw(Form.IsValkeys ? "VALKEY"u8 : "REDIS"u8);
        Span<byte> digits = stackalloc byte[4];
        var format = new System.Buffers.StandardFormat('D', (byte)(Form.IsValkeys ? 3 : 4));
        Utf8Formatter.TryFormat(Form.Version, digits, out int length, format);
        _buffer.Raw(digits[..length]);
        Aux("redis-ver"u8, System.Text.Encoding.Latin1.GetBytes(facts.ServerVersion));
        Aux("redis-bits"u8, 64);
        Aux("ctime"u8, facts.CreatedAtSeconds);
        Aux("used-mem"u8, facts.UsedMemoryBytes);
        if (facts.HasReplication)
        {
            Span<byte> id = stackalloc byte[HexId.TextLength];
            facts.ReplicationId.Value.Write(id);
            Aux("repl-stream-db"u8, facts.StreamDatabase);
            Aux("repl-id"u8, id);
            Aux("repl-offset"u8, facts.ReplicationOffset.Value);
            if (facts.Member.Length > 0) Aux("hexad-member"u8, System.Text.Encoding.Latin1.GetBytes(facts.Member));
        }

        foreach ((string name, byte[] record) in facts.Records) Aux(System.Text.Encoding.Latin1.GetBytes(name), record);
        Aux("aof-base"u8, facts.IsAofBase ? 1 : 0);
        if (facts.IsAofBase) Aux("aof-notes-names"u8, 1);
        if (!facts.KeyGroups.IsEmpty) ModuleAux.WriteKeyGroups(_buffer, facts.KeyGroups);
    }

    /// <summary>Encodes the source of a library of functions; before all keys.</summary>
    public void Function(ReadOnlySpan<byte> source)
    {
        _buffer.Byte(RdbOpcode.Function2);
        _buffer.String(source);
    }

    /// <summary>Encodes a record of search; before or after all keys. Indexes are compressed already.</summary>
    public void Search(SearchRecord record)
    {
        _buffer.Byte(record.IsOwn ? RdbOpcode.Aux : RdbOpcode.ModuleAux);
        if (record.IsOwn) _buffer.String(SearchRecord.FieldName);
        _buffer.Unsigned(record.IsOwn ? (ulong)record.Body.Length : record.Module.Bits);
        _buffer.Raw(record.Body);
        if (!record.IsOwn) _buffer.LengthOf((long)ModuleTag.End);
    }

    /// <summary>Encodes the keys of a page.</summary>
    public void Page(SnapshotPage page)
    {
        foreach (SnapshotRecord record in page) Key(record);
        Sum();
    }

    /// <summary>Encodes the end of the file.</summary>
    public void End()
    {
        _buffer.Byte(RdbOpcode.End);
        Sum();
        _buffer.Int64(WritesChecksum ? _crc : 0);
        _summedTo = _buffer.Length;
    }

    /// <summary>Hands over what has been encoded and begins an empty buffer.</summary>
    public byte[] Take()
    {
        byte[] bytes = Written.ToArray();
        Clear();
        return bytes;
    }

    /// <summary>Begins an empty buffer, after the caller has copied <see cref="Written"/>.</summary>
    public void Clear()
    {
        Sum();
        _buffer.Clear();
        _summedTo = 0;
    }

    private void Key(SnapshotRecord record)
    {
        if (record.IsFirst) Begin(record);
        RdbCodec codec = _codecs[record.Type];
        codec.Write(_buffer, Form, record);
        if (!record.IsLast) return;
        codec.EndWrite(_buffer);
        KeyCount++;
    }

    private void Begin(SnapshotRecord record)
    {
        if (record.Database != _database) Select(record.Database);
        if (record.HasExpiry)
        {
            _buffer.Byte(RdbOpcode.ExpireMs);
            _buffer.Int64((ulong)record.Expiry.Value);
        }

        if (Notes == AccessMetadata.Idle)
        {
            _buffer.Byte(RdbOpcode.Idle);
            _buffer.LengthOf(record.IdleSeconds);
        }
        else if (Notes == AccessMetadata.Frequency)
        {
            _buffer.Byte(RdbOpcode.Frequency);
            _buffer.Byte(record.Frequency);
        }

        RdbCodec codec = _codecs[record.Type];
        _buffer.Byte(codec.CodeOf(record.Encoding, Form));
        _buffer.String(record.Key);
        codec.BeginWrite(_buffer, Form, record.Encoding, record.ItemCount, record.Value);
        codec.WriteKey(_buffer, record.Key);
    }

    // A walk hands over the old value of a key that was changed before its time, so the databases may alternate.
    private void Select(int database)
    {
        _database = database;
        _buffer.Byte(RdbOpcode.SelectDb);
        _buffer.LengthOf(database);
        if (!_announced.Add(database)) return;
        (long keys, long withExpiry) = _sizeOf(database);
        _buffer.Byte(RdbOpcode.ResizeDb);
        _buffer.LengthOf(keys);
        _buffer.LengthOf(withExpiry);
    }

    private void Aux(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        _buffer.Byte(RdbOpcode.Aux);
        _buffer.String(name);
        _buffer.String(value);
    }

    private void Aux(ReadOnlySpan<byte> name, long value)
    {
        _buffer.Byte(RdbOpcode.Aux);
        _buffer.String(name);
        _buffer.String(value);
    }

    private void Sum()
    {
        if (WritesChecksum) _crc = Crc64.Continue(_crc, _buffer.Written[_summedTo..]);
        _summedTo = _buffer.Length;
    }
}

using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Persistence.Rdb;

/// <summary>Makes one RDB file of values, which is the reverse of <see cref="RdbSplitter"/>.</summary>
public sealed class RdbJoiner : IDisposable
{
    private const int PieceBytes = 1 << 20;

    private readonly RdbBuffer _buffer = new();
    private readonly Action<ReadOnlySpan<byte>> _write;
    private int _database = -1;
    private ulong _crc;

    /// <summary>Begins a file with the <see cref="RdbSplitter.SearchItems"/> of another.</summary>
    public RdbJoiner(int version, ReadOnlySpan<byte> searchItems, Action<ReadOnlySpan<byte>> write)
    {
        _write = write;
        _buffer.Raw(Encoding.ASCII.GetBytes(version >= RdbVersion.OldestValkey ? $"VALKEY{version:D3}" : $"REDIS{version:D4}"));
        _buffer.Raw(searchItems);
    }

    public void AddLibrary(ReadOnlySpan<byte> code)
    {
        _buffer.Byte(RdbOpcode.Function2);
        _buffer.String(code);
    }

    /// <summary>Adds a payload without its footer, or its next part.</summary>
    public void Add(SplitKey key, ReadOnlySpan<byte> part, bool isFirst)
    {
        if (isFirst) Begin(key, type: part[0]);
        _buffer.Raw(isFirst ? part[1..] : part);
        if (_buffer.Length >= PieceBytes) WritePiece();
    }

    public void End()
    {
        _buffer.Byte(RdbOpcode.End);
        _buffer.Int64(Crc64.Continue(_crc, _buffer.Written));
        WritePiece();
    }

    public void Dispose() => _buffer.Dispose();

    private void Begin(SplitKey key, byte type)
    {
        if (key.Database != _database)
        {
            _database = key.Database;
            _buffer.Byte(RdbOpcode.SelectDb);
            _buffer.LengthOf(_database);
        }

        if (key.DeadlineMs != 0)
        {
            _buffer.Byte(RdbOpcode.ExpireMs);
            _buffer.Int64((ulong)key.DeadlineMs);
        }

        _buffer.Byte(type);
        _buffer.String(key.Name);
    }

    private void WritePiece()
    {
        _crc = Crc64.Continue(_crc, _buffer.Written);
        _write(_buffer.Written);
        _buffer.Clear();
    }
}

// Reads an RDB file as it comes in, in pieces of any size, into batches of keys.
//
//   file = magic version  item*  END checksum
//   item = opcode operands | [expiry] [idle | frequency] type key value
//
// An item is decoded when all of it is there; until then its bytes are kept. The elements of a value, and the pieces of a long string,
// are items of their own. Nothing in a file is trusted: invalid data ends in a fault with a message, never in an exception.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Persistence.Rdb;

/// <summary>What a piece of a file came to.</summary>
public enum RdbOutcome
{
    /// <summary>All is decoded as far as it goes; more is needed.</summary>
    NeedMore,

    /// <summary>The file has ended well; <see cref="RdbDecoder.Rest"/> holds what came after it.</summary>
    Finished,

    /// <summary>The file is bad or holds what we cannot hold: <see cref="RdbDecoder.Fault"/> is the reason.</summary>
    Faulty,
}

/// <summary>Decodes one file.</summary>
public sealed class RdbDecoder : IDisposable
{
    private const int HeaderBytes = 9;
    private const int MaxEmptyNames = 10;
    private readonly InputBuffer _kept = new();
    private readonly GrowableBuffer _scratch = new();
    private readonly GrowableBuffer _otherScratch = new();
    private readonly RdbValueReader _value;
    private RdbKeyFacts _facts;
    private RdbKeyFacts _openFacts;
    private byte[] _openKey = [];
    private bool _partsBegun;
    private long _wanted;
    private ulong _crc;
    private bool _headerRead;
    private int _database;

    public RdbDecoder() => _value = new RdbValueReader(_scratch, _otherScratch);

    /// <summary>Whether a wrong checksum is a fault (option <c>rdbchecksum</c>).</summary>
    public bool ChecksChecksum { get; init; } = true;

    /// <summary>Whether the file has ended with a checksum that does not match, also if that is no fault.</summary>
    public bool HasWrongChecksum { get; private set; }

    /// <summary>The size of a batch at which decoding pauses. Compressed bytes can expand to 88 times their size.</summary>
    public int MaxBatchBytes { get; init; } = int.MaxValue;

    /// <summary>The number of keys and elements in one call at which decoding pauses. Storing short ones costs by their number.</summary>
    public int MaxBatchElements { get; init; } = int.MaxValue;

    /// <summary>Whether it finishes with the first byte behind the <see cref="RdbHead"/>.</summary>
    internal bool ReadsOnlyHead { get; init; }

    /// <summary>Gets the bytes of the header, and of each item before the end.</summary>
    internal Action<ReadOnlySpan<byte>>? Decoded { get; init; }

    /// <summary>Whether the next item continues a value.</summary>
    internal bool IsInValue => _value.IsOpen;

    /// <summary>The number of elements that have been read, of all values.</summary>
    internal long ElementsRead => _value.ElementsRead;

    /// <summary>Whether the last batch was full: the next call goes on, also with an empty piece.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Who wrote the file.</summary>
    public RdbFlavour Flavour { get; private set; }

    /// <summary>The file's version.</summary>
    public int Version { get; private set; }

    /// <summary>The aux fields of the file.</summary>
    public RdbFacts Facts { get; } = new();

    /// <summary>How many bytes have been decoded.</summary>
    public long Consumed { get; private set; }

    /// <summary>How many keys were left out because their collection had no elements, which no server of today writes.</summary>
    public long EmptyKeys { get; private set; }

    /// <summary>After <see cref="RdbOutcome.Faulty"/>: why.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>After <see cref="RdbOutcome.Finished"/>: the bytes that followed the file.</summary>
    public byte[] Rest { get; private set; } = [];

    /// <summary>Decodes the next piece and adds the keys found to <paramref name="batch"/>.</summary>
    public RdbOutcome Decode(ReadOnlySpan<byte> piece, RdbBatch batch)
    {
        if (Fault.Length > 0) return RdbOutcome.Faulty;
        if (_kept.Length == 0)
        {
            RdbOutcome outcome = Run(piece, batch, out int used);
            if (outcome == RdbOutcome.NeedMore) _kept.Append(piece[used..], _wanted);
            return outcome;
        }

        _kept.Append(piece, _wanted);
        if (_kept.Length < _wanted) return RdbOutcome.NeedMore;
        RdbOutcome joined = Run(_kept.Waiting, batch, out int taken);
        _kept.Consume(taken);
        return joined;
    }

    /// <summary>Gives the memory back: no more pieces will come.</summary>
    public void Dispose()
    {
        _kept.Release();
        _scratch.Dispose();
        _otherScratch.Dispose();
    }

    private RdbOutcome Run(ReadOnlySpan<byte> bytes, RdbBatch batch, out int done)
    {
        done = 0;
        long elementsBefore = _value.ElementsRead + batch.Count;
        while (true)
        {
            IsPaused = batch.Length >= MaxBatchBytes || _value.ElementsRead + batch.Count - elementsBefore >= MaxBatchElements;
            if (IsPaused)
            {
                _wanted = 0;
                return RdbOutcome.NeedMore;
            }

            var cursor = new RdbCursor(bytes[done..]);
            bool ended = false;
            if (_value.IsOpen) Part(ref cursor, batch);
            else if (_headerRead) ended = Item(ref cursor, batch);
            else Header(ref cursor);
            if (Fault.Length > 0) return RdbOutcome.Faulty;
            if (cursor.State == CursorState.Bad) return Fail(FaultOf(cursor));
            if (cursor.State == CursorState.Short)
            {
                _wanted = cursor.Wanted;
                return RdbOutcome.NeedMore;
            }

            if (!ended) _crc = Crc64.Continue(_crc, bytes.Slice(done, cursor.Place));
            if (!ended) Decoded?.Invoke(bytes.Slice(done, cursor.Place));
            done += cursor.Place;
            Consumed += cursor.Place;
            if (!ended) continue;
            Rest = bytes[done..].ToArray();
            return RdbOutcome.Finished;
        }
    }

    private string VersionText => Flavour == RdbFlavour.Valkey ? $"{Version} of Valkey" : $"{Version}";

    private void Header(ref RdbCursor cursor)
    {
        ReadOnlySpan<byte> head = cursor.Take(HeaderBytes);
        if (!cursor.IsGood) return;
        int digits = head.StartsWith("REDIS"u8) ? 5 : head.StartsWith("VALKEY"u8) ? 6 : 0;
        if (digits == 0 || !TryDigits(head[digits..], out int version))
        {
            Fail("Wrong signature trying to load DB from file");
            return;
        }

        Flavour = digits == 6 ? RdbFlavour.Valkey : RdbFlavour.Redis;
        Version = version;
        bool known = Flavour == RdbFlavour.Redis
            ? version is >= 1 and <= RdbVersion.NewestRedis
            : version is >= RdbVersion.OldestValkey and <= RdbVersion.NewestValkey;
        if (known) _headerRead = true;
        else Fail($"Can't handle RDB format version {VersionText}");
    }

    /// <summary>
    /// Decodes one item; true when it was the end. What is said of a key before it is an item of its own, so that it is not read again
    /// while the key comes in.
    /// </summary>
    private bool Item(ref RdbCursor cursor, RdbBatch batch)
    {
        byte code = cursor.Byte();
        if (!cursor.IsGood) return false;
        if (ReadsOnlyHead && code is not (RdbOpcode.Aux or RdbOpcode.ModuleAux or RdbOpcode.Function2)) return true;
        switch (code)
        {
            case RdbOpcode.ExpireMs or RdbOpcode.ExpireSeconds or RdbOpcode.Idle or RdbOpcode.Frequency:
                Fact(code, ref cursor);
                return false;
            case RdbOpcode.End:
                return End(ref cursor);
            case >= RdbOpcode.First:
                Opcode(code, ref cursor, batch);
                return false;
            default:
                Key(code, ref cursor, batch);
                return false;
        }
    }

    private void Fact(byte code, ref RdbCursor cursor)
    {
        RdbKeyFacts facts = _facts;
        if (code == RdbOpcode.ExpireMs) facts.ExpiryMs = cursor.Int64();
        else if (code == RdbOpcode.ExpireSeconds) facts.ExpiryMs = cursor.Int32() * 1000L;
        else if (code == RdbOpcode.Idle) facts.IdleSeconds = cursor.Length();
        else facts.Frequency = cursor.Byte();
        if (cursor.IsGood) _facts = facts;
    }

    private void Opcode(byte code, ref RdbCursor cursor, RdbBatch batch)
    {
        switch (code)
        {
            case RdbOpcode.SelectDb:
                long database = cursor.Length();
                if (cursor.IsGood && database > ushort.MaxValue) cursor.Refuse();
                if (cursor.IsGood) _database = (int)database;
                break;
            case RdbOpcode.ResizeDb:
                cursor.Length();
                cursor.Length();
                break;
            case RdbOpcode.SlotInfo:
                cursor.Length();
                cursor.Length();
                cursor.Length();
                break;
            case RdbOpcode.Aux:
                Aux(ref cursor, batch);
                break;
            case RdbOpcode.ModuleAux:
                if (ModuleAux.Read(ref cursor, _scratch, batch, Facts) is { } refusal) Fail(refusal);
                break;
            case RdbOpcode.Function2:
                ReadOnlySpan<byte> source = cursor.String(_otherScratch);
                if (cursor.IsGood) batch.Libraries.Add(source.ToArray());
                break;
            case RdbOpcode.FunctionPreRelease:
                Fail("Pre-release function format not supported.");
                break;
            default:
                Fail($"The RDB file of version {VersionText} contains {NameOfUnsupported(code)}, which Hexad does not support");
                break;
        }
    }

    private string NameOfUnsupported(byte opcode) => (Flavour, opcode) switch
    {
        (RdbFlavour.Redis, RdbOpcode.HashTemplate) => "templates of hashes",
        (RdbFlavour.Redis, RdbOpcode.KeyMetadata) => "metadata of modules for single keys",
        (RdbFlavour.Valkey, RdbOpcode.Commands) => "commands that were executed during the save",
        (RdbFlavour.Valkey, RdbOpcode.SlotImport) => "the state of a slot import",
        _ => $"data with the unknown opcode {opcode}",
    };

    private void Aux(ref RdbCursor cursor, RdbBatch batch)
    {
        ReadOnlySpan<byte> name = cursor.String(_scratch);
        ReadOnlySpan<byte> value = cursor.String(_otherScratch);
        if (cursor.IsGood) Facts.Note(name, value);
        if (cursor.IsGood && name.SequenceEqual(SearchRecord.FieldName)) batch.SearchRecords.Add(new(default, value.ToArray()));
    }

    private void Key(byte type, ref RdbCursor cursor, RdbBatch batch)
    {
        ReadOnlySpan<byte> key = cursor.String(_scratch);
        if (!cursor.IsGood) return;
        RdbCursor ahead = cursor;
        if (type == RdbType.String && ahead.LongString(RdbPieceReader.ShortBytes, out _) == 0)
        {
            ReadOnlySpan<byte> value = cursor.String(_otherScratch);
            if (cursor.IsGood) batch.AddString(_database, TakeFacts(), key, value, expandedBytes: 0);
            return;
        }

        if (!_value.TryBegin(type, Flavour, ref cursor))
        {
            string? name = RdbType.NameOfUnsupported(type, Flavour, cursor);
            if (name is null) cursor.Refuse();
            else Fail($"Key '{Printable(key)}' in database {_database} has a value of type {name} (RDB type {type}, version " +
                $"{VersionText}), which Hexad does not support");
            return;
        }

        if (!cursor.IsGood) return;
        _openKey = key.ToArray();
        _openFacts = TakeFacts();
        if (_value.WasEmpty)
        {
            NoteEmpty(batch);
            return;
        }

        _partsBegun = false;
        BeginParts(ref cursor, batch);
    }

    private RdbKeyFacts TakeFacts()
    {
        RdbKeyFacts taken = _facts;
        _facts = default;
        return taken;
    }

    // The elements of a value that has begun are items of their own to the loop: what was read of it stays read.
    private void BeginParts(ref RdbCursor cursor, RdbBatch batch)
    {
        RdbCursor begun = cursor;
        Part(ref cursor, batch);
        if (cursor.State == CursorState.Short) cursor = begun;
    }

    private void Part(ref RdbCursor cursor, RdbBatch batch)
    {
        ElementBuffer items = batch.Begin(
            _database, _value.Type, _value.Encoding, _openFacts, _openKey, _value.ItemCount, isFirst: !_partsBegun);
        bool any = _value.Read(ref cursor, items);
        bool isPart = cursor.IsGood && (any || !_value.IsOpen);
        _partsBegun |= isPart;
        if (isPart && !_value.WasEmpty)
        {
            batch.Finish(hasMore: _value.IsOpen);
            return;
        }

        batch.Abandon();
        if (isPart) NoteEmpty(batch);
    }

    private void NoteEmpty(RdbBatch batch)
    {
        if (EmptyKeys++ < MaxEmptyNames) batch.EmptyNames.Add(Printable(_openKey));
    }

    private string FaultOf(in RdbCursor cursor)
    {
        string place = $"Bad data format: unexpected data at byte {Consumed + cursor.Place} of the file";
        if (_value.IsOpen) place += $", in the value of '{Printable(_openKey)}' in database {_database}";
        return cursor.Why is null ? place : $"{place}: {cursor.Why}";
    }

    private bool End(ref RdbCursor cursor)
    {
        if (Version < RdbVersion.FirstWithChecksum) return true;
        ulong stored = (ulong)cursor.Int64();
        if (!cursor.IsGood) return false;
        ulong computed = Crc64.Continue(_crc, [RdbOpcode.End]);
        HasWrongChecksum = stored != 0 && stored != computed;
        // Anything between the last item and the end was an expiry without a key, which no server writes.
        if (_facts.IsAny) Fail("Bad data format: the file ends before the name of a key");
        else if (HasWrongChecksum && ChecksChecksum)
            Fail($"Wrong RDB checksum expected: ({stored:x}) but got ({computed:x}). Aborting now: RDB CRC error");
        return true;
    }

    private static bool TryDigits(ReadOnlySpan<byte> text, out int value)
    {
        value = 0;
        foreach (byte b in text)
        {
            if (b is < (byte)'0' or > (byte)'9') return false;
            value = value * 10 + (b - '0');
        }

        return true;
    }

    /// <summary>A key as a message shows it: its first bytes, those that are not ASCII letters as dots.</summary>
    public static string Printable(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        foreach (byte b in bytes[..Math.Min(bytes.Length, 128)]) text.Append(b is >= 32 and < 127 ? (char)b : '.');
        return text.ToString();
    }

    private RdbOutcome Fail(string why)
    {
        Fault = why;
        return RdbOutcome.Faulty;
    }
}

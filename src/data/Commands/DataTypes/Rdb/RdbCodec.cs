// How RDB files hold the values of each data type. The row of a type names its codec.
//
// Written values come from a snapshot in one or more parts (see SnapshotRecord and ElementBuffer). Read values are returned in the same
// form: a packed value as one block that has been validated, anything else as items. Old forms (ziplists, zipmaps, scores as text) are
// converted to items. A codec checks a packed value for duplicates; for items, whoever stores the value does.
using System;
using System.Buffers.Binary;
using System.Linq;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The type numbers of values in RDB files.</summary>
internal static class RdbType
{
    public const byte String = 0;
    public const byte List = 1;
    public const byte Set = 2;

    /// <summary>With scores as text.</summary>
    public const byte SortedSet = 3;
    public const byte Hash = 4;

    /// <summary>With scores as doubles.</summary>
    public const byte SortedSet2 = 5;

    /// <summary>A value of a module, as release candidates of Redis 4 wrote it: without tags.</summary>
    public const byte Module = 6;

    /// <summary>A value of a module. <see cref="RdbModuleCodec"/> describes the format.</summary>
    public const byte Module2 = 7;
    public const byte HashZipmap = 9;
    public const byte ListZiplist = 10;
    public const byte SetIntegerSet = 11;
    public const byte SortedSetZiplist = 12;
    public const byte HashZiplist = 13;

    /// <summary>With nodes that are ziplists.</summary>
    public const byte ListQuicklist = 14;
    public const byte StreamListpacks = 15;
    public const byte HashListpack = 16;
    public const byte SortedSetListpack = 17;

    /// <summary>With nodes that are listpacks or single elements.</summary>
    public const byte ListQuicklist2 = 18;
    public const byte StreamListpacks2 = 19;
    public const byte SetListpack = 20;
    public const byte StreamListpacks3 = 21;

    /// <summary>Valkey only: a hash with fields that expire.</summary>
    public const byte ValkeyHashWithExpiry = 22;

    /// <summary>Redis only, as release candidates of 7.4 wrote it: with the absolute expiration time of each field.</summary>
    public const byte HashWithExpiryPreRelease = 22;

    /// <summary>Redis only, as release candidates of 7.4 wrote it: only the listpack.</summary>
    public const byte HashListpackWithExpiryPreRelease = 23;

    /// <summary>Redis only: a hash with fields that expire. <see cref="RdbHashCodec"/> describes the format.</summary>
    public const byte HashWithExpiry = 24;

    /// <summary>Redis only: a hash with fields that expire, in one listpack.</summary>
    public const byte HashListpackWithExpiry = 25;

    /// <summary>Redis only: with the ids of producers, for deduplication.</summary>
    public const byte StreamListpacks4 = 26;

    /// <summary>Redis only: also with pending entries that no consumer owns.</summary>
    public const byte StreamListpacks5 = 27;

    /// <summary>Redis only.</summary>
    public const byte Array = 28;

    /// <summary>The name of a known type that Hexad cannot read, for a message; null if there is no such type.</summary>
    public static string? NameOfUnsupported(byte type, RdbFlavour flavour, RdbCursor value) => (flavour, type) switch
    {
        (_, Module) => "module value",
        (_, Module2) => NameOfUnsupported(new ModuleId(value.Unsigned())),
        (RdbFlavour.Valkey, 23) => "path hash",
        (RdbFlavour.Valkey, 24) => "set with expiring members",
        (RdbFlavour.Redis, >= 29 and <= 32) => "hash with a template",
        (RdbFlavour.Redis, 33) => "roaring bitmap",
        (RdbFlavour.Redis, 34 or 35) => "set with expiring members",
        (RdbFlavour.Redis, 36) => "rate limiter",
        _ => null,
    };

    private static string NameOfUnsupported(ModuleId id) => id.Name switch
    {
        "TSDB-TYPE" => "time series",
        "ft_index0" or "ft_invidx" or "numericdx" or "ft_tagidx" => "search index",
        "trietype0" => "search suggestions",
        "bloomfltr" => "Bloom filter of Valkey",
        _ => "module value",
    } + $" '{id.Name}' with encoding {id.Version}";
}

/// <summary>One of the forms in which a data type can be read: a type number of RDB.</summary>
/// <param name="Code">The type number.</param>
/// <param name="Encoding">The encoding of what is read: a packed value, or items.</param>
/// <param name="Fault">For a value in one block: the message when the block is invalid, in the words that operators of Redis look
/// for.</param>
/// <param name="IsCounted">Whether the value begins with the number of its elements. If not, it is one block.</param>
/// <param name="Only">The one whose files use the number for this; null: both.</param>
internal sealed record RdbFormat(
    byte Code, ObjectEncoding Encoding, string Fault = "", bool IsCounted = false, RdbFlavour? Only = null);

/// <summary>
/// Buffers for strings that RDB stores in another form: as integers, or compressed. There are two because a field and its value are needed
/// at the same time.
/// </summary>
internal readonly record struct RdbScratch(GrowableBuffer First, GrowableBuffer Second);

/// <summary>The codecs of all data types. They have state while they read, so every reader and writer of files has its own.</summary>
internal sealed class RdbCodecs
{
    private readonly RdbCodec?[] _byType = new RdbCodec?[DataTypes.TypeCount];

    /// <summary>The codec of a data type.</summary>
    public RdbCodec this[ObjectType type] => _byType[(int)type] ??= DataTypes.Of(type).NewCodec();

    /// <summary>The data type of a value with this type number; null if Hexad cannot read it.</summary>
    public static ObjectType? TypeOf(byte code, RdbFlavour flavour, RdbCursor value) => Find(code, flavour, value, out _)?.Type;

    /// <summary>Finds the codec and the format for a type number and a value. Returns false if Hexad cannot read it.</summary>
    public bool TryFind(byte code, RdbFlavour flavour, RdbCursor value, out RdbCodec codec, out RdbFormat format)
    {
        RdbCodec? known = Find(code, flavour, value, out format);
        codec = this[(known ?? Readable.Known[0]).Type];
        return known is not null;
    }

    private static RdbCodec? Find(byte code, RdbFlavour flavour, RdbCursor value, out RdbFormat format)
    {
        foreach ((RdbCodec candidate, RdbFormat form) in code < Readable.ByCode.Length ? Readable.ByCode[code] : [])
        {
            format = form;
            if ((form.Only ?? flavour) == flavour && candidate.Claims(value)) return candidate;
        }

        format = Readable.Known[0].Formats[0];
        return null;
    }

    // A class of its own, so that a node builds these tables when it first reads a value, and not at its start.
    private static class Readable
    {
        // A codec is made when it is needed. These only answer which forms they read, which changes no state.
        public static readonly RdbCodec[] Known = [.. DataTypes.All.Select(row => row.NewCodec())];

        public static readonly (RdbCodec, RdbFormat)[][] ByCode =
            [.. Enumerable.Range(0, Known.Max(codec => codec.Formats.Max(form => form.Code)) + 1).Select(FormatsOf)];

        private static (RdbCodec, RdbFormat)[] FormatsOf(int code) =>
            [.. Known.SelectMany(codec => codec.Formats.Where(form => form.Code == code).Select(form => (codec, form)))];
    }
}

/// <summary>Reads and writes the values of one data type.</summary>
internal abstract class RdbCodec
{
    /// <summary>Room for the digits of integers in packed values.</summary>
    protected readonly byte[] Digits = new byte[24];

    public abstract ObjectType Type { get; }

    /// <summary>The forms that can be read.</summary>
    public abstract RdbFormat[] Formats { get; }

    /// <summary>Whether a value with one of its type numbers is of its type. Modules share a number.</summary>
    public virtual bool Claims(RdbCursor value) => true;

    /// <summary>The type number under which a value is written.</summary>
    public abstract byte CodeOf(ObjectEncoding encoding, RdbForm form);

    /// <summary>After <see cref="BeginWrite"/>: writes the key, if the value repeats it.</summary>
    public virtual void WriteKey(RdbBuffer buffer, ReadOnlySpan<byte> key)
    {
    }

    /// <summary>Writes what precedes the first part: the number of items, if the value is not packed.</summary>
    public virtual void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart)
    {
        if (encoding >= ObjectEncoding.HashTable) buffer.LengthOf(items);
    }

    /// <summary>Measures the long strings in a part of a rehearsal (see <see cref="RdbPieceWriter"/>).</summary>
    public virtual void Rehearse(RdbBuffer buffer, ReadOnlySpan<byte> part)
    {
    }

    /// <summary>Writes one part of a value. By default it is a block that RDB stores as it is.</summary>
    public virtual void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part) => buffer.String(part);

    /// <summary>Writes or measures a record of a snapshot.</summary>
    public void Write(RdbBuffer buffer, RdbForm form, SnapshotRecord record)
    {
        if (record.IsRehearsal) Rehearse(buffer, record.Value);
        else if (record.Type == ObjectType.String && !(record.IsFirst && record.IsLast)) buffer.Pieces.Write(record.Value, record.IsLast);
        else Write(buffer, form, record.Encoding, record.Value);
    }

    /// <summary>Writes what follows the last part.</summary>
    public virtual void EndWrite(RdbBuffer buffer)
    {
    }

    /// <summary>Reads what precedes the elements, and returns their number.</summary>
    public virtual long BeginRead(RdbFormat format, ref RdbCursor cursor) => format.IsCounted ? cursor.Length() : 1;

    /// <summary>The size that the parts announce, for a value with this number of elements.</summary>
    public virtual long ItemCountOf(long elements) => elements;

    /// <summary>
    /// Reads one element and adds it to <paramref name="items"/>, or nothing if it is empty. If it is not complete yet, nothing may have
    /// changed. Returns whether another element follows that was not counted.
    /// </summary>
    public virtual bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        ReadOnlySpan<byte> block = cursor.String(scratch.First);
        if (cursor.IsGood && !TryBlock(format, block, items)) cursor.Refuse(FaultOf(format, block));
        return false;
    }

    /// <summary>Validates a block and adds its contents. Returns false if it is invalid.</summary>
    protected virtual bool TryBlock(RdbFormat format, ReadOnlySpan<byte> block, ElementBuffer items) => false;

    /// <summary>The message for an invalid block.</summary>
    protected virtual string FaultOf(RdbFormat format, ReadOnlySpan<byte> block) => format.Fault;

    /// <summary>The message for an invalid listpack of elements of <paramref name="stride"/> entries.</summary>
    protected static string FaultOfListpack(string type, ReadOnlySpan<byte> block, int stride)
    {
        // An intact listpack was refused because an element occurs twice.
        bool isIntact = Listpack.Validate(block, out int count) && count % stride == 0;
        return isIntact ? $"{type} listpack with dup elements" : $"{type} listpack integrity check failed.";
    }

    /// <summary>Adds the elements of a ziplist, the format of small values before Redis 7.</summary>
    protected bool TryZiplist(ReadOnlySpan<byte> block, ElementBuffer items, bool hasPairs)
    {
        var reader = new ZiplistReader(block);
        if (!reader.IsWhole) return false;
        int count = 0;
        for (; reader.TryNext(Digits, out ReadOnlySpan<byte> element); count++)
            if (!TryZiplistElement(element, isValue: hasPairs && count % 2 == 1, items)) return false;
        return !reader.IsBad && (!hasPairs || count % 2 == 0);
    }

    /// <summary>Adds an element of a ziplist; of pairs, the second one is the value or the score.</summary>
    protected virtual bool TryZiplistElement(ReadOnlySpan<byte> element, bool isValue, ElementBuffer items) => false;
}

/// <summary>String: the bytes, possibly compressed, or the digits of an integer. A long one announces its length.</summary>
internal sealed class RdbStringCodec : RdbCodec
{
    private static readonly RdbFormat[] KnownFormats = [new(RdbType.String, ObjectEncoding.Raw)];

    private readonly RdbPieceReader _long = new();

    public override ObjectType Type => ObjectType.String;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) => RdbType.String;

    public override void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart)
    {
    }

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.Int) buffer.String(BinaryPrimitives.ReadInt64LittleEndian(part));
        else buffer.String(part);
    }

    public override void Rehearse(RdbBuffer buffer, ReadOnlySpan<byte> part) => buffer.Pieces.Rehearse(part, isLast: false);

    public override long BeginRead(RdbFormat format, ref RdbCursor cursor)
    {
        _long.TryBegin(ref cursor);
        return 1;
    }

    public override long ItemCountOf(long elements) => _long.Length;

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        ReadOnlySpan<byte> text = _long.IsOpen ? _long.Next(ref cursor) : cursor.String(scratch.First);
        if (cursor.IsGood) items.AddRaw(text);
        return _long.IsOpen;
    }
}

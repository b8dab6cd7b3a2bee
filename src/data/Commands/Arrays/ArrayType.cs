using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of arrays. Their parts consist of <see cref="ArrayPiece"/>s.</summary>
internal sealed class ArrayType() : DataType(ObjectType.Array, "array")
{
    private const int ElementsPerCommand = 128;

    // As Redis, a digest has a mark for each index without an element. A longer gap counts by its length, or it could take forever.
    private const ulong MaxMarkedGap = 256;

    public override ValuePreview Preview { get; } = new("array", "element", CollectionPreviews.OfArray, "arscan");

    public override EventClass Events => EventClass.Array;

    public override Acl Category => Acl.Array;

    public override string Fault => "Array integrity check failed: an index occurs twice.";

    public override string Feature => "arrays";

    public override int OldestRedis => 8_08_00;

    public override int OldestRdb => RdbVersion.OfRedis88;

    public override bool HasCommands => true;

    protected override ReadOnlySpan<byte> EncodingName => "sliced-array"u8;

    public override ICollection NewStructure(ValueServices services) => new SparseArrays(services.Databases.Collections.Memory);

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        var arrays = (SparseArrays)services.Databases.Collections.Of(ObjectType.Array);
        if (edit.Root == 0) edit.Become(ObjectEncoding.Native, arrays.Create());
        for (var reader = new ArrayPieceReader(part.Bytes); reader.MoveNext();)
        {
            if (reader.Piece == ArrayPiece.Cursor) SparseArrays.SetCursor(edit.Root, reader.Number);
            else if (reader.Piece == ArrayPiece.Element && !arrays.Set(edit.Root, reader.Number, reader.Value)) return false;
        }

        return true;
    }

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> length = stackalloc byte[sizeof(ulong)];
        ulong next = 0;
        for (var reader = new ArrayPieceReader(part); reader.MoveNext();)
        {
            if (reader.Piece == ArrayPiece.Resume) next = reader.Number;
            if (reader.Piece != ArrayPiece.Element) continue;
            BinaryPrimitives.WriteUInt64BigEndian(length, reader.Number - next);
            if (reader.Number - next > MaxMarkedGap) digest.Mix(length);
            else for (; next < reader.Number; next++) digest.Mix("(null)"u8);
            digest.Mix(reader.Value);
            next = reader.Number + 1;
        }
    }

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to)
    {
        ulong cursor = 0;
        int left = 0;
        for (var reader = new ArrayPieceReader(part.Value); reader.MoveNext();)
        {
            if (reader.Piece == ArrayPiece.Cursor) cursor = reader.Number;
            if (reader.Piece != ArrayPiece.Element) continue;
            if (left == 0) ValueCommands.Begin(to, "ARMSET"u8, part.Key, 2 * (left = 1 + CountAhead(reader)));
            Add(to, reader.Number);
            to.Add(reader.Value);
            left--;
        }

        if (cursor == 0) return;
        ValueCommands.Begin(to, "ARSEEK"u8, part.Key, 1);
        Add(to, cursor);
    }

    internal override RdbCodec NewCodec() => new RdbArrayCodec();

    private static int CountAhead(ArrayPieceReader reader)
    {
        int count = 0;
        while (count < ElementsPerCommand - 1 && reader.MoveNext()) count += reader.Piece == ArrayPiece.Element ? 1 : 0;
        return count;
    }

    private static void Add(CommandEncoder to, ulong index)
    {
        Span<byte> digits = stackalloc byte[DecimalText.MaxBytes];
        Utf8Formatter.TryFormat(index, digits, out int length);
        to.Add(digits[..length]);
    }
}

// Imports and exports are one transfer, from any source to any target:
//
//   snapshot of a stream ─┐                       ┌─▶ an importing cluster
//   dump file ────────────┼─▶ ITransferTarget ────┼─▶ another server or cluster
//   scan ─────────────────┘                       └─▶ a dump file
//
// A value travels as the payload of DUMP. A long one may come in parts, so that neither side holds it whole.
using System;
using System.Buffers.Binary;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>Takes the data of a source. Each method may queue its work, and throws an <see cref="ImportException"/> if any fails.</summary>
internal interface ITransferTarget
{
    /// <summary>Takes the value of a key, or its next part. No other key comes between the parts of a value.</summary>
    void Put(SplitKey key, PayloadPart part);

    /// <summary>Takes the code of a library of functions.</summary>
    void AddLibrary(byte[] code);

    /// <summary>Takes a command that creates an index, an alias, synonyms or a dictionary.</summary>
    void AddDefinition(byte[][] command);

    /// <summary>Returns when the target has all that it was given.</summary>
    void Flush();
}

/// <summary>A payload of DUMP, or a part of one. The last part has the whole footer. The bytes are valid only during the call.</summary>
internal readonly ref struct PayloadPart(ReadOnlySpan<byte> bytes, int rdbVersion, bool isFirst, bool isLast)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public ReadOnlySpan<byte> WithoutFooter => isLast ? Bytes[..^ValueParts.FooterBytes] : Bytes;

    public int RdbVersion => rdbVersion;

    public bool IsFirst => isFirst;

    public bool IsLast => isLast;

    public bool IsWhole => isFirst && isLast;

    /// <summary>A reply to DUMP.</summary>
    public static PayloadPart Whole(ReadOnlySpan<byte> payload) =>
        new(payload, BinaryPrimitives.ReadUInt16LittleEndian(payload[^ValueParts.FooterBytes..]), isFirst: true, isLast: true);
}

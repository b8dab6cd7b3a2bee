using System;
using System.Buffers;
using Hexad.Commands;

namespace Hexad.Persistence.Rdb;

/// <summary>What an RDB file has before its keys: aux fields, functions, and the definitions of search indexes.</summary>
/// <param name="Facts">The aux fields and the key groups.</param>
/// <param name="File">All of it as an RDB file without keys, and without a checksum.</param>
public sealed record RdbHead(RdbFacts Facts, byte[] File)
{
    private const int MaxBytes = 256 << 20;

    /// <summary>Reads pieces of a file, whose end is an empty one. Null after a fault.</summary>
    public static RdbHead? Read(Func<byte[]> nextPiece, out string fault)
    {
        using var decoder = new RdbDecoder { ReadsOnlyHead = true };
        using var batch = new RdbBatch();
        var taken = new ArrayBufferWriter<byte>();
        while (taken.WrittenCount < MaxBytes && nextPiece() is [_, ..] piece)
        {
            taken.Write(piece);
            RdbOutcome outcome = decoder.Decode(piece, batch);
            if (outcome == RdbOutcome.NeedMore) continue;
            fault = decoder.Fault;
            return outcome == RdbOutcome.Faulty ? null
                : new(decoder.Facts, [.. taken.WrittenSpan[..((int)decoder.Consumed - 1)], RdbOpcode.End, .. new byte[sizeof(ulong)]]);
        }

        fault = taken.WrittenCount < MaxBytes ? "the dump ends early" : "the dump has too much before its keys";
        return null;
    }
}

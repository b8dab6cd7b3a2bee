// The payload of FUNCTION DUMP and FUNCTION RESTORE: all libraries as RDB files have them.
//
//   payload = (245 source)*  version u16  crc64 u64        little end first; the checksum covers all before it
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Persistence.Rdb;

/// <summary>Reads and writes payloads of libraries.</summary>
public static class FunctionPayload
{
    private const int FooterBytes = 10;

    /// <summary>Whether these libraries have at most 2,000 MB, so that one buffer holds their payload.</summary>
    public static bool Fits(IEnumerable<byte[]> sources) => sources.Sum(static source => (long)source.Length + FooterBytes) <= 2000L << 20;

    /// <summary>The payload of these libraries.</summary>
    public static byte[] Write(IEnumerable<byte[]> sources, bool compresses)
    {
        using var buffer = new RdbBuffer { Compresses = compresses };
        foreach (byte[] source in sources)
        {
            buffer.Byte(RdbOpcode.Function2);
            buffer.String(source);
        }

        buffer.Int16((ushort)RdbForm.Lowest.Version);
        buffer.Int64(Crc64.Of(buffer.Written));
        return buffer.Written.ToArray();
    }

    /// <summary>Reads a payload. Returns the error for the client, or null.</summary>
    public static string? Read(ReadOnlySpan<byte> payload, bool checksChecksum, out List<byte[]> sources)
    {
        sources = [];
        const string BadFooter = "ERR DUMP payload version or checksum are wrong";
        if (payload.Length < FooterBytes) return BadFooter;
        if (!RdbVersion.IsReadable(BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]))) return BadFooter;
        if (checksChecksum && BinaryPrimitives.ReadUInt64LittleEndian(payload[^8..]) != Crc64.Of(payload[..^8])) return BadFooter;
        var cursor = new RdbCursor(payload[..^FooterBytes]);
        using var scratch = new GrowableBuffer();
        while (cursor.Place < payload.Length - FooterBytes)
        {
            byte code = cursor.Byte();
            if (code == RdbOpcode.FunctionPreRelease) return "ERR Pre-GA function format not supported";
            if (code != RdbOpcode.Function2) return "ERR given type is not a function";
            ReadOnlySpan<byte> source = cursor.String(scratch);
            if (!cursor.IsGood) return "ERR failed loading the given functions payload";
            sources.Add(source.ToArray());
        }

        return null;
    }
}

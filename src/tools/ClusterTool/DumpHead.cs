using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Core;

// What an RDB file has before its keys, as a file of its own:
//
//   magic and version   (AUX name value | MODULE_AUX id (tag value)* 0 | FUNCTION source)*   │   keys …
//
// Redis has no command that returns the whole definition of a search index, but the definitions are in this part.

namespace Hexad.ClusterTool;

/// <summary>Cuts an RDB file before its keys.</summary>
public sealed class DumpHead(Func<byte> next)
{
    private const byte Function = 0xF5, ModuleAux = 0xF7, Aux = 0xFA, End = 0xFF;
    private const int MagicBytes = 9, ChecksumBytes = 8, MaxBytes = 256 << 20, MaxTextBytes = 1 << 20;
    private const int FloatTag = 3, DoubleTag = 4, StringTag = 5, Compressed = 3;

    private readonly System.Buffers.ArrayBufferWriter<byte> _taken = new();

    /// <summary>The key groups that the head has named.</summary>
    public KeyGroups KeyGroups { get; private set; } = KeyGroups.None;

    /// <summary>The AUX fields that the head has named; empty for one that is a number, or too long.</summary>
    public Dictionary<string, string> Fields { get; } = [];

    /// <summary>Reads the head of an RDB file.</summary>
    /// <exception cref="InvalidDataException">It is too long.</exception>
    public static DumpHead Of(string file)
    {
        using var reader = new BinaryReader(File.OpenRead(file));
        var head = new DumpHead(reader.ReadByte);
        head.Read();
        return head;
    }

    /// <summary>The key groups of an RDB file, or of the append-only file in a directory. Loading reports a damaged file.</summary>
    public static KeyGroups KeyGroupsOf(string path)
    {
        try
        {
            string? name = DumpServer.ManifestIn(path) is not { } manifest ? path : File.ReadLines(manifest)
                .Select(line => line.Split(' ') is ["file", var file, _, _, "type", "b", ..] ? Path.Combine(path, file) : null)
                .FirstOrDefault(static file => file is not null);
            return name is null ? KeyGroups.None : Of(name).KeyGroups;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            return KeyGroups.None;
        }
    }

    /// <summary>Returns a whole file without keys, and without a checksum.</summary>
    /// <exception cref="InvalidDataException">It is too long.</exception>
    public byte[] Read()
    {
        Take(MagicBytes);
        for (byte kind; (kind = Take(1)[0]) is Function or ModuleAux or Aux;)
        {
            if (kind == Aux) Fields[TakeText()] = TakeText();
            else if (kind == ModuleAux) SkipModule();
            else SkipString();
        }

        return [.. _taken.WrittenSpan[..^1], End, .. new byte[ChecksumBytes]];
    }

    private void SkipModule()
    {
        bool namesGroups = Length(out _) == KeyGroups.RecordId;
        for (ulong tag; (tag = Length(out _)) != 0;)
        {
            if (tag == StringTag && namesGroups) TakeKeyGroups();
            else if (tag == StringTag) SkipString();
            else if (tag is FloatTag or DoubleTag) Take(tag == FloatTag ? 4u : 8u);
            else Length(out _);
        }
    }

    private void TakeKeyGroups()
    {
        if (KeyGroups.TryParse(Encoding.Latin1.GetString(Take(Length(out _))), out KeyGroups? groups, out _)) KeyGroups = groups;
    }

    private string TakeText()
    {
        ReadOnlySpan<byte> bytes = TakeString(out ulong expandedLength);
        byte[] expanded = new byte[Math.Min(expandedLength, MaxTextBytes)];
        return Encoding.Latin1.GetString(expandedLength == 0 ? bytes : Lzf.TryExpand(bytes, expanded) ? expanded : []);
    }

    private void SkipString() => TakeString(out _);

    // Returns nothing for a number.
    private ReadOnlySpan<byte> TakeString(out ulong expandedLength)
    {
        expandedLength = 0;
        ulong length = Length(out bool isEncoded);
        bool isNumber = isEncoded && length != Compressed;
        if (isEncoded) (length, expandedLength) = isNumber ? (1ul << (int)length, 0) : (Length(out _), Length(out _));
        ReadOnlySpan<byte> bytes = Take(length);
        return isNumber ? [] : bytes;
    }

    private ulong Length(out bool isEncoded)
    {
        byte first = Take(1)[0];
        isEncoded = first >= 0xC0;
        return first switch
        {
            0x80 => BinaryPrimitives.ReadUInt32BigEndian(Take(4)),
            0x81 => BinaryPrimitives.ReadUInt64BigEndian(Take(8)),
            >= 0x40 and < 0x80 => (ulong)((first & 0x3F) << 8 | Take(1)[0]),
            _ => first & 0x3Fu,
        };
    }

    private ReadOnlySpan<byte> Take(ulong count)
    {
        if (count > (ulong)(MaxBytes - _taken.WrittenCount)) throw new InvalidDataException("its dump has too much before the keys");
        Span<byte> room = _taken.GetSpan((int)count)[..(int)count];
        foreach (ref byte place in room) place = next();
        _taken.Advance(room.Length);
        return room;
    }
}

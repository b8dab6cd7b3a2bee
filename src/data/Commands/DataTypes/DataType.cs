// The data types of values. To add one:
//
//   here                 its row in the table below, and the names of its encodings
//   ObjectType.cs        its number and its encodings
//   Collections.cs       the structure behind it, which also copies it for snapshots
//   RdbCodec.cs          its type numbers in RDB files, and its codec
//   KeyspaceEvents.cs    the class of its notifications, if it has one of its own
//   CommandFlags.cs      the group and the ACL category of its commands, with their names
//
// Everything else is in files of its own: XView, XEdit, XParts and the commands.
using System;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Adds a part to a value that is being built or extended. Returns false if it does not fit, such as a member that occurs twice.
/// </summary>
internal delegate bool PartLoader(ValueServices services, ref CollectionEdit edit, in ValuePart part);

/// <summary>Adds a part of a value to a digest.</summary>
internal delegate void PartDigester(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part);

/// <summary>A data type, as far as it concerns more than its own commands.</summary>
public sealed class DataType
{
    // Type, name, message for an inconsistent value (as in Redis), loader, digester. ValueLoading loads strings itself.
    private static readonly DataType[] Table =
    [
        new(ObjectType.String, "string", "", null, static (digest, _, text) => digest.Mix(text)),
        new(ObjectType.List, "list", "List integrity check failed.", ListParts.Load, ListParts.Digest),
        new(ObjectType.Set, "set", "Set integrity check failed: dup member detected.", SetParts.Load, SetParts.Digest),
        new(ObjectType.SortedSet, "zset", "Zset integrity check failed: dup member detected.", SortedSetParts.Load, SortedSetParts.Digest),
        new(ObjectType.Hash, "hash", "Hash integrity check failed: dup field detected.", HashParts.Load, HashParts.Digest),
        new(ObjectType.Stream, "stream",
            "Stream integrity check failed: Duplicate stream consumer detected, or a group or pending entry twice, "
            + "or one without a consumer.", StreamParts.Load, StreamParts.Digest),
    ];

    private readonly ObjectType _type;
    private readonly byte[] _name;

    private DataType(ObjectType type, string name, string fault, PartLoader? load, PartDigester digest)
    {
        _type = type;
        _name = Encoding.ASCII.GetBytes(name);
        Fault = fault;
        Load = load;
        Digest = digest;
    }

    /// <summary>The name that clients know (TYPE).</summary>
    public ReadOnlySpan<byte> Name => _name;

    /// <summary>The message when the parts of a value are valid but do not fit together.</summary>
    public string Fault { get; }

    internal PartLoader? Load { get; }

    internal PartDigester Digest { get; }

    /// <summary>The row of a type.</summary>
    public static DataType Of(ObjectType type)
    {
        foreach (DataType row in Table)
            if (row._type == type) return row;
        throw new ArgumentOutOfRangeException(nameof(type));
    }

    /// <summary>The name of an encoding (OBJECT ENCODING).</summary>
    public static ReadOnlySpan<byte> NameOf(ObjectEncoding encoding) => encoding switch
    {
        ObjectEncoding.Int => "int"u8,
        ObjectEncoding.Embedded => "embstr"u8,
        ObjectEncoding.Listpack => "listpack"u8,
        ObjectEncoding.ListpackWithExpiry => "listpackex"u8,
        ObjectEncoding.IntegerSet => "intset"u8,
        ObjectEncoding.HashTable => "hashtable"u8,
        ObjectEncoding.Quicklist => "quicklist"u8,
        ObjectEncoding.SkipList => "skiplist"u8,
        ObjectEncoding.Stream => "stream"u8,
        _ => "raw"u8,
    };
}

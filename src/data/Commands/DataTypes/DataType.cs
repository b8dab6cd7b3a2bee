// The row of a data type: everything that the rest of the program asks of it. A new type is a subclass in the folder of its family, and a
// line in DataTypes. One that Redis keeps in a module derives from ModuleType.
//
//   to                                    the program asks
//   free, copy, capture, defragment       the structure (NewStructure), which also accounts for its memory
//   encode and decode                     the codec (NewCodec), then Load
//   compare                               Digest
//   migrate, or rewrite as commands       WriteCommands, or RESTORE
//   judge another server                  Feature, OldestRedis, OldestRdb
//
// A value of any size is captured, encoded, decoded and loaded in parts of about 64 KB, and only single elements are longer. A string
// that grows with the value is captured in fragments, which NodeCapture.Rehearse repeats, and loaded by ModuleLoader.TakePiece.
// ValuesInPartsTests checks this for every row.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>A module of Redis, as MODULE LIST names it. Clients look for it before they use its commands.</summary>
public sealed record ServerModule(string Name, int Version);

/// <summary>A data type, as far as it concerns more than its commands. A row has no state: all nodes of a process share it.</summary>
public abstract class DataType(ObjectType type, string name)
{
    private readonly byte[] _name = Encoding.ASCII.GetBytes(name);

    /// <summary>The number of the type in entries.</summary>
    public ObjectType Type => type;

    /// <summary>The name that clients know (TYPE).</summary>
    public ReadOnlySpan<byte> Name => _name;

    /// <summary>The class of its keyspace notifications.</summary>
    public abstract EventClass Events { get; }

    /// <summary>The ACL category of its commands.</summary>
    public abstract Acl Category { get; }

    /// <summary>The message when the parts of a value are valid but do not fit together.</summary>
    public abstract string Fault { get; }

    /// <summary>How the dashboard shows its values; null if it does not.</summary>
    public virtual ValuePreview? Preview => null;

    /// <summary>The name under which Hexad nodes announce that they have the type; null if every release has it.</summary>
    public virtual string? Feature => null;

    /// <summary>The oldest Redis that has the type: 7_04_00 is 7.4.0.</summary>
    public virtual int OldestRedis => 0;

    /// <summary>The lowest version of RDB that has the type, in the numbers of Redis.</summary>
    public virtual int OldestRdb => RdbVersion.Written;

    /// <summary>The module that has the type in Redis; null for a type of the core.</summary>
    public virtual ServerModule? Module => null;

    /// <summary>The number that stands for the type in a digest.</summary>
    public virtual int DigestNumber => (int)type;

    /// <summary>The name of its line in INFO keysizes; null if it has none.</summary>
    public virtual string? SizesName => null;

    /// <summary>Whether <see cref="WriteCommands"/> creates values. If not, each is written as one RESTORE.</summary>
    public virtual bool HasCommands => false;

    /// <summary>What OBJECT ENCODING calls <see cref="ObjectEncoding.Native"/>.</summary>
    protected virtual ReadOnlySpan<byte> EncodingName => "raw"u8;

    /// <summary>The row of a type.</summary>
    public static DataType Of(ObjectType type) => DataTypes.Of(type);

    /// <summary>The name of the encoding of a value (OBJECT ENCODING).</summary>
    public static ReadOnlySpan<byte> EncodingNameOf(EntryRef entry) => entry.Encoding switch
    {
        ObjectEncoding.Int => "int"u8,
        ObjectEncoding.Embedded => "embstr"u8,
        ObjectEncoding.Raw => "raw"u8,
        ObjectEncoding.Listpack => "listpack"u8,
        ObjectEncoding.ListpackWithExpiry => "listpackex"u8,
        ObjectEncoding.IntegerSet => "intset"u8,
        ObjectEncoding.HashTable => "hashtable"u8,
        ObjectEncoding.Quicklist => "quicklist"u8,
        ObjectEncoding.SkipList => "skiplist"u8,
        ObjectEncoding.Stream => "stream"u8,
        ObjectEncoding.Native => Of(entry.Type).EncodingName,
        _ => throw new ArgumentOutOfRangeException(nameof(entry)),
    };

    /// <summary>Whether a command is one of the type's. By default, its ACL category decides.</summary>
    public virtual bool HasCommand(CommandRow command) => (command.Categories & Category) != 0;

    /// <summary>The structure that holds the values of one node; null if there is none. It must not allocate native memory yet.</summary>
    public abstract ICollection? NewStructure(ValueServices services);

    /// <summary>
    /// Adds a part to a value that is being built or extended. Returns false if it does not fit, such as a member that occurs twice.
    /// </summary>
    public abstract bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part);

    /// <summary>Adds a part of a value to a digest.</summary>
    public abstract void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part);

    /// <summary>The size of a value for INFO keysizes: its number of elements.</summary>
    public virtual long SizeOf(Database db, EntryRef entry) => db.Collections.Of(type).CountOf(entry.Root);

    /// <summary>Writes commands that add a part to its key. The first part of a collection with several follows a DEL.</summary>
    public virtual void WriteCommands(SnapshotRecord part, CommandEncoder to) =>
        throw new NotSupportedException($"A value of type {name} is written as RESTORE");

    /// <summary>The other keys that must stay with this one. The look-ups can remove expired keys, so entries do not survive it.</summary>
    public virtual IReadOnlyList<byte[]> LinkedKeys(CommandServices services, Database db, ReadOnlySpan<byte> key) => [];

    /// <summary>Whether a value names such keys, even if they do not exist here.</summary>
    public virtual bool HasLinks(EntryRef entry) => false;

    /// <summary>A value has got another key in its database.</summary>
    public virtual void Renamed(in CommandContext context, ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> key)
    {
    }

    /// <summary>A reader and writer of the type's forms in RDB files.</summary>
    internal abstract RdbCodec NewCodec();
}

// Reads a set in any of its three encodings:
//
//   intset      integers in ascending order    up to set-max-intset-entries, while all members are integers
//   listpack    members in insertion order     up to set-max-listpack-entries members of up to set-max-listpack-value bytes
//   hashtable   anything else
//
// Members are returned as ListpackElements: an integer, or a span of the set's own memory.
using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>A set to read. Valid until the keyspace changes.</summary>
internal readonly ref struct SetView
{
    private readonly ObjectEncoding _encoding;
    private readonly ReadOnlySpan<byte> _packed;
    private readonly MemberTables _members;
    private readonly nint _root;

    public SetView(ObjectEncoding encoding, ReadOnlySpan<byte> packed, nint root, MemberTables members)
    {
        _encoding = encoding;
        _packed = packed;
        _root = root;
        _members = members;
    }

    /// <summary>The set of an entry.</summary>
    public static SetView Of(scoped in CommandContext call, EntryRef entry) => Of(call.Services.Databases.Collections, entry);

    /// <summary>The same.</summary>
    public static SetView Of(Collections collections, EntryRef entry)
    {
        MemberTables members = collections.Members;
        return entry.IsCollection
            ? new SetView(entry.Encoding, default, entry.Root, members)
            : new SetView(entry.Encoding, entry.Packed, 0, members);
    }

    /// <summary>A set in an intset or a listpack that belongs to no key.</summary>
    public static SetView OfPack(ObjectEncoding encoding, ReadOnlySpan<byte> pack)
    {
        Invariant.That(encoding is ObjectEncoding.IntegerSet or ObjectEncoding.Listpack);
        return new SetView(encoding, pack, 0, null!); // Only a hash table needs the structure.
    }

    /// <summary>The number of members.</summary>
    public long Count => _encoding switch
    {
        ObjectEncoding.IntegerSet => IntegerSet.CountOf(_packed),
        ObjectEncoding.Listpack => Listpack.Count(_packed),
        _ => _members.CountOf(_root),
    };

    public ObjectEncoding Encoding => _encoding;

    /// <summary>The intset or listpack; empty for a hash table.</summary>
    public ReadOnlySpan<byte> Packed => _packed;

    /// <summary>The root of the hash table; 0 for other encodings.</summary>
    public nint Root => _root;

    public bool Contains(ReadOnlySpan<byte> member) => _encoding switch
    {
        ObjectEncoding.IntegerSet => NumberText.TryInt64(member, out long integer) && IntegerSet.Contains(_packed, integer),
        ObjectEncoding.Listpack => Listpack.Find(_packed, Listpack.First(_packed), member, 0) != Listpack.None,
        _ => _members.Contains(_root, member),
    };

    public bool Contains(ListpackElement member)
    {
        if (!member.IsInteger) return Contains(member.Bytes);
        if (_encoding == ObjectEncoding.IntegerSet) return IntegerSet.Contains(_packed, member.Integer);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        return Contains(member.WriteText(scratch));
    }

    /// <summary>A random member, each with the same probability. The set must not be empty.</summary>
    public ListpackElement Random(SeededRandom random) => _encoding switch
    {
        ObjectEncoding.IntegerSet => new ListpackElement(IntegerSet.At(_packed, random.Below(IntegerSet.CountOf(_packed)))),
        ObjectEncoding.Listpack => Listpack.Read(_packed, Listpack.Seek(_packed, random.Below(Listpack.Count(_packed)))),
        _ => new ListpackElement(_members.Random(_root, random).Name),
    };

    /// <summary>All members. The set must not change during the enumeration.</summary>
    public SetWalk GetEnumerator() => new(this, _encoding == ObjectEncoding.HashTable ? _members.Walk(_root) : default);
}

/// <summary>Enumerates the members of a set.</summary>
internal ref struct SetWalk
{
    private const int NotStarted = -2;

    private readonly SetView _set;
    private MemberWalk _members;
    private int _at = NotStarted;

    internal SetWalk(SetView set, MemberWalk members)
    {
        _set = set;
        _members = members;
    }

    public readonly ListpackElement Current => _set.Encoding switch
    {
        ObjectEncoding.IntegerSet => new ListpackElement(IntegerSet.At(_set.Packed, _at)),
        ObjectEncoding.Listpack => Listpack.Read(_set.Packed, _at),
        _ => new ListpackElement(_members.Current.Name),
    };

    public bool MoveNext()
    {
        switch (_set.Encoding)
        {
            case ObjectEncoding.IntegerSet:
                _at = _at == NotStarted ? 0 : _at + 1;
                return _at < IntegerSet.CountOf(_set.Packed);
            case ObjectEncoding.Listpack:
                _at = _at == NotStarted ? Listpack.First(_set.Packed) : Listpack.Next(_set.Packed, _at);
                return _at != Listpack.None;
            default:
                return _members.MoveNext();
        }
    }
}

/// <summary>Writes elements of packed values to replies.</summary>
internal static class ElementReplies
{
    /// <summary>Replies the text of an element as a bulk string.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Bulk(this ReplyWriter reply, in ListpackElement element)
    {
        if (element.IsInteger) reply.BulkInteger(element.Integer);
        else reply.Bulk(element.Bytes);
    }
}

// Reads a hash in any of its three encodings:
//
//   listpack     field, value, field, value, …     up to hash-max-listpack-entries fields of up to hash-max-listpack-value bytes
//   listpackex   field, value, expiry, …           the same, once a field has been given an expiration time
//   hashtable    anything else
//
// An expired field stays in the hash until a write to the field or the background expiration removes it. Reads skip it.
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A field of a hash, or none (<see cref="Found"/>).</summary>
internal readonly ref struct HashField
{
    public HashField(ListpackElement name, ListpackElement value, long expiryMs)
    {
        Found = true;
        Name = name;
        Value = value;
        ExpiryMs = expiryMs;
    }

    public bool Found { get; }

    public ListpackElement Name { get; }

    public ListpackElement Value { get; }

    /// <summary>The expiration time in Unix milliseconds; 0 if the field does not expire.</summary>
    public long ExpiryMs { get; }
}

/// <summary>A hash to read. Valid until the keyspace changes.</summary>
internal readonly ref struct HashView
{
    private readonly MemberTables _members;
    private readonly long _nowMs;

    public HashView(ObjectEncoding encoding, ReadOnlySpan<byte> packed, nint root, Database db)
    {
        Encoding = encoding;
        Packed = packed;
        Root = root;
        _members = db.Collections.Members;
        _nowMs = db.ExpiryTime.Value;
    }

    public ObjectEncoding Encoding { get; }

    /// <summary>The listpack; empty for a hash table.</summary>
    public ReadOnlySpan<byte> Packed { get; }

    /// <summary>The root of the hash table; 0 for a listpack.</summary>
    public nint Root { get; }

    /// <summary>The hash of an entry.</summary>
    public static HashView Of(scoped in CommandContext call, EntryRef entry) => Of(call.Db, entry);

    /// <summary>The same.</summary>
    public static HashView Of(Database db, EntryRef entry)
    {
        return entry.IsCollection
            ? new HashView(entry.Encoding, default, entry.Root, db)
            : new HashView(entry.Encoding, db.Collections.PackOf(entry), 0, db);
    }

    /// <summary>The field with this name of an entry, unless the key or the field does not exist.</summary>
    public static HashField Find(scoped in CommandContext call, EntryRef entry, ReadOnlySpan<byte> field)
    {
        if (!entry.Found) return default;
        if (entry.Tight.IsEmpty) return Of(call, entry).Find(field);
        return TightPack.TryFindValue(entry.Tight, field, out ListpackElement value) ? new(new ListpackElement(field), value, 0) : default;
    }

    /// <summary>The number of fields, including expired ones.</summary>
    public long Count => Encoding switch
    {
        ObjectEncoding.Listpack => Listpack.Count(Packed) / 2,
        ObjectEncoding.ListpackWithExpiry => ExpiringPack.CountOf(Packed),
        _ => _members.CountOf(Root),
    };

    /// <summary>Whether any field has an expiration time.</summary>
    public bool MayExpire => FirstExpiryMs != 0;

    /// <summary>Whether any field has expired.</summary>
    public bool HasExpired => IsExpired(FirstExpiryMs);

    /// <summary>The earliest expiration time of a field, in Unix milliseconds; 0 if no field expires.</summary>
    public long FirstExpiryMs => Encoding switch
    {
        ObjectEncoding.Listpack => 0,
        ObjectEncoding.ListpackWithExpiry => ExpiringPack.FirstExpiryOf(Packed),
        _ => _members.FirstToExpire(Root) is { Found: true } first ? first.ExpiryMs : 0,
    };

    /// <summary>
    /// Whether a field with this expiration time has expired. Like a key, it lives through the millisecond of its expiration time.
    /// </summary>
    public bool IsExpired(long expiryMs) => expiryMs != 0 && expiryMs < _nowMs;

    /// <summary>The field with this name, unless it has expired.</summary>
    public HashField Find(ReadOnlySpan<byte> field)
    {
        HashField found = FindAny(field);
        return IsExpired(found.ExpiryMs) ? default : found;
    }

    /// <summary>The field with this name, expired or not.</summary>
    public HashField FindAny(ReadOnlySpan<byte> field)
    {
        if (Encoding == ObjectEncoding.HashTable)
        {
            Member member = _members.Find(Root, field);
            return member.Found ? Of(member) : default;
        }

        bool expiring = Encoding == ObjectEncoding.ListpackWithExpiry;
        int at = expiring ? ExpiringPack.Find(Packed, field) : Listpack.Find(Packed, Listpack.First(Packed), field, 1);
        if (at == Listpack.None) return default;
        long expiryMs = 0;
        ListpackElement value = expiring
            ? ExpiringPack.ValueAt(Packed, at, out expiryMs, out _)
            : Listpack.Read(Packed, Listpack.Next(Packed, at));
        return new HashField(new ListpackElement(field), value, expiryMs);
    }

    /// <summary>All fields, including expired ones. The hash must not change during the enumeration.</summary>
    public HashWalk GetEnumerator() => new(this, Encoding == ObjectEncoding.HashTable ? _members.Walk(Root) : default);

    internal static HashField Of(Member member) =>
        new(new ListpackElement(member.Name), new ListpackElement(member.Value), member.ExpiryMs);
}

/// <summary>Enumerates the fields of a hash.</summary>
internal ref struct HashWalk
{
    private readonly HashView _hash;
    private MemberWalk _members;
    private int _next;
    private HashField _current;

    internal HashWalk(HashView hash, MemberWalk members)
    {
        _hash = hash;
        _members = members;
        _next = hash.Encoding == ObjectEncoding.HashTable ? 0 : Listpack.First(hash.Packed);
    }

    public readonly HashField Current => _current;

    /// <summary>Where the current field is: the block of its member, or its offset in the listpack.</summary>
    public nint Position { get; private set; }

    public bool MoveNext()
    {
        if (_hash.Encoding == ObjectEncoding.HashTable)
        {
            if (!_members.MoveNext()) return false;
            _current = HashView.Of(_members.Current);
            Position = _members.Current.Block;
            return true;
        }

        if (_next == Listpack.None) return false;
        Position = _next;
        ListpackElement name = Listpack.Read(_hash.Packed, _next, out int at);
        ListpackElement value = Listpack.Read(_hash.Packed, at, out _next);
        long expiryMs = 0;
        if (_hash.Encoding == ObjectEncoding.ListpackWithExpiry) expiryMs = Listpack.Read(_hash.Packed, _next, out _next).Integer;
        _current = new HashField(name, value, expiryMs);
        return true;
    }
}

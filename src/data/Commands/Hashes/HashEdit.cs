// Changes or builds a hash. It starts as a listpack and changes its encoding when the limits of the options are exceeded: see HashView.
using System;
using Hexad.Keyspace;
using Hexad.Memory;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A hash that is being changed or built: see <see cref="CollectionWrites"/>.</summary>
internal ref struct HashEdit
{
    /// <summary>For <see cref="Set"/>: the field keeps its expiration time.</summary>
    public const long KeepExpiry = -1;

    private readonly ValueServices _services;
    private readonly KeyBuffer? _changed;
    private CollectionEdit _edit;
    private EntryRef _entry;

    public HashEdit(ValueServices services, CollectionEdit edit, EntryRef entry = default, KeyBuffer? changed = null)
    {
        _changed = changed;
        _changed?.Clear();
        _services = services;
        _edit = edit;
        _entry = entry;
        if (_edit.Root == 0 && _edit.Packed.Address == 0) _edit.Become(ObjectEncoding.Listpack, Listpack.Create(Memory));
    }

    /// <summary>Begins to change the hash of an entry, or to build one if the key does not exist.</summary>
    public static HashEdit Begin(scoped in CommandContext call, EntryRef entry) =>
        new(call.Services, CollectionWrites.Begin(call, ref entry, ObjectType.Hash), entry,
            FieldEvents.AreWanted(call.Services.NotifiedClasses) ? call.Services.FieldEvents.Changed : null);

    public readonly ObjectEncoding Encoding => _edit.Encoding;

    /// <summary>The number of fields, including expired ones.</summary>
    public long Count => View.Count;

    /// <summary>The hash as it is now. Valid until its next change.</summary>
    public HashView View => new(_edit.Encoding, _edit.Root == 0 ? _edit.Packed.Bytes : default, _edit.Root, _edit.Db);

    /// <summary>The edit of the keyspace, for callers that passed one in and end it themselves.</summary>
    public readonly CollectionEdit Inner => _edit;

    private readonly NodeOptions Options => _services.Options;
    private readonly MemberTables Members => _services.Databases.Collections.Members;
    private readonly SlabAllocator Memory => _services.Databases.Collections.Memory.Slabs;

    /// <summary>
    /// Prepares for the fields and values in the arguments from <paramref name="first"/> on: a hash that would exceed the limits of a
    /// listpack becomes a hash table at once.
    /// </summary>
    public void Expect(scoped in CommandContext call, int first, int end)
    {
        if (Encoding == ObjectEncoding.HashTable) return;
        long fields = (end - first) / 2, bytes = 0;
        bool fits = fields <= Options.HashMaxListpackEntries;
        for (int i = first; i < end && fits; i++)
        {
            bytes += call[i].Length;
            fits = call[i].Length <= Options.HashMaxListpackValueBytes;
        }

        if (!fits || !Listpack.CanAdd(_edit.Packed.Length, bytes)) BecomeTable(fields);
    }

    /// <summary>Prepares a new hash for a number of fields.</summary>
    public void Expect(long fields)
    {
        if (fields > Options.HashMaxListpackEntries) BecomeTable(fields);
    }

    /// <summary>
    /// Sets the value and the expiration time of a field (0: none; or <see cref="KeepExpiry"/>). Returns whether the field is new.
    /// </summary>
    public bool Set(scoped ReadOnlySpan<byte> field, scoped ReadOnlySpan<byte> value, long expiryMs = 0)
    {
        _changed?.Add(field);
        if (Encoding != ObjectEncoding.HashTable && !FitsListpack(field.Length, value.Length)) BecomeTable(Count + 1);
        if (Encoding == ObjectEncoding.HashTable) return Members.Set(_edit.Root, field, value, expiryMs);
        if (expiryMs > 0) BecomeExpiring();
        bool isNew = Encoding == ObjectEncoding.Listpack ? SetPair(field, value) : SetTriple(field, value, expiryMs);
        if (Count > Options.HashMaxListpackEntries) BecomeTable(Count);
        return isNew;
    }

    /// <summary>Changes the expiration time of an existing field (0: it no longer expires).</summary>
    public void SetExpiry(scoped ReadOnlySpan<byte> field, long expiryMs)
    {
        _changed?.Add(field);
        if (expiryMs != 0) BecomeExpiring();
        if (Encoding == ObjectEncoding.HashTable) Members.SetExpiry(_edit.Root, field, expiryMs);
        else if (Encoding == ObjectEncoding.ListpackWithExpiry)
            ExpiringPack.SetExpiry(Memory, ref _edit.Packed, ExpiringPack.Find(_edit.Packed.Bytes, field), expiryMs);
    }

    /// <summary>Removes a field. Returns false if there is none with this name.</summary>
    public bool Remove(scoped ReadOnlySpan<byte> field)
    {
        bool existed = Encoding == ObjectEncoding.HashTable ? Members.Remove(_edit.Root, field) : RemovePacked(field);
        if (existed) _changed?.Add(field);
        return existed;
    }

    /// <summary>Counts a field that does not exist among the changed ones.</summary>
    public readonly void Mention(scoped ReadOnlySpan<byte> field) => _changed?.Add(field);

    /// <summary>After the event about the key, publishes those about the fields that have changed.</summary>
    public readonly void NotifyFields(scoped in CommandContext call, string eventName, scoped ReadOnlySpan<byte> key)
    {
        if (_changed is not null) call.Services.FieldEvents.Publish(eventName, key, _changed, call.Db);
    }

    /// <inheritdoc cref="CollectionWrites.Save"/>
    public bool Save(scoped in CommandContext call, scoped ReadOnlySpan<byte> key) =>
        CollectionWrites.Save(call, ref _edit, ref _entry, key, Count == 0);

    /// <inheritdoc cref="CollectionWrites.Finish"/>
    public void Finish(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName, long changes)
    {
        bool isDeleted = Save(call, key);
        if (changes > 0) call.Wrote(key, EventClass.Hash, eventName, changes);
        NotifyFields(call, eventName, key);
        if (isDeleted) call.Notify(EventClass.Generic, "del", key);
    }

    private bool RemovePacked(scoped ReadOnlySpan<byte> field)
    {
        ReadOnlySpan<byte> pack = _edit.Packed.Bytes;
        bool expiring = Encoding == ObjectEncoding.ListpackWithExpiry;
        int at = expiring ? ExpiringPack.Find(pack, field) : Listpack.Find(pack, Listpack.First(pack), field, 1);
        if (at == Listpack.None) return false;
        if (expiring) ExpiringPack.RemoveAt(Memory, ref _edit.Packed, at);
        else Listpack.DeleteRun(Memory, ref _edit.Packed, at, 2);
        return true;
    }

    private bool FitsListpack(int fieldBytes, int valueBytes) =>
        fieldBytes <= Options.HashMaxListpackValueBytes && valueBytes <= Options.HashMaxListpackValueBytes
            && Listpack.CanAdd(_edit.Packed.Length, (long)fieldBytes + valueBytes);

    private bool SetPair(scoped ReadOnlySpan<byte> field, scoped ReadOnlySpan<byte> value)
    {
        int at = Listpack.Find(_edit.Packed.Bytes, Listpack.First(_edit.Packed.Bytes), field, 1);
        if (at != Listpack.None)
        {
            Listpack.Replace(Memory, ref _edit.Packed, Listpack.Next(_edit.Packed.Bytes, at), value);
            return false;
        }

        Listpack.Append(Memory, ref _edit.Packed, field);
        Listpack.Append(Memory, ref _edit.Packed, value);
        return true;
    }

    private bool SetTriple(scoped ReadOnlySpan<byte> field, scoped ReadOnlySpan<byte> value, long expiryMs)
    {
        if (expiryMs == KeepExpiry) expiryMs = View.FindAny(field).ExpiryMs;
        return ExpiringPack.Set(Memory, ref _edit.Packed, field, value, expiryMs);
    }

    private void BecomeExpiring()
    {
        if (Encoding == ObjectEncoding.Listpack)
            _edit.Become(ObjectEncoding.ListpackWithExpiry, ExpiringPack.OfPairs(Memory, _edit.Packed.Bytes));
    }

    private void BecomeTable(long expected)
    {
        nint root = Members.Create(isHash: true, expected);
        Span<byte> name = stackalloc byte[DecimalText.MaxBytes], value = stackalloc byte[DecimalText.MaxBytes];
        foreach (HashField field in View) Members.Set(root, field.Name.WriteText(name), field.Value.WriteText(value), field.ExpiryMs);
        _edit.Become(ObjectEncoding.HashTable, root);
    }
}

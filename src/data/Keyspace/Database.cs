// Long file: one class with one job, all operations on a database.
using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// One numbered database: keys, their values and their expiries.
///
/// Key and value bytes that are passed in must not be part of this keyspace's own memory (spans of an
/// <see cref="EntryRef"/>) unless a method allows it: a write may move or free those.
/// Keys and strings are at most 512 MB; the caller has checked that (proto-max-bulk-len).
///
/// What a look-up does to an expired key, and whether it counts as a use, depends on the caller: a client of a primary, a client of a
/// replica, a replication stream. Each works on an object of its own (<see cref="With"/>) over the same contents, so that no call
/// depends on what another one has set.
/// </summary>
public sealed class Database
{
    /// <summary>How much room <see cref="EntryRef.GetString"/> needs for an integer's digits.</summary>
    public const int ScratchBytes = 24;

    private const int SlotBits = 14;
    private const ulong SlotMask = (1 << SlotBits) - 1;

    private readonly Databases _all;
    private readonly Contents _contents;

    internal Database(Databases all, int index)
        : this(all, index, new Contents(all.CreateSet(index)), ExpiredKeys.Remove, touches: true, isImport: false)
    {
    }

    private Database(Databases all, int index, Contents contents, ExpiredKeys expired, bool touches, bool isImport)
    {
        (_all, Index, _contents, Expired, Touches, IsImport) = (all, index, contents, expired, touches, isImport);
        contents.Views[ViewOf(expired, touches, isImport)] = this;
    }

    /// <summary>The number that SELECT uses. SWAPDB exchanges contents, not numbers.</summary>
    public int Index { get; }

    /// <summary>The number to show to clients. For a hidden database, it is that of the one to which its keys will go.</summary>
    public int VisibleIndex => Index < _all.VisibleCount ? Index : Index - Databases.FirstHidden;

    /// <summary>What happens to an expired key that is looked up.</summary>
    public ExpiredKeys Expired { get; }

    /// <summary>Whether <see cref="Find"/> counts as a use of the key (not after CLIENT NO-TOUCH).</summary>
    public bool Touches { get; }

    /// <summary>Whether the caller imports data. It ignores expiry as a primary does, but no node has checked its calls.</summary>
    public bool IsImport { get; }

    /// <summary>The same database for a caller with other rights. Costs nothing: there is one object for each combination.</summary>
    public Database With(ExpiredKeys expired, bool touches = true, bool isImport = false) =>
        _contents.Views[ViewOf(expired, touches, isImport)] ?? new Database(_all, Index, _contents, expired, touches, isImport);

    /// <summary>Another database for the same caller (COPY, MOVE): a hidden one beside a hidden one.</summary>
    public Database Select(int index) =>
        _all[Index < _all.VisibleCount ? index : Databases.FirstHidden + index].With(Expired, Touches, IsImport);

    /// <summary>Number of keys (DBSIZE), expired ones that have not been removed included.</summary>
    public long KeyCount => Set.KeyCount;

    /// <summary>Number of keys with an expiration time.</summary>
    public long VolatileCount => Set.VolatileCount;

    /// <summary>Number of keys with a <see cref="ConflictName"/>.</summary>
    public long ConflictCount => Set.ConflictCount;

    /// <summary>Whether one of its keys or fields may have an expiration.</summary>
    public bool MayExpire => Set.VolatileCount > 0 || Set.Parts.HasFields;

    /// <summary>Estimated mean TTL of the keys that have one, in ms; 0 without any (INFO <c>avg_ttl</c>).</summary>
    public long AverageTtlMs
    {
        get
        {
            const int Samples = 16;
            if (Set.Expiries.Count == 0) return 0;
            long sumMs = 0;
            for (int i = 0; i < Samples; i++)
                sumMs += Math.Max(0, Set.Expiries.Sample(_all.SeededRandom).ExpiryMs - _all.Now.Value) / Samples;
            return sumMs;
        }
    }

    // ---- Finding ----

    /// <summary>Where a key belongs in the tables, to be computed once for all look-ups of a command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public KeyHash HashOf(ReadOnlySpan<byte> key) => new(_all.Tables.HashOf(key), SlotOf(key));

    /// <summary>Starts fetching the bucket of a key that will be stored soon.</summary>
    public void Prefetch(ReadOnlySpan<byte> key) => _all.Tables.PrefetchBucket(Set.Table(SlotOf(key)), _all.Tables.HashOf(key));

    /// <summary>Brings what <see cref="Find"/> reads into the cache, for up to <see cref="BlockFetch.MaxCount"/> keys at once.</summary>
    public void Fetch(ReadOnlySpan<KeyHash> keys)
    {
        var fetch = default(BlockFetch);
        (BucketTables<Entry> tables, TableSet set) = (_all.Tables, Set);
        foreach (KeyHash key in keys)
            if (!key.IsNone) tables.Include(ref fetch, set.Table(key.Slot), key.Hash);
        fetch.Run();
    }

    /// <summary>After <see cref="Fetch"/>, for a command that reads the whole of a small value, or a collection.</summary>
    public void PrefetchValue(KeyHash hash)
    {
        nint block = _all.Tables.Guess(Set.Table(hash.Slot), hash.Hash);
        if (block != 0) new Entry(block).PrefetchValue();
    }

    /// <summary>
    /// Finds a key to read or change its value, and updates its access time. <see cref="Expired"/> decides about expired keys.
    /// <paramref name="known"/> is the hash of the key, if it has been computed.
    /// </summary>
    public EntryRef Find(ReadOnlySpan<byte> key, KeyHash known = default)
    {
        KeyHash hash = known.IsNone ? HashOf(key) : known;
        nint address = Look(key, hash.Slot, hash.Hash);
        if (address != 0 && Touches) _all.Clock.Touch(new Entry(NativeTable.BlockAt(address)));
        return new EntryRef(address, hash.Slot);
    }

    /// <summary>
    /// As <see cref="Find"/>, without updating the access time (TTL, TYPE, OBJECT, EXISTS, …).
    /// </summary>
    public EntryRef Peek(ReadOnlySpan<byte> key, KeyHash known = default)
    {
        (ulong hash, int slot) = known.IsNone ? HashOf(key) : known;
        return new EntryRef(Look(key, slot, hash), slot);
    }

    /// <summary>Finds a key even if it is expired, and changes nothing at all (DEBUG, tests, checks of WATCH).</summary>
    public EntryRef PeekRaw(ReadOnlySpan<byte> key)
    {
        int slot = SlotOf(key);
        return new EntryRef(_all.Tables.Find(Set.Table(slot), _all.Tables.HashOf(key), key), slot);
    }

    /// <summary>The same for a key whose hash has been computed.</summary>
    public EntryRef PeekRaw(ReadOnlySpan<byte> key, KeyHash known) =>
        new(_all.Tables.Find(Set.Table(known.Slot), known.Hash, key), known.Slot);

    /// <summary>Whether the entry is past its expiry at <see cref="Databases.Now"/>.</summary>
    public bool IsExpired(EntryRef entry) => IsExpired(entry.Entry);

    // ---- Storing strings ----

    /// <summary>
    /// Stores a string under a key and replaces an existing value of any type. <paramref name="known"/> is the hash of the key, if it has
    /// been computed.
    /// </summary>
    public EntryRef SetString(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Lifetime lifetime = default, StringForm form = StringForm.Shortest,
        KeyHash known = default) =>
        Store(key, StringPlan.Of(value, form), lifetime, known);

    /// <summary>
    /// Stores a long string that is compressed with LZF and expands to <paramref name="length"/> bytes (<see cref="Lzf.ExpandsTo"/>): it
    /// needs no memory but its own.
    /// </summary>
    public EntryRef SetCompressed(ReadOnlySpan<byte> key, ReadOnlySpan<byte> compressed, int length, Lifetime lifetime) =>
        Store(key, StringPlan.OfCompressed(compressed, length), lifetime);

    /// <summary>
    /// Stores a raw string without expiry under a key, and returns its bytes, all of which the caller must write before anything else
    /// changes the keyspace.
    /// </summary>
    public Span<byte> SetUnwritten(ReadOnlySpan<byte> key, int length) =>
        Store(key, StringPlan.Unwritten(length), Lifetime.Forever).Entry.Value;

    /// <summary>Stores an integer as a string under a key and replaces an existing value of any type.</summary>
    public EntryRef SetLong(ReadOnlySpan<byte> key, long value, Lifetime lifetime = default) => Store(key, StringPlan.Of(value), lifetime);

    /// <summary>Replaces the value of a key that was found, of any type, by a string; saves the second look-up.</summary>
    public void Overwrite(ref EntryRef entry, ReadOnlySpan<byte> value, Lifetime lifetime, StringForm form = StringForm.Shortest) =>
        Refill(ref entry, StringPlan.Of(value, form), lifetime);

    /// <summary>Replaces the value of a key that was found by an integer (INCR: with <see cref="Lifetime.Keep"/>).</summary>
    public void Overwrite(ref EntryRef entry, long value, Lifetime lifetime)
    {
        if (entry.IsString && entry.Encoding == ObjectEncoding.Int && lifetime.What == Lifetime.Kind.Keep)
        {
            Set.Preserve(entry.Slot, entry.Entry);
            Entry inPlace = entry.Entry;
            inPlace.Integer = value;
            inPlace.Epoch = Set.Table(entry.Slot).Epoch;
            return;
        }

        RefillLong(ref entry, value, lifetime);
    }

    /// <summary>Adds bytes at the end of a string, in place where there is room; it is "raw" afterwards.</summary>
    public void Append(ref EntryRef entry, ReadOnlySpan<byte> tail)
    {
        int length = entry.StringLength;
        tail.CopyTo(StringGrowth.Stretch(_all, this, ref entry, checked(length + tail.Length))[length..]);
    }

    /// <summary>Writes bytes over a string from <paramref name="offset"/> on; a gap is filled with zeros; it is "raw" afterwards.</summary>
    public void SetRange(ref EntryRef entry, int offset, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Writable(ref entry, checked(offset + bytes.Length), offset, bytes.Length)[offset..]);
    }

    /// <summary>
    /// The bytes of a string to write into (SETBIT, BITFIELD, SETRANGE), at least <paramref name="length"/> of them:
    /// a shorter string is filled up with zeros. It is "raw" afterwards. The span lives as long as the entry's handle.
    /// </summary>
    public Span<byte> Writable(ref EntryRef entry, int length) => Writable(ref entry, length, 0, int.MaxValue);

    /// <summary>
    /// As <see cref="Writable(ref EntryRef, int)"/>, but only <paramref name="count"/> bytes from <paramref name="from"/> on may be
    /// written:
    /// a running snapshot copies no more than those of a long string.
    /// </summary>
    public Span<byte> Writable(ref EntryRef entry, int length, int from, int count)
    {
        int before = entry.StringLength;
        Span<byte> bytes = StringGrowth.Stretch(_all, this, ref entry, Math.Max(length, before));
        _all.BeforeWriting(entry.Entry, from, count);
        bytes[before..].Clear();
        return bytes;
    }

    /// <summary>Bytes of a string that was made writable for none are about to be written.</summary>
    public void BeforeWriting(EntryRef entry, int from, int count) => _all.BeforeWriting(entry.Entry, from, count);

    // ---- Values of other types ----

    /// <summary>
    /// Begins to change a value that is not a string; a snapshot that has not captured it yet does so first. The command works on the
    /// edit's block or root and ends with <see cref="CollectionEdit.Commit"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public CollectionEdit Edit(scoped ref EntryRef entry)
    {
        Invariant.That(!entry.IsString);
        Set.Preserve(entry.Slot, entry.Entry);
        return new CollectionEdit(_all, this, entry.Entry);
    }

    /// <summary>
    /// Begins to build a value of this type, which <see cref="CollectionEdit.Become(ObjectEncoding, nint)"/> names and
    /// <see cref="CollectionEdit.Store"/> puts under its key.
    /// </summary>
    public CollectionEdit Build(ObjectType type) => new(_all, this, type);

    /// <summary>Stores a packed value, whose block is the key's from now on, under a key that is not there.</summary>
    public EntryRef Create(ReadOnlySpan<byte> key, ObjectType type, ObjectEncoding encoding, Blob packed, Lifetime lifetime = default)
    {
        Invariant.That(encoding is > ObjectEncoding.Raw and < ObjectEncoding.HashTable);
        return Insert(key, type, encoding, lifetime, packed, 0, default);
    }

    /// <summary>Puts a value that was built (<see cref="CollectionEdit.End"/>) under a key that is not there.</summary>
    public EntryRef Store(ReadOnlySpan<byte> key, BuiltValue value, Lifetime lifetime = default, KeyHash known = default)
    {
        if (value.Encoding == ObjectEncoding.Native) Collections.NativeCountOf(value.Type)++;
        return Insert(key, value.Type, value.Encoding, lifetime, value.Packed, value.Root, known);
    }

    private EntryRef Insert(
        ReadOnlySpan<byte> key, ObjectType type, ObjectEncoding encoding, Lifetime lifetime, Blob packed, nint root, KeyHash known)
    {
        (ulong hash, int slot) = known.IsNone ? HashOf(key) : known;
        if (MayHide) Clear(key, out slot, out hash);
        bool expires = lifetime.What == Lifetime.Kind.Until;
        ReadOnlySpan<byte> inline = default;
        bool isInline = root == 0 && Collections.TryInlineForm(type, encoding, packed.Bytes, out inline);
        Entry made = Entry.Create(_all.Memory, key, expires, outside: !isInline, inline.Length);
        made.SetKind(type, encoding);
        PutPacked(made, packed, inline);
        if (root != 0) made.Root = root;
        made.Access = _all.Clock.Fresh;
        if (expires) made.ExpiryMs = lifetime.At.Value;
        return new EntryRef(Set.Insert(slot, hash, made), slot);
    }

    internal void Commit(ref EntryRef entry, in CollectionEdit edit)
    {
        // Most changes of a large collection leave its root where it was: the entry needs no new shape.
        Entry target = entry.Entry;
        if (edit.Root != 0 && edit.Encoding == target.Encoding && edit.Root == target.Root) edit.HeaderOfRoot.ChargeBytes = edit.Charge;
        else target = PutBack(ref entry, edit);
        target.Epoch = Set.Table(entry.Slot).Epoch;
        Set.Resized(entry.Slot, edit.Change);
        Set.Changed(entry);
    }

    private Entry PutBack(ref EntryRef entry, in CollectionEdit done)
    {
        Entry target = entry.Entry;
        if (done.Root != 0)
        {
            done.HeaderOfRoot.ChargeBytes = done.Charge;
            target = Reshape(ref entry, target.HasExpiry, outside: true, inlineLength: 0);
            target.Blob = default;
            target.Root = done.Root;
        }
        else
        {
            bool isInline = Collections.TryInlineForm(target.Type, done.Encoding, done.Block.Bytes, out ReadOnlySpan<byte> inline);
            target = Reshape(ref entry, target.HasExpiry, outside: !isInline, inline.Length);
            PutPacked(target, done.Block, inline);
        }

        target.SetKind(target.Type, done.Encoding);
        return target;
    }

    private void PutPacked(Entry shaped, Blob packed, ReadOnlySpan<byte> inline)
    {
        if (shaped.IsOutside)
        {
            shaped.Blob = packed.Owned(_all.Memory);
            return;
        }

        inline.CopyTo(shaped.Value);
        packed.Free(_all.Memory);
    }

    // ---- Removing, moving ----

    /// <summary>Removes a key; false when there is none, or it was expired (it is then removed as expired).</summary>
    public bool Delete(ReadOnlySpan<byte> key, FreeMode mode = FreeMode.Now, KeyHash known = default)
    {
        if (known.IsNone) known = HashOf(key);
        EntryRef found = Peek(key, known);
        if (found.Found) Delete(found, mode, known);
        return found.Found;
    }

    /// <summary>Removes a key that was found. The handle is dead afterwards.</summary>
    public void Delete(EntryRef entry, FreeMode mode = FreeMode.Now, KeyHash known = default)
    {
        Set.Unlink(entry.Slot, known.IsNone ? _all.Tables.HashOf(entry.Key) : known.Hash, entry.Place, entry.Entry);
        _all.Free(entry.Entry, mode);
    }

    /// <summary>
    /// Gives a key that was found a new name, in this or another database, with value and expiry; a key that has that
    /// name already is removed. The same name in the same database changes nothing.
    /// </summary>
    public EntryRef Move(EntryRef entry, Database target, ReadOnlySpan<byte> newKey, FreeMode mode = FreeMode.Now)
    {
        if (target._contents == _contents && newKey.SequenceEqual(entry.Key)) return entry;
        Entry source = entry.Entry;
        if (!target.Clear(newKey, out int slot, out ulong hash)) entry = new EntryRef(PositionOf(source, entry.Slot), entry.Slot);
        Set.Unlink(entry.Slot, _all.Tables.HashOf(source.Key), entry.Place, source);
        Entry moved = source.WithKey(_all.Memory, newKey, duplicate: false);
        source.FreeBlock(_all.Memory);
        return new EntryRef(target.Set.Insert(slot, hash, moved), slot);
    }

    /// <summary>
    /// Copies value and expiry of a key to another name, in this or another database; a key that has that name is removed.
    /// </summary>
    public EntryRef Copy(EntryRef entry, Database target, ReadOnlySpan<byte> newKey)
    {
        Entry source = entry.Entry;
        if (target._contents == _contents && newKey.SequenceEqual(entry.Key)) return entry;
        target.Clear(newKey, out int slot, out ulong hash);
        Entry copied = source.WithKey(_all.Memory, newKey, duplicate: true);
        if (copied.IsCollection) _all.DuplicateCollection(source, copied);
        copied.Access = _all.Clock.Fresh;
        return new EntryRef(target.Set.Insert(slot, hash, copied), slot);
    }

    /// <summary>Removes all keys. With <see cref="FreeMode.Later"/> this takes constant time, and so it does while a walk runs.</summary>
    public void Flush(FreeMode mode)
    {
        TableSet old = Set;
        Set = _all.CreateSet(Index);
        _all.Discard(old, mode);
    }

    // ---- Expiry and access ----

    /// <summary>Sets or changes when the key expires.</summary>
    public void SetExpiry(ref EntryRef entry, UnixMs expiry)
    {
        Set.Preserve(entry.Slot, entry.Entry);
        if (entry.HasExpiry) Set.Unindex(entry.Slot, entry.Entry);
        long bytes = entry.Entry.Charge;
        Entry shaped = Reshape(ref entry, expiry: true, entry.Entry.IsOutside, entry.Entry.InlineLength);
        Set.Resized(entry.Slot, shaped.Charge - bytes);
        shaped.ExpiryMs = expiry.Value;
        Set.Index(entry.Slot, shaped);
        Set.Changed(entry);
    }

    /// <summary>Takes the expiry away; false when there was none.</summary>
    public bool Persist(ref EntryRef entry)
    {
        if (!entry.HasExpiry) return false;
        Set.Preserve(entry.Slot, entry.Entry);
        Set.Unindex(entry.Slot, entry.Entry);
        long bytes = entry.Entry.Charge;
        Entry shaped = Reshape(ref entry, expiry: false, entry.Entry.IsOutside, entry.Entry.InlineLength);
        Set.Resized(entry.Slot, shaped.Charge - bytes);
        Set.Changed(entry);
        return true;
    }

    /// <summary>Notes that a key has changed, if the policy is LRM.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void NoteModified(ReadOnlySpan<byte> key)
    {
        if (_all.Eviction.IsLrm && PeekRaw(key) is { Found: true } entry) SetIdleSeconds(entry, 0);
    }

    /// <summary>Seconds since the key was used (OBJECT IDLETIME); meaningful when the policy is not LFU.</summary>
    public long IdleSeconds(EntryRef entry) => _all.Clock.IdleSeconds(entry.Entry);

    /// <summary>The decayed logarithmic counter of use, 0 to 255 (OBJECT FREQ); meaningful when the policy is LFU.</summary>
    public int Frequency(EntryRef entry) => (int)_all.Clock.Decayed(entry.Entry);

    /// <summary>Makes the key as idle as this (RESTORE IDLETIME, loading).</summary>
    public void SetIdleSeconds(EntryRef entry, long idleSeconds)
    {
        Entry target = entry.Entry;
        target.Access = _all.Clock.IdleFor(idleSeconds);
    }

    /// <summary>Sets the counter of use, 0 to 255 (RESTORE FREQ, loading).</summary>
    public void SetFrequency(EntryRef entry, int frequency)
    {
        Entry target = entry.Entry;
        target.Access = _all.Clock.FrequencyOf(frequency);
    }

    /// <summary>Bytes that key, value and their share of the tables take (MEMORY USAGE).</summary>
    public long MemoryUsage(EntryRef entry)
    {
        const int TableShareBytes = 16, IndexShareBytes = 8;
        return entry.Entry.Charge + TableShareBytes + (entry.HasExpiry ? IndexShareBytes : 0);
    }

    // ---- Walking over keys ----

    /// <summary>A key chosen with equal chance for each (RANDOMKEY), not an expired one unless all that were tried are.</summary>
    public EntryRef Random()
    {
        const int TriesAmongVolatile = 100;
        for (int tries = 0; KeyCount > 0; tries++)
        {
            EntryRef chosen = RandomRaw();
            if (Expired == ExpiredKeys.Ignore || !IsExpired(chosen.Entry)) return chosen;
            if (Expired == ExpiredKeys.Remove && !_all.Frozen.Keeps(chosen)) RemoveExpired(chosen);
            // As Redis: RANDOMKEY on a replica may name an expired key.
            else if (VolatileCount == KeyCount && tries >= TriesAmongVolatile) return chosen;
        }

        return default;
    }

    /// <summary>
    /// One step of SCAN: adds the keys of the next buckets to <paramref name="keys"/> (often none) and returns the
    /// next cursor, 0 at the end. A key that exists from the first to the last step is returned at least once. Expired keys are
    /// returned too: the caller looks each key up again anyway.
    /// </summary>
    public ulong Scan(ulong cursor, KeyBuffer keys)
    {
        var collector = new Collector(keys);
        return ScanAll(cursor, ref collector);
    }

    /// <summary>Up to <see cref="BlockFetch.MaxCount"/> steps of SCAN. In a database without slots, their cache misses overlap.</summary>
    public ulong ScanSteps(ulong cursor, int steps, KeyBuffer keys)
    {
        if (!HasSlots) _all.Tables.FetchScan(Set.Table(0), cursor, steps);
        do cursor = Scan(cursor, keys);
        while (cursor != 0 && --steps > 0);
        return cursor;
    }

    /// <summary>In cluster mode one step of SCAN within one slot; otherwise as <see cref="Scan(ulong, KeyBuffer)"/>.</summary>
    public ulong Scan(ulong cursor, SlotIndex slot, KeyBuffer keys) => Scan(cursor, Set.TableCount == 1 ? 0 : slot.Value, keys);

    /// <summary>Visits every entry once, expired ones included (KEYS, DEBUG DIGEST). The visitor must not change the keyspace.</summary>
    public void Visit<TVisitor>(ref TVisitor visitor, int firstSlot = 0, int lastSlot = SlotIndex.Count - 1) where TVisitor : IEntryVisitor
    {
        for (int slot = Set.NextSlot(firstSlot); slot >= 0 && slot <= lastSlot; slot = Set.NextSlot(slot + 1))
        {
            for (BlockWalk walk = _all.Tables.Walk(Set.Table(slot)); walk.MoveNext();)
                if (!visitor.Visit(new EntryRef(walk.Current, slot))) return;
        }
    }

    // ---- Observing keys ----

    /// <summary>Begins to report changes to an observer. <see cref="KeyObserver.CatchUp"/> reports the keys that exist.</summary>
    public void Observe(KeyObserver observer, bool reportsExisting = true)
    {
        Set.Observers.Add(observer);
        if (reportsExisting) observer.Rescan();
    }

    /// <summary>The first observer of this class; null if there is none, as after a flush.</summary>
    public T? ObserverOf<T>() where T : KeyObserver
    {
        foreach (KeyObserver observer in Set.Observers.All)
            if (observer is T found) return found;
        return null;
    }

    // ---- Slots (cluster mode) ----

    /// <summary>Whether each slot has a table of its own.</summary>
    public bool HasSlots => Set.TableCount > 1;

    /// <summary>How many keys a slot has (CLUSTER COUNTKEYSINSLOT); constant time.</summary>
    public long CountInSlot(SlotIndex slot) => Set.TableCount == 1 ? 0 : Set.Table(slot.Value).Count;

    /// <summary>The memory of a slot's keys and values; constant time.</summary>
    public long BytesInSlot(SlotIndex slot) => Set.TableCount == 1 ? 0 : Set.BytesOf(slot.Value);

    /// <summary>Adds up to <paramref name="limit"/> keys of a slot to <paramref name="keys"/> (CLUSTER GETKEYSINSLOT).</summary>
    public void KeysInSlot(SlotIndex slot, int limit, KeyBuffer keys)
    {
        if (Set.TableCount == 1) return;
        int most = keys.Count + limit;
        ulong cursor = 0;
        do cursor = Scan(cursor, slot.Value, keys); while (cursor != 0 && keys.Count < most);
        keys.Truncate(Math.Min(keys.Count, most));
    }

    /// <summary>Removes all keys of a slot without events (a slot that another node owns now).</summary>
    public void FlushSlot(SlotIndex slot, FreeMode mode)
    {
        Invariant.That(Set.TableCount > 1);
        if (Set.Table(slot.Value).Count > 0) _all.DiscardSlot(Set, slot.Value, mode);
    }

    /// <summary>
    /// Moves all keys of a slot to another database without events; what that one has in the slot is removed. Takes constant time.
    /// </summary>
    public void MoveSlot(SlotIndex slot, Database target)
    {
        target.FlushSlot(slot, FreeMode.Later);
        if (CountInSlot(slot) > 0) target.Set.TakeSlot(Set, slot.Value);
    }

    /// <summary>Reserves table space for a number of keys that are about to be loaded (RDB's RESIZEDB).</summary>
    public void Reserve(long keys)
    {
        if (Set.TableCount == 1) _all.Tables.Reserve(Set.Table(0), keys);
    }

    // ---- For the other classes of the keyspace ----

    internal TableSet Set
    {
        get => _contents.Set;
        set => _contents.Set = value;
    }

    /// <summary>The structures of collections.</summary>
    public Collections Collections => _all.Collections;

    /// <summary>The time by which keys and fields expire for this caller; 0 if it ignores expiration.</summary>
    public UnixMs ExpiryTime => Expired == ExpiredKeys.Ignore ? default : _all.Now;

    /// <summary>The table of any key, with equal chance for each; there must be one.</summary>
    internal int RandomSlot() => Set.TableCount == 1 ? 0 : Set.SlotOfRank(_all.SeededRandom.Below(Set.KeyCount));

    /// <summary>Any key with equal chance for each, expired or not; there must be one.</summary>
    public EntryRef RandomRaw()
    {
        int slot = RandomSlot();
        return new EntryRef(_all.Tables.Random(Set.Table(slot), _all.SeededRandom), slot);
    }

    /// <summary>The handle of an entry from the expiry index; not found if its slot has been dropped.</summary>
    internal EntryRef HandleOf(Entry entry)
    {
        int slot = SlotOf(entry.Key);
        return new EntryRef(PositionOf(entry, slot), slot);
    }

    /// <summary>Removes a key that is past its expiry and reports it.</summary>
    internal void RemoveExpired(EntryRef entry)
    {
        Set.Unlink(entry.Slot, _all.Tables.HashOf(entry.Key), entry.Place, entry.Entry);
        _all.Events.Expired(Index, entry.Key);
        // Large collections are freed in slices in either mode.
        _all.Free(entry.Entry, entry.IsString ? FreeMode.Later : FreeMode.Now);
    }

    /// <summary>Removes a key to make room and reports it.</summary>
    internal void Evict(EntryRef entry)
    {
        Set.Unlink(entry.Slot, _all.Tables.HashOf(entry.Key), entry.Place, entry.Entry);
        _all.Events.Evicted(Index, entry.Key);
        _all.Free(entry.Entry, FreeMode.Now);
    }

    /// <summary>The function from key to slot.</summary>
    public KeySlots KeySlots => _all.KeySlots;

    private bool MayHide => Expired == ExpiredKeys.Hide || _all.Frozen is not null;

    private int SlotOf(ReadOnlySpan<byte> key) => Set.TableCount == 1 ? 0 : KeySlots.Of(key).Value;

    // As Redis: a key is there for the whole millisecond that its expiry names.
    private bool IsExpired(Entry entry) => entry.HasExpiry && entry.ExpiryMs < _all.Now.Value;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private nint Look(ReadOnlySpan<byte> key, int slot, ulong hash)
    {
        nint address = _all.Tables.Find(Set.Table(slot), hash, key);
        if (address == 0 || Expired == ExpiredKeys.Ignore || !IsExpired(new Entry(NativeTable.BlockAt(address)))) return address;
        if (Expired == ExpiredKeys.Remove && !_all.Frozen.Keeps(new EntryRef(address, slot))) RemoveExpired(new EntryRef(address, slot));
        return 0;
    }

    private nint PositionOf(Entry entry, int slot)
    {
        nint address = _all.Tables.Find(Set.Table(slot), _all.Tables.HashOf(entry.Key), entry.Key);
        return address != 0 && NativeTable.BlockAt(address) == entry.Block ? address : 0;
    }

    /// <summary>Makes sure that there is no such key; true when there was none.</summary>
    private bool Clear(ReadOnlySpan<byte> key, out int slot, out ulong hash)
    {
        slot = SlotOf(key);
        hash = _all.Tables.HashOf(key);
        var found = new EntryRef(_all.Tables.Find(Set.Table(slot), hash, key), slot);
        if (found.Found) Delete(found);
        return !found.Found;
    }

    private EntryRef Store(ReadOnlySpan<byte> key, in StringPlan plan, Lifetime lifetime, KeyHash known = default)
    {
        (ulong hash, int slot) = known.IsNone ? HashOf(key) : known;
        var found = new EntryRef(Look(key, slot, hash), slot);
        if (!found.Found && MayHide) Clear(key, out slot, out hash);
        if (found.Found)
        {
            Refill(ref found, plan, lifetime);
            return found;
        }

        bool expires = lifetime.What == Lifetime.Kind.Until;
        Entry made = Entry.Create(_all.Memory, key, expires, plan.IsOutside, plan.InlineLength);
        made.Access = _all.Clock.Fresh;
        if (expires) made.ExpiryMs = lifetime.At.Value;
        if (plan.IsOutside) made.AllocateOutside(_all.Memory, plan.OutsideLength, plan.OutsideRoom);
        plan.Fill(made);
        return new EntryRef(Set.Insert(slot, hash, made), slot);
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // Its plan would make room on the stack, and clear it, in every INCR.
    private void RefillLong(ref EntryRef entry, long value, Lifetime lifetime) => Refill(ref entry, StringPlan.Of(value), lifetime);

    /// <summary>Puts a new value into an entry that is there.</summary>
    private void Refill(ref EntryRef entry, in StringPlan plan, Lifetime lifetime)
    {
        Entry old = entry.Entry;
        Set.Preserve(entry.Slot, old);
        Set.Overwriting(entry);
        if (lifetime.What != Lifetime.Kind.Until && (lifetime.What == Lifetime.Kind.Keep || !old.HasExpiry) && !plan.IsOutside
            && old.TryResizeInline(plan.InlineLength))
        {
            // The common case: neither block, nor class, nor expiry changes.
            plan.Fill(old);
            old.Epoch = Set.Table(entry.Slot).Epoch;
            old.Access = _all.Clock.Overwritten(old);
            return;
        }

        bool until = lifetime.What == Lifetime.Kind.Until;
        bool expires = until || (lifetime.What == Lifetime.Kind.Keep && old.HasExpiry);
        bool reindex = old.HasExpiry && (!expires || (until && old.ExpiryMs != lifetime.At.Value));
        if (reindex) Set.Unindex(entry.Slot, old);
        bool index = expires && (reindex || !old.HasExpiry);
        bool hadOutside = old.IsOutside;
        long bytes = old.Charge;
        if (hadOutside && !(plan.IsOutside && !old.IsCollection && old.FitsOutside(plan.OutsideLength) && _all.CaptureOf(old) is null))
        {
            if (old.IsCollection) _all.FreeCollection(old.Type, old.Root);
            else _all.FreeOutside(old);
            hadOutside = false;
        }

        Entry shaped = Reshape(ref entry, expires, plan.IsOutside, plan.InlineLength);
        if (plan.IsOutside && !hadOutside) shaped.AllocateOutside(_all.Memory, plan.OutsideLength, plan.OutsideRoom);
        else if (plan.IsOutside) shaped.ResizeOutside(_all.Memory, plan.OutsideLength);
        plan.Fill(shaped);
        Set.Resized(entry.Slot, shaped.Charge - bytes);
        shaped.Access = _all.Clock.Overwritten(shaped);
        if (until) shaped.ExpiryMs = lifetime.At.Value;
        if (index) Set.Index(entry.Slot, shaped);
    }

    /// <summary>Gives an entry another shape and puts its address, if that changed, where the old one was.</summary>
    internal Entry Reshape(ref EntryRef entry, bool expiry, bool outside, int inlineLength)
    {
        nint before = entry.Entry.Block;
        bool indexed = entry.Entry.IsIndexed;
        Entry shaped = entry.Entry.Reshape(_all.Memory, expiry, outside, inlineLength);
        shaped.Epoch = Set.Table(entry.Slot).Epoch;
        if (shaped.Block == before) return shaped;
        NativeTable.Replace(entry.Place, shaped.Block);
        if (indexed) Set.Expiries.Replace(shaped);
        EntryRef.Follow(ref entry, shaped);
        return shaped;
    }

    /// <summary>Moves the entries of the next buckets out of sparse pages; returns the next cursor, 0 at the end.</summary>
    internal ulong Defrag(ulong cursor, ref SliceBudget budget)
    {
        var mover = new Mover(_all, Index, Set.Expiries);
        cursor = ScanAll(cursor, ref mover);
        budget.Spend(1 + mover.Seen);
        _all.CountDefrag(mover.Seen, mover.Moved);
        return cursor;
    }

    /// <summary>One step over all slots: the low bits of the cursor name the slot.</summary>
    private ulong ScanAll<TVisitor>(ulong cursor, ref TVisitor visitor) where TVisitor : IBlockVisitor
    {
        if (Set.TableCount == 1) return _all.Tables.Scan(Set.Table(0), cursor, ref visitor);
        int slot = Set.NextSlot((int)(cursor & SlotMask));
        if (slot < 0) return 0;
        ulong within = slot == (int)(cursor & SlotMask) ? cursor >> SlotBits : 0;
        ulong next = _all.Tables.Scan(Set.Table(slot), within, ref visitor);
        if (next != 0) return next << SlotBits | (uint)slot;
        slot = Set.NextSlot(slot + 1);
        return slot < 0 ? 0 : (uint)slot;
    }

    private ulong Scan(ulong cursor, int slot, KeyBuffer keys)
    {
        var collector = new Collector(keys);
        return _all.Tables.Scan(Set.Table(slot), cursor, ref collector);
    }

    private static int ViewOf(ExpiredKeys expired, bool touches, bool isImport) =>
        (int)expired * 4 + (isImport ? 2 : 0) + (touches ? 0 : 1);

    /// <summary>What all views of a database share: the tables, which FLUSHDB and SWAPDB replace.</summary>
    private sealed class Contents(TableSet set)
    {
        public readonly Database?[] Views = new Database?[12];
        public TableSet Set = set;
    }
}

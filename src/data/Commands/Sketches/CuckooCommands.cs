// CF.*: cuckoo filters.
using System;
using System.Globalization;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class CuckooCommands
{
    private const ObjectType Cuckoo = ObjectType.Cuckoo;
    private const long MaxCapacity = NodeOptions.MaxFilterCapacity;
    private const int HeaderBytes = 38;

    private static ReadOnlySpan<byte> NotFound => "ERR not found"u8;

    private static ReadOnlySpan<byte> BadPosition => "Invalid position"u8;

    [Command("CF.RESERVE", arity: -3, Writes, Group.Module, Since,
        syntax: "key:key capacity:integer [BUCKETSIZE bucketsize:integer] [MAXITERATIONS maxiterations:integer] "
            + "[EXPANSION expansion:integer]",
        Categories = Acl.Cuckoo,
        Summary = "Creates a cuckoo filter for a number of items.", Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void Reserve(ref CommandContext call)
    {
        if (!TryReserveArguments(call, out CuckooHead head)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!IsFree(call, entry) || !TryCreate(call, head, out CollectionEdit edit)) return;
        call.Propagation.Nothing();
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("CF.ADD", arity: 3, Writes, Group.Module, Since, syntax: "key:key item", Categories = Acl.Cuckoo,
        Summary = "Adds an item to a cuckoo filter, which is created if it does not exist.",
        Complexity = "O(T + M) for T tables and at most M moves.")]
    [Key(1, Updated)]
    internal static void Add(ref CommandContext call) => AddItem(call, onlyIfNew: false);

    [Command("CF.ADDNX", arity: 3, Writes, Group.Module, Since, syntax: "key:key item", Categories = Acl.Cuckoo,
        Summary = "Adds an item to a cuckoo filter unless it is probably there.",
        Complexity = "O(T + M) for T tables and at most M moves.")]
    [Key(1, Updated)]
    internal static void AddIfNew(ref CommandContext call) => AddItem(call, onlyIfNew: true);

    [Command("CF.INSERT", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key [CAPACITY capacity:integer] [NOCREATE] items:ITEMS item+", Categories = Acl.Cuckoo,
        Summary = "Adds items to a cuckoo filter, which is created with the given capacity if it does not exist.",
        Complexity = "O(N * (T + M)) for N items, T tables and at most M moves.")]
    [Key(1, Updated)]
    internal static void Insert(ref CommandContext call) => AddItems(call, onlyIfNew: false);

    [Command("CF.INSERTNX", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key [CAPACITY capacity:integer] [NOCREATE] items:ITEMS item+", Categories = Acl.Cuckoo,
        Summary = "Adds the items to a cuckoo filter that are not there yet.",
        Complexity = "O(N * (T + M)) for N items, T tables and at most M moves.")]
    [Key(1, Updated)]
    internal static void InsertIfNew(ref CommandContext call) => AddItems(call, onlyIfNew: true);

    [Command("CF.EXISTS", arity: 3, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key item", Categories = Acl.Cuckoo,
        Summary = "Returns whether an item is probably in a cuckoo filter.", Complexity = "O(T) for T tables.")]
    [Key(1, Read)]
    internal static void Contains(ref CommandContext call) => Check(call);

    [Command("CF.MEXISTS", arity: -3, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key item+", Categories = Acl.Cuckoo,
        Summary = "Returns for each item whether it is probably in a cuckoo filter.", Complexity = "O(N * T) for N items and T tables.")]
    [Key(1, Read)]
    internal static void ContainsMany(ref CommandContext call)
    {
        call.Reply.Array(call.Count - 2);
        Check(call);
    }

    [Command("CF.COUNT", arity: 3, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key item", Categories = Acl.Cuckoo,
        Summary = "Returns how often an item is in a cuckoo filter, or a higher number.", Complexity = "O(T) for T tables.")]
    [Key(1, Read)]
    internal static void Count(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        call.Reply.Integer(IsFilter(entry) ? CuckooFilters.Count(entry.Root, call[2]) : 0);
    }

    [Command("CF.DEL", arity: 3, Flags.Write | Flags.Module | Flags.Fast, Group.Module, Since,
        syntax: "key:key item", Categories = Acl.Cuckoo,
        Summary = "Removes one occurrence of an item from a cuckoo filter.",
        Complexity = "O(T) for T tables. After deletions of a tenth of the items, as CF.COMPACT.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!IsFilter(entry))
        {
            call.Reply.Error("Not found"u8);
            return;
        }

        CollectionEdit edit = call.Db.Edit(ref entry);
        bool isRemoved = Structure<CuckooFilters>(call, Cuckoo).Remove(edit.Root, call[2]);
        Finish(call, ref edit, ref entry, isRemoved ? 1 : 0);
        call.Reply.Boolean(isRemoved);
    }

    [Command("CF.COMPACT", arity: 2, Flags.Write | Flags.Module, Group.Module, Since, syntax: "key:key", Categories = Acl.Cuckoo,
        Summary = "Moves the items of a cuckoo filter to its older tables, and frees tables that become empty.",
        Complexity = "O(N * T) for N places in T tables.")]
    [Key(1, Updated)]
    internal static void Compact(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!IsFilter(entry))
        {
            call.Reply.Error("Cuckoo filter was not found"u8);
            return;
        }

        CollectionEdit edit = call.Db.Edit(ref entry);
        Structure<CuckooFilters>(call, Cuckoo).Compact(edit.Root, allTables: true);
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("CF.INFO", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.Cuckoo,
        Summary = "Returns the size, options and number of items of a cuckoo filter.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Info(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Cuckoo, NotFound)) return;
        (CuckooHead head, int tableCount) = (CuckooFilters.HeadOf(entry.Root), SketchTables.TableCountOf(entry.Root));
        call.Reply.Map(8);
        // The size is the one that Redis reports, with the bytes that its structures take.
        Field(call, "Size"u8, 40 + 16 * tableCount + SketchTables.BytesOf(entry.Root));
        Field(call, "Number of buckets"u8, head.BucketCount);
        Field(call, "Number of filters"u8, tableCount);
        Field(call, "Number of items inserted"u8, head.Count);
        Field(call, "Number of items deleted"u8, head.Deletions);
        Field(call, "Bucket size"u8, head.BucketSize);
        Field(call, "Expansion rate"u8, head.Expansion);
        Field(call, "Max iterations"u8, head.MaxMoves);
    }

    [Command("CF.DEBUG", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.Cuckoo,
        Summary = "Describes a cuckoo filter in one line.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Debug(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Cuckoo, NotFound)) return;
        CuckooHead head = CuckooFilters.HeadOf(entry.Root);
        call.Reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"bktsize:{head.BucketSize} buckets:{head.BucketCount} "
            + $"items:{head.Count} deletes:{head.Deletions} filters:{SketchTables.TableCountOf(entry.Root)} "
            + $"max_iterations:{head.MaxMoves} expansion:{head.Expansion}"));
    }

    [Command("CF.SCANDUMP", arity: 3, Reads, Group.Module, Since, syntax: "key:key iterator:integer", Categories = Acl.Cuckoo,
        Summary = "Returns the next chunk of a cuckoo filter, for CF.LOADCHUNK.",
        Complexity = "O(N) for a chunk of N bytes, at most 1 MB.")]
    [Key(1, Read)]
    internal static void ScanDump(ref CommandContext call)
    {
        if (!TryWhole(call, 2, 0, long.MaxValue, BadPosition, out long iterator)) return;
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Cuckoo, NotFound)) return;
        // As Redis: an empty filter has no chunks, not even a header.
        if (CuckooFilters.HeadOf(entry.Root).Count != 0 && FilterChunks.TryScan(call, entry, iterator)) return;
        call.Reply.Array(2);
        call.Reply.Integer(0);
        call.Reply.Null();
    }

    [Command("CF.LOADCHUNK", arity: 4, Writes, Group.Module, Since, syntax: "key:key iterator:integer data", Categories = Acl.Cuckoo,
        Summary = "Restores a chunk of a cuckoo filter that CF.SCANDUMP returned.", Complexity = "O(N) for a chunk of N bytes.")]
    [Key(1, Updated)]
    internal static void LoadChunk(ref CommandContext call)
    {
        bool isPosition = (NumberText.TryInt64(call[2], out long iterator) && iterator != 0) || Refuse(call, BadPosition);
        if (!isPosition) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (iterator == FilterChunks.AfterHeader)
        {
            if (IsFree(call, entry) && !FilterChunks.TryCreate(call, Cuckoo))
                call.Reply.Error(call[3].Length == HeaderBytes ? "Couldn't create filter!"u8 : "Invalid header"u8);
        }
        else if (Exists(call, entry, Cuckoo, NotFound) && (call[3].IsEmpty || !FilterChunks.TryLoad(call, entry, iterator)))
        {
            call.Reply.Error("Couldn't load chunk!"u8);
        }
    }

    private static bool IsFilter(EntryRef entry) => entry.Found && entry.Type == Cuckoo;

    private static bool IsFree(in CommandContext call, EntryRef entry) =>
        call.Holds(entry, Cuckoo) && (!entry.Found || Refuse(call, "ERR item exists"u8));

    // As Redis: a key of another type has no items.
    private static void Check(in CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        for (int i = 2; i < call.Count; i++) call.Reply.Boolean(IsFilter(entry) && CuckooFilters.Contains(entry.Root, call[i]));
    }

    private static void AddItem(in CommandContext call, bool onlyIfNew)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, Cuckoo) || !TryBegin(call, ref entry, call.Services.Options.CuckooCapacity, out CollectionEdit edit)) return;
        FilterInsertion result = Put(call, edit.Root, call[2], onlyIfNew);
        Finish(call, ref edit, ref entry, result == FilterInsertion.Added ? 1 : 0);
        if (result == FilterInsertion.Full) call.Reply.Error("Filter is full"u8);
        else if (result == FilterInsertion.TooLarge) call.Reply.Error("ERR Insufficient memory: the filter cannot grow"u8);
        else call.Reply.Boolean(result == FilterInsertion.Added);
    }

    private static void AddItems(in CommandContext call, bool onlyIfNew)
    {
        if (!TryInsertArguments(call, out long capacity, out bool mustExist, out int first)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!(mustExist ? Exists(call, entry, Cuckoo, NotFound) : call.Holds(entry, Cuckoo))) return;
        if (!TryBegin(call, ref entry, capacity, out CollectionEdit edit)) return;
        call.Reply.Array(call.Count - first);
        int added = 0, refusedFrom = call.Count;
        for (int i = first; i < call.Count; i++)
        {
            // A filter that cannot grow takes no further item of the call, so that a replica can be given the ones before.
            bool isRefused = i > refusedFrom || IsAtLimit(call, SketchTables.TableCountOf(edit.Root));
            FilterInsertion result = isRefused ? FilterInsertion.TooLarge : Put(call, edit.Root, call[i], onlyIfNew);
            if (result == FilterInsertion.TooLarge) refusedFrom = Math.Min(refusedFrom, i);
            if (result == FilterInsertion.Added) added++;
            // As Redis: RESP3 has booleans where two results are possible, and RESP2 has -1 for a full filter in any case.
            if (call.Reply.Resp3 && !onlyIfNew) call.Reply.Boolean(result == FilterInsertion.Added);
            else call.Reply.Integer(result == FilterInsertion.Added ? 1 : result == FilterInsertion.Present ? 0 : -1);
        }

        if (added > 0 && refusedFrom < call.Count) call.PropagateBefore(refusedFrom);
        Finish(call, ref edit, ref entry, added);
    }

    private static FilterInsertion Put(in CommandContext call, nint root, ReadOnlySpan<byte> item, bool onlyIfNew) =>
        onlyIfNew && CuckooFilters.Contains(root, item)
            ? FilterInsertion.Present
            : Structure<CuckooFilters>(call, Cuckoo).Add(root, item, MaxBytesOf(call));

    private static bool IsAtLimit(in CommandContext call, int tableCount) =>
        tableCount >= call.Services.Options.CuckooMaxTables && !IsRepeated(call);

    private static bool TryBegin(scoped in CommandContext call, scoped ref EntryRef entry, long capacity, out CollectionEdit edit)
    {
        edit = default;
        NodeOptions options = call.Services.Options;
        if (IsAtLimit(call, entry.Found ? SketchTables.TableCountOf(entry.Root) : 1)) return Refuse(call, "Maximum expansions reached"u8);
        if (entry.Found)
        {
            edit = call.Db.Edit(ref entry);
            return true;
        }

        if (capacity < 2 * options.CuckooBucketSize) return Refuse(call, "ERR Could not create filter: it needs at least two buckets"u8);
        CuckooHead head = CuckooHead.For(capacity, options.CuckooBucketSize, options.CuckooMaxMoves, options.CuckooExpansion);
        return TryCreate(call, head, out edit);
    }

    private static bool TryCreate(scoped in CommandContext call, CuckooHead head, out CollectionEdit edit)
    {
        edit = default;
        if (!HasRoomFor(call, head.BytesOfAll(1)))
            return Refuse(call, "ERR Insufficient memory to create filter: it would exceed 1023 MB or maxmemory"u8);
        edit = call.Db.Build(Cuckoo);
        edit.Become(ObjectEncoding.Native, Structure<CuckooFilters>(call, Cuckoo).Create(head, 1));
        FilterChunks.PropagateCreation(call, Cuckoo, edit.Root);
        return true;
    }

    private static bool TryReserveArguments(in CommandContext call, out CuckooHead head)
    {
        head = default;
        NodeOptions options = call.Services.Options;
        if (call.Count % 2 == 0) return RefuseArity(call);
        long moves = options.CuckooMaxMoves, bucketSize = options.CuckooBucketSize, expansion = options.CuckooExpansion;
        bool areRead = call.TryLong(2, out long capacity, "Bad capacity"u8)
            && TryOption(call, "MAXITERATIONS"u8, 1, CuckooHead.MostMoves, ref moves)
            && TryOption(call, "BUCKETSIZE"u8, 1, CuckooHead.MaxBucketSize, ref bucketSize)
            && TryOption(call, "EXPANSION"u8, 0, CuckooHead.MaxExpansion, ref expansion);
        if (!areRead) return false;
        if (capacity < 2 * bucketSize || capacity > MaxCapacity)
            return Refuse(call, "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]"u8);
        head = CuckooHead.For(capacity, bucketSize, moves, expansion);
        return true;
    }

    private static bool TryOption(in CommandContext call, ReadOnlySpan<byte> name, long min, long max, ref long value)
    {
        int at = IndexOf(call, name, 3);
        if (at < 0) return true;
        if (at + 1 == call.Count || !NumberText.TryInt64(call[at + 1], out value)) return Refuse(call, [.. "Couldn't parse "u8, .. name]);
        if (value >= min && value <= max) return true;
        string range = string.Create(CultureInfo.InvariantCulture, $": value must be in the range [{min}, {max}]");
        return Refuse(call, [.. name, .. LosslessUtf8.GetBytes(range)]);
    }

    private static bool TryInsertArguments(in CommandContext call, out long capacity, out bool mustExist, out int first)
    {
        (capacity, mustExist) = (call.Services.Options.CuckooCapacity, false);
        for (first = 2; first < call.Count && LetterOf(call, first, 0) != 'i'; first++)
        {
            char letter = LetterOf(call, first, 0);
            if (letter is not ('n' or 'c')) return Refuse(call, "Unknown argument received"u8);
            mustExist |= letter == 'n';
            if (letter == 'n') continue;
            if (++first == call.Count) return RefuseArity(call);
            if (!call.TryLong(first, out capacity, "Bad capacity"u8)) return false;
            if ((capacity < 2 * call.Services.Options.CuckooBucketSize && !IsRepeated(call)) || capacity > MaxCapacity)
                return Refuse(call, "Capacity must be in the range [cf-bucket-size * 2, 1073741824]"u8);
        }

        return ++first < call.Count || RefuseArity(call);
    }
}

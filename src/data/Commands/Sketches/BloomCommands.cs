// BF.*: Bloom filters.
using System;
using System.Globalization;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class BloomCommands
{
    private const ObjectType Bloom = ObjectType.Bloom;
    private const long MaxCapacity = NodeOptions.MaxFilterCapacity, MaxExpansion = NodeOptions.MaxFilterExpansion;

    // The size is the one that Redis reports, with the bytes that its structures take.
    private static readonly (string Keyword, byte[] Name, Func<nint, long?> Value)[] InfoFields =
    [
        ("CAPACITY", [.. "Capacity"u8], root => CapacityOf(root)),
        ("SIZE", [.. "Size"u8], root => 32 + 64 * SketchTables.TableCountOf(root) + SketchTables.BytesOf(root)),
        ("FILTERS", [.. "Number of filters"u8], root => SketchTables.TableCountOf(root)),
        ("ITEMS", [.. "Number of items inserted"u8], root => BloomFilters.HeadOf(root).Count),
        ("EXPANSION", [.. "Expansion rate"u8],
            root => BloomFilters.HeadOf(root) is var head && (head.Options & BloomOptions.NonScaling) == 0 ? head.Expansion : null),
    ];

    private static ReadOnlySpan<byte> NotFound => "ERR not found"u8;

    [Command("BF.RESERVE", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]", Categories = Acl.Bloom,
        Summary = "Creates a Bloom filter for a number of items and a rate of false positives.", Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void Reserve(ref CommandContext call)
    {
        if (!TryReserveArguments(call, out Shape shape)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, Bloom)) return;
        if (entry.Found)
        {
            call.Reply.Error("ERR item exists"u8);
            return;
        }

        if (!TryBegin(call, ref entry, shape, out CollectionEdit edit)) return;
        call.Propagation.Nothing();
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("BF.ADD", arity: 3, Writes, Group.Module, Since, syntax: "key:key item", Categories = Acl.Bloom,
        Summary = "Adds an item to a Bloom filter, which is created if it does not exist.",
        Complexity = "O(k * L) for k hashes and L layers.")]
    [Key(1, Updated)]
    internal static void Add(ref CommandContext call) => AddItems(call, 2, Shape.Of(call.Services.Options), isArray: false);

    [Command("BF.MADD", arity: -3, Writes, Group.Module, Since, syntax: "key:key item+", Categories = Acl.Bloom,
        Summary = "Adds items to a Bloom filter, which is created if it does not exist.",
        Complexity = "O(N * k * L) for N items, k hashes and L layers.")]
    [Key(1, Updated)]
    internal static void AddMany(ref CommandContext call) => AddItems(call, 2, Shape.Of(call.Services.Options), isArray: true);

    [Command("BF.INSERT", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] [NOCREATE] "
            + "[NONSCALING] items:ITEMS item+",
        Categories = Acl.Bloom,
        Summary = "Adds items to a Bloom filter, which is created with the given options if it does not exist.",
        Complexity = "O(N * k * L) for N items, k hashes and L layers.")]
    [Key(1, Updated)]
    internal static void Insert(ref CommandContext call)
    {
        Shape shape = Shape.Of(call.Services.Options);
        int at = 2;
        for (; at < call.Count && LetterOf(call, at, 0) != 'i'; at++)
        {
            if (!TryInsertOption(call, ref at, ref shape)) return;
        }

        if (at + 1 < call.Count) AddItems(call, at + 1, shape, isArray: true);
        else RefuseArity(call);
    }

    [Command("BF.EXISTS", arity: 3, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key item", Categories = Acl.Bloom,
        Summary = "Returns whether an item was probably added to a Bloom filter.", Complexity = "O(k * L) for k hashes and L layers.")]
    [Key(1, Read)]
    internal static void Contains(ref CommandContext call) => Check(call);

    [Command("BF.MEXISTS", arity: -3, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key item+", Categories = Acl.Bloom,
        Summary = "Returns for each item whether it was probably added to a Bloom filter.",
        Complexity = "O(N * k * L) for N items, k hashes and L layers.")]
    [Key(1, Read)]
    internal static void ContainsMany(ref CommandContext call)
    {
        call.Reply.Array(call.Count - 2);
        Check(call);
    }

    [Command("BF.CARD", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.Bloom,
        Summary = "Returns the number of items that a Bloom filter has taken as new.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Cardinality(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (call.Holds(entry, Bloom)) call.Reply.Integer(entry.Found ? BloomFilters.HeadOf(entry.Root).Count : 0);
    }

    [Command("BF.INFO", arity: -2, Reads | Flags.Fast, Group.Module, Since,
        syntax: "key:key [field:(CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION)]", Categories = Acl.Bloom,
        Summary = "Returns the capacity, size and number of items of a Bloom filter.", Complexity = "O(L) for L layers.")]
    [Key(1, Read)]
    internal static void Info(ref CommandContext call)
    {
        if (call.Count > 3)
        {
            RefuseArity(call);
            return;
        }

        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Bloom, NotFound)) return;
        int wanted = call.Count == 2 ? -1 : InfoFields.Length - 1;
        while (wanted >= 0 && !System.Text.Ascii.EqualsIgnoreCase(call[2], InfoFields[wanted].Keyword)) wanted--;
        if (call.Count == 3 && wanted < 0)
        {
            call.Reply.Error("Invalid information value"u8);
            return;
        }

        // As Redis: RESP2 has a single field without its name.
        bool hasNames = wanted < 0 || call.Reply.Resp3;
        if (hasNames) call.Reply.Map(wanted < 0 ? InfoFields.Length : 1);
        else call.Reply.Array(1);
        for (int i = Math.Max(wanted, 0); i < (wanted < 0 ? InfoFields.Length : wanted + 1); i++)
        {
            if (hasNames) call.Reply.Simple(InfoFields[i].Name);
            if (InfoFields[i].Value(entry.Root) is { } value) call.Reply.Integer(value);
            else call.Reply.Null();
        }
    }

    [Command("BF.DEBUG", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.Bloom,
        Summary = "Describes the layers of a Bloom filter.", Complexity = "O(L) for L layers.")]
    [Key(1, Read)]
    internal static void Debug(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Bloom, NotFound)) return;
        BloomHead head = BloomFilters.HeadOf(entry.Root);
        int width = (head.Options & BloomOptions.WideHash) != 0 ? 64 : 32;
        call.Reply.Array(1 + SketchTables.TableCountOf(entry.Root));
        call.Reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"size:{head.Count}"));
        for (int i = 0; i < SketchTables.TableCountOf(entry.Root); i++)
        {
            (BloomLayer layer, long bytes) = (BloomFilters.LayerOf(entry.Root, i), SketchTables.TableOf(entry.Root, i).Length);
            call.Reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"bytes:{bytes} bits:{8 * bytes} hashes:{layer.HashCount} "
                + $"hashwidth:{width} capacity:{layer.Capacity} size:{layer.Count} ratio:{layer.ErrorRate:g6}"));
        }
    }

    [Command("BF.SCANDUMP", arity: 3, Reads, Group.Module, Since, syntax: "key:key iterator:integer", Categories = Acl.Bloom,
        Summary = "Returns the next chunk of a Bloom filter, for BF.LOADCHUNK.",
        Complexity = "O(N) for a chunk of N bytes, at most 1 MB.")]
    [Key(1, Read)]
    internal static void ScanDump(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, Bloom, NotFound) || !call.TryLong(2, out long iterator, "Second argument must be numeric"u8)) return;
        if (FilterChunks.TryScan(call, entry, iterator)) return;
        call.Reply.Array(2);
        call.Reply.Integer(0);
        call.Reply.Bulk(""u8);
    }

    [Command("BF.LOADCHUNK", arity: 4, Writes, Group.Module, Since, syntax: "key:key iterator:integer data", Categories = Acl.Bloom,
        Summary = "Restores a chunk of a Bloom filter that BF.SCANDUMP returned.", Complexity = "O(N) for a chunk of N bytes.")]
    [Key(1, Updated)]
    internal static void LoadChunk(ref CommandContext call)
    {
        if (!call.TryLong(2, out long iterator, "ERR Second argument must be numeric"u8)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found && iterator == FilterChunks.AfterHeader)
        {
            if (!FilterChunks.TryCreate(call, Bloom)) call.Reply.Error("ERR received bad data"u8);
            return;
        }

        if (!Exists(call, entry, Bloom, NotFound) || FilterChunks.TryLoad(call, entry, iterator)) return;
        call.Reply.Error(iterator < Math.Max(1, call[3].Length) ? "ERR received bad data"u8
            : SketchTables.From(entry.Root, iterator - 1 - call[3].Length).IsEmpty ? "ERR invalid offset - no link found"u8
            : "ERR invalid chunk - Too big for current filter"u8);
    }

    private static long CapacityOf(nint root)
    {
        long capacity = 0;
        for (int i = 0; i < SketchTables.TableCountOf(root); i++) capacity += BloomFilters.LayerOf(root, i).Capacity;
        return capacity;
    }

    // As Redis: a key of another type has no items.
    private static void Check(in CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        bool isFilter = entry.Found && entry.Type == Bloom;
        for (int i = 2; i < call.Count; i++) call.Reply.Boolean(isFilter && BloomFilters.Contains(entry.Root, call[i]));
    }

    private static void AddItems(in CommandContext call, int first, Shape shape, bool isArray)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!(shape.MustExist ? Exists(call, entry, Bloom, NotFound) : call.Holds(entry, Bloom))) return;
        if (!TryBegin(call, ref entry, shape, out CollectionEdit edit)) return;
        BloomFilters filters = Structure<BloomFilters>(call, Bloom);
        if (isArray) call.Reply.BeginCounted();
        int next = first, added = 0, refusedFrom = call.Count;
        // As Redis: the reply ends with the first item that a full filter refuses.
        for (FilterInsertion result = default; next < call.Count && result != FilterInsertion.Full; next++)
        {
            result = filters.Add(edit.Root, call[next], MaxBytesOf(call));
            if (result == FilterInsertion.TooLarge) refusedFrom = Math.Min(refusedFrom, next);
            if (result == FilterInsertion.Added) added++;
            if (result == FilterInsertion.Full) RefuseItem(call, "ERR non scaling filter is full"u8);
            else if (result == FilterInsertion.TooLarge) call.Reply.Error("ERR problem inserting into filter: it cannot grow"u8);
            else call.Reply.Boolean(result == FilterInsertion.Added);
        }

        if (isArray) call.Reply.EndCountedArray(next - first);
        if (added > 0 && refusedFrom < call.Count) call.PropagateBefore(refusedFrom);
        Finish(call, ref edit, ref entry, added);
    }

    private static bool TryBegin(scoped in CommandContext call, scoped ref EntryRef entry, Shape shape, out CollectionEdit edit)
    {
        edit = default;
        if (entry.Found)
        {
            edit = call.Db.Edit(ref entry);
            return true;
        }

        bool scales = !shape.IsNonScaling && shape.Expansion > 0;
        BloomOptions options = BloomOptions.ExactSize | BloomOptions.WideHash | (scales ? 0 : BloomOptions.NonScaling);
        double rate = Math.Min(shape.ErrorRate, ErrorRate.Highest) / (scales ? 2 : 1);
        if (!BloomLayer.TryPlan(shape.Capacity, rate, options, out BloomLayer layer, out long bytes) || !HasRoomFor(call, bytes))
            return Refuse(call, "ERR Insufficient memory to create filter: it would exceed 1023 MB or maxmemory"u8);
        BloomFilters filters = Structure<BloomFilters>(call, Bloom);
        edit = call.Db.Build(Bloom);
        edit.Become(ObjectEncoding.Native, filters.NewRoot());
        BloomFilters.Start(edit.Root, options, (uint)shape.Expansion);
        filters.AddLayer(edit.Root, layer, bytes);
        FilterChunks.PropagateCreation(call, Bloom, edit.Root);
        return true;
    }

    private static bool TryReserveArguments(in CommandContext call, out Shape shape)
    {
        shape = Shape.Of(call.Services.Options);
        if (call.Count > 7) return RefuseArity(call);
        if (!TryReal(call, 2, "ERR bad error rate"u8, out shape.ErrorRate)) return false;
        if (shape.ErrorRate is <= 0 or >= 1) return Refuse(call, "ERR error rate must be in the range (0.000000, 1.000000)"u8);
        if (!call.TryLong(3, out shape.Capacity, "ERR bad capacity"u8)) return false;
        if (shape.Capacity is < 1 or > MaxCapacity) return Refuse(call, "ERR capacity must be in the range [1, 1073741824]"u8);
        shape.IsNonScaling = IndexOf(call, "NONSCALING"u8, 4) >= 0;
        int at = IndexOf(call, "EXPANSION"u8, 4);
        if (at < 0) return true;
        if (at + 1 == call.Count) return Refuse(call, "ERR no expansion"u8);
        if (!call.TryLong(at + 1, out shape.Expansion, "ERR bad expansion"u8)) return false;
        if (shape.IsNonScaling && shape.Expansion != 0) return Refuse(call, "Nonscaling filters cannot expand"u8);
        return shape.Expansion is >= 0 and <= MaxExpansion || Refuse(call, "ERR expansion must be in the range [0, 32768]"u8);
    }

    private static bool TryInsertOption(in CommandContext call, ref int at, ref Shape shape)
    {
        char letter = LetterOf(call, at, 0);
        if (letter == 'n')
        {
            if (LetterOf(call, at, 2) == 'c') shape.MustExist = true;
            else shape.IsNonScaling = true;
            return true;
        }

        if (letter is not ('c' or 'e')) return Refuse(call, "Unknown argument received"u8);
        if (++at == call.Count) return RefuseArity(call);
        if (letter == 'c') return TryWhole(call, at, 1, MaxCapacity, "Bad capacity"u8, out shape.Capacity);
        if (LetterOf(call, at - 1, 1) != 'r') return TryWhole(call, at, 0, MaxExpansion, "Bad expansion"u8, out shape.Expansion);
        return (FloatText.TryParse(call[at], out shape.ErrorRate) && shape.ErrorRate is > 0 and < 1) || Refuse(call, "Bad error rate"u8);
    }

    /// <summary>How to create the filter if there is none.</summary>
    private struct Shape
    {
        public long Capacity, Expansion;
        public double ErrorRate;
        public bool IsNonScaling, MustExist;

        public static Shape Of(NodeOptions options) =>
            new() { Capacity = options.BloomCapacity, Expansion = options.BloomExpansion, ErrorRate = options.BloomErrorRate.Value };
    }
}

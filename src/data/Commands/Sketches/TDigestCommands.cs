// TDIGEST.*: quantiles and ranks of a stream of numbers.
using System;
using System.Buffers;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class TDigestCommands
{
    private const ObjectType TDigest = ObjectType.TDigest;
    private const int DefaultCompression = 100;

    private delegate bool ArgumentReader(in CommandContext call, int index, out double value);

    private static ReadOnlySpan<byte> NotFound => "ERR T-Digest: key does not exist"u8;

    private static ReadOnlySpan<byte> WrongKeyword => "ERR T-Digest: wrong keyword"u8;

    private static ReadOnlySpan<byte> Overflow => "ERR T-Digest: overflow detected"u8;

    [Command("TDIGEST.CREATE", arity: -2, Writes, Group.Module, Since,
        syntax: "key:key [COMPRESSION compression:integer]", Categories = Acl.TDigest,
        Summary = "Creates an empty t-digest.", Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void Create(ref CommandContext call)
    {
        if (call.Count is not (2 or 4))
        {
            RefuseArity(call);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        bool isFree = call.Holds(entry, TDigest) && (!entry.Found || Refuse(call, "ERR T-Digest: key already exists"u8));
        if (!isFree) return;
        long compression = DefaultCompression;
        if (call.Count == 4 && IndexOf(call, "COMPRESSION"u8, 2) < 0)
        {
            call.Reply.Error(WrongKeyword);
            return;
        }

        if (call.Count == 4 && !TryCompression(call, 3, out compression)) return;
        CollectionEdit edit = Build(call, compression);
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("TDIGEST.RESET", arity: 2, Writes, Group.Module, Since, syntax: "key:key", Categories = Acl.TDigest,
        Summary = "Removes all observations from a t-digest.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Reset(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!Exists(call, entry, TDigest, NotFound)) return;
        CollectionEdit edit = call.Db.Edit(ref entry);
        Structure<TDigests>(call, TDigest).Start(edit.Root, new TDigestHead(TDigests.HeadOf(edit.Root).Compression));
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("TDIGEST.ADD", arity: -3, Writes, Group.Module, Since, syntax: "key:key value:double+", Categories = Acl.TDigest,
        Summary = "Adds observations to a t-digest.", Complexity = "O(N * log(C)) amortized, for N observations and C centroids.")]
    [Key(1, Inserted)]
    internal static void Add(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!Exists(call, entry, TDigest, NotFound) || !AreValid(call, TryObservation)) return;
        TDigests digests = Structure<TDigests>(call, TDigest);
        CollectionEdit edit = call.Db.Edit(ref entry);
        int next = 2;
        while (next < call.Count && TryObservation(call, next, out double value) && digests.TryAdd(edit.Root, new Centroid(value, 1)))
            next++;
        Finish(call, ref edit, ref entry);
        if (next < call.Count) RefuseItem(call, Overflow);
        else call.Reply.Ok();
    }

    [Command("TDIGEST.MERGE", arity: -4, Writes, Group.Module, Since,
        syntax: "destination:key numkeys:integer source:key+ [COMPRESSION compression:integer] [OVERRIDE]", Categories = Acl.TDigest,
        Summary = "Adds the observations of t-digests to another one, or replaces it by them.",
        Complexity = "O(C * log(C)) for C centroids in all.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, Updated)]
    [Key(2, Read, KeyNum = 0, FirstKey = 1)]
    internal static void Merge(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, TDigest) || !TryMergeArguments(call, out int count, out long given, out bool overrides)) return;
        nint kept = entry.Found && !overrides ? entry.Root : 0;
        nint[] rented = ArrayPool<nint>.Shared.Rent(count);
        if (TrySources(call, rented.AsSpan(0, count), out double highest))
        {
            double compression = given > 0 ? given : kept != 0 ? TDigests.HeadOf(kept).Compression : highest;
            Store(call, compression, kept, rented.AsSpan(0, count));
        }

        ArrayPool<nint>.Shared.Return(rented);
    }

    [Command("TDIGEST.MIN", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.TDigest,
        Summary = "Returns the smallest observation of a t-digest.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Min(ref CommandContext call)
    {
        if (TryHead(call, out TDigestHead head)) call.Reply.Double(head.Weight > 0 ? head.Min : double.NaN);
    }

    [Command("TDIGEST.MAX", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.TDigest,
        Summary = "Returns the largest observation of a t-digest.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Max(ref CommandContext call)
    {
        if (TryHead(call, out TDigestHead head)) call.Reply.Double(head.Weight > 0 ? head.Max : double.NaN);
    }

    [Command("TDIGEST.QUANTILE", arity: -3, Reads, Group.Module, Since, syntax: "key:key quantile:double+", Categories = Acl.TDigest,
        Summary = "Estimates the values below which given shares of the observations lie.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void Quantile(ref CommandContext call) => Answer(call, TryQuantile, static (all, share) => all.Quantile(share));

    [Command("TDIGEST.CDF", arity: -3, Reads, Group.Module, Since, syntax: "key:key value:double+", Categories = Acl.TDigest,
        Summary = "Estimates the shares of the observations that lie below given values.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void ShareBelow(ref CommandContext call) => Answer(call, TryBound, static (all, value) => all.ShareBelow(value));

    [Command("TDIGEST.RANK", arity: -3, Reads, Group.Module, Since, syntax: "key:key value:double+", Categories = Acl.TDigest,
        Summary = "Estimates the numbers of observations below given values.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void Rank(ref CommandContext call) => Answer(call, TryValue, isWhole: true, answer: static (all, value) =>
        all.Total == 0 ? -2 : value < all.Min ? -1 : Math.Ceiling(all.ShareBelow(value) * all.Total - 0.5));

    [Command("TDIGEST.REVRANK", arity: -3, Reads, Group.Module, Since, syntax: "key:key value:double+", Categories = Acl.TDigest,
        Summary = "Estimates the numbers of observations above given values.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void ReverseRank(ref CommandContext call) => Answer(call, TryValue, isWhole: true, answer: static (all, value) =>
        all.Total == 0 ? -2
        : value > all.Max ? -1
        : all.Total - Math.Round(all.ShareBelow(value) * all.Total, MidpointRounding.AwayFromZero));

    [Command("TDIGEST.BYRANK", arity: -3, Reads, Group.Module, Since, syntax: "key:key rank:integer+", Categories = Acl.TDigest,
        Summary = "Estimates the observations with given ranks, counted from the smallest.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void ByRank(ref CommandContext call) => Answer(call, TryRank, static (all, rank) =>
        all.Total == 0 ? double.NaN : rank == 0 ? all.Min : rank >= all.Total ? double.PositiveInfinity : all.Quantile(rank / all.Total));

    [Command("TDIGEST.BYREVRANK", arity: -3, Reads, Group.Module, Since, syntax: "key:key rank:integer+", Categories = Acl.TDigest,
        Summary = "Estimates the observations with given ranks, counted from the largest.",
        Complexity = "O(C * (N + log(C))) for N arguments and C centroids.")]
    [Key(1, Read)]
    internal static void ByReverseRank(ref CommandContext call) => Answer(call, TryRank, static (all, rank) =>
        all.Total == 0 ? double.NaN
        : rank == 0 ? all.Max
        : rank >= all.Total ? double.NegativeInfinity
        : all.Quantile((all.Total - rank - 1) / all.Total));

    [Command("TDIGEST.TRIMMED_MEAN", arity: 4, Reads, Group.Module, Since,
        syntax: "key:key low_cut_quantile:double high_cut_quantile:double", Categories = Acl.TDigest,
        Summary = "Estimates the mean of the observations between two quantiles.", Complexity = "O(C * log(C)) for C centroids.")]
    [Key(1, Read)]
    internal static void TrimmedMean(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TDigest, NotFound)) return;
        if (!TryReal(call, 2, "ERR T-Digest: error parsing low_cut_percentile"u8, out double low)) return;
        if (!TryReal(call, 3, "ERR T-Digest: error parsing high_cut_percentile"u8, out double high)) return;
        if (low is < 0 or > 1 || high is < 0 or > 1)
        {
            call.Reply.Error("ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]"u8);
        }
        else if (low >= high)
        {
            call.Reply.Error("ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile"u8);
        }
        else
        {
            using Distribution all = TDigests.Read(entry.Root);
            call.Reply.Double(all.TrimmedMean(low, high));
        }
    }

    [Command("TDIGEST.INFO", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.TDigest,
        Summary = "Returns the compression and the numbers of centroids and observations of a t-digest.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Info(ref CommandContext call)
    {
        if (!TryHead(call, out TDigestHead head)) return;
        call.Reply.Map(9);
        Field(call, "Compression"u8, (long)head.Compression);
        Field(call, "Capacity"u8, head.Capacity);
        Field(call, "Merged nodes"u8, head.Count - head.NewCount);
        Field(call, "Unmerged nodes"u8, head.NewCount);
        Field(call, "Merged weight"u8, head.Weight - head.NewWeight);
        Field(call, "Unmerged weight"u8, head.NewWeight);
        Field(call, "Observations"u8, head.Weight);
        Field(call, "Total compressions"u8, head.Compressions);
        // The size is the one that Redis reports: that of a full table.
        Field(call, "Memory usage"u8, 80 + 16L * head.Capacity);
    }

    private static bool TryHead(in CommandContext call, out TDigestHead head)
    {
        EntryRef entry = call.Find(call[1]);
        bool exists = Exists(call, entry, TDigest, NotFound);
        head = exists ? TDigests.HeadOf(entry.Root) : default;
        return exists;
    }

    private static void Answer(in CommandContext call, ArgumentReader read, Func<Distribution, double, double> answer, bool isWhole = false)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TDigest, NotFound) || !AreValid(call, read)) return;
        using Distribution all = TDigests.Read(entry.Root);
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count && read(call, i, out double argument); i++)
        {
            if (isWhole) call.Reply.Integer((long)answer(all, argument));
            else call.Reply.Double(answer(all, argument));
        }
    }

    private static bool AreValid(in CommandContext call, ArgumentReader read)
    {
        for (int i = 2; i < call.Count; i++)
        {
            if (!read(call, i, out _)) return false;
        }

        return true;
    }

    private static bool TryObservation(in CommandContext call, int index, out double value) =>
        TryReal(call, index, "ERR T-Digest: error parsing val parameter"u8, out value)
        && (double.IsFinite(value) || Refuse(call, "ERR T-Digest: val parameter needs to be a finite number"u8));

    private static bool TryQuantile(in CommandContext call, int index, out double share) =>
        TryReal(call, index, "ERR T-Digest: error parsing quantile"u8, out share)
        && (share is >= 0 and <= 1 || Refuse(call, "ERR T-Digest: quantile should be in [0,1]"u8));

    private static bool TryBound(in CommandContext call, int index, out double value) =>
        TryReal(call, index, "ERR T-Digest: error parsing cdf"u8, out value);

    private static bool TryValue(in CommandContext call, int index, out double value) =>
        TryReal(call, index, "ERR T-Digest: error parsing value"u8, out value);

    private static bool TryRank(in CommandContext call, int index, out double rank)
    {
        bool isRead = call.TryLong(index, out long whole, "ERR T-Digest: error parsing rank"u8);
        rank = whole;
        return isRead && (whole >= 0 || Refuse(call, "ERR T-Digest: rank needs to be non negative"u8));
    }

    private static bool TryCompression(in CommandContext call, int index, out long compression)
    {
        if (!call.TryLong(index, out compression, "ERR T-Digest: error parsing compression parameter"u8)) return false;
        if (compression <= 0) return Refuse(call, "ERR T-Digest: compression parameter needs to be a positive integer"u8);
        return compression <= TDigestHead.MaxCompression || Refuse(call, "ERR T-Digest: compression must not exceed 1000000"u8);
    }

    private static bool TryMergeArguments(in CommandContext call, out int count, out long compression, out bool overrides)
    {
        (count, compression, overrides) = (0, 0, false);
        if (!call.TryLong(2, out long keyCount, "ERR T-Digest: error parsing numkeys"u8)) return false;
        if (keyCount <= 0) return Refuse(call, "ERR T-Digest: numkeys needs to be a positive integer"u8);
        if (keyCount > call.Count - 3) return RefuseArity(call);
        count = (int)keyCount;
        overrides = IndexOf(call, "OVERRIDE"u8, 3 + count) >= 0;
        int at = IndexOf(call, "COMPRESSION"u8, 3 + count);
        if (at < 0) return overrides || call.Count == 3 + count || Refuse(call, WrongKeyword);
        return at + 1 == call.Count ? RefuseArity(call) : TryCompression(call, at + 1, out compression);
    }

    private static bool TrySources(in CommandContext call, Span<nint> sources, out double highestCompression)
    {
        highestCompression = 0;
        for (int i = 0; i < sources.Length; i++)
        {
            EntryRef source = call.Find(call[3 + i]);
            if (!Exists(call, source, TDigest, NotFound)) return false;
            sources[i] = source.Root;
            highestCompression = Math.Max(highestCompression, TDigests.HeadOf(source.Root).Compression);
        }

        return true;
    }

    private static CollectionEdit Build(scoped in CommandContext call, double compression)
    {
        TDigests digests = Structure<TDigests>(call, TDigest);
        CollectionEdit edit = call.Db.Build(TDigest);
        edit.Become(ObjectEncoding.Native, digests.NewRoot());
        digests.Start(edit.Root, new TDigestHead(compression));
        return edit;
    }

    // As Redis: the result is a new value, without an expiration time.
    private static void Store(in CommandContext call, double compression, nint kept, ReadOnlySpan<nint> sources)
    {
        TDigests digests = Structure<TDigests>(call, TDigest);
        CollectionEdit edit = Build(call, compression);
        bool fits = kept == 0 || digests.TryMerge(edit.Root, kept);
        foreach (nint source in sources) fits = fits && digests.TryMerge(edit.Root, source);
        if (!fits)
        {
            edit.Discard();
            call.Reply.Error(Overflow);
            return;
        }

        CollectionWrites.Replace(call, ref edit, call[1], isEmpty: false, EventClass.Module, call.Row.Name, changes: 1);
        call.Reply.Ok();
    }
}

// Makes the catalogs of all shards equal.
//
//   a change       all shards compare ─▶ the owner of slot 0 decides, and gives it a version ─▶ all shards merge ─▶ OK
//   a query        names its definition; if a shard has another, all compare and merge first
//   a flush        is remembered for a minute; a comparison that finds one on every shard drops the definitions that are older
//   background     a primary that has a catalog compares with each primary that is new to it, and with one more every second
//   in a standby   the owner of slot 0 has the catalog of the source. It takes nothing, and the others give up what it lacks
//
// Entries leave a shard only in answers, which pass its commit point. A node without a catalog sends nothing by itself.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>The definitions as data of a sharded cluster.</summary>
internal sealed class ClusterCatalog
{
    private const string CompareTopic = "ft.compare", ChangeTopic = "ft.change", MergeTopic = "ft.merge";
    private const int DecidingSlot = 0, CompareEveryMs = 1000, FlushCountsForMs = 60_000, EntriesInBackground = 4000;

    private readonly SearchModule _module;
    private readonly CallsModule _calls;
    private readonly NodeCatalog _own;
    private readonly HashSet<ClusterNode> _met = [];
    private readonly HashSet<ClusterNode> _comparing = [];
    private MonotonicMs _nextComparison;
    private int _turn;
    private (FlushNote Note, MonotonicMs Until, MonotonicMs NextLook)? _flush;

    public ClusterCatalog(SearchModule module, CallsModule calls)
    {
        (_module, _calls, _own) = (module, calls, module.Definitions);
        calls.Handle(CompareTopic, ServeComparison);
        calls.Handle(ChangeTopic, incoming => WhenWritable(incoming, _own.Refusal, ServeChange));
        calls.Handle(MergeTopic, incoming => WhenWritable(incoming, _own.RefusalOfMerge, ServeMerge));
    }

    private bool IsPrimary =>
        _calls.Myself.IsPrimary && (_module.Node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.Loading)) == 0;

    // A single shard changes definitions without versions, and notifies no spare. Those that this one kept would come back later.
    private bool IsSpareOfSingleShard => _calls.HasSingleShardMembers && !_calls.Myself.ServesSlots;

    private bool IsOfStandby => _module.Serving.Standby is { TakesDefinitions: true };

    private FlushNote? RecentFlush => _flush is { } flush && _module.Node.Now.Monotonic < flush.Until ? flush.Note : null;

    /// <summary>Whether this shard has been flushed a short time ago, when it had this definition.</summary>
    public bool WasFlushed(CatalogEntry entry) => RecentFlush?.Concerns(entry) == true;

    /// <summary>Finds the newest state of all definitions. Every shard has confirmed each change, so a failed one is not needed.</summary>
    public void Gather(Action<Catalog> then, Action<string> failed) =>
        Compare(_calls.RequestFromLiving, forChange: false, (whole, _) => then(whole), failed);

    /// <summary>The same with all, which get what they lack. Before a change, it fails if any shard could not store one.</summary>
    public void Level(Action<Catalog> then, Action<string> failed, bool forChange = false) =>
        Compare(_calls.RequestFromAllSlots, forChange, (whole, lacking) => Spread(lacking, () => then(whole), failed), failed);

    /// <summary>Runs a command that changes definitions. It goes on if its client leaves.</summary>
    public void Change(Caller caller, ChangeKind kind, SearchCall call)
    {
        byte[] body = call.Write().Number((int)kind).ToArray();
        var question = new RpcRequest(ChangeTopic, body) { Client = caller.Session, AllowsMoving = true };
        Level(_ => _calls.RequestFromSlot(DecidingSlot, question, Decided), caller.Fail, forChange: true);

        void Decided(RpcResponse answer)
        {
            if (answer.Error is not null || CatalogEntry.Decode(answer.Body) is not { } entries)
            {
                if (answer.Fault == CallFault.Unknown) caller.FailAsUnknown(answer.Error!);
                else caller.Fail(answer.Error ?? SearchErrors.BadMessage);
                return;
            }

            Spread(entries, () => caller.EndWrite(reply => CatalogChange.Reply(reply, kind, entries.Count)),
                error => caller.FailAsUnknown(SearchErrors.NotSpread(error)));
        }
    }

    /// <summary>A flush runs. A shard keeps the definitions until all have been flushed, and a node without slots forgets them.</summary>
    public void Flushing(CommandRow flush)
    {
        if (!IsPrimary)
        {
            _own.RemoveDefinitions();
        }
        else if (!_calls.Myself.ServesSlots)
        {
            _own.Reset();
        }
        else if (_own.Current.HasDefinitions)
        {
            MonotonicMs now = _module.Node.Now.Monotonic;
            _flush = (new FlushNote(_own.Current.Clock, _own.NextVersion), now + FlushCountsForMs, now);
            _own.KeepThrough(flush);
        }
    }

    /// <summary>A flush of this cluster must not drop the older definitions that now come from another.</summary>
    public void ForgetFlush() => _flush = null;

    /// <summary>Called several times a second while this node has a catalog.</summary>
    public void Tick()
    {
        if (!IsPrimary || RecentFlush is null) _flush = null;
        if (_flush is { } flush && _module.Node.Now.Monotonic >= flush.NextLook) LookAtOtherFlushes();
        List<ClusterNode> primaries = IsPrimary ? [.. _calls.Nodes.Where(IsPeer)] : [];
        _met.IntersectWith(primaries);
        foreach (ClusterNode peer in primaries.Where(_met.Add)) CompareWith(peer, invites: true);
        if (primaries.Count == 0 || _module.Node.Now.Monotonic < _nextComparison) return;
        _nextComparison = _module.Node.Now.Monotonic + CompareEveryMs;
        _turn = (_turn + 1) % primaries.Count;
        CompareWith(primaries[_turn], invites: true);
    }

    private static bool IsPeer(ClusterNode node) => node is { IsPrimary: true, IsMyself: false, InHandshake: false, IsMissing: false };

    private static RpcRequest Comparison(Catalog own, bool forChange, bool invites) =>
        new(CompareTopic, new TaggedWriter().Bytes(MemoryMarshal.AsBytes(own.Digests)).Flag(forChange).Flag(invites).ToArray())
        {
            IsRepeatable = true,
            AllowsMoving = true,
        };

    // The shard that is flushed last finds the notes of the others, so one comparison that succeeds is enough.
    private void LookAtOtherFlushes()
    {
        (FlushNote, MonotonicMs, MonotonicMs NextLook) looking = _flush!.Value;
        _flush = looking = looking with { NextLook = new(long.MaxValue) };
        Level(static _ => { }, _ =>
        {
            if (_flush == looking) _flush = looking with { NextLook = _module.Node.Now.Monotonic + CompareEveryMs };
        });
    }

    private void Compare(
        Func<RpcRequest, Action<RpcResponses>, PendingRpc> ask, bool forChange, Action<Catalog, List<CatalogEntry>> then,
        Action<string> failed)
    {
        if (!_calls.Nodes.Any(static node => node.ServesSlots))
        {
            failed(SearchErrors.NoSlots);
            return;
        }

        Catalog own = _own.Current;
        ask(Comparison(own, forChange, invites: false), answers =>
        {
            // Most shards give the same answer.
            List<CatalogDifference?> read = [.. answers.Parts.Select(static answer => answer.Body)
                .Distinct(EqualityComparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceEqual(b), static body => body.Length))
                .Select(CatalogDifference.Read)];
            if (answers.Error is not null || read.Contains(null))
            {
                failed(answers.Error ?? SearchErrors.BadMessage);
                return;
            }

            (Catalog whole, List<CatalogEntry> lacking) = CatalogDifference.Combine(own, read!);
            bool hasAll = answers.Parts.Sum(static answer => answer.Slots!.Count) == SlotIndex.Count;
            if (!hasAll || CatalogDifference.DropsOf(whole, read!) is not [_, ..] drops) then(whole, lacking);
            else Spread([.. drops, .. lacking], () => then(whole.Merge(drops), []), failed);
        });
    }

    // A message has no more than a command can change, so that a shard merges it in a short step.
    private void Spread(List<CatalogEntry> entries, Action then, Action<string> failed, int sent = 0)
    {
        if (sent >= entries.Count)
        {
            then();
            return;
        }

        byte[] body = CatalogEntry.Encode(entries.Skip(sent).Take(CatalogChange.MaxTermsInCall));
        var question = new RpcRequest(MergeTopic, body) { IsRepeatable = true, AllowsMoving = true };
        // A primary without slots may be about to get some. If this does not reach it, a comparison will.
        foreach (ClusterNode empty in _calls.Nodes.Where(static node => node is { IsPrimary: true, ServesSlots: false, IsMissing: false }))
            _calls.RequestFromNode(empty, question, static _ => { });
        _calls.RequestFromAllSlots(question, answers =>
        {
            if (answers.Error is { } error) failed(error);
            else Spread(entries, then, failed, sent + CatalogChange.MaxTermsInCall);
        });
    }

    // A peer that is invited, and has another catalog, asks back. A long difference comes in several answers.
    private void CompareWith(ClusterNode peer, bool invites)
    {
        if (IsSpareOfSingleShard || !_comparing.Add(peer)) return;
        Catalog asked = _own.Current;
        _calls.RequestFromNode(peer, Comparison(asked, forChange: false, invites), answer =>
        {
            _comparing.Remove(peer);
            if (!IsPrimary || _own.IsPaused || _own.RefusalOfMerge is not null || CatalogDifference.Read(answer.Body) is not { } read)
                return;
            long before = _own.Current.Digest;
            // Two primaries without slots could hand each other for ever what they have to give up.
            if (!read.IsOfSource && (IsOfStandby || !(peer.ServesSlots || _calls.Myself.ServesSlots))) return;
            if (read.IsOfSource && asked == _own.Current) GiveUpWhatLacksIn(read);
            _own.Merge(read.Entries);
            if (read.Entries.Count >= EntriesInBackground && _own.Current.Digest != before) CompareWith(peer, invites);
        });
    }

    private void GiveUpWhatLacksIn(CatalogDifference source)
    {
        if (!_own.Current.In(source.Buckets).Any(Catalog.Empty.Merge(source.Entries).Lacks)) return;
        List<CatalogEntry> undisputed = [.. _own.Current.Entries.Where(entry => !source.Buckets.Contains(entry.Bucket))];
        _own.Reset();
        _own.Merge(undisputed);
    }

    private void ServeComparison(IncomingRpc incoming)
    {
        var reader = new TaggedReader(incoming.Body);
        ReadOnlySpan<long> digests = MemoryMarshal.Cast<byte, long>(reader.Bytes());
        (bool isEqual, bool forChange, bool invites) = (digests.SequenceEqual(_own.Current.Digests), reader.Flag(), reader.Flag());
        int enough = incoming.Slots is null ? EntriesInBackground : int.MaxValue;
        bool isOfSource = IsOfStandby && _calls.Serves(DecidingSlot);
        if (!reader.IsDone || digests.Length != Catalog.BucketCount) incoming.Fail(SearchErrors.BadMessage);
        else if (!IsPrimary || !_module.Serving.Commit.Gate.MayServe) incoming.Refuse();
        else if (forChange && _own.Refusal is { } refusal) incoming.Fail(refusal);
        else incoming.Respond(CatalogDifference.Of(_own.Current, digests, RecentFlush, enough, isOfSource).ToBytes());
        if (invites && !isEqual && IsPrimary && _own.RefusalOfMerge is null) CompareWith(incoming.From, invites: false);
    }

    private void ServeChange(IncomingRpc incoming)
    {
        var reader = new TaggedReader(incoming.Body);
        (SearchCall? call, var kind) = (SearchCall.Read(reader, _module.Node), (ChangeKind)reader.UpTo());
        CatalogChange? change = call is null || !reader.IsDone ? null : new CatalogChange(_own.Current, kind, call, incoming.User);
        if (change is not { Error: null })
        {
            // A client relies on "Index already exists" as on OK.
            _calls.WhenCommitted(isCommitted =>
            {
                if (isCommitted) incoming.Fail(change?.Error ?? SearchErrors.BadMessage);
                else incoming.Refuse();
            });
            return;
        }

        List<CatalogEntry> entries = _own.Stamp(change.Entries);
        _own.Merge(entries);
        incoming.Respond(CatalogEntry.Encode(entries));
    }

    private void ServeMerge(IncomingRpc incoming)
    {
        List<CatalogEntry>? entries = CatalogEntry.Decode(incoming.Body);
        bool hasThoseOfSource = IsOfStandby && _calls.OwnerOf(DecidingSlot) is { IsMyself: true };
        if (!hasThoseOfSource && !IsSpareOfSingleShard) _own.Merge(entries ?? []);
        if (entries is null) incoming.Fail(SearchErrors.BadMessage);
        else incoming.Respond([]);
    }

    // The caller tries again after a refusal, so a pause delays a change as it does any write.
    private void WhenWritable(IncomingRpc incoming, string? refusal, Action<IncomingRpc> write)
    {
        if (!IsPrimary || _own.IsPaused) incoming.Refuse();
        else if (refusal is not null) incoming.Fail(refusal);
        else write(incoming);
    }
}

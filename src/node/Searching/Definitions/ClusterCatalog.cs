// Makes the catalogs of all shards equal.
//
//   a change       all shards compare ─▶ the owner of slot 0 decides, and gives it a version ─▶ all shards merge ─▶ OK
//   a query        names its definition; if a shard has another, all compare and merge first
//   background     a primary that has a catalog compares with each primary that is new to it, and with one more every second
//
// Entries leave a shard only in answers, which pass its commit point. A node without a catalog sends nothing by itself.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>The definitions as data of a sharded cluster.</summary>
internal sealed class ClusterCatalog
{
    private const string CompareTopic = "ft.compare", ChangeTopic = "ft.change", MergeTopic = "ft.merge";
    private const int DecidingSlot = 0, CompareEveryMs = 1000;

    private readonly SearchModule _module;
    private readonly CallsModule _calls;
    private readonly NodeCatalog _own;
    private readonly HashSet<ClusterNode> _met = [];
    private readonly HashSet<ClusterNode> _comparing = [];
    private MonotonicMs _nextComparison;
    private int _turn;

    public ClusterCatalog(SearchModule module, CallsModule calls)
    {
        (_module, _calls, _own) = (module, calls, module.Definitions);
        calls.Handle(CompareTopic, ServeComparison);
        calls.Handle(ChangeTopic, incoming => WhenWritable(incoming, ServeChange));
        calls.Handle(MergeTopic, incoming => WhenWritable(incoming, ServeMerge));
    }

    private bool IsPrimary =>
        _calls.Myself.IsPrimary && (_module.Node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.Loading)) == 0;

    /// <summary>Finds the newest state of all definitions.</summary>
    public void Gather(Action<Catalog> then, Action<string> failed) => Compare(forChange: false, (whole, _) => then(whole), failed);

    /// <summary>The same, and gives each shard what it lacks. Before a change, it fails if any shard could not store one.</summary>
    public void Level(Action<Catalog> then, Action<string> failed, bool forChange = false) =>
        Compare(forChange, (whole, lacking) => Spread(lacking, () => then(whole), failed), failed);

    /// <summary>Runs a command that changes definitions. It goes on if its client leaves.</summary>
    public void Change(Caller caller, ChangeKind kind, SearchCall call)
    {
        byte[] body = call.Write().Number((int)kind).ToArray();
        var question = new Question(ChangeTopic, body) { Client = caller.Session, AllowsMoving = true };
        Level(_ => _calls.Ask(DecidingSlot, question, Decided), caller.Fail, forChange: true);

        void Decided(Answer answer)
        {
            if (answer.Error is not null || CatalogEntry.Decode(answer.Body) is not { } entries)
            {
                caller.Fail(answer.Error ?? SearchErrors.BadMessage);
                return;
            }

            Spread(entries, () => caller.EndWrite(reply => CatalogChange.Reply(reply, kind, entries.Count)),
                error => caller.Fail(SearchErrors.NotSpread(error)));
        }
    }

    /// <summary>FLUSHDB runs. If this shard has slots, the definitions are dropped in the whole cluster.</summary>
    public void Flushing()
    {
        if (!IsPrimary || !_calls.Myself.ServesSlots) return;
        _own.Merge(_own.Stamp(_own.Current.Definitions.Select(static entry => entry.Dropped)));
        _met.Clear();
    }

    /// <summary>Called several times a second while this node has a catalog.</summary>
    public void Tick()
    {
        List<ClusterNode> primaries = IsPrimary ? [.. _calls.Nodes.Where(IsPeer)] : [];
        _met.IntersectWith(primaries);
        foreach (ClusterNode peer in primaries.Where(_met.Add)) CompareWith(peer, invites: true);
        if (primaries.Count == 0 || _module.Node.Now.Monotonic < _nextComparison) return;
        _nextComparison = _module.Node.Now.Monotonic + CompareEveryMs;
        _turn = (_turn + 1) % primaries.Count;
        CompareWith(primaries[_turn], invites: true);
    }

    private static bool IsPeer(ClusterNode node) => node is { IsPrimary: true, IsMyself: false, InHandshake: false, IsMissing: false };

    private static Question Comparison(Catalog own, bool forChange, bool invites) =>
        new(CompareTopic, new TaggedWriter().Number(own.Digest).Flag(forChange).Flag(invites).ToArray())
        {
            IsRepeatable = true,
            AllowsMoving = true,
        };

    private static List<CatalogEntry>? EntriesOf(Answer answer) => CatalogEntry.Decode(new TaggedReader(answer.Body).Bytes());

    private void Compare(bool forChange, Action<Catalog, List<CatalogEntry>> then, Action<string> failed)
    {
        Catalog own = _own.Current;
        _calls.AskAll(Comparison(own, forChange, invites: false), answers =>
        {
            List<Catalog?> all = [.. answers.Parts.Select(CatalogOf).DistinctBy(static catalog => catalog?.Digest)];
            if (answers.Error is not null || all.Contains(null))
            {
                failed(answers.Error ?? SearchErrors.BadMessage);
                return;
            }

            Catalog whole = all.Aggregate(static (merged, next) => merged!.Merge(next!.Entries))!;
            then(whole, all.Count == 1 ? [] : [.. whole.Entries.Where(entry => all.Exists(catalog => catalog!.Lacks(entry)))]);
        });

        Catalog? CatalogOf(Answer answer) =>
            answer.Body.Length == 0 ? own : EntriesOf(answer) is { } read ? Catalog.Empty.Merge(read) : null;
    }

    private void Spread(List<CatalogEntry> entries, Action then, Action<string> failed)
    {
        if (entries.Count == 0)
        {
            then();
            return;
        }

        var question = new Question(MergeTopic, CatalogEntry.Encode(entries)) { IsRepeatable = true, AllowsMoving = true };
        // A primary without slots may be about to get some. If this does not reach it, a comparison will.
        foreach (ClusterNode empty in _calls.Nodes.Where(static node => node is { IsPrimary: true, ServesSlots: false, IsMissing: false }))
            _calls.AskNode(empty, question, static _ => { });
        _calls.AskAll(question, answers =>
        {
            if (answers.Error is { } error) failed(error);
            else then();
        });
    }

    // A peer that is invited, and has another catalog, asks back.
    private void CompareWith(ClusterNode peer, bool invites)
    {
        if (!_comparing.Add(peer)) return;
        _calls.AskNode(peer, Comparison(_own.Current, forChange: false, invites), answer =>
        {
            _comparing.Remove(peer);
            if (IsPrimary && !_own.IsPaused && _own.Refusal is null && EntriesOf(answer) is { } entries) _own.Merge(entries);
        });
    }

    private void ServeComparison(IncomingCall incoming)
    {
        var reader = new TaggedReader(incoming.Body);
        (bool isEqual, bool forChange, bool invites) = (reader.Number() == _own.Current.Digest, reader.Flag(), reader.Flag());
        if (!reader.IsDone) incoming.Fail(SearchErrors.BadMessage);
        else if (!IsPrimary || (_module.Node.IsDurableMember && !_module.Serving.Commit.Gate.IsOn)) incoming.Refuse();
        else if (forChange && _own.Refusal is { } refusal) incoming.Fail(refusal);
        else incoming.Answer(isEqual ? [] : new TaggedWriter().Bytes(CatalogEntry.Encode(_own.Current.Entries)).ToArray());
        if (invites && !isEqual && IsPrimary && _own.Refusal is null) CompareWith(incoming.From, invites: false);
    }

    private void ServeChange(IncomingCall incoming)
    {
        var reader = new TaggedReader(incoming.Body);
        (SearchCall? call, var kind) = (SearchCall.Read(reader, _module.Node), (ChangeKind)reader.UpTo());
        CatalogChange? change = call is null || !reader.IsDone ? null : new CatalogChange(_own.Current, kind, call, incoming.User);
        if (change is not { Error: null })
        {
            incoming.Fail(change?.Error ?? SearchErrors.BadMessage);
            return;
        }

        List<CatalogEntry> entries = _own.Stamp(change.Entries);
        _own.Merge(entries);
        incoming.Answer(CatalogEntry.Encode(entries));
    }

    private void ServeMerge(IncomingCall incoming)
    {
        List<CatalogEntry>? entries = CatalogEntry.Decode(incoming.Body);
        _own.Merge(entries ?? []);
        if (entries is null) incoming.Fail(SearchErrors.BadMessage);
        else incoming.Answer([]);
    }

    // The caller tries again after a refusal, so a pause delays a change as it does any write.
    private void WhenWritable(IncomingCall incoming, Action<IncomingCall> write)
    {
        if (!IsPrimary || _own.IsPaused) incoming.Refuse();
        else if (_own.Refusal is { } refusal) incoming.Fail(refusal);
        else write(incoming);
    }
}

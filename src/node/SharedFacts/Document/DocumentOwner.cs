// The primary of slot 0 orders the changes of the document. In each term, and in each generation of the slot:
//
//   Idle ─▶ Gathering: takes the highest version of all nodes that answer ─▶ Deciding
//
// A version leaves this node only when its shard has committed it.
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire;

namespace Hexad.SharedFacts;

/// <summary>Decides amendments, and keeps the list of <see cref="Holders"/> up to date.</summary>
internal sealed class DocumentOwner(
    NodeState node, ServingModule serving, ClusterModule cluster, CallsModule calls, StreamCopy stream, NodeCopy copy)
{
    public const string Topic = "facts.amend";

    // The nodes whose files have the present list of holders, which they do from this version on.
    private readonly HashSet<NodeId> _withHolders = [];
    private DocumentVersion _holdersSince;
    private (long Term, DocumentVersion Floor) _tenure;
    private Stage _stage;
    private int _round;

    private enum Stage
    {
        Idle,
        Gathering,
        Deciding,
    }

    public bool IsDeciding => _stage == Stage.Deciding && _tenure == Tenure && HasSlot;

    public bool MayWrite => IsDeciding && MayAppend;

    /// <summary>The version that the next one follows.</summary>
    public SharedDocument Latest => copy.Document.OrNewer(stream.Document);

    private (long, DocumentVersion) Tenure => (serving.Commit.Gate.EndedTerms, stream.Floor);

    // In a pause, the stream must stand still.
    private bool MayAppend =>
        serving.Pause.Scope == PauseScope.None && !node.IsStopping && (node.Conditions & (uint)NodeConditions.AofFailed) == 0;

    private bool HasSlot => stream.Generation > 0 && cluster.Machine.Slots.IsMine(new SlotIndex(0)) && !node.IsLoading
        && serving.Commit.Gate is { IsOn: true, MayServe: true };

    private Holder[] Members => [.. calls.Members().Select(static member => new Holder(member.Id, member.Machine))];

    private HashSet<NodeId> Silent => [.. calls.Members().Where(static member => member.IsMissing).Select(static member => member.Id)];

    private NodeId SingleVoter => node.Options.ClusterStartsAlone && cluster.Shards?.Leading?.Voters is [var only] ? only : default;

    public void Upkeep()
    {
        Gather();
        if (!MayWrite || !SettingEntries.AreShared(Latest)) return;
        if (Holders.Of(Latest).Next(Members, _withHolders, Silent, SingleVoter) is { } next)
            Write(new() { [Holders.Entry] = next.Encode() });
    }

    /// <summary>Takes the report of a node. It has a higher version if this node knew of no document at a recovery.</summary>
    public void Hear(ClusterNode peer, Report report)
    {
        if (!IsDeciding) return;
        if (report.Version.IsAbove(Latest.Version)) _stage = Stage.Idle;
        else if (!_holdersSince.IsAbove(report.Saved)) _withHolders.Add(peer.Id);
    }

    /// <summary>Responds with whether the amendment has fitted, and with the document after it.</summary>
    public void Serve(IncomingRpc rpc)
    {
        Gather();
        if (Amendment.Decode(rpc.Body) is not { } amendment) rpc.Fail(Report.Malformed);
        else if (!node.IsDurableMember) rpc.Fail("ERR The shard of slot 0 is not durable, so it cannot keep the cluster's facts");
        else if (amendment.Values.Count == 0 ? !IsDeciding : !MayWrite) rpc.Refuse();
        else if (DocumentShares.WhyTooLarge(Latest, Latest.With(amendment.Values)) is { } refusal) rpc.Fail(refusal);
        else
        {
            bool fits = amendment.Fits(Latest);
            if (fits && amendment.Values.Count > 0) Write(amendment.Values);
            rpc.Respond(new FieldWriter().Flag(fits).Bytes(Latest.Encode()).ToArray());
        }
    }

    public void Write(Dictionary<string, string?> values)
    {
        Invariant.That(MayWrite);
        (SharedDocument before, SharedDocument next) = (Latest, Latest.With(values, stream.Floor));
        if (next == before) return;
        stream.Append(next);
        if (next[Holders.Entry] != before[Holders.Entry] || !SettingEntries.AreShared(before)) CountHoldersAnew();
        TakeWhenCommitted(next);
    }

    private void Gather()
    {
        if (_tenure != Tenure) (_tenure, _stage, _round) = (Tenure, Stage.Idle, _round + 1);
        if (_stage != Stage.Idle || !HasSlot) return;
        _stage = Stage.Gathering;
        (ClusterNode[] asked, int round) = ([.. calls.Living()], ++_round);
        (int open, int answers) = (asked.Length, 0);
        foreach (ClusterNode peer in asked)
        {
            copy.CompareWith(peer, report =>
            {
                if (report is not null) answers++;
                if (--open == 0 && round == _round && _tenure == Tenure) Gathered(haveAllAnswered: answers == asked.Length);
            });
        }
    }

    // After the loss of the shard, any node may be the only one with the last version. So each must answer, or count as failed.
    private void Gathered(bool haveAllAnswered)
    {
        Invariant.That(_stage == Stage.Gathering);
        bool isWhole = stream.Document?.Version == Latest.Version;
        _stage = HasSlot && (isWhole || (haveAllAnswered && MayAppend)) ? Stage.Deciding : Stage.Idle;
        if (_stage == Stage.Idle) return;
        // This supersedes what the lost shard has given only to nodes that are down.
        if (!isWhole && Latest.Version != default) stream.Append(Successor());
        CountHoldersAnew();
        if (Latest != copy.Document) TakeWhenCommitted(Latest);
    }

    // Without their own majority, the survivors could neither revoke a user nor lower a limit that keeps them from serving.
    private SharedDocument Successor()
    {
        (DocumentVersion floor, DocumentVersion last) = (stream.Floor, Latest.Version);
        // A move raises the generation by one, and ADDSLOTS TAKEOVER by more.
        bool followsTakeover = floor.TakeoverTime > last.TakeoverTime || floor.Generation > last.Generation + 1;
        SharedDocument next = Latest.Next(floor);
        return followsTakeover && Holders.Of(next).AfterTakeover(Members, Silent) is { } survivors
            ? next.With(new Dictionary<string, string?> { [Holders.Entry] = survivors.Encode() }) : next;
    }

    private void CountHoldersAnew()
    {
        _holdersSince = Latest.Version;
        _withHolders.Clear();
    }

    private void TakeWhenCommitted(SharedDocument document) => calls.WhenCommitted(isCommitted =>
    {
        if (isCommitted) copy.Take(document);
        else if (_stage == Stage.Deciding) _stage = Stage.Idle;
    });
}

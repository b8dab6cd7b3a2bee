// The promise of durable shards, judged without a history of clients:
//
//   - A primary commits only what each in-sync member has received; where a majority commits, each but one.
//   - A term begins with all writes that earlier terms commit, also if they do so later. The stream's pings need not survive a crash.
//   - Only an operator's takeover breaks that chain of terms.
//   - A shard gains no slot that another shard of its cluster serves, unless an operator has just ordered a takeover there.
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>Follows the terms, commit offsets and slots of all durable shards of a world.</summary>
public sealed class CommitCheck(World world, Verdict verdict)
{
    private const long TakeoverUs = 30_000_000;

    private readonly Lineage _lineage = new();
    private readonly Dictionary<Process, Notes> _notes = [];
    private readonly Dictionary<ShardId, Shard> _shards = [];
    private readonly Dictionary<Member, ReplicationOffset> _received = [];

    /// <summary>An operator sends a command with TAKEOVER to a member.</summary>
    public void Overruled(ShardId id)
    {
        Shard shard = ShardOf(id);
        shard.UnusedTakeovers++;
        shard.OverruledUntilUs = world.NowUs + TakeoverUs;
    }

    /// <summary>Which history came out of which, as far as members of durable shards have shown it.</summary>
    public Lineage Lineage => _lineage;

    public void Ending(Process process) => _notes.Remove(process);

    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Shards: { Shard.IsNone: false } machine, Cluster: { } cluster } occupant) return;
        if (!_notes.TryGetValue(process, out Notes? notes)) _notes.Add(process, notes = new Notes());
        NoteData(notes, occupant, new Member(cluster.Myself.Id, occupant.Member.Life));
        if (machine.Leading is not { Mode: ShardMode.On } record) return;
        if (!ReferenceEquals(record, notes.Record))
        {
            notes.Record = record;
            notes.Chain = CheckTerm(process, record, notes.State);
            CheckSlots(process, cluster, record);
        }

        if (occupant.Committed is not { } offset || offset == notes.Committed) return;
        notes.Committed = offset;
        ReplicationOffset write = occupant.LastWrite <= offset ? occupant.LastWrite : occupant.Member.CommittedWrite;
        CheckChain(process, record, notes.Chain!, notes.State with { Offset = write });
        CheckCopies(process, record, notes.State with { Offset = offset });
    }

    private void NoteData(Notes notes, ClusterOccupant occupant, Member member)
    {
        DataState state = occupant.State;
        if (state == notes.State && member == notes.Member) return;
        if (state.History != notes.State.History)
            _lineage.Seen(state.History, _lineage.Knows(occupant.Origin.History) ? occupant.Origin : notes.State);
        (notes.State, notes.Member) = (state, member);
        if (state.Offset > _received.GetValueOrDefault(member)) _received[member] = state.Offset;
    }

    private Chain CheckTerm(Process primary, ShardRecord record, DataState data)
    {
        Shard shard = ShardOf(record.Shard);
        if (!shard.Chains.TryGetValue(record.Term.TakeoverTime, out Chain? chain))
        {
            shard.Chains.Add(record.Term.TakeoverTime, chain = new Chain());
            if (record.Term.TakeoverTime > 0 && --shard.UnusedTakeovers < 0)
                verdict.Violated($"{primary.Name} has taken over without an operator");
        }

        if (record.Term <= chain.Term) return chain;
        if (chain.Committed is { } committed && !_lineage.Holds(data, committed))
            verdict.Violated($"{primary.Name} begins a term with {data}, which lacks the committed {committed}");
        (chain.Term, chain.Start) = (record.Term, data);
        return chain;
    }

    private void CheckChain(Process primary, ShardRecord record, Chain chain, DataState committed)
    {
        if (record.Term == chain.Term && committed.Offset > chain.Committed.GetValueOrDefault().Offset) chain.Committed = committed;
        if (record.Term < chain.Term && !_lineage.Holds(chain.Start, committed))
            verdict.Violated($"{primary.Name} commits {committed}, but a later term has begun with {chain.Start}");
    }

    private void CheckCopies(Process primary, ShardRecord record, DataState committed)
    {
        int spared = record is { Quorum: CommitQuorum.Majority, InSync.Length: >= 3 } ? 1 : 0;
        foreach (Member member in record.InSync)
        {
            ReplicationOffset received = _received.GetValueOrDefault(member);
            if (received < committed.Offset && --spared < 0)
                verdict.Violated($"{primary.Name} commits {committed}, but the in-sync member {member} has only offset {received}");
        }
    }

    private void CheckSlots(Process primary, Cluster.ClusterMachine cluster, ShardRecord record)
    {
        Shard shard = ShardOf(record.Shard);
        if (record.Stamp <= shard.Newest?.Stamp) return;
        SlotRanges gained = shard.Newest is { } before ? record.Slots.Without(before.Slots) : record.Slots;
        shard.Newest = record;
        if (world.NowUs < shard.OverruledUntilUs) return;
        foreach (Process other in _notes.Keys)
        {
            if (other.Occupant is not ClusterOccupant { Shards: { IsCurrent: true, Leading: { } rival } }) continue;
            bool isNewestOfOtherShard = rival.Shard != record.Shard && rival.Stamp == ShardOf(rival.Shard).Newest?.Stamp;
            if (isNewestOfOtherShard && cluster.Nodes.Find(rival.Primary) is not null && rival.Slots.Overlaps(gained))
                verdict.Violated($"a slot has two owners: {primary.Name} gains {gained}, and {other.Name} serves {rival.Slots}");
        }
    }

    private Shard ShardOf(ShardId id)
    {
        if (!_shards.TryGetValue(id, out Shard? shard)) _shards.Add(id, shard = new Shard());
        return shard;
    }

    private sealed class Shard
    {
        /// <summary>By the time of their takeover.</summary>
        public readonly Dictionary<long, Chain> Chains = [];
        public ShardRecord? Newest;
        public int UnusedTakeovers;
        public long OverruledUntilUs;
    }

    /// <summary>The terms between two takeovers: the newest, the data with which it began, and the last committed write of any.</summary>
    private sealed class Chain
    {
        public Term Term;
        public DataState Start;
        public DataState? Committed;
    }

    /// <summary>What a process was after its last step.</summary>
    private sealed class Notes
    {
        public Member Member;
        public DataState State;
        public ShardRecord? Record;
        public Chain? Chain;
        public ReplicationOffset Committed;
    }
}

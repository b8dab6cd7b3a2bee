using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Histories;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Follows the decided records and the lives of durable shards. No primary may answer for a term after a later one has begun, and an
/// in-sync member may lose its life only by a fault for which the promise lets the shard stop.
/// </summary>
public sealed class DurableWatch(World world, Verdict verdict, Story story, Promise promise, Lineage lineage, DurableExcuses excuses)
{
    private readonly Dictionary<ShardId, Shard> _shards = [];
    private readonly Dictionary<string, Notes> _notes = [];
    private readonly HashSet<Member> _mayBeLost = [];
    private readonly Dictionary<ShardId, Takeovers> _takeovers = [];
    private int _takeoverOrders;

    public DurableExcuses Excuses => excuses;

    /// <summary>An operator sends CLUSTER FAILOVER TAKEOVER.</summary>
    public void Overrules(ShardId shard)
    {
        _takeoverOrders++;
        Of(shard).HasTakeover = true;
    }

    /// <summary>An operator takes the way out that <c>recover</c> has chosen, with these members in reach.</summary>
    public void Recovers(ShardId shard, IEnumerable<Process> members)
    {
        Of(shard).Reachable = Of(shard).HasTakeover ? [] : [.. members.SelectMany(StatesOf)];
        Overrules(shard);
    }

    /// <summary>An operator takes a node out of its shard, or does something to its data or its files.</summary>
    public void Withdraws(string name) => Of(name).IsWithdrawn = true;

    /// <summary>Whether a fault may have ended this life.</summary>
    public bool MayBeLost(Member member) =>
        _mayBeLost.Contains(member) || _notes.Values.Any(notes => notes.Member == member && notes.IsWithdrawn);

    /// <summary>The cluster is at rest, and all shards are on.</summary>
    public void Settled()
    {
        _takeoverOrders = 0;
        _takeovers.Clear();
        foreach (Notes notes in _notes.Values) (notes.IsWithdrawn, notes.Synced) = (false, default);
        excuses.Settled();
    }

    /// <summary>
    /// An operation has got its reply. One that blocks may have found nothing long before; a takeover does not fence the old primary.
    /// </summary>
    public void CheckTerm(Operation operation)
    {
        if (!excuses.IsPromised(operation) || operation.Commands.EndsWith("(Blocking)", StringComparison.Ordinal)) return;
        var mark = (Position)operation.Mark!;
        if (_takeoverOrders > 0 || !_shards.TryGetValue(mark.Record!.Shard, out Shard? shard)) return;
        Term term = mark.Record.Term;
        if (shard.Terms.Find(later => later.Record!.Term > term && later.Record.Term.TakeoverTime == term.TakeoverTime) is { } successor
            && successor.AtUs < mark.AtUs)
            verdict.Violated($"{mark} had been replaced by {successor}, and answered\n    {operation}");
    }

    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Shards: { } machine, Cluster: { } cluster } occupant) return;
        Notes notes = Of(process.Name);
        notes.IsDiskTroubled = !process.IsDiskWell || (notes.IsDiskTroubled && occupant.Replication.DiskFails);
        if (machine.Leading is { } record && !ReferenceEquals(record, notes.Record)) Decided(process, notes.Record = record);
        if (occupant.IsScriptAborted) notes.AbortedScriptIn = notes.Member;
        if (!machine.Shard.IsNone && !occupant.Member.IsLoaded) return;
        Member member = machine.Shard.IsNone ? default : new Member(cluster.Myself.Id, occupant.Member.Life);
        if (member != notes.Member) LifeEnded(process, notes);
        else if (notes.Process != process && !member.Life.IsNone) world.Counters.Count(Counter.ResumedLives);
        (notes.Member, notes.Shard, notes.Process) = (member, machine.Shard, process);
        if (occupant.RunningScript is null) notes.AbortedScriptIn = default;
    }

    public void Ending(Process process)
    {
        Notes notes = Of(process.Name);
        bool hasSaved = process.HasShutDown && !notes.IsDiskTroubled;
        Fault cause = !process.Machine.IsOn ? Fault.PowerFailure : hasSaved ? Fault.CleanRestart : Fault.ProcessRestart;
        if (promise.LossIn(cause) == Loss.Stop) _mayBeLost.Add(notes.Member);
        if (process.Occupant is not ClusterOccupant { HasLoaded: true } occupant) return;
        bool isLogged = occupant.NewMark() is Position { IsLogged: true } && lineage.Holds(occupant.State, occupant.Log.Synced);
        notes.Synced = isLogged ? occupant.Log.Synced : default;
    }

    // A member may not know what it has loaded, so what it had synced counts as well.
    private IEnumerable<DataState> StatesOf(Process member)
    {
        var occupant = (ClusterOccupant)member.Occupant;
        if (occupant.KeyCount == 0) return [];
        return Of(member.Name).IsWithdrawn ? [occupant.State] : [occupant.State, Of(member.Name).Synced];
    }

    private Takeovers Of(ShardId shard)
    {
        if (!_takeovers.TryGetValue(shard, out Takeovers? takeovers)) _takeovers.Add(shard, takeovers = new Takeovers());
        return takeovers;
    }

    private Notes Of(string name)
    {
        if (!_notes.TryGetValue(name, out Notes? notes)) _notes.Add(name, notes = new Notes());
        return notes;
    }

    private void LifeEnded(Process process, Notes notes)
    {
        if (notes.IsWithdrawn) _mayBeLost.Add(notes.Member);
        if (_shards.GetValueOrDefault(notes.Shard)?.Newest is not { Mode: ShardMode.On } record || !record.IsInSync(notes.Member)) return;
        if (_mayBeLost.Contains(notes.Member)) world.Counters.Count(Counter.LostLives);
        else if (!excuses.IsSwitching && _takeoverOrders == 0 && !HasLeftScriptToSuccessor(notes, record))
            verdict.Violated($"{process.Name} is in sync, and has lost its life {notes.Member.Life}, which {promise.Name} keeps");
    }

    // It drops its memory and keeps its files, so no loss is excused. Its successor may remove it only once another replica has confirmed.
    private static bool HasLeftScriptToSuccessor(Notes notes, ShardRecord record) =>
        notes.AbortedScriptIn == notes.Member && record.Term > notes.Record?.Term;

    private void Decided(Process process, ShardRecord record)
    {
        if (!_shards.TryGetValue(record.Shard, out Shard? shard)) _shards.Add(record.Shard, shard = new Shard(record));
        var position = (Position)process.Occupant.NewMark()!;
        ShardRecord before = shard.Newest;
        if (!shard.Terms.Exists(each => each.Record!.Term == record.Term)) TermBegan(shard, position);
        if (record.Stamp <= before.Stamp) return;
        shard.Newest = record;
        if (record.Mode == ShardMode.On && !shard.WasOn)
        {
            shard.WasOn = true;
            excuses.Begins(Fault.OptOut, position, []);
        }

        Count(before, record);
        string moves = record.Moves.IsEmpty && before.Moves.IsEmpty ? ""
            : $", {record.Slots.ToSet().Count} slots, {record.Moves.Length} moves";
        story.Add($"{process.Name} has decided: {record.ModeName}, in sync {Names(record.InSync.Select(static each => each.Node))}, " +
            $"voters {Names(record.Voters)}{moves}{(record.OmitsOne ? ", a majority commits" : "")}{(record.HasFloor ? ", floor" : "")}");
    }

    private void TermBegan(Shard shard, Position primary)
    {
        ShardRecord record = primary.Record!, before = shard.Newest;
        story.Add($"a term begins: {primary}");
        shard.Terms.Add(primary);
        if (shard.Terms.Count == 1) return;
        Counters counters = world.Counters;
        counters.Count(Counter.Terms);
        if (record.Primary == before.Primary) counters.Count(Counter.TermsOfTheSameNode);
        if (record.Mode == ShardMode.Starting) counters.Count(Counter.TermsBeforeThePromise);
        if (record.OmitsOne) counters.Count(Counter.TermsWithMajority);
        if (!record.Moves.IsEmpty) counters.Count(Counter.TermsWithOpenMoves);
        long takeoverGap = record.Term.TakeoverTime - before.Term.TakeoverTime;
        if (takeoverGap > 0 && _takeoverOrders == 0) verdict.Violated($"{primary} has taken over without an operator");
        if (takeoverGap < 0 || (takeoverGap == 0 && _takeoverOrders < 2)) return;
        counters.Count(Counter.ShardTakeovers);
        excuses.Begins(Fault.Operator, primary, Of(record.Shard).Reachable);
    }

    private void Count(ShardRecord before, ShardRecord record)
    {
        Counters counters = world.Counters;
        counters.Count(Counter.InSyncAdditions, record.InSync.Except(before.InSync).Count());
        counters.Count(Counter.InSyncRemovals, before.InSync.Except(record.InSync).Count());
        if (record is { Mode: ShardMode.On, InSync.Length: 1 }) counters.Count(Counter.RecordsWithOneCopy);
        if (record.IsBelowFloor) counters.Count(Counter.RecordsBelowTheFloor);
        if (record.Quorum != before.Quorum)
            counters.Count(record.Quorum == Core.CommitQuorum.All ? Counter.SwitchedToAll : Counter.SwitchedToMajority);
        if (record.Voters.Length != before.Voters.Length) counters.Count(Counter.ShardVoterChanges);
        if (!before.Slots.Without(record.Slots).IsEmpty) counters.Count(Counter.SlotsGiven);
        foreach (Move move in before.Moves.Where(move => move.Target == record.Shard && record.Find(move) is null))
            counters.Count(record.Slots.Overlaps(move.Slots) ? Counter.SlotsReceived : Counter.MovesUndone);
    }

    private string Names(IEnumerable<Core.NodeId> nodes) =>
        string.Join(' ', nodes.Select(node => _notes.FirstOrDefault(each => each.Value.Member.Node == node).Key ?? node.ToString()[..6]));

    private sealed class Shard(ShardRecord first)
    {
        /// <summary>The primary of each term as it began.</summary>
        public List<Position> Terms { get; } = [];

        public ShardRecord Newest { get; set; } = first with { Stamp = new Stamp(first.Term, 0) };

        public bool WasOn { get; set; }
    }

    /// <summary>What operators have done to a shard since the cluster was last at rest.</summary>
    private sealed class Takeovers
    {
        public bool HasTakeover { get; set; }

        /// <summary>The data that the members had when <c>recover</c> chose one of them; nothing after an earlier takeover.</summary>
        public DataState[] Reachable { get; set; } = [];
    }

    /// <summary>What a node was after its last step. It outlives the node's processes.</summary>
    private sealed class Notes
    {
        public Process? Process { get; set; }

        public ShardId Shard { get; set; }

        public Member Member { get; set; }

        public ShardRecord? Record { get; set; }

        /// <summary>What its append-only file surely had when its last process ended.</summary>
        public DataState Synced { get; set; }

        public bool IsDiskTroubled { get; set; }

        public bool IsWithdrawn { get; set; }

        public Member AbortedScriptIn { get; set; }
    }
}

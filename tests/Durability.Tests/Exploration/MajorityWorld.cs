using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>
/// One shard in which a majority may commit, without any policy. Streams are texts as in <see cref="ShardWorld"/>, but every member's disk
/// lags, the primary's too. The disks of the voters are left to that world: here a voter stores and answers in one step, and the receiver
/// may act on the answer much later. Streams, records and waivers outlive their terms.
/// </summary>
internal sealed class MajorityWorld : IWorld<MajorityWorld>
{
    private const int TickMs = ReadLease.GrantedMs + 1;
    private static readonly Term FirstTerm = new(0, 1, Ids.Node(0));
    private static readonly SlotRanges OwnSlot = SlotRanges.Between(0, 0);
    private static readonly Move Incoming = new(Ids.Shard(1), new Stamp(FirstTerm, 1), Ids.Shard(0), SlotRanges.Between(1, 1));

    private readonly Rule _without;
    private MajorityBounds _left;
    private Node[] _nodes;
    private ImmutableArray<(ShardRecord Record, int StoredBy)> _records;
    private ImmutableArray<(Term Term, string Log, int Committed)> _streams = [];
    private ImmutableArray<(Member From, Position Position)> _late = [];
    private ImmutableArray<LeaseWaiver> _waivers = [];
    private Term _latest = FirstTerm;
    private MonotonicMs _now = new(TickMs);

    // The stream up to the staged keys of a move, or up to the last write to the slot that it gives away.
    private string _moved = "";

    // The nodes whose rules this world does not share with the one that it was copied from, as bits.
    private int _owned;

    public MajorityWorld(string bounds, Rule without = Rule.None)
    {
        (_left, _without) = (MajorityBounds.Parse(bounds), without);
        _nodes = new Node[_left.Members + _left.Witnesses];
        var record = new ShardRecord(Ids.Shard(0), new Stamp(FirstTerm, 1), ShardMode.On,
            [.. Enumerable.Range(0, _left.InSync).Select(static n => new Member(Ids.Node(n), new Life(1)))],
            [.. Enumerable.Range(_nodes.Length - 3, 3).Select(Ids.Node)], OwnSlot, [])
        {
            Quorum = _left.All ? CommitQuorum.All : CommitQuorum.Majority,
            HasFloor = _left.Floor,
        };
        Array.Fill(_nodes, new Node { Voter = new Voter(new Register(FirstTerm, record), without), Life = 1, Log = "" });
        Tenure tenure = Own(0).Tenure = new Tenure(record, without);
        foreach (NodeId voter in record.Voters) tenure.Stored(voter, record.Stamp);
        _records = [(record, -1)];
        Begin(0);
        for (int n = 1; n < _left.Members; n++) Receive(n, FirstTerm);
        for (int n = 0; n < _left.Members; n++) Sync(n, isLate: false);
        _now += TickMs;
        Check();
    }

    public string? Violation { get; private set; }

    private MonotonicMs GrantEnd => _left.Leases ? _now + ReadLease.GrantedMs : default;

    // Without leases, all is timed so early that no lease or wait reaches the present.
    private MonotonicMs Clock => _left.Leases ? _now : default;

    public MajorityWorld Copy()
    {
        _owned = 0;
        var copy = (MajorityWorld)MemberwiseClone();
        copy._nodes = [.. _nodes];
        return copy;
    }

    public void ListSteps(List<Step<MajorityWorld>> steps)
    {
        for (int n = 0; n < _nodes.Length; n++) ListAsVoter(steps, n);
        for (int n = 0; n < _left.Members; n++)
        {
            if (_nodes[n].Election is { } election) ListAsCandidate(steps, n, election);
            else if (_nodes[n].Tenure is { } tenure) ListAsPrimary(steps, n, tenure);
            else ListAsReplica(steps, n);
            if (!IsLast(_nodes[n].Term)) ListAsMember(steps, n);
        }

        foreach ((Member from, Position position) in _late)
            steps.Add(new("is heard late", Ids.IndexOf(from.Node), 0.2, w => w.Deliver(from, position)));
        if (_nodes.Any(node => node.GrantedUntil > _now || node.Tenure?.SecondsLeaseEnd > _now))
            steps.Add(new("time passes", 0, 1, static w => w._now += TickMs));
    }

    public void Check()
    {
        foreach (Node node in _nodes)
        {
            if (node.Tenure is not { } tenure) continue;
            if (IndexOf(tenure.Proposed.Stamp) < 0) _records = _records.Add((tenure.Proposed, 0));
            if (!tenure.Commit.HasBegun) continue;
            int at = IndexOf(tenure.Term), committed = (int)Math.Max(0, tenure.Commit.Committed.Value);
            if (_streams[at] != (tenure.Term, node.Log, committed)) _streams = _streams.SetItem(at, (tenure.Term, node.Log, committed));
            if (!tenure.Proposed.Moves.IsEmpty && !Has(node.Log, _moved)) Violation = "the keys of a moving slot are lost";
            if (tenure.Decided!.HasFloor) CheckFloor(node.Log[..(int)Math.Max(0, tenure.Commit.Acknowledgeable.Value)]);
            if (node.IsPaused || !tenure.Commit.HasLease(_now)) continue;
            foreach ((Term later, _, _) in _streams)
                if (Succeeds(later, tenure.Term)) Violation = "a read is stale";
        }

        foreach ((Term term, string log, int committed) in _streams)
        {
            foreach ((Term later, string laterLog, _) in _streams)
                if (Succeeds(later, term) && !Has(laterLog, log.AsSpan(0, committed))) Violation = "an acknowledged write is lost";
            // A rule that is switched off must lead to what a client can see.
            if (_without == Rule.None) CheckDisks(term, log.AsSpan(0, committed));
        }
    }

    public ulong Fingerprint()
    {
        ulong sum = 0;
        foreach ((ShardRecord record, int storedBy) in _records) sum += new Digest(1).And(record).And(storedBy).Value;
        foreach ((_, string log, int committed) in _streams) sum += new Digest(2).And(log).And(committed).Value;
        foreach ((Member from, Position position) in _late) sum += new Digest(3).And(from).And(position).Value;
        foreach (LeaseWaiver waiver in _waivers) sum += new Digest(4).And(waiver.Term).Value;
        Digest digest = new Digest(sum).And(_latest).And(_moved).And(_left.Terms).And(_left.Writes).And(_left.Changes).And(_left.Voters)
            .And(_left.Crashes).And(_left.Tears).And(_left.Losses).And(_left.Takeovers);
        foreach (Node node in _nodes)
        {
            digest = digest.And(node.Voter.Memory).And(node.Life).And(node.Log).And(node.Synced).And(node.Link).And(node.CutFrom)
                .And(node.GrantedUntil > _now).And(node.Election).And(node.Tenure, _now)
                .And(node.Moves?.Begun.Length ?? 0).And(node.Moves?.Attempts ?? 0).And(_left.Lifts ? node.Voter.PromisedAtStart : default);
            if (_left.Handovers > 0) digest = digest.And(node.IsPaused).And(node.Tenure?.Claimed ?? default);
        }

        return digest.Value;
    }

    private static char Letter(Term term) => (char)((term.TakeoverTime * 1024) + (term.Number * 8) + Ids.IndexOf(term.Node));

    private static bool Has(ReadOnlySpan<char> log, ReadOnlySpan<char> start) => log.StartsWith(start);

    private static Position EndOf(string log) => log is [.., var last]
        ? new Position(new Term(last / 1024, last % 1024 / 8, Ids.Node(last % 8)), new ReplicationOffset(log.Length)) : default;

    /// <summary>Of the lives in a record that can still be claimed, only the one that it omits may lack a write on its disk.</summary>
    private void CheckDisks(Term term, ReadOnlySpan<char> committed)
    {
        if (term.TakeoverTime < _latest.TakeoverTime) return;
        Stamp decided = default;
        foreach ((ShardRecord record, int storedBy) in _records)
            if (storedBy < 0 && record.Stamp > decided) decided = record.Stamp;
        foreach ((ShardRecord record, _) in _records)
        {
            if (record.Stamp < decided) continue;
            int lacking = 0;
            foreach (Member member in record.InSync)
            {
                ref Node node = ref _nodes[Ids.IndexOf(member.Node)];
                if (node.Life == member.Life.Value && !node.HasCutEnd && !Has(node.Log.AsSpan(0, node.Synced), committed)) lacking++;
            }

            if (lacking > (record.OmitsOne ? 1 : 0)) Violation ??= "too few disks have an acknowledged write";
        }
    }

    // A member that has got a snapshot keeps its former files until it has synced that.
    private void CheckFloor(string acknowledged)
    {
        if (_nodes.Count(node => Has(node.Life > 1 ? node.Log : node.Log[..node.Synced], acknowledged)) < ShardRecord.FloorCopies)
            Violation = "three copies acknowledge on one";
    }

    private void ListAsVoter(List<Step<MajorityWorld>> steps, int n)
    {
        Register known = _nodes[n].Voter.Memory;
        foreach ((ShardRecord record, _) in _records)
            if (record.Stamp > known.Stamp && record.Term >= known.Promised) steps.Add(new("stores", n, 2, w => w.Store(n, record)));
        for (int c = 0; c < _left.Members; c++)
        {
            int candidate = c;
            if (_nodes[c].Election is not { } election || election.Term < known.Promised) continue;
            if (!election.Promises.Contains(Ids.Node(n)) || (n < _left.Members && !election.Reports.Contains(ReportOf(n))))
                steps.Add(new("promises", n, 1, w => w.Promise(n, candidate)));
        }
    }

    private void ListAsMember(List<Step<MajorityWorld>> steps, int n)
    {
        if (_left.Terms > 0) steps.Add(new("stands", n, 0.06, w => w.Stand(n)));
        if (_left.Takeovers > 0) steps.Add(new("takes over", n, 0.1, w => w.TakeOver(n)));
        if (!_nodes[n].Term.IsNone) steps.Add(new("gives up", n, 0.02, w => w.Detach(n)));
        if (_left.Losses > 0) steps.Add(new("loses its disk", n, 0.02, w => w.LoseDisk(n)));
        if (_left.Tears > 0 && _nodes[n].Synced > 1) steps.Add(new("loses a synced sector", n, 0.03, w => w.Tear(n)));
        for (int length = _nodes[n].Synced; length <= _nodes[n].Log.Length && _left.Crashes > 0; length++)
        {
            int kept = length;
            steps.Add(new("crashes", n, 0.02, w => w.Crash(n, kept)));
        }
    }

    // In a set that omits nobody, it is the policy that lets a member with a torn end go last.
    private void ListAsCandidate(List<Step<MajorityWorld>> steps, int n, Election election)
    {
        if (_left.Doubts && election.Needs == Support.Sound)
            steps.Add(new("waits no longer", n, 0.3, w => w.Own(n).Election!.AcceptDoubt()));
        if (!election.IsWon || (_nodes[n].HasCutEnd && !election.Newest!.OmitsOne)) return;
        steps.Add(new("claims", n, 2, w => w.Claim(n, static _ => true)));
        if (IsLast(election.Term)) return;
        steps.Add(new("claims without the primary", n, 1, w => w.Claim(n, member => member.Node != election.Newest!.Primary)));
        steps.Add(new("claims alone", n, 0.2, w => w.Claim(n, static _ => false)));
    }

    private void ListAsReplica(List<Step<MajorityWorld>> steps, int n)
    {
        Node me = _nodes[n];
        foreach ((Term term, string log, _) in _streams)
        {
            if (term == me.Link ? log.Length > me.Log.Length
                : !IsLast(term) && TenureOf(term)?.Admits(MemberOf(n), EndOf(me.Log), Has(log, me.Log)) == true)
                steps.Add(new("receives", n, 2, w => w.Receive(n, term)));
        }

        if (TenureOf(me.Link) is not { } tenure || EndOf(me.Log).Term != me.Link || !MayConfirm(n)
            || (tenure.Commit.OffsetOf(MemberOf(n)).Value >= me.Log.Length && me.Synced == me.Log.Length)) return;
        steps.Add(new("syncs", n + Explorer.Disks, 2, w => w.Sync(n, isLate: false)));
        if (_late.Length < _left.Late) steps.Add(new("syncs and confirms late", n + Explorer.Disks, 0.3, w => w.Sync(n, isLate: true)));
    }

    private void ListAsPrimary(List<Step<MajorityWorld>> steps, int n, Tenure tenure)
    {
        if (tenure.MayBegin(_now, _nodes[n].GrantedUntil)) steps.Add(new("begins", n, 2, w => w.Begin(n)));
        ListHandover(steps, n, tenure);
        if (!tenure.Commit.HasBegun || IsLast(tenure.Term)) return;
        if (_left.Writes > 0) steps.Add(new("writes", n, 0.4, w => w.Write(n)));
        if (tenure.Commit.Own.Value < _nodes[n].Log.Length && MayConfirm(n))
            steps.Add(new("syncs", n + Explorer.Disks, 2, w => w.Sync(n, isLate: false)));
        if (_left.Lifts && !tenure.IsUnfenced) steps.Add(new("lifts the fence", n, 0.3, w => w.Own(n).Tenure!.TryLiftFence()));
        if (_left.Moves > 0 && _moved.Length == 0)
        {
            steps.Add(new("stages keys", n, 0.1, w => w.BeginMove(n, isTarget: true)));
            steps.Add(new("stops serving a slot", n, 0.1, w => w.BeginMove(n, isTarget: false)));
        }

        if (!tenure.CanChange) return;
        if (_nodes[n].Moves is { Begun.IsEmpty: false }) steps.Add(new("records the move", n, 1, w => w.RecordMove(n)));
        if (_left.Changes > 0) ListChanges(steps, n, tenure);
        for (int v = 0; v < _nodes.Length && _left.Voters > 0; v++)
        {
            NodeId voter = Ids.Node(v);
            steps.Add(new("changes voters", n, tenure.Proposed.Voters.Contains(voter) ? 0.02 : 0.2, w => w.ChangeVoter(n, voter)));
        }
    }

    private void ListHandover(List<Step<MajorityWorld>> steps, int n, Tenure tenure)
    {
        if (_nodes[n].IsPaused) steps.Add(new("cancels the handover", n, 0.3, w => w._nodes[n].IsPaused = false));
        else if (_waivers.Length < _left.Handovers && !IsLast(tenure.Term)) steps.Add(new("hands over", n, 0.1, w => w.HandOver(n)));
        if (tenure.Commit.HasBegun || tenure.HasWaiver) return;
        foreach (LeaseWaiver waiver in _waivers) steps.Add(new("gets a waiver", n, 2, w => w.Own(n).Tenure!.Accept(waiver)));
    }

    private void ListChanges(List<Step<MajorityWorld>> steps, int n, Tenure tenure)
    {
        void Offer(string name, double weight, Func<Tenure, bool> change) => steps.Add(new(name, n, weight, w => w.Change(n, change)));
        ImmutableArray<Member> replicas = tenure.Proposed.InSync.Remove(MemberOf(n));
        for (int bits = 1; bits < 1 << replicas.Length; bits++)
        {
            int leaving = bits;
            Offer("removes", 0.05, t => t.TryRemove([.. replicas.Where((_, i) => (leaving >> i & 1) == 1)]));
        }

        foreach ((Member member, _, _) in tenure.Commit.Replicas)
            if (!tenure.Proposed.IsInSync(member)) Offer("adds", 1, t => t.TryAdd(member));
        if (!replicas.IsEmpty) Offer("releases", 0.01, t => t.TryRelease(replicas[^1], copies: 1));
        Offer("switches off", 0.005, static t => t.TrySwitchOff());
        if (tenure.Proposed.Quorum == CommitQuorum.Majority) Offer("proposes all", 0.05, static t => t.TrySetQuorum(CommitQuorum.All));
        else Offer("proposes a majority", 0.5, static t => t.TrySetQuorum(CommitQuorum.Majority));
    }

    private void Store(int n, ShardRecord record)
    {
        Own(n).Voter.Store(record);
        int at = IndexOf(record.Stamp), storedBy = _records[at].StoredBy | 1 << n;
        _records = _records.SetItem(at, (record, record.HasMajority(voter => (storedBy >> Ids.IndexOf(voter) & 1) == 1) ? -1 : storedBy));
        Own(Ids.IndexOf(record.Primary)).Tenure?.Stored(Ids.Node(n), record.Stamp);
    }

    private void Promise(int n, int candidate)
    {
        Election election = Own(candidate).Election!;
        Own(n).Voter.Promise(election.Term);
        election.Answered(Ids.Node(n), _nodes[n].Voter.Memory, n < _left.Members ? ReportOf(n) : null);
    }

    // A member that has not heard of a takeover stands in the time before it.
    private void Stand(int n)
    {
        Detach(n);
        _left = _left with { Terms = _left.Terms - 1 };
        Voter voter = Own(n).Voter;
        Term term = voter.NextTerm(Ids.Node(n), _latest with { TakeoverTime = voter.Memory.Stamp.Term.TakeoverTime });
        (_nodes[n].Election, _latest) = (new Election(term, ReportOf(n), _without), term with { TakeoverTime = _latest.TakeoverTime });
        Promise(n, n);
    }

    private void TakeOver(int n)
    {
        Detach(n);
        _left = _left with { Takeovers = _left.Takeovers - 1 };
        _latest = Own(n).Voter.NextTerm(Ids.Node(n), _latest with { TakeoverTime = _latest.TakeoverTime + 1 });
        Propose(n, new Tenure(new(Ids.Shard(0), new Stamp(_latest, 1), ShardMode.On, [MemberOf(n)], [Ids.Node(n)], OwnSlot, []), _without));
    }

    private void Claim(int n, Func<Member, bool> keeps) => Propose(n, _nodes[n].Election!.Claim(keeps));

    private void Propose(int n, Tenure tenure)
    {
        (Own(n).Tenure, _nodes[n].Election) = (tenure, null);
        tenure.TimeClaim(Clock);
    }

    private void Begin(int n)
    {
        Tenure tenure = Own(n).Tenure!;
        tenure.Commit.Begin(new ReplicationOffset(_nodes[n].Log.Length + 1));
        _nodes[n].Log += Letter(tenure.Term);
        _streams = _streams.Add((tenure.Term, _nodes[n].Log, 0));
    }

    private void HandOver(int n)
    {
        if (Own(n).Tenure!.WaiveLease() is { } waiver) (_waivers, _nodes[n].IsPaused) = (_waivers.Add(waiver), true);
    }

    private void Write(int n)
    {
        _left = _left with { Writes = _left.Writes - 1 };
        Append(n);
    }

    private ReplicationOffset Append(int n)
    {
        Tenure tenure = Own(n).Tenure!;
        tenure.Commit.Observe(EndOf(_nodes[n].Log).Offset, tenure.Commit.Own, Clock);
        return EndOf(_nodes[n].Log += Letter(tenure.Term)).Offset;
    }

    private void BeginMove(int n, bool isTarget)
    {
        ReplicationOffset end = Append(n);
        MoveRule moves = _nodes[n].Moves = new MoveRule(_nodes[n].Tenure!, _without);
        if (isTarget) moves.BeginReceiving(Incoming, end);
        else moves.BeginGiving(OwnSlot, Ids.Shard(1), end);
        _moved = _nodes[n].Log;
    }

    private void RecordMove(int n)
    {
        MoveRule moves = Own(n).Moves!;
        if (!moves.TryRecordReceiving()) moves.Receive(MessageKind.Receiving, moves.Begun[0].Move);
    }

    // Waiting for a planned set only delays commits, as slow disks do here.
    private void Change(int n, Func<Tenure, bool> tryChange)
    {
        if (tryChange(Own(n).Tenure!)) _left = _left with { Changes = _left.Changes - 1 };
        _nodes[n].Tenure!.Commit.Planned = null;
    }

    private void ChangeVoter(int n, NodeId voter)
    {
        ImmutableArray<NodeId> voters = _nodes[n].Tenure!.Proposed.Voters;
        if (Own(n).Tenure!.TrySetVoters(voters.Contains(voter) ? voters.Remove(voter) : voters.Add(voter)))
            _left = _left with { Voters = _left.Voters - 1 };
    }

    private void Receive(int n, Term term)
    {
        ref Node me = ref _nodes[n];
        string stream = _streams[IndexOf(term)].Log;
        me.Link = term;
        if (Has(stream, me.Log)) me.Log = stream[..Math.Min(stream.Length, me.Log.Length + 1)];
        else (me.Log, me.Synced, me.Life, me.CutFrom) = (stream, 0, me.Life + 1, default);
    }

    // A sync that is not confirmed matters only in a crash, which may keep any length.
    private void Sync(int n, bool isLate)
    {
        ref Node me = ref Own(n);
        Position end = EndOf(me.Log);
        me.Synced = me.Log.Length;
        if (end >= me.CutFrom) me.CutFrom = default;
        if (me.Tenure is { } tenure)
        {
            tenure.Commit.Observe(end.Offset, end.Offset, Clock);
            return;
        }

        me.GrantedUntil = GrantEnd;
        if (isLate) _late = _late.Add((MemberOf(n), end));
        else Deliver(MemberOf(n), end);
    }

    private void Deliver(Member from, Position position) => Own(Ids.IndexOf(position.Term.Node)).Tenure?.Commit.Confirmed(from, position);

    private void Crash(int n, int kept)
    {
        _left = _left with { Crashes = _left.Crashes - 1 };
        if (_left.Doubts) _nodes[n].CutFrom = EndOf(_nodes[n].Log[..kept]);
        Restart(n, kept);
    }

    private void Tear(int n)
    {
        (_left, _nodes[n].CutFrom) = (_left with { Tears = _left.Tears - 1 }, EndOf(_nodes[n].Log[.._nodes[n].Synced]));
        Restart(n, _nodes[n].Synced - 1);
    }

    // A node that also loses its promises never answers again, which needs no step.
    private void LoseDisk(int n)
    {
        (_left, _nodes[n].Life, _nodes[n].CutFrom) = (_left with { Losses = _left.Losses - 1 }, _nodes[n].Life + 1, default);
        Restart(n, 0);
    }

    private void Restart(int n, int kept)
    {
        Detach(n);
        ref Node me = ref _nodes[n];
        me.Voter = new Voter(me.Voter.Memory, _without);
        (me.Log, me.Synced, me.GrantedUntil) = (me.Log[..kept], Math.Min(me.Synced, kept), GrantEnd);
    }

    private void Detach(int n) =>
        _nodes[n] = _nodes[n] with { Election = null, Tenure = null, Moves = null, Link = default, IsPaused = false };

    /// <summary>A node whose rules are about to change.</summary>
    private ref Node Own(int n)
    {
        ref Node node = ref _nodes[n];
        if ((_owned >> n & 1) == 1) return ref node;
        _owned |= 1 << n;
        (node.Voter, node.Election, node.Tenure) = (node.Voter.Copy(), node.Election?.Copy(), node.Tenure?.Copy());
        node.Moves = node.Moves?.Copy(node.Tenure!);
        return ref node;
    }

    private int IndexOf(Stamp stamp)
    {
        int at = _records.Length - 1;
        while (at >= 0 && _records[at].Record.Stamp != stamp) at--;
        return at;
    }

    private int IndexOf(Term term)
    {
        int at = 0;
        while (_streams[at].Term != term) at++;
        return at;
    }

    private static bool Succeeds(Term later, Term term) => later > term && later.TakeoverTime == term.TakeoverTime;

    private bool IsLast(Term term) => _left.Terms == 0 && term == _latest;

    private bool MayConfirm(int n) =>
        EndOf(_nodes[n].Log).Term is var term && _nodes[n].Voter.MayConfirm(term, TenureOf(term) is { IsUnfenced: true });

    private Tenure? TenureOf(Term term) =>
        !term.IsNone && _nodes[Ids.IndexOf(term.Node)].Tenure is { } tenure && tenure.Term == term ? tenure : null;

    private Member MemberOf(int n) => new(Ids.Node(n), new Life(_nodes[n].Life));

    private DataReport ReportOf(int n) => new(MemberOf(n), EndOf(_nodes[n].Log), _nodes[n].HasCutEnd);

    /// <summary><paramref name="CutFrom"/> is what the node had synced before it lost a sector, until it has that again.</summary>
    private record struct Node(Voter Voter, ulong Life, string Log, int Synced, Term Link, Position CutFrom, MonotonicMs GrantedUntil,
        Election? Election, Tenure? Tenure, MoveRule? Moves, bool IsPaused)
    {
        public readonly bool HasCutEnd => !CutFrom.Term.IsNone;

        public readonly Term Term => Election?.Term ?? Tenure?.Term ?? default;
    }
}

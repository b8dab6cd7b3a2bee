using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>How much may happen in a <see cref="ShardWorld"/>, beyond its first term and record.</summary>
/// <param name="Nodes">Number of nodes. The first three are the voters at the start.</param>
/// <param name="Members">Number of nodes with data, all in sync at the start.</param>
/// <param name="Terms">How often a member stands.</param>
/// <param name="Changes">Changes of the in-sync set or the voters.</param>
/// <param name="Writes">Writes of clients.</param>
/// <param name="Restarts">Restarts, with or without data.</param>
/// <param name="Late">Answers and confirmations that stay in the network, to arrive at any time and any number of times.</param>
/// <param name="Releases">Replicas that a manager wants to empty. It wants to keep all members but one.</param>
internal readonly record struct Bounds(
    int Nodes, int Members, int Terms, int Changes, int Writes, int Restarts, int Late, int Releases = 0);

/// <summary>
/// One shard without any policy: each member stands, proposes and gives up at any time. Every request that was ever sent stays available to
/// every node. A stream is a text with one character for each entry, which names its term; the first entry of a term is its marker.
/// </summary>
internal sealed class ShardWorld : IWorld<ShardWorld>
{
    private const int TickMs = ReadLease.GrantedMs + 1;

    private readonly Rule _without;
    private Bounds _left;
    private Node[] _nodes;
    private ImmutableArray<Term> _asked = [];
    private ImmutableArray<(ShardRecord Record, int StoredBy)> _records = [];
    private ImmutableArray<string> _streams = [];
    private ImmutableArray<Message> _late = [];
    private ImmutableArray<Release> _releases = [];
    private string _answered = "";
    private MonotonicMs _now = new(TickMs);

    public ShardWorld(Bounds bounds, Rule without = Rule.None)
    {
        (_left, _without, _nodes) = (bounds, without, new Node[bounds.Nodes]);
        var term = new Term(0, 1, Ids.Node(0));
        var record = new ShardRecord(Ids.Shard(0), new Stamp(term, 1), ShardMode.On,
            [.. Enumerable.Range(0, bounds.Members).Select(static n => new Member(Ids.Node(n), new Life(1)))],
            [Ids.Node(0), Ids.Node(1), Ids.Node(2)], SlotRanges.Empty, []);
        for (int n = 0; n < bounds.Nodes; n++)
            _nodes[n] = new Node { Voter = new Voter(n < 3 ? new Register(term, record) : default, without), Life = 1, Log = "" };
        Tenure tenure = _nodes[0].Tenure = new Tenure(record, without);
        foreach (NodeId voter in record.Voters) tenure.Stored(voter, record.Stamp);
        _records = [(record, 7)];
        Begin(0);
        for (int n = 1; n < bounds.Members; n++)
        {
            (_nodes[n].Log, _nodes[n].Link) = (_nodes[0].Log, Letter(term));
            Confirm(n, isLate: false);
        }

        Check();
    }

    public string? Violation { get; private set; }

    public ShardWorld Copy()
    {
        var copy = (ShardWorld)MemberwiseClone();
        copy._nodes = Array.ConvertAll(_nodes,
            static node => node with { Voter = node.Voter.Copy(), Election = node.Election?.Copy(), Tenure = node.Tenure?.Copy() });
        return copy;
    }

    public void ListSteps(List<Step<ShardWorld>> steps)
    {
        for (int n = 0; n < _nodes.Length; n++)
        {
            ListAsVoter(steps, n);
            if (n < _left.Members) ListAsMember(steps, n);
            if (_nodes[n].Tenure is { } tenure) ListAsPrimary(steps, n, tenure);
        }

        foreach (Message message in _late) steps.Add(new("gets a late message", message.To, 0.2, w => w.Deliver(message)));
        if (_nodes.Any(node => node.GrantedUntil > _now)) steps.Add(new("time passes", 0, 1, static w => w._now += TickMs));
    }

    public void Check()
    {
        for (int n = 0; n < _nodes.Length; n++)
        {
            Voter voter = _nodes[n].Voter;
            Term term = _nodes[n].Election?.Term ?? default;
            // Without a crash to come, a slow disk is the same as a slow answer.
            if (_left.Restarts == 0 && !voter.IsSaved) Save(n);
            if (!term.IsNone && voter.MayAnnounce(term) && !_asked.Contains(term)) _asked = _asked.Add(term);
            if (_nodes[n].Tenure is not { } tenure) continue;
            Announce(tenure.Proposed);
            foreach ((Member member, _) in tenure.Releases)
                if (tenure.DecidedReleaseOf(member) is { } release && !_releases.Contains(release)) _releases = _releases.Add(release);
            if (!tenure.Commit.CoversMarker) continue;
            string committed = _nodes[n].Log[..(int)tenure.Commit.Committed.Value];
            if (Has(committed, _answered)) _answered = committed;
            else if (!Has(_answered, committed)) Violation = "an acknowledged write is lost";
        }

        foreach (Node node in _nodes)
            if (node.Tenure?.Commit.HasLease(_now) == true && !Has(node.Log, _answered)) Violation ??= "a read is stale";
        for (int n = 0; n < _left.Members; n++)
            if (!Has(_nodes[n].Log, _answered) && MayBeElected(n)) Violation ??= "an in-sync member lacks an acknowledged write";
    }

    public ulong Fingerprint()
    {
        ulong sum = (ulong)_left.Releases;
        foreach (Release release in _releases) sum += new Digest(4).And(release.Member).And(release.Stamp).Value;
        foreach (Term term in _asked) sum += new Digest(1).And(term).Value;
        foreach ((ShardRecord record, int storedBy) in _records) sum += new Digest(2).And(record).And(storedBy).Value;
        foreach (Message late in _late)
            sum += new Digest(3).And(late.To).And(late.From).And(late.Answer).And(late.Position.Term).And(late.Position.Offset.Value).Value;
        Digest digest = new Digest(sum).And(_left.Terms).And(_left.Changes).And(_left.Writes).And(_left.Restarts).And(Number(_answered));
        foreach (Node node in _nodes)
        {
            digest = digest.And(node.Voter.Memory).And(node.Voter.Disk).And(node.Life).And(Number(node.Log)).And(node.GrantedUntil > _now)
                .And(node.Election).And(node.Tenure, _now).And(Number(StreamOf(node.Link) ?? ""));
        }

        return digest.Value;
    }

    private static char Letter(Term term) => (char)((term.Number * 8) + Ids.IndexOf(term.Node));

    private static bool Has(string log, string start) => log.StartsWith(start, StringComparison.Ordinal);

    private static ulong Number(string log)
    {
        ulong number = 0;
        foreach (char entry in log) number = (number * 131) + entry;
        return number;
    }

    private void ListAsVoter(List<Step<ShardWorld>> steps, int n)
    {
        // A node seldom hears of a term that it has given up.
        double WeightOf(Term term) => term.Node != Ids.Node(n) || _nodes[n].Tenure?.Term == term ? 1 : 0.01;
        Voter voter = _nodes[n].Voter;
        if (!voter.IsSaved) steps.Add(new("saves", n + Explorer.Disks, 2, w => w.Save(n)));
        foreach (Term term in _asked)
            if (term > voter.Memory.Promised) steps.Add(new("promises", n, WeightOf(term), w => w._nodes[n].Voter.Promise(term)));
        foreach ((ShardRecord record, _) in _records)
            if (record.Stamp > voter.Memory.Stamp)
                steps.Add(new("gets a record", n, WeightOf(record.Term), w => w._nodes[n].Voter.Store(record)));
        for (int to = 0; to < _left.Members; to++)
        {
            (Election? election, Tenure? tenure) = (_nodes[to].Election, _nodes[to].Tenure);
            bool isNews = election is not null ? voter.Answer.Promised == election.Term && !election.Promises.Contains(Ids.Node(n))
                : tenure is { IsSettled: false } && voter.Answer.Stamp == tenure.Proposed.Stamp && !tenure.StoredBy.Contains(Ids.Node(n));
            if (!isNews) continue;
            var answer = new Message(to, new Member(Ids.Node(n), default), voter.Answer, default);
            steps.Add(new("answers", n, 2, w => w.Deliver(answer)));
            if (_late.Length < _left.Late) steps.Add(new("answers late", n, 0.3, w => w._late = w._late.Add(answer)));
        }

        if (_left.Restarts > 0) steps.Add(new("restarts", n, 0.03, w => w.Restart(n, keepsData: true)));
    }

    private void ListAsMember(List<Step<ShardWorld>> steps, int n)
    {
        Node me = _nodes[n];
        if (_left.Restarts > 0) steps.Add(new("restarts without its data", n, 0.02, w => w.Restart(n, keepsData: false)));
        if (_left.Terms > 0) steps.Add(new("stands", n, 0.06, w => w.Stand(n)));
        if (me.Election is { IsWon: true })
        {
            steps.Add(new("claims", n, 1, w => w.Claim(n, static _ => true)));
            steps.Add(new("claims without the primary", n, 1, w => w.Claim(n, member => member.Node != me.Election.Newest!.Primary)));
        }

        if (me.Election is not null || me.Tenure is not null)
        {
            steps.Add(new("gives up", n, 0.03, w => (w._nodes[n].Election, w._nodes[n].Tenure) = (null, null)));
            return;
        }

        foreach (Release release in _releases)
            if (release.Frees(MemberOf(n), PositionOf(n), _without)) steps.Add(new("empties itself", n, 0.03, w => w.Empty(n)));
        for (int p = 0; p < _left.Members; p++)
        {
            int primary = p;
            if (_nodes[p].Tenure is { } tenure && Letter(tenure.Term) != me.Link
                && tenure.Admits(MemberOf(n), PositionOf(n), Has(_nodes[p].Log, me.Log)))
                steps.Add(new("connects", n, 1, w => w.Connect(n, primary)));
        }

        if (StreamOf(me.Link) is not { } stream) return;
        if (stream.Length > me.Log.Length) steps.Add(new("replicates", n, 2, w => w._nodes[n].Log = stream[..(me.Log.Length + 1)]));
        if (_nodes[me.Link % 8].Tenure is not { } leader || leader.Commit.OffsetOf(MemberOf(n)).Value >= me.Log.Length) return;
        steps.Add(new("confirms", n, 2, w => w.Confirm(n, isLate: false)));
        if (_late.Length < _left.Late) steps.Add(new("confirms late", n, 0.3, w => w.Confirm(n, isLate: true)));
    }

    private void ListAsPrimary(List<Step<ShardWorld>> steps, int n, Tenure tenure)
    {
        if (tenure.MayBegin(_now, _nodes[n].GrantedUntil)) steps.Add(new("begins", n, 2, w => w.Begin(n)));
        if (tenure.Commit.HasBegun && _left.Writes > 0) steps.Add(new("writes", n, 0.3, w => w.Write(n)));
        if (tenure.Commit.HasBegun && tenure.Commit.Own.Value < _nodes[n].Log.Length) steps.Add(new("syncs", n, 2, w => w.Sync(n)));
        for (int r = 0; r < _left.Members && _left.Releases > 0 && tenure.Commit.HasBegun; r++)
        {
            Member replica = MemberOf(r);
            steps.Add(new("releases", n, 0.1, w => w.Release(w._nodes[n].Tenure!, replica)));
        }

        if (_left.Changes == 0 || !tenure.CanChange) return;
        foreach (Member member in tenure.Proposed.InSync)
            if (member.Node != tenure.Term.Node) steps.Add(new("removes", n, 0.1, w => w.Change(n, t => t.TryRemove(member))));
        foreach ((Member member, _, _) in tenure.Commit.Replicas)
            if (!tenure.Proposed.IsInSync(member)) steps.Add(new("adds", n, 1, w => w.Change(n, t => t.TryAdd(member))));
        if (_nodes.Length == 3) return;
        int present = tenure.Proposed.Voters.Sum(static voter => 1 << Ids.IndexOf(voter));
        for (int change = 1; change < 1 << _nodes.Length; change++)
        {
            int voters = present ^ change;
            if (int.PopCount(change) > 2) continue;
            steps.Add(new("changes voters", n, 0.04, w => w.Change(n, t =>
                t.TrySetVoters([.. Enumerable.Range(0, _nodes.Length).Where(v => (voters >> v & 1) == 1).Select(Ids.Node)]))));
        }
    }

    private void Save(int n)
    {
        Voter voter = _nodes[n].Voter;
        voter.Saved(voter.Memory);
        for (int i = 0; i < _records.Length; i++)
            if (_records[i].Record.Stamp == voter.Disk.Stamp)
                _records = _records.SetItem(i, (_records[i].Record, _records[i].StoredBy | 1 << n));
    }

    private void Announce(ShardRecord proposed)
    {
        foreach ((ShardRecord record, _) in _records)
        {
            if (record.Stamp != proposed.Stamp) continue;
            if (!ReferenceEquals(record, proposed) && default(Digest).And(record) != default(Digest).And(proposed))
                Violation = "two records have one stamp";
            return;
        }

        _records = _records.Add((proposed, 0));
    }

    // A primary's stream may be ahead of its own disk.
    private void Restart(int n, bool keepsData)
    {
        Node old = _nodes[n];
        int kept = old.Tenure is { Commit.HasBegun: true } tenure ? (int)tenure.Commit.Own.Value : old.Log.Length;
        _left = _left with { Restarts = _left.Restarts - 1 };
        _nodes[n] = new Node
        {
            Voter = new Voter(old.Voter.Disk, _without),
            Life = keepsData ? old.Life : old.Life + 1,
            Log = keepsData ? old.Log[..kept] : "",
            GrantedUntil = n < _left.Members ? _now + ReadLease.GrantedMs : default,
        };
    }

    private void Stand(int n)
    {
        ref Node me = ref _nodes[n];
        _left = _left with { Terms = _left.Terms - 1 };
        (me.Tenure, me.Link) = (null, default);
        Term known = _asked.Where(term => term.Node != Ids.Node(n)).DefaultIfEmpty().Max();
        me.Election = new Election(me.Voter.NextTerm(Ids.Node(n), known), new DataReport(MemberOf(n), PositionOf(n), false), _without);
    }

    private void Claim(int n, Func<Member, bool> keeps) =>
        (_nodes[n].Tenure, _nodes[n].Election) = (_nodes[n].Election!.Claim(keeps), null);

    private void Begin(int n)
    {
        _nodes[n].Tenure!.Commit.Begin(new ReplicationOffset(_nodes[n].Log.Length + 1));
        Append(n, _nodes[n].Log.Length);
    }

    private void Write(int n)
    {
        _left = _left with { Writes = _left.Writes - 1 };
        Append(n, _nodes[n].Tenure!.Commit.Own.Value);
    }

    private void Append(int n, long synced)
    {
        ref Node me = ref _nodes[n];
        char letter = Letter(me.Tenure!.Term);
        me.Tenure.Commit.Observe(new ReplicationOffset(me.Log.Length), new ReplicationOffset(synced), _now);
        me.Log += letter;
        _streams = _streams.RemoveAll(stream => stream[^1] == letter).Add(me.Log);
        if (_left.Restarts == 0) Sync(n);
    }

    private void Sync(int n)
    {
        var end = new ReplicationOffset(_nodes[n].Log.Length);
        _nodes[n].Tenure!.Commit.Observe(end, end, _now);
    }

    private void Change(int n, Func<Tenure, bool> tryChange)
    {
        if (tryChange(_nodes[n].Tenure!)) _left = _left with { Changes = _left.Changes - 1 };
    }

    private void Release(Tenure tenure, Member replica)
    {
        if (!tenure.TryRelease(replica, _left.Members - 1)) return;
        _left = _left with { Releases = _left.Releases - 1 };
        if (tenure.Proposed.InSync.Length < _left.Members - 1) Violation = "a release takes the shard below its copies";
    }

    private void Empty(int n)
    {
        if (MayBeElected(n)) Violation = "a copy is emptied on which the shard may count";
        (_nodes[n].Log, _nodes[n].Life, _nodes[n].Link) = ("", _nodes[n].Life + 1, default);
    }

    private void Connect(int n, int primary)
    {
        _nodes[n].Link = Letter(_nodes[primary].Tenure!.Term);
        if (Has(_nodes[primary].Log, _nodes[n].Log)) return;
        if (MayBeElected(n)) Violation = "a snapshot replaces data that the shard may need";
        (_nodes[n].Log, _nodes[n].Life) = (_nodes[primary].Log, _nodes[n].Life + 1);
    }

    private void Confirm(int n, bool isLate)
    {
        _nodes[n].GrantedUntil = _now + ReadLease.GrantedMs;
        var confirmation = new Message(_nodes[n].Link % 8, MemberOf(n), default, PositionOf(n));
        if (isLate) _late = _late.Add(confirmation);
        else Deliver(confirmation);
    }

    private void Deliver(Message message)
    {
        Node to = _nodes[message.To];
        if (!message.From.Life.IsNone)
        {
            if (to.Tenure is { Commit.HasBegun: true }) to.Tenure.Commit.Confirmed(message.From, message.Position);
            return;
        }

        to.Election?.Answered(message.From.Node, message.Answer);
        to.Tenure?.Stored(message.From.Node, message.Answer.Stamp);
    }

    /// <summary>Whether a record that no decided one has replaced names the present life of a member.</summary>
    private bool MayBeElected(int n)
    {
        Stamp decided = _records.Where(static r => r.Record.HasMajority(voter => (r.StoredBy >> Ids.IndexOf(voter) & 1) == 1))
            .Max(static r => r.Record.Stamp);
        return _records.Any(r => r.Record.Stamp >= decided && r.Record.IsInSync(MemberOf(n)));
    }

    private string? StreamOf(char letter)
    {
        foreach (string stream in _streams)
            if (stream[^1] == letter) return stream;
        return null;
    }

    private Member MemberOf(int n) => new(Ids.Node(n), new Life(_nodes[n].Life));

    private Position PositionOf(int n) => _nodes[n].Log is [.., var last]
        ? new Position(new Term(0, last / 8, Ids.Node(last % 8)), new ReplicationOffset(_nodes[n].Log.Length)) : default;

    /// <summary><paramref name="Link"/> is the term whose stream the node has been admitted to.</summary>
    private record struct Node(
        Voter Voter, ulong Life, string Log, char Link, MonotonicMs GrantedUntil, Election? Election, Tenure? Tenure);

    /// <summary>A confirmation if the sender has a life, else a voter's answer.</summary>
    private readonly record struct Message(int To, Member From, Register Answer, Position Position);
}

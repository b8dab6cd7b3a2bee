using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>Small numbers as the ids of nodes and shards.</summary>
internal static class Ids
{
    public static NodeId Node(int index) => new(HexId.FromRandom((ulong)index + 1, 0, 0));

    public static ShardId Shard(int index) => new(HexId.FromRandom((ulong)index + 1, 0, 0));

    public static int IndexOf(NodeId node) => node.Value.GetHashCode() - 1;
}

/// <summary>A 64-bit hash of the state of the rules. Lists whose order does not matter are added up.</summary>
internal readonly record struct Digest(ulong Value)
{
    public Digest And(ulong number)
    {
        ulong mixed = (Value ^ number) * 0x9E3779B97F4A7C15 + 0x632BE59BD9B4E019;
        mixed = (mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93;
        return new Digest(mixed ^ (mixed >> 29));
    }

    public Digest And(long number) => And((ulong)number);

    public Digest And(bool fact) => And(fact ? 1L : 0L);

    public Digest And(Term term) => And((term.TakeoverTime * 1024) + (term.Number * 8) + Ids.IndexOf(term.Node));

    public Digest And(Stamp stamp) => And(stamp.Term).And(stamp.Version);

    public Digest And(Position position) => And(position.Term).And(position.Offset.Value);

    public Digest And(string text)
    {
        Digest digest = And(text.Length);
        foreach (char letter in text) digest = digest.And((long)letter);
        return digest;
    }

    public Digest And(Member member) => And(Ids.IndexOf(member.Node)).And(member.Life.Value);

    public Digest And(Move move) => And(move.Id).And(move.Received);

    public Digest And(Register register) => And(register.Promised).And(register.Stamp);

    public Digest And(ShardRecord? record)
    {
        if (record is null) return And(-1);
        ulong sum = 0;
        foreach (Member member in record.InSync) sum += new Digest(1).And(member).Value;
        foreach (NodeId voter in record.Voters) sum += new Digest(2).And(Ids.IndexOf(voter)).Value;
        foreach (Move move in record.Moves) sum += new Digest(3).And(move).Value;
        return And(record.Stamp).And(sum).And(record.Slots.IsEmpty).And((long)record.Quorum).And((long)record.Mode)
            .And(record.HasFloor);
    }

    public Digest And(Election? election)
    {
        if (election is null) return And(-1);
        ulong sum = 0;
        foreach (NodeId node in election.Promises) sum += new Digest(1).And(Ids.IndexOf(node)).Value;
        foreach (DataReport data in election.Reports) sum += new Digest(2).And(data.Member).And(data.Position).And(data.HasCutEnd).Value;
        return And(election.Term).And(election.Newest?.Stamp ?? default).And(sum).And((long)election.Needs);
    }

    public Digest And(Tenure? tenure, MonotonicMs now)
    {
        if (tenure is null) return And(-1);
        CommitRule commit = tenure.Commit;
        ulong sum = 0;
        foreach (NodeId node in tenure.StoredBy) sum += new Digest(1).And(Ids.IndexOf(node)).Value;
        foreach (CommitRule.Progress replica in commit.Replicas) sum += new Digest(2).And(replica.Member).And(replica.Offset.Value).Value;
        foreach (Release release in tenure.Releases) sum += new Digest(3).And(release.Member).And(release.Stamp).Value;
        return And(tenure.Proposed).And(tenure.Decided).And(sum).And(commit.Marker.Value).And(commit.Own.Value).And(commit.Committed.Value)
            .And(commit.Mark.Offset.Value).And(commit.Mark.Time == now).And(commit.LeaseEnd > now).And(tenure.SecondsLeaseEnd > now)
            .And(tenure.IsUnfenced).And(tenure.HasWaiver).And(commit.HasGivenUpLease).And(commit.Acknowledgeable.Value);
    }
}

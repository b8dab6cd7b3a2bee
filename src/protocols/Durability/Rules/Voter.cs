using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What a node knows of one shard.</summary>
/// <param name="Promised">It stores no record of an earlier term.</param>
/// <param name="Record">The newest record that it has stored.</param>
internal readonly record struct Register(Term Promised, ShardRecord? Record)
{
    public Stamp Stamp => Record?.Stamp ?? default;
}

/// <summary>
/// One node's promise and record for one shard. Both only rise. Every node may store them, but only the voters of a record count.
///
///   request ─▶ Memory ── the file is written ──▶ Disk ─▶ answer
///
/// An answer is the state of the disk and belongs to no request, so it stays true when it is late or repeated.
/// </summary>
internal sealed class Voter(Register disk, Rule without = Rule.None)
{
    /// <summary>What the next write of the file must contain.</summary>
    public Register Memory { get; private set; } = disk;

    /// <summary>What a restart finds.</summary>
    public Register Disk { get; private set; } = disk;

    /// <summary>The promise that this process has found. It may have begun that term, and have lost the marker in the restart.</summary>
    public Term PromisedAtStart { get; } = disk.Promised;

    /// <summary>What other nodes may learn.</summary>
    public Register Answer => (without & Rule.DiskFirst) != 0 ? Memory : Disk;

    public bool IsSaved => Memory.Promised == Disk.Promised && Memory.Stamp == Disk.Stamp;

    public void Promise(Term term)
    {
        if (term > Memory.Promised) Memory = Memory with { Promised = term };
    }

    public void Store(ShardRecord record)
    {
        if (record.Stamp <= Memory.Stamp || (record.Term < Memory.Promised && (without & Rule.Promise) == 0)) return;
        Memory = Memory with { Record = record };
        Promise(record.Term);
    }

    /// <summary>Promises a new term of this node, later than <paramref name="known"/> and than any that it has used.</summary>
    public Term NextTerm(NodeId myself, Term known)
    {
        Term latest = known > Memory.Promised ? known : Memory.Promised;
        Promise(new Term(latest.TakeoverTime, latest.Number + 1, myself));
        return Memory.Promised;
    }

    /// <summary>Whether other nodes may learn of a term of this node.</summary>
    public bool MayAnnounce(Term term) => Disk.Promised >= term || (without & Rule.OwnTermFirst) != 0;

    /// <summary>
    /// Whether this member may confirm the stream of a term. The position in its promise must cover all that it has confirmed, unless the
    /// term <see cref="Tenure.IsUnfenced"/>.
    /// </summary>
    public bool MayConfirm(Term term, bool isUnfenced) => Memory.Promised <= term || (without & Rule.Fence) != 0
        || (isUnfenced && (PromisedAtStart <= term || (without & Rule.RestartFence) != 0));

    /// <summary>An earlier value of <see cref="Memory"/> is on disk.</summary>
    public void Saved(Register written)
    {
        Invariant.That(Disk.Promised <= written.Promised && written.Promised <= Memory.Promised);
        Invariant.That(Disk.Stamp <= written.Stamp && written.Stamp <= Memory.Stamp);
        Disk = written;
    }

    public Voter Copy() => (Voter)MemberwiseClone();
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.TransactionRules;

namespace Hexad.Durability.Tests.Changes;

internal enum Fate
{
    Pending,
    Committed,
    Lost,
}

/// <summary>A unit of a shard's stream: a mark, writes, or a record of a transaction with the writes of its part.</summary>
internal sealed class Entry
{
    public LogMark? Mark { get; init; }

    public Write[] Writes { get; init; } = [];

    /// <summary>The stamp of its writes; 0 for that of the last mark.</summary>
    public long Label { get; init; }

    public TransactionRecord? Record { get; init; }

    /// <summary>Whether the model can take it back after its commit, as a takeover does.</summary>
    public bool IsPlain { get; init; }

    public Fate Fate { get; set; }
}

/// <summary>A write to keys, which are numbered: key / 2 is the slot.</summary>
/// <param name="order">Its place among all writes of the world.</param>
/// <param name="keys">One key, two for a rename, or all of its shard for a flush.</param>
internal sealed class Write(int order, int[] keys)
{
    public int Order => order;

    public int[] Keys => keys;

    public bool IsFlush { get; init; }

    /// <summary>A write whose reply its client has had before.</summary>
    public Write? Cause { get; init; }

    /// <summary>Whether it has removed an expired key of a slot that was leaving, and has left.</summary>
    public bool IsVoid { get; set; }

    public Entry Entry { get; set; } = null!;

    /// <summary>The stamp that the primary has meant it to have.</summary>
    public long Stamp { get; set; }

    public bool Counts => Entry.Fate == Fate.Committed && !IsVoid;
}

/// <summary>A node with its clock, and its files. Each file begins with the last mark and the state.</summary>
internal sealed class Member(int skewMs, ChangeRule disabled)
{
    public StampClock Clock { get; private set; } = new(disabled);

    public List<(bool Continues, List<Entry> Entries)> Files { get; } = [(false, [])];

    /// <summary>How much of the shard's stream it has.</summary>
    public int Length { get; set; }

    public StepTime At(long nowMs) => new((nowMs + skewMs) * 1000, nowMs * 1000);

    public void Restart() => Clock = new StampClock(disabled);

    public void BeginFile(LogMark head, bool continues) => Files.Add((continues, [new Entry { Mark = head }]));

    /// <summary>What its files cover, and the entries of each run.</summary>
    public (Coverage Coverage, ILookup<int, Entry> Runs) Survey()
    {
        var coverage = new Coverage(disabled);
        List<(int Run, Entry Entry)> all = [];
        foreach ((bool continues, List<Entry> entries) in Files)
        {
            if (!continues) coverage.Break();
            foreach (Entry entry in entries)
            {
                if (entry.Mark is { } mark) coverage.Add(mark);
                all.Add((coverage.LastRun, entry));
            }
        }

        return (coverage, all.ToLookup(static pair => pair.Run, static pair => pair.Entry));
    }
}

/// <summary>A durable shard of two members, whose primary runs the real <see cref="ShardLog"/>.</summary>
internal sealed class ModelShard
{
    private readonly Func<long> _nowMs;
    private readonly ChangeRule _disabled;
    private int _committed, _takeovers;

    public ModelShard(Member primary, Member replica, Func<long> nowMs, ChangeRule disabled)
    {
        (Primary, Replica, _nowMs, _disabled) = (primary, replica, nowMs, disabled);
        Log = NewLog();
    }

    public Member Primary { get; private set; }

    public Member Replica { get; private set; }

    public ShardLog Log { get; private set; }

    public List<Entry> Stream { get; } = [];

    public StepTime Now => Primary.At(_nowMs());

    public string Lineage => $"{_takeovers}";

    /// <summary>What the primary sends with a message.</summary>
    public long Stamp => Primary.Clock.Read(Now);

    public void Hear(long stamp) => Primary.Clock.Hear(stamp, Now);

    public Entry Append(Entry entry)
    {
        if (entry.Mark is null)
        {
            long stamp = Log.BeforeWrite(Now);
            foreach (Write write in entry.Writes) (write.Entry, write.Stamp) = (entry, entry.Label > 0 ? entry.Label : stamp);
        }

        Stream.Add(entry);
        Primary.Files[^1].Entries.Add(entry);
        Primary.Length = Stream.Count;
        return entry;
    }

    /// <summary>The end of an iteration of the primary.</summary>
    public void Tick(IEnumerable<Intent> intents)
    {
        Log.Commit(_committed);
        Log.FollowUp(Now);
        Log.Seal(Stream.Count, intents);
    }

    public void Replicate(int count)
    {
        for (; count > 0 && Replica.Length < Stream.Count; count--) Replica.Files[^1].Entries.Add(Stream[Replica.Length++]);
    }

    public void Commit()
    {
        for (; _committed < Replica.Length; _committed++) Stream[_committed].Fate = Fate.Committed;
    }

    /// <summary>A member rewrites its append-only file.</summary>
    public void Rewrite(Member member) => member.BeginFile(LastMark(member.Length), continues: true);

    /// <summary>The replica gets a snapshot. It is in the in-sync set again at once, so all that the snapshot has is committed.</summary>
    public void CopyToReplica()
    {
        Replica.Length = Stream.Count;
        Replica.BeginFile(LastMark(Stream.Count), continues: false);
        Commit();
    }

    /// <summary>The replica succeeds the primary, which needs a full copy if it has more.</summary>
    public void FailOver()
    {
        Commit();
        bool differs = Replica.Length < Stream.Count;
        CutAt(Replica.Length);
        (Primary, Replica) = (Replica, Primary);
        Replica.Restart();
        if (differs) CopyToReplica();
        Log = NewLog();
    }

    /// <summary>An operator makes a primary of a member with older data, while the former primary keeps its files.</summary>
    public void TakeOver(int lostCount)
    {
        int length = Stream.Count;
        for (; lostCount > 0 && Stream[length - 1].IsPlain; lostCount--) length--;
        CutAt(_committed = Math.Min(length, Stream.Count));
        _takeovers++;
        Replica.Files.Clear();
        CopyToReplica();
        (Primary, Replica) = (Replica, Primary);
        CopyToReplica();
        Log = NewLog();
    }

    public bool IsCommitted => _committed == Stream.Count;

    private void CutAt(int length)
    {
        foreach (Entry entry in Stream.Skip(length)) entry.Fate = Fate.Lost;
        Stream.RemoveRange(length, Stream.Count - length);
    }

    private LogMark LastMark(int length)
    {
        LogMark last = default;
        for (int i = length - 1; i >= 0 && last.State is null; i--)
            if (Stream[i].Mark is { } mark) last = last == default ? mark : last with { State = mark.State };
        return last;
    }

    // Through its text, as in a real stream.
    private ShardLog NewLog() => new(
        Primary.Clock, LastMark(Stream.Count), Now,
        mark => Append(new Entry { Mark = mark.State is null ? mark : LogMark.Parse($"{mark}"), IsPlain = mark.State is null }), _disabled);
}

// Group commit. Most of what a short transaction costs is its messages and records, so those that arrive in the same iteration share them:
//
//   client 1: MGET a b c ─┐
//   client 2: MGET d e f ─┴─▶ one transaction: MGET a b c, MGET d e f
//
// Transactions with the same shards form a combination, which is an ordinary transaction. If that fails before its decision, nothing has
// run, and each begins by itself. On many shards, few have the same ones, so combinations whose shards overlap form a TransactionBatch.
// Nothing waits for others to arrive, except under overload: see BatchWindow.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>A transaction of a client that has not begun. Without a deadline, its time counts from its beginning.</summary>
internal readonly record struct Submission(
    Caller Caller, Plan Plan, Retries Retries, Action<Outcome> Done, Func<string?>? Veto = null, MonotonicMs? Deadline = null);

/// <summary>Combines the runs of pipelines, and the commands that are split by their keys, of several clients.</summary>
internal sealed class TransactionCombiner(NodeState node, CallsModule calls, CrossShardModule module)
{
    // With more keys, conflicts cost more than is saved. Reads do not conflict with each other.
    private const int MaxReadKeys = 256, MaxWrittenKeys = 96, MaxRequestBytes = 64 * 1024, MaxReplyBytes = 1024 * 1024;

    // In a batch, a conflict concerns only one member.
    private const int MaxBatchKeys = 512, MaxBatchBytes = 256 * 1024, MaxSkips = 3, MaxPauseMs = 20, CheckEveryMs = 20;

    // A batch waits for further members only if it has few of them, and many shards.
    private const int EnoughMembers = 12, ManyShards = 5;

    private readonly List<Member> _arrived = [], _waiting = [];
    private readonly List<TransactionBatch> _watched = [];
    private readonly Backoff _backoff = new(), _batchBackoff = new();
    private bool _isCheckScheduled;

    // The shards of one member, and a slot of each.
    private readonly List<ClusterNode?> _owners = [];
    private readonly List<int> _slots = [];

    public BatchWindow Window { get; } = new();

    /// <summary>False if it has to run by itself.</summary>
    public bool TryAdd(Submission submission)
    {
        Plan plan = submission.Plan;
        if (plan.Next is not null || (!plan.IsPipelined && plan.Calls is not [{ Slot: TransactionCall.SeveralSlots }])) return false;
        TransactionCall first = plan.Calls[0];
        if (node.Commands.Find(first.Arguments) is not { } row || !(plan.IsPipelined || row.NamesAllKeys)) return false;
        int keyCount = plan.IsPipelined ? plan.Calls.Count : row.KeyCountOf(first.Arguments.Count);
        // Reads whose replies are too long are repeated, each by itself. Writes cannot be.
        int roomBytes = row.MayWrite ? submission.Caller.RoomBytes : MaxReplyBytes;
        var kind = new MemberKind(submission.Caller with { ClientId = 0, RoomBytes = roomBytes }, plan.IsPipelined, row.MayWrite);
        if (keyCount > MaxKeysOf(kind) / 2 || plan.Bytes is not (<= MaxRequestBytes and long bytes)) return false;
        if (_arrived.Count == 0) calls.Soon(BeginAll);
        _arrived.Add(new Member(submission, kind, keyCount, bytes));
        return true;
    }

    /// <summary>Members that have met a lock join the next arrivals, or begin when a lock like that of their batch would end.</summary>
    public void TryAgain(List<Member> members, long batchMs)
    {
        if (members.Count == 0) return;
        node.Statistics.Transactions.Retries += members.Count;
        foreach (Member member in members)
        {
            if (++member.Skips < MaxSkips) _waiting.Add(member);
            else Begin(member);
        }

        module.After((int)Math.Min(batchMs / 2, MaxPauseMs), BeginAll);
    }

    /// <summary>Checks the progress of a batch until it has ended.</summary>
    public void Watch(TransactionBatch batch)
    {
        _watched.Add(batch);
        ScheduleCheck();
    }

    public void Ended(TransactionBatch batch, bool hasPaid)
    {
        _watched.Remove(batch);
        _batchBackoff.Note(hasPaid);
    }

    private static int MaxKeysOf(MemberKind kind) => kind.Writes ? MaxWrittenKeys : MaxReadKeys;

    // All batches share a timer, so that none is kept in memory by its own.
    private void ScheduleCheck()
    {
        if (_isCheckScheduled || _watched.Count == 0) return;
        _isCheckScheduled = true;
        module.After(CheckEveryMs, () =>
        {
            _isCheckScheduled = false;
            _watched.ForEach(static batch => batch.CheckProgress());
            ScheduleCheck();
        });
    }

    private void BeginAll()
    {
        _arrived.AddRange(_waiting);
        _waiting.Clear();
        (int fewest, bool hasBatch) = (Window.IsOverloaded ? 1 : 2, false);
        if (_arrived.Count < fewest || _backoff.SkipsNext()) _arrived.ForEach(Begin);
        else if (Combine() is var all && (all.Count < fewest || _batchBackoff.SkipsNext())) all.ForEach(Begin);
        else hasBatch = BeginInBatches(all);
        _arrived.Clear();
        if (_waiting.Count == 0) Window.Close(hasPaid: hasBatch);
        else if (Window.Open(node.Now.Monotonic) is { } windowMs) module.After(windowMs, BeginAll);
    }

    private List<Combination> Combine()
    {
        int shardCount = 0;
        for (int i = 0; i < calls.Nodes.Count; i++) shardCount += calls.Nodes[i].ServesSlots ? 1 : 0;
        Dictionary<(MemberKind, ClusterNode? Coordinator), Combination> open = [];
        List<Combination> all = [];
        foreach (Member member in _arrived)
        {
            MemberKind kind = member.Kind;
            FindOwners(member.Submission.Plan, shardCount);
            // A run keeps its coordinator. One that hangs would hold up the calls that precede its own, and leave their outcome unknown.
            ClusterNode? coordinator = kind is { IsPipelined: true, Writes: true } && !_owners.Contains(calls.Myself) ? _owners[0] : null;
            if (!open.TryGetValue((kind, coordinator), out Combination? last) || !last.Admits(member.KeyCount, _owners))
                all.Add(last = open[(kind, coordinator)] = new Combination(kind, [.. _owners], [.. _slots]));
            last.Add(member);
        }

        return all;
    }

    // Returns whether there is a batch that pays.
    private bool BeginInBatches(List<Combination> all)
    {
        long maxBytes = Math.Min(MaxBatchBytes, Math.Min(node.Options.ClusterTransactionMaxBytes, module.RoomBytes));
        Dictionary<MemberKind, Batch> open = [];
        List<Batch> batches = [];
        foreach (Combination combination in all)
        {
            if (!FitsBatch(combination))
            {
                Begin(combination);
                continue;
            }

            if (!open.TryGetValue(combination.Kind, out Batch? last) || !last.Admits(combination, maxBytes))
                batches.Add(last = open[combination.Kind] = new Batch());
            last.Add(combination);
        }

        batches = [.. batches.SelectMany(batch => batch.ByCoordinator(calls.Myself))];
        foreach (Batch batch in batches)
        {
            if (batch.WantsMembers && Window.HasTime(node.Now.Monotonic)) _waiting.AddRange(batch.Members);
            else if (batch.Pays) new TransactionBatch(node, calls, module, this, batch.Members, batch.Coordinator).Begin();
            else batch.Combinations.ForEach(Begin);
        }

        return batches.Exists(static batch => batch.Pays);
    }

    private bool FitsBatch(Combination combination) => combination.Owners.Length > 1
        && Array.TrueForAll(combination.Owners, static owner => owner is { IsHexad: true, IsMissing: false })
        && !Array.Exists(combination.Slots, module.Transport.IsSilent);

    private void FindOwners(Plan plan, int shardCount)
    {
        _owners.Clear();
        _slots.Clear();
        if (plan.IsPipelined)
        {
            for (int i = 0; i < plan.Calls.Count; i++) AddOwner(plan.Calls[i].Slot);
            return;
        }

        // Further keys could only add a slot without an owner, which is refused before the decision.
        Arguments call = plan.Calls[0].Arguments;
        CommandRow row = node.Commands.Find(call)!;
        for (var keys = new CallKeys(row, call); _owners.Count < shardCount && keys.MoveNext();) AddOwner(keys.SlotBy(node.KeySlots));
    }

    private void AddOwner(int slot)
    {
        ClusterNode? owner = calls.OwnerOf(slot);
        foreach (ClusterNode? known in _owners)
            if (known == owner) return;
        _owners.Add(owner);
        _slots.Add(slot);
    }

    private void Begin(Member single) => module.Begin(single.Submission, []);

    private void Begin(Combination combination)
    {
        List<Member> members = combination.Members;
        if (members is [var only]) Begin(only);
        else new CombinedTransaction(node, module, members).Begin(Retries.AfterConflict, Ended);

        void Ended(Outcome outcome) => _backoff.Note(hasSucceeded: outcome.Kind == OutcomeKind.Done);
    }

    private sealed record Combination(MemberKind Kind, ClusterNode?[] Owners, int[] Slots)
    {
        public List<Member> Members { get; } = [];

        public int KeyCount { get; private set; }

        public long Bytes { get; private set; }

        public bool Admits(int keyCount, List<ClusterNode?> owners) =>
            KeyCount + keyCount <= MaxKeysOf(Kind) && owners.Count == Owners.Length && Array.TrueForAll(Owners, owners.Contains);

        public void Add(Member member)
        {
            Members.Add(member);
            (member.Slots, KeyCount, Bytes) = (Slots, KeyCount + member.KeyCount, Bytes + member.Bytes);
        }
    }

    private sealed class Batch
    {
        // The number of members that need each shard.
        private readonly Dictionary<ClusterNode, int> _owners = [];
        private int _keyCount, _partCount;
        private long _bytes;

        public List<Combination> Combinations { get; } = [];

        public List<Member> Members { get; } = [];

        public ClusterNode? Coordinator { get; private set; }

        /// <summary>Whether it saves requests. A part takes two, and in a batch of writes three.</summary>
        public bool Pays => (Members[0].Kind.Writes ? 3 : 2) * _owners.Count < 2 * _partCount;

        public bool WantsMembers => Members is [{ Kind.Writes: true }, ..] and { Count: < EnoughMembers } && _owners.Count >= ManyShards
            && _keyCount < MaxBatchKeys / 2 && _bytes < MaxBatchBytes / 2;

        public bool Admits(Combination next, long maxBytes) => _keyCount + next.KeyCount <= MaxBatchKeys && _bytes + next.Bytes <= maxBytes;

        public void Add(Combination next)
        {
            Combinations.Add(next);
            Members.AddRange(next.Members);
            foreach (ClusterNode? owner in next.Owners) _owners[owner!] = _owners.GetValueOrDefault(owner!) + next.Members.Count;
            (_keyCount, _partCount, _bytes) = (_keyCount + next.KeyCount, _partCount + next.Owners.Length, _bytes + next.Bytes);
        }

        /// <summary>Divides writes, so that all members of a batch need its coordinator.</summary>
        public IEnumerable<Batch> ByCoordinator(ClusterNode myself)
        {
            Batch rest = this;
            while (rest.Members is [{ Kind.Writes: true }, ..])
            {
                ClusterNode coordinator = rest._owners.ContainsKey(myself) ? myself : rest._owners.MaxBy(static each => each.Value).Key;
                (Batch taken, Batch others) = (new Batch { Coordinator = coordinator }, new Batch());
                foreach (Combination each in rest.Combinations) (Array.IndexOf(each.Owners, coordinator) >= 0 ? taken : others).Add(each);
                yield return taken;
                rest = others;
            }

            if (rest.Members.Count > 0) yield return rest;
        }
    }
}

// Group commit. Most of what a short transaction costs is its messages and records, so those that arrive in the same iteration share them:
//
//   client 1: MGET a b c ─┐
//   client 2: MGET d e f ─┴─▶ one transaction: MGET a b c, MGET d e f
//
// Nothing waits for others to arrive. Only transactions with the same shards are combined, so none comes to depend on a further shard. If
// the combined one fails before its decision, nothing has run, and each begins by itself.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>A transaction of a client that has not begun.</summary>
internal readonly record struct Submission(Caller Caller, Plan Plan, Retries Retries, Action<Outcome> Done, Func<string?>? Veto = null);

/// <summary>Combines the runs of pipelines, and the commands that are split by their keys, of several clients.</summary>
internal sealed class TransactionCombiner(NodeState node, CallsModule calls, CrossShardModule module)
{
    // With more keys, conflicts cost more than is saved. Reads do not conflict with each other.
    private const int MaxReadKeys = 256, MaxWrittenKeys = 96, MaxRequestBytes = 64 * 1024, MaxReplyBytes = 1024 * 1024;

    private readonly List<(Submission Submission, Kind Kind, int KeyCount)> _arrived = [];
    private readonly List<ClusterNode?> _owners = [];
    private readonly Backoff _backoff = new();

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
        var kind = new Kind(submission.Caller with { ClientId = 0, RoomBytes = roomBytes }, plan.IsPipelined, row.MayWrite);
        if (keyCount > kind.MaxKeys / 2 || plan.Bytes > MaxRequestBytes) return false;
        if (_arrived.Count == 0) calls.Soon(BeginAll);
        _arrived.Add((submission, kind, keyCount));
        return true;
    }

    private void BeginAll()
    {
        if (_arrived.Count == 1 || !module.HasKeyLocks || _backoff.SkipsNext())
        {
            foreach ((Submission submission, _, _) in _arrived) Begin(submission);
        }
        else
        {
            Combine();
        }

        _arrived.Clear();
    }

    private void Combine()
    {
        int shardCount = 0;
        for (int i = 0; i < calls.Nodes.Count; i++) shardCount += calls.Nodes[i].ServesSlots ? 1 : 0;
        Dictionary<(Kind, ClusterNode? Coordinator), Combination> open = [];
        List<Combination> all = [];
        foreach ((Submission submission, Kind kind, int keyCount) in _arrived)
        {
            FindOwners(submission.Plan, shardCount);
            // A run keeps its coordinator. One that hangs would hold up the calls that precede its own, and leave their outcome unknown.
            ClusterNode? coordinator = kind is { IsPipelined: true, Writes: true } && !_owners.Contains(calls.Myself) ? _owners[0] : null;
            if (!open.TryGetValue((kind, coordinator), out Combination? last) || !last.Admits(keyCount, _owners))
                all.Add(last = open[(kind, coordinator)] = new Combination(kind, [.. _owners]));
            last.Members.Add(submission);
            last.KeyCount += keyCount;
        }

        foreach (Combination combination in all)
        {
            if (combination.Members is [var only]) Begin(only);
            else Begin(combination.Kind, combination.Members);
        }
    }

    private void FindOwners(Plan plan, int shardCount)
    {
        _owners.Clear();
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
    }

    private void Begin(Submission single) => module.Begin(single, []);

    private void Begin(Kind kind, List<Submission> members)
    {
        List<TransactionCall> combined = new(kind.IsPipelined ? kind.MaxKeys : members.Count);
        foreach (Submission member in members) combined.AddRange(member.Plan.Calls);
        Caller caller = kind.Caller with
        {
            ClientId = kind.Writes ? members[0].Caller.ClientId : 0,
            FurtherClientIds = kind.Writes ? [.. members[1..].ConvertAll(static member => member.Caller.ClientId)] : null,
        };
        Plan plan = kind.IsPipelined ? Plan.OfPipeline(combined) : Plan.Of(combined);
        module.Begin(new Submission(caller, plan, Retries.AfterConflict, outcome => Ended(kind, members, outcome), Veto), []);

        string? Veto()
        {
            foreach (Submission member in members)
                if (member.Veto?.Invoke() is { } error) return error;
            return null;
        }
    }

    // The counts of INFO are those of the clients' transactions.
    private void Ended(Kind kind, List<Submission> members, Outcome outcome)
    {
        ref TransactionCounts counts = ref node.Statistics.Transactions;
        _backoff.Note(hasSucceeded: outcome.Kind == OutcomeKind.Done);
        if (outcome.Kind == OutcomeKind.Unknown)
        {
            counts.Unknown += members.Count - 1;
            members.ForEach(member => member.Done(outcome));
        }
        else if (outcome.Kind != OutcomeKind.Done)
        {
            (counts.Refused, counts.Retries) = (counts.Refused - 1, counts.Retries + 1);
            members.ForEach(Begin);
        }
        else
        {
            if (kind.Writes) counts.Committed += members.Count - 1;
            else counts.Reads += members.Count - 1;
            counts.Combined += members.Count;
            int at = 0;
            foreach (Submission member in members)
                member.Done(outcome with { Reply = member.Plan.ReplyOf(outcome.Reply[at..(at += member.Plan.Calls.Count)]) });
        }
    }

    /// <summary>What transactions must have in common, besides their shards. The caller has no client.</summary>
    private readonly record struct Kind(Caller Caller, bool IsPipelined, bool Writes)
    {
        public int MaxKeys => Writes ? MaxWrittenKeys : MaxReadKeys;
    }

    private sealed record Combination(Kind Kind, ClusterNode?[] Owners)
    {
        public List<Submission> Members { get; } = [];

        public int KeyCount { get; set; }

        public bool Admits(int keyCount, List<ClusterNode?> owners) => KeyCount + keyCount <= Kind.MaxKeys && owners.Count == Owners.Length
            && Array.TrueForAll(Owners, owners.Contains);
    }
}

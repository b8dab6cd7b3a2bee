using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>
/// The target's side of an atomic migration. It connects to the source as a client, and applies what comes to the hidden database
/// beside the one of the source (<see cref="Databases.Incoming"/>); the replication stream takes that to the replicas of this node.
///
///     EXPORT ─▶ applies ─▶ COPIED ─▶ the shard has stored it ─▶ READY ─▶ GIVEN ─▶ the shard has all ─▶ is elected the owner
///
/// It confirms to the source what its replicas have, too. So when the source gives the slots away, nobody waits for long. It waits for a
/// replica that is alive and does not follow it yet, and fails if one is missing (<see cref="TargetReplicas"/>). This node and
/// its replicas put the keys into their files first (<see cref="ImportedKeyStorage"/>).
/// </summary>
internal sealed class SlotImport : ILinkOwner, IStreamTarget
{
    private const int ConnectTimeoutMs = 2_000;
    private const int ReplicaMs = 1_000;

    // Less than the patience of the source, which could not name the replica.
    private const int StalledMs = SlotTask.SilentMs - 2 * ReplicaMs;
    private const int RefusedAgainMs = 100;
    private const long ConfirmBytes = 32 * 1024;

    // More than the window in which the source sends copied keys: the rest are writes.
    private const long CopiedAheadBytes = 5L << 20;

    // So the clock is read after each command, which can have thousands of members.
    private const int UnitsPerCommand = 8;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ReplicationModule _replication;
    private readonly ClusterModule _cluster;
    private readonly SlotMigrations _slotMigrations;
    private readonly Link _link;
    private readonly Session _session;
    private readonly StreamApplier _applier;
    private readonly TargetReplicas _replicas;
    private readonly HexId _storageRequest;
    private readonly StringBuilder _line = new();
    private int _repliesAwaited;
    private long _received;
    private long _applied;
    private long _confirmed;
    private MonotonicMs _heardAt;
    private ulong _sourceEpoch;
    private Move? _move;
    private ReplicationOffset _appliedAt;
    private MonotonicMs _askedAt;
    private MonotonicMs _givenAt;
    private bool _isClaimed;
    private Stage _stage;
    private ReplicationOffset _copiedAt;
    private MonotonicMs _replicaDueAt;
    private string? _fault;

    // What is left of the running step. It is spent between steps.
    private SliceBudget _budget;
    private bool _hasJob;

    private enum Stage
    {
        Copying,
        Copied,
        Storing,
        Ready,
    }

    public SlotImport(
        NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, SlotMigrations slotMigrations,
        SlotTask task, ClusterNode source)
    {
        _node = node;
        _serving = serving;
        _replication = replication;
        _cluster = cluster;
        _slotMigrations = slotMigrations;
        (Task, _heardAt) = (task, node.Now.Monotonic);
        _session = serving.Sessions.AddInternal();
        _session.Db = node.Databases.Incoming(0);
        _applier = new StreamApplier(this);
        _storageRequest = node.SeededRandom.Id();
        _replicas = new TargetReplicas(node, replication, cluster, task.IsForced);
        _link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = new Endpoint(source.Address, source.ClusterPort(node.Options.TlsCluster)),
            Local = node.Source,
            UsesTls = node.Options.TlsCluster,
            ConnectTimeoutMs = ConnectTimeoutMs,
            Owner = this,
        };
        node.Host.Connect(_link);
    }

    public SlotTask Task { get; }

    /// <summary>When the source is to be asked again: it is busy, or sends what a new replica of this node cannot read.</summary>
    public MonotonicMs AgainAt { get; private set; }

    /// <summary>Whether the next look is due at once.</summary>
    public bool IsUrgent => _givenAt.Value != 0 || _applied > _confirmed
        || (_stage is Stage.Copied or Stage.Storing && _node.Now.Monotonic - _askedAt < ReplicaMs);

    /// <inheritdoc/>
    public bool MayApply => MayWrite && !_budget.IsSpent;

    private bool MayWrite => _fault is null && !_replication.IsReplica && _serving.MayWriteDespite(WriteObstacles.All);

    private bool ReplicasReadParts => _replication.Primary.AllRead(Features.ValueParts);

    private ClusterMachine Machine => _cluster.Machine;

    private ImportedKeyStorage Storage => _slotMigrations.Storage;

    /// <summary>Looks how far it is. The reason when it has failed.</summary>
    public string? Look()
    {
        if (_replication.IsReplica) return "this node has become a replica";
        // A majority may agree at any moment: whatever happens here, the keys stay until that is certain.
        if (_isClaimed) return LookAtClaim();
        if (!Task.IsForced && TargetReplicas.WhyUnsafe(Machine, Machine.Myself) is { } missing)
            return Because(MigrationFault.ReplicaMissing, missing);
        if (_fault is not null) return _fault;
        if (_serving.Refusals.OlderMembers.Lack(Features.SlotMigration) is { } lack) return lack;
        if (_stage >= Stage.Storing && Storage.Fault is { } fault)
            return Unfit($"the target {(_replicas.Any ? "" : "has no replica, and ")}cannot save the keys: {fault}");
        if (IsOutOfMemory) return Unfit("the target has no memory left");
        if ((_node.Conditions & (uint)(NodeConditions.DiskFailed | NodeConditions.AofFailed)) != 0)
            return Unfit("the target cannot write to its disk");
        // Writes may have been paused.
        if (MayWrite && _applier.Pending > 0 && !_hasJob) ApplyFirst(default);
        if (_fault is not null) return _fault;
        SayWhenReady();
        return _givenAt.Value == 0 ? WhyStalled() : Claim();
    }

    /// <summary>Closes the link, and drops a value of which only some parts have come.</summary>
    public void Close()
    {
        _fault ??= "";
        _slotMigrations.ArrivingValues.DropAll(_session);
        _link.Close(_node.Host, CloseMode.Now);
    }

    /// <inheritdoc/>
    public void Opened(Link link)
    {
        if (PeerCommand.LogIn(_node, _serving, _link)) _repliesAwaited++;
        string[] request = ["CLUSTER", "SYNCSLOTS", "EXPORT", Task.Id.ToString(), Task.Target.ToString(), Task.Slots.Describe(',')];
        if (Task.IsOffered) request = [.. request, Task.IsForced ? "FORCED" : "OFFERED"];

        // The source knows the replicas in the cluster, but no others.
        Task.NeedsWholeValues |= !ReplicasReadParts;
        PeerCommand.Send(_serving, _link, Task.NeedsWholeValues ? [.. request, "WHOLE"] : request);
        _repliesAwaited++;
    }

    /// <inheritdoc/>
    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        _heardAt = _node.Now.Monotonic;
        Task.HeardAt = _node.Now.Wall;
        while (_repliesAwaited > 0 && bytes.Length > 0 && _fault is null) Replied(ref bytes);
        if (_repliesAwaited > 0 || _fault is not null) return;
        _received += bytes.Length;
        if (_hasJob) _applier.Receive(bytes);
        else ApplyFirst(bytes);
    }

    /// <inheritdoc/>
    public void Drained(Link link)
    {
    }

    /// <inheritdoc/>
    public void Closed(Link link, LinkFault fault)
    {
        // What the source has given is claimed whether the link lives or not.
        if (_givenAt.Value == 0) _fault ??= "the source has cancelled the migration, or cannot be reached";
    }

    /// <inheritdoc/>
    public ApplyOutcome Apply(in Arguments call, int size)
    {
        Execute(call, size);
        _budget.Spend(UnitsPerCommand);
        return ApplyOutcome.Applied;
    }

    // A few changes are applied at once. One read can have much more, which is left to a job.
    private void ApplyFirst(ReadOnlySpan<byte> newBytes)
    {
        SliceBudget budget = _serving.Background.NewBudget(BackgroundScheduler.ShortStepUs);
        if (ApplyReceived(newBytes, ref budget) == JobState.HasMore) _serving.Background.SlotMoves.Add(ApplyRest);
    }

    private JobState ApplyRest(ref SliceBudget budget)
    {
        // The source has nothing to say while this node is behind.
        _heardAt = _node.Now.Monotonic;
        // The move ends only if this node applies writes faster than the source takes them.
        if (_stage != Stage.Copying || _applier.Pending > CopiedAheadBytes) _serving.Background.SlotMoves.Hurry();
        return ApplyReceived(default, ref budget);
    }

    private JobState ApplyReceived(ReadOnlySpan<byte> newBytes, ref SliceBudget budget)
    {
        _budget = budget;
        if (newBytes.IsEmpty) _applier.Resume();
        else _applier.Receive(newBytes);
        (budget, _budget) = (_budget, default);
        if (_applier.Fault.Length > 0) _fault ??= $"protocol error: {_applier.Fault}";
        Confirm();
        _hasJob = budget.IsSpent && _applier.Pending > 0 && MayWrite;
        return _hasJob ? JobState.HasMore : JobState.Done;
    }

    private void Execute(in Arguments call, int size)
    {
        if (_fault is not null) return;
        if (call[0].StartsWith("-"u8))
        {
            // The end of the stream: the source answers what it is told with an error, since it is not the one that it was.
            _fault = $"the source refuses: {TextOf(call)[1..]}";
            return;
        }

        if (_node.Commands.Find(call) is not { } row)
        {
            _fault = $"{Encoding.Latin1.GetString(call[0])} is unknown here";
            return;
        }

        if (_slotMigrations.TryTakeRecord(call)) return;
        if (row.Has(Traits.SelectsDatabase))
        {
            if (!NumberText.TryInt64(call[1], out long database) || database < 0 || database >= _node.Databases.VisibleCount)
                _fault = $"the source has more databases than this node: cluster-databases is {_node.Databases.VisibleCount} here";
            else _session.Db = _node.Databases.Incoming((int)database);
            return;
        }

        if (row.Has(Traits.ControlsMigration) && call.Count == 3)
        {
            _stage = Stage.Copied;
            AskReplicas();
            _copiedAt = _appliedAt;
            _replicaDueAt = _node.Now.Monotonic + _node.Options.ReplTimeoutSeconds * 1000L;
            return;
        }

        if (row.Has(Traits.ControlsMigration))
        {
            _fault = _slotMigrations.ContinueHistory(Task.Slots, call.Count > 4 ? Encoding.Latin1.GetString(call[4]) : "");
            if (_fault is not null) return;
            _sourceEpoch = NumberText.TryInt64(call[3], out long epoch) ? (ulong)epoch : 0;
            _move = Move.TryParse(Encoding.Latin1.GetString(call[3]), out Move? move) ? move : null;
            _givenAt = _node.Now.Monotonic;
            Task.Become(SlotTaskState.HandingOver, _node.Now.Wall);
            Store();
            return;
        }

        _fault = row.Accepts(call.Count) ? WhyUnreadable(Features.Of(row, call)) : null;
        if (_fault is not null) return;
        ReplyWriter reply = _serving.Dispatcher.ReplyTo(_session);
        long errors = reply.Errors, ofClients = _node.Statistics.ClientCommands;
        reply.KeepsErrorTexts = true;
        _serving.Dispatcher.Call(_session, row, call, reply);
        _node.Statistics.CountAsNodeCommands(ofClients);
        reply.KeepsErrorTexts = false;
        if (reply.Errors != errors) _fault = $"{row.FullName} has failed here: {reply.LastErrorText}";
    }

    /// <inheritdoc/>
    public void BeginTransaction()
    {
    }

    /// <inheritdoc/>
    public void Applied(ReadOnlySpan<byte> unit)
    {
    }

    /// <summary>
    /// Reports to the source how much has been applied, here and by a replica. One that still gets its first data does not count.
    /// </summary>
    public void Confirm()
    {
        if (_repliesAwaited > 0 || _givenAt.Value != 0 || !MayWrite) return;
        if (_applied == _confirmed)
        {
            long applied = _received - _applier.Pending;
            if (applied == _confirmed || (applied - _confirmed < ConfirmBytes && _applier.Pending > 0)) return;
            _applied = applied;
            AskReplicas();
        }

        if (!_replicas.HaveAcknowledged(_appliedAt)) return;
        _confirmed = _applied;
        PeerCommand.Send(_serving, _link, "CLUSTER", "SYNCSLOTS", "ACK",
            _applied.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    private string? WhyUnreadable(FeatureSet needed)
    {
        if (needed != Features.ValueParts || Task.NeedsWholeValues || ReplicasReadParts)
            return _serving.Refusals.OlderMembers.Lack(needed.With(Features.SlotMigration));
        (Task.NeedsWholeValues, AgainAt) = (true, _node.Now.Monotonic + RefusedAgainMs);
        return "a replica of the target cannot load values in parts";
    }

    private string? WhyStalled()
    {
        MonotonicMs now = _node.Now.Monotonic;
        // The host limits the time of a TLS handshake.
        if (_link.IsInHandshake) _heardAt = now;
        if (_applied > _confirmed && now - _askedAt > ReplicaMs && _replicas.Lacking(_appliedAt) is { Count: > 0 } lacking
            && now - _askedAt > StalledMs)
            return Lacking("a replica of the target does not keep up", lacking);
        if (now - _heardAt <= SlotTask.SilentMs) return null;
        return _applied > _confirmed ? Because(MigrationFault.ReplicasBehind, "no replica of the target keeps up")
            : "the source does not answer";
    }

    private string Unfit(string reason) => Because(MigrationFault.TargetUnfit, reason);

    private string Lacking(string what, List<ClusterNode> replicas) =>
        Because(MigrationFault.ReplicaMissing, TargetReplicas.Refusal(what, replicas));

    private string Because(string code, string reason)
    {
        Task.FaultCode = code;
        return reason;
    }

    // The source has given the slots away. They are claimed when everything that it has sent is safe.
    private string? Claim()
    {
        // Clients wait meanwhile. A record names a move only when its keys are committed, and a majority commits only what is on disk.
        if (_move is null || !_serving.Commit.Gate.CommitsByMajority)
        {
            bool isLate = _node.Now.Monotonic - _givenAt > ReplicaMs;
            if (_replicas.Lacking(_appliedAt, isStored: true) is { Count: > 0 } lacking)
                return isLate ? Lacking("a replica of the target has not confirmed the keys in time", lacking) : null;
            if (!_replicas.HaveAcknowledged(_appliedAt) && !isLate) return null;
            if (Storage.IsPending) return isLate ? "the files of the target do not have the keys in time" : null;
        }

        if (_move is not null)
        {
            _isClaimed = _move.Slots.ToSet().Equals(Task.Slots.Bits) && _cluster.Shards?.BeginReceiving(_move) == true;
            return _isClaimed ? null : Unfit("the target is not the primary of a durable shard that can take these slots now");
        }

        // One decision at a time: this node's own slots may be on their way to another.
        if (Machine.IsDecidingSlots) return null;
        string? refusal = Machine.Operate(_node.Now, op => op.ClaimSlots(Task.Source, _sourceEpoch, Task.Slots));
        _isClaimed = refusal is null;
        return refusal;
    }

    private string? LookAtClaim()
    {
        Invariant.That(_givenAt.Value != 0);
        int slot = Task.Slots.Next(0, present: true);
        if (_move is null)
        {
            if (Machine.IsClaimingSlots) return null;
            if (Machine.Slots.Owner(slot) != Machine.Myself) return "no majority has agreed";
        }
        else if (_cluster.Shards!.Leading?.Slots.Has(slot) != true)
        {
            if (!_cluster.Shards.IsOpen(slot)) return "the source has kept the slots";
            return _node.Now.Monotonic - _givenAt <= SlotTask.SilentMs ? null
                : "the shard of the source does not answer. Its record decides about the slots when it is back";
        }

        Task.Become(SlotTaskState.Completed, _node.Now.Wall);
        return null;
    }

    // Tells the source when the copied keys are as safe here as they were there.
    private void SayWhenReady()
    {
        if (_stage is Stage.Copying or Stage.Ready) return;
        // The source has nothing to say while the keys are stored.
        if (_stage == Stage.Storing && Storage.IsPending)
        {
            _heardAt = _node.Now.Monotonic;
            _replicaDueAt = _heardAt + _node.Options.ReplTimeoutSeconds * 1000L;
        }
        else if (_replicas.Lacking(_copiedAt, isStored: _stage == Stage.Storing) is { Count: > 0 } lacking)
        {
            _heardAt = _node.Now.Monotonic;
            string which = lacking.Count == Machine.Myself.Replicas.Count ? "no" : "not every";
            string what = _stage == Stage.Copied ? "synchronized" : "stored the keys";
            if (_heardAt > _replicaDueAt)
                _fault = Lacking($"{which} replica of the target has {what} within repl-timeout", lacking);
        }
        else if (_stage == Stage.Copied)
        {
            _stage = Stage.Storing;
            Store();
            _copiedAt = _appliedAt;
        }
        else if (_replicas.HaveAcknowledged(_copiedAt))
        {
            _stage = Stage.Ready;
            string[] ready = ["CLUSTER", "SYNCSLOTS", "READY"];
            PeerCommand.Send(_serving, _link, _cluster.Shards is { Shard.IsNone: false } shards ? [.. ready, $"{shards.Shard}"] : ready);
        }
    }

    // Without a replica, only a file can keep what was safe at the source.
    private void Store()
    {
        Propagation request = _serving.Services.Propagation;
        request.Also(0, 4);
        request.Add("CLUSTER"u8);
        request.Add("SYNCSLOTS"u8);
        request.Add("STORE"u8);
        request.Add(Encoding.ASCII.GetBytes(_storageRequest.ToString()));
        _serving.Dispatcher.PropagatePending();
        Storage.Begin(_storageRequest, wantsSnapshot: !_replicas.Any && Machine.Nodes.Find(Task.Source) is { Replicas.Count: > 0 });
        AskReplicas();
    }

    private void AskReplicas()
    {
        (_appliedAt, _askedAt) = (_replication.Offset, _node.Now.Monotonic);
        _replication.Waits.RequestAcknowledgements();
    }

    private bool IsOutOfMemory => _node.Options.MaxMemoryBytes > 0 && _node.Options.MaxMemoryPolicy == EvictionPolicy.NoEviction
        && (ulong)_node.Databases.UsedBytes > _node.Options.MaxMemoryBytes;

    private void Replied(ref ReadOnlySpan<byte> bytes)
    {
        int end = bytes.IndexOf((byte)'\n');
        _line.Append(Encoding.Latin1.GetString(end < 0 ? bytes : bytes[..end]));
        bytes = end < 0 ? default : bytes[(end + 1)..];
        if (end < 0) return;
        string line = TlsRefusal.AsReply(_line.ToString().TrimEnd('\r'));
        _line.Clear();
        if (line.StartsWith("-TRYAGAIN", StringComparison.Ordinal)) AgainAt = _node.Now.Monotonic + RefusedAgainMs;
        if (line.StartsWith('-')) _fault = $"the source refuses: {line[1..]}";
        else if (--_repliesAwaited == 0) Task.Become(SlotTaskState.Copying, _node.Now.Wall);
    }

    private static string TextOf(in Arguments call)
    {
        var text = new StringBuilder();
        for (int i = 0; i < call.Count; i++) text.Append(i > 0 ? " " : "").Append(Encoding.Latin1.GetString(call[i]));
        return text.ToString();
    }
}

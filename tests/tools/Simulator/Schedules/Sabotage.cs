using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Simulator.Load;
using Hexad.Simulator.Virtual;
using Hexad.TransactionRules;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Schedules;

/// <summary>The bugs that can be put into the nodes to see whether the simulator finds them.</summary>
public enum InjectedBug
{
    None,
    VoteBeforeStored,
    StalePacketAccepted,
    StaleReplicaElected,
    EpochReused,
    TornConfigTrusted,
    LeaseIgnored,
    NewAddressIgnored,
    OldSecretRefused,

    /// <summary>Replies that wait for the append-only file leave in the middle of a long script.</summary>
    ReplyBeforeSync,

    /// <summary>One write in a thousand gets its reply and has no effect.</summary>
    WriteDropped,

    /// <summary>After a partial resynchronization, a replica applies the first write twice.</summary>
    AppliedTwice,

    /// <summary>A primary whose lease has ended refuses writes, but serves reads.</summary>
    ReadAfterLease,

    /// <summary>A node loads the commands of a transaction whose EXEC is not in its append-only file.</summary>
    HalfTransaction,

    /// <summary>The target of a migration leaves out the first key.</summary>
    MigrationForgetsKey,

    /// <summary>The primary of a durable shard does not wait for its replicas. From here on, only durable clusters have the bugs.</summary>
    ReplyBeforeConfirmation,

    /// <summary>The primary of a durable shard serves reads when its lease has ended.</summary>
    ReadWithoutLease,

    /// <summary>Keyspace notifications do not wait for the commit offset.</summary>
    NotificationBeforeCommit,

    /// <summary>From here on, each is a <see cref="TransactionRule"/> that is switched off.</summary>
    MessageBeforeCommit,
    ForeignSlotServed,
    IntentDropped,
    CheckAfterYes,
    LockedSlotMoved,
    DecidedAfterNo,
    DecisionForgotten,
    LockNotConfirmed,
}

/// <summary>Gives a node a bug from outside, by changing its rules, its inputs or its files.</summary>
internal sealed class Sabotage
{
    private const string Undo = """
        local old, ttl = redis.call('DUMP', KEYS[1]), redis.call('PTTL', KEYS[1])
        local reply = redis.call(unpack(ARGV))
        redis.call('DEL', KEYS[1])
        if old then redis.call('RESTORE', KEYS[1], math.max(ttl, 0), old) end
        return reply
        """;

    private static readonly string[] Writes = ["SET", "APPEND", "INCR", "RPUSH", "SADD", "HINCRBY", "ZINCRBY", "XADD", "VADD", "ARINSERT"];
    private readonly InjectedBug _bug;
    private readonly Node _node;
    private readonly Process _process;
    private readonly SeededRandom _random;
    private readonly HashSet<Link> _links = [];

    public Sabotage(InjectedBug bug, Node node, Process process)
    {
        (_bug, _node, _process) = (bug, node, process);
        _random = new SeededRandom(process.Machine.World.ChanceOfProcesses.Next());
        node.Cluster!.Machine.Rules = new BrokenRules(bug);
        node.CrossShard!.DisabledRules = RuleOf(bug);
        if (bug == InjectedBug.HalfTransaction) OpenLastTransaction();
    }

    /// <summary>The rule of transactions that a bug breaks.</summary>
    public static TransactionRule RuleOf(InjectedBug bug) => bug switch
    {
        InjectedBug.MessageBeforeCommit => TransactionRule.CommitFirst,
        InjectedBug.ForeignSlotServed => TransactionRule.OwnSlots,
        InjectedBug.IntentDropped => TransactionRule.AskCoordinator,
        InjectedBug.CheckAfterYes => TransactionRule.CheckFirst,
        InjectedBug.LockedSlotMoved => TransactionRule.HoldMoves,
        InjectedBug.DecidedAfterNo => TransactionRule.AbortOnInquiry,
        InjectedBug.DecisionForgotten => TransactionRule.KeepDecision,
        InjectedBug.LockNotConfirmed => TransactionRule.ConfirmLocks,
        _ => TransactionRule.None,
    };

    public void Receive(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        if (_bug == InjectedBug.WriteDropped && link.Kind == LinkKind.Client) bytes = DropWrite(bytes);
        if (_bug == InjectedBug.MigrationForgetsKey && link.Kind == LinkKind.AsClient) bytes = ForgetKey(link, bytes);
        if (_bug is InjectedBug.ReplyBeforeConfirmation or InjectedBug.ReadWithoutLease) BreakTerm();
        _node.Received(now, link, bytes);
        if (_bug == InjectedBug.NotificationBeforeCommit) ReleaseOutput(static session => session.LastCommand?.Group == Group.PubSub);
        if (_bug == InjectedBug.AppliedTwice && link.Kind == LinkKind.Primary) ApplyAgain(link, bytes);
    }

    public void Pumping()
    {
        if (_bug == InjectedBug.ReplyBeforeSync) ReleaseOutput(static _ => true);
    }

    /// <summary>With <see cref="InjectedBug.TornConfigTrusted"/>, a torn nodes.conf is completed before the node reads it.</summary>
    public byte[] Reading(string path, byte[] bytes)
    {
        if (_bug != InjectedBug.TornConfigTrusted || !path.EndsWith("/nodes.conf", StringComparison.Ordinal)) return bytes;
        string text = Encoding.Latin1.GetString(bytes);
        string whole = text[..(text.LastIndexOf('\n') + 1)];
        bool isTorn = whole.Contains("myself", StringComparison.Ordinal)
            && (whole.Length < text.Length || !whole.Contains("\nvars ", StringComparison.Ordinal));
        return isTorn ? Encoding.Latin1.GetBytes(whole + "vars currentEpoch 0 lastVoteEpoch 0\n") : bytes;
    }

    private static bool IsWrite(string[] request) => Writes.Contains(request[0], StringComparer.OrdinalIgnoreCase);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_term")]
    private static extern ref ITermCommit? TermOf(ReplyGate gate);

    private void BreakTerm()
    {
        ref ITermCommit? term = ref TermOf(_node.Serving.Commit.Gate);
        if (term is not (null or BrokenTerm)) term = new BrokenTerm(term, _bug);
    }

    private void ReleaseOutput(Func<Session, bool> fits)
    {
        foreach (Link link in _process.Links)
        {
            if (link.Owner is not Session { IsClient: true } session || !fits(session)) continue;
            link.Output.Release(link.Output.Written);
            _process.Flush(link);
        }
    }

    private ReadOnlySpan<byte> DropWrite(ReadOnlySpan<byte> bytes)
    {
        List<string[]> requests = Requests.Decode(bytes);
        int index = requests.FindIndex(request => IsWrite(request) && _random.Below(1000) == 0);
        if (index < 0) return bytes;
        requests[index] = ["EVAL", Undo, "1", requests[index][1], .. requests[index]];
        return requests.SelectMany(Requests.Encode).ToArray();
    }

    /// <summary>The key gets another name of the same length and slot, since both nodes count the bytes of the stream.</summary>
    private ReadOnlySpan<byte> ForgetKey(Link link, ReadOnlySpan<byte> bytes)
    {
        int command = bytes.IndexOf("\r\nRESTORE\r\n"u8);
        int tagEnd = command < 0 ? -1 : bytes[command..].IndexOf("}k"u8);
        if (tagEnd < 0 || !_links.Add(link)) return bytes;
        byte[] changed = bytes.ToArray();
        changed[command + tagEnd + 1] = (byte)'x';
        return changed;
    }

    private void ApplyAgain(Link link, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IndexOf("+CONTINUE"u8) >= 0) _links.Add(link);
        if (!_links.Contains(link) || Requests.Decode(bytes).Find(IsWrite) is not { } write) return;
        _links.Remove(link);
        Session session = _node.Serving.Sessions.AddInternal();
        session.Flags = SessionFlags.Primary;
        session.Receive(Requests.Encode(write));
    }

    /// <summary>Removes the MULTI of a transaction that a file does not end.</summary>
    private void OpenLastTransaction()
    {
        Disk disk = _process.Machine.Disk;
        string folder = _process.Folder + "/appendonlydir";
        ReadOnlySpan<byte> multi = "*1\r\n$5\r\nMULTI\r\n"u8;
        foreach (string name in disk.List(folder).Where(static name => name.EndsWith(".incr.aof", StringComparison.Ordinal)))
        {
            ReadOnlySpan<byte> file = disk.Peek($"{folder}/{name}");
            int begin = file.LastIndexOf(multi);
            if (begin >= 0 && file[begin..].IndexOf("\r\nEXEC\r\n"u8) < 0)
                disk.Place($"{folder}/{name}", [.. file[..begin], .. file[(begin + multi.Length)..]]);
        }
    }

    /// <summary>What replies wait for in a durable shard, without the confirmations or without the lease.</summary>
    private sealed class BrokenTerm(ITermCommit term, InjectedBug bug) : ITermCommit
    {
        public ReplicationOffset StreamEnd => term.StreamEnd;

        public ReplicationOffset Committed => bug == InjectedBug.ReplyBeforeConfirmation ? term.StreamEnd : term.Committed;

        public FloorState Floor => term.Floor;

        public ReplicationOffset? CommitLimit => term.CommitLimit;

        public int InSyncReplicas => term.InSyncReplicas;

        public bool NeedsOwnSync => term.NeedsOwnSync;

        public void Refresh() => term.Refresh();

        public bool HasLease(MonotonicMs now) => term.HasLease(now) || bug == InjectedBug.ReadWithoutLease;

        public ReplicationOffset RoundTrip() => term.RoundTrip();
    }

    /// <summary>The cluster's rules, one of them broken.</summary>
    private sealed class BrokenRules(InjectedBug bug) : SafetyRules
    {
        public override bool IsStale(in PacketStamp packet, ClusterNode sender, ClusterLink link) =>
            base.IsStale(packet, sender, link) && bug != InjectedBug.StalePacketAccepted;

        public override bool WaitsForDisk(PacketType type) => bug != InjectedBug.VoteBeforeStored || type != PacketType.Vote;

        public override ulong NextEpoch(ulong current) => bug == InjectedBug.EpochReused ? current : base.NextEpoch(current);

        public override bool NeedsLease => bug != InjectedBug.LeaseIgnored;

        public override bool FollowsAddresses => bug != InjectedBug.NewAddressIgnored;

        public override int CompareData(ReplicationOffset one, ReplicationOffset other) =>
            bug == InjectedBug.StaleReplicaElected ? 0 : base.CompareData(one, other);
    }
}

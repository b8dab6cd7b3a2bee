using System;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>How far the synchronization of a replica is.</summary>
public enum ReplicaStage
{
    /// <summary>It has sent REPLCONF, but not PSYNC or SYNC yet.</summary>
    Handshake,

    /// <summary>It waits until the next snapshot starts.</summary>
    WaitingForSnapshot,

    /// <summary>A snapshot is being sent to it, or written to a file for it.</summary>
    ReceivingSnapshot,

    /// <summary>The whole snapshot has been sent. The stream starts when the replica acknowledges that it has loaded it.</summary>
    Loading,

    /// <summary>It receives the stream.</summary>
    Online,
}

/// <summary>What a replica can do (REPLCONF capa), and what it has requested.</summary>
[Flags]
public enum ReplicaCapabilities
{
    None = 0,
    /// <summary>"eof": accepts a snapshot of unknown length, with a mark at its end.</summary>
    EndMark = 1,
    /// <summary>"psync2": accepts that a history continues with another id.</summary>
    SecondHistory = 2,
    /// <summary>Has requested a snapshot without the stream after it.</summary>
    SnapshotOnly = 4,
    /// <summary>Has requested a snapshot without keys (REPLCONF rdb-filter-only).</summary>
    WithoutData = 8,
    /// <summary>Has sent SYNC instead of PSYNC: it does not acknowledge offsets.</summary>
    Sync = 16,
    /// <summary>"hexad": a Hexad node. <see cref="Replica.Features"/> says what it can read.</summary>
    Hexad = 32,
    /// <summary>"rdb-channel-repl": would accept the snapshot on a second connection. Only Redis 8 and newer report this.</summary>
    RdbChannel = 64,
    /// <summary>"original-names": knows a command by its original name, also if rename-command has changed that.</summary>
    OriginalNames = 128,
}

/// <summary>What a primary knows about one of its replicas.</summary>
public sealed class Replica(long number)
{
    // About the maximum size of the socket buffers on both sides, with the defaults of Linux.
    private const long MaxInFlight = 8 << 20;

    /// <summary>The id of its session.</summary>
    public long Number { get; } = number;

    /// <summary>How far its synchronization is.</summary>
    public ReplicaStage Stage { get; set; }

    /// <summary>Its capabilities and requests.</summary>
    public ReplicaCapabilities Capabilities { get; set; }

    /// <summary>Its client port; 0 if it has not announced one.</summary>
    public int Port { get; set; }

    /// <summary>The address that it has announced (<c>replica-announce-ip</c>), or empty.</summary>
    public string AnnouncedAddress { get; set; } = "";

    /// <summary>The source address of its connection.</summary>
    public string Address { get; set; } = "";

    /// <summary>What it has said about itself as a member of a durable shard; null if it is none.</summary>
    public MemberClaim? Claim { get; set; }

    /// <summary>Whether this node has admitted it as a member: only then do its confirmations count.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>What the reply to its PSYNC ends with.</summary>
    public string Admission => IsAdmitted ? " " + MemberClaim.Admitted : "";

    /// <summary>The names of the features that it has announced; null if it has announced none.</summary>
    public string? Features { get; set; }

    /// <summary>Its version; empty if it has not announced one.</summary>
    public string Version { get; set; } = "";

    /// <summary>
    /// The number of bytes of the stream that it accepts before it has the whole snapshot; 0 if it accepts the stream only after that.
    /// </summary>
    public long SpoolBytes { get; set; }

    /// <summary>Whether its snapshot is first written to a file, and sent when it is complete.</summary>
    public bool WaitsForFile { get; set; }

    /// <summary>The offset up to which the stream has been written to its connection.</summary>
    public ReplicationOffset Position { get; set; }

    /// <summary>The offset up to which it has acknowledged the stream.</summary>
    public ReplicationOffset Acknowledged
    {
        get;
        set => (field, HasAcknowledged) = (value, true);
    }

    /// <summary>Whether it has confirmed any offset. Before that it may lack the snapshot, whose writes can be at offset 0.</summary>
    public bool HasAcknowledged { get; private set; }

    /// <summary>The offset up to which its append-only file is on disk, as it last reported; 0 without such a file.</summary>
    public ReplicationOffset Synced { get; set; }

    /// <summary>The time of its last acknowledgement.</summary>
    public MonotonicMs AcknowledgedAt { get; set; }

    /// <summary>Since when it has been waiting for a snapshot.</summary>
    public MonotonicMs WaitingSince { get; set; }

    /// <summary>The last time at which its connection accepted bytes of the snapshot.</summary>
    public MonotonicMs ProgressAt { get; set; }

    /// <summary>Since when its output has exceeded the soft limit; 0 if it does not.</summary>
    public MonotonicMs OverSoftLimitSince { get; set; }

    /// <summary>Whether it has this capability, or has requested this.</summary>
    public bool Has(ReplicaCapabilities ability) => (Capabilities & ability) != 0;

    /// <summary>The address for INFO, ROLE and the log.</summary>
    public string KnownAddress => AnnouncedAddress.Length > 0 ? AnnouncedAddress : Address;

    /// <summary>Whether the backlog must keep the stream from <see cref="KeepFrom"/> on for it.</summary>
    public bool NeedsStream =>
        Stage is ReplicaStage.ReceivingSnapshot or ReplicaStage.Loading or ReplicaStage.Online && !Has(ReplicaCapabilities.SnapshotOnly);

    /// <summary>
    /// The offset from which the backlog keeps the stream for it. Bytes that were written to its connection may still be in a socket
    /// buffer. If the connection breaks, they are lost, and the replica requests them again.
    /// </summary>
    public ReplicationOffset KeepFrom
    {
        get
        {
            if (Stage != ReplicaStage.Online || Has(ReplicaCapabilities.Sync) || Acknowledged >= Position) return Position;
            return Position - Acknowledged > MaxInFlight ? Position + -MaxInFlight : Acknowledged;
        }
    }

    /// <summary>Whether INFO and ROLE list it.</summary>
    public bool IsCounted => Stage != ReplicaStage.Handshake;

    /// <summary>The name of its state in INFO.</summary>
    public string StateName => Stage switch
    {
        ReplicaStage.WaitingForSnapshot or ReplicaStage.ReceivingSnapshot => "wait_bgsave",
        _ when IsOnline => "online",
        ReplicaStage.Loading => "send_bulk",
        _ => "",
    };

    /// <summary>As Redis: a replica that loads what it has been streamed is online already.</summary>
    public bool IsOnline => Stage == ReplicaStage.Online || (Stage == ReplicaStage.Loading && Has(ReplicaCapabilities.EndMark));

    /// <summary>Seconds since its last acknowledgement; 0 before it is online.</summary>
    public long LagSeconds(MonotonicMs now) => IsOnline ? (now - AcknowledgedAt) / 1000 : 0;
}

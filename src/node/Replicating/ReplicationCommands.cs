using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>The commands of replication: those of operators, and those of replicas.</summary>
public static class ReplicationCommands
{
    [Command("REPLICAOF", arity: 3, Flags.Admin | Flags.NoScript | Flags.Stale | Flags.NoAsyncLoading, Group.Server, since: "5.0.0",
        syntax: "args:(host-port:{host port:integer} | no-one:{NO ONE})",
        Summary = "Makes this server a replica of another server, or promotes it to a primary.", Complexity = "O(1)")]
    public static void ReplicaOf(ref CommandContext call, Session session, NodeState node, ReplicationModule replication)
    {
        if (node.Options.ClusterEnabled)
        {
            call.Reply.Error("ERR REPLICAOF not allowed in cluster mode."u8);
            return;
        }

        if (replication.Failover.IsOn)
        {
            call.Reply.Error("ERR REPLICAOF not allowed while failing over."u8);
            return;
        }

        if (Ascii.EqualsIgnoreCase(call[1], "NO") && Ascii.EqualsIgnoreCase(call[2], "ONE"))
        {
            if (replication.IsReplica)
            {
                if (replication.Replica.Stream.IsCatchingUp && call.MayBlock)
                {
                    replication.Replica.LeadWhenCaughtUp(session);
                    return;
                }

                replication.Lead();
                node.Host.Log(LogLevel.Notice,
                    $"MASTER MODE enabled (user request from 'id={session.Id} addr={session.Link?.Remote}')");
            }

            call.Reply.Ok();
            return;
        }

        if ((session.Flags & SessionFlags.Replica) != 0)
        {
            call.Reply.Error("ERR Command is not valid when client is a replica."u8);
            return;
        }

        if (!NumberText.TryInt64(call[2], out long port) || port is < 0 or > 65535)
        {
            call.Reply.Error("ERR Invalid master port"u8);
            return;
        }

        string host = Encoding.UTF8.GetString(call[1]);
        if (replication.IsReplica && replication.Replica.Port == port
            && replication.Replica.Host.Equals(host, StringComparison.OrdinalIgnoreCase))
        {
            node.Host.Log(LogLevel.Notice,
                "REPLICAOF would result into synchronization with the master we are already connected with. No operation performed.");
            call.Reply.Simple("OK Already connected to specified master"u8);
            return;
        }

        node.Host.Log(LogLevel.Notice,
            $"REPLICAOF {host}:{port} enabled (user request from 'id={session.Id} addr={session.Link?.Remote}')");
        replication.Follow(host, (int)port);
        call.Reply.Ok();
    }

    [Command("SLAVEOF", arity: 3, Flags.Admin | Flags.NoScript | Flags.Stale | Flags.NoAsyncLoading, Group.Server, since: "1.0.0",
        syntax: "args:(host-port:{host port:integer} | no-one:{NO ONE})", Doc = DocFlags.Deprecated, DeprecatedSince = "5.0.0",
        ReplacedBy = "`REPLICAOF`",
        Summary = "Makes this server a replica of another server, or promotes it to a primary.", Complexity = "O(1)")]
    public static void SlaveOf(ref CommandContext call, Session session, NodeState node, ReplicationModule replication) =>
        ReplicaOf(ref call, session, node, replication);

    [Command("PSYNC", arity: -3, Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading | Flags.NoMulti, Group.Server, since: "2.8.0",
        syntax: "replicationid offset:integer",
        Summary = "Starts replication from an offset, or with a full synchronization. Sent by replicas.",
        Traits = Traits.ServesRecovery | Traits.NeedsOrdinaryPort)]
    public static void PartialSync(ref CommandContext call, Session session, NodeState node, ReplicationModule replication)
    {
        if (call.Count > 3 && Ascii.EqualsIgnoreCase(call[3], "FAILOVER") && !MayTakeOver(ref call, session, node, replication)) return;
        if (!MaySync(ref call, session, replication)) return;
        if (!NumberText.TryInt64(call[2], out long offset))
        {
            node.Host.Log(LogLevel.Warning, $"Replica {session.Link?.Remote} asks for synchronization but with a wrong offset");
            call.Reply.Error(ErrorReplies.NotAnInteger);
            return;
        }

        PrimarySide primary = replication.Primary;
        var next = new ReplicationOffset(offset);
        if (replication.Member.Refusal(primary.Of(session), call[1], next) is { } refusal) call.Reply.Error(refusal);
        else if (!primary.TryContinue(session, call[1], next)) primary.AwaitSnapshot(session, old: false);
    }

    [Command("SYNC", arity: 1, Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading | Flags.NoMulti, Group.Server, since: "1.0.0",
        Summary = "Starts replication with a full synchronization. Sent by replicas that do not support PSYNC.",
        Traits = Traits.NeedsOrdinaryPort)]
    public static void Sync(ref CommandContext call, Session session, ReplicationModule replication)
    {
        if (MaySync(ref call, session, replication)) replication.Primary.AwaitSnapshot(session, old: true);
    }

    [Command("REPLCONF", arity: -1, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowBusy, Group.Server,
        since: "3.0.0",
        Doc = DocFlags.SysCmd,
        Summary = "Exchanges settings and replication offsets between a replica and its primary.", Complexity = "O(1)",
        Traits = Traits.ServesRecovery | Traits.ControlsLog)]
    public static void Configure(ref CommandContext call, Session session, ServingModule serving, ReplicationModule replication)
    {
        // A replica outside the single shard cannot succeed its primary, and needs no notes about redelivery.
        bool isNote = call.Count > 2 && (call.IsKeyword(1, "TAKEN"u8) || call.IsKeyword(1, "SETTLED"u8));
        if (isNote && (session.Flags & SessionFlags.Primary) != 0)
        {
            serving.Redelivery?.Follow(call);
            return;
        }

        if ((call.Count & 1) == 0)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        for (int i = 1; i < call.Count; i += 2)
            if (!Configure(ref call, session, replication, call[i], call[i + 1])) return;
        call.Reply.Ok();
    }

    [Command("ROLE", arity: 1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast, Group.Server, since: "2.8.12",
        Categories = Acl.Admin | Acl.Dangerous,
        Summary = "Returns the replication role of this server, with its primary or its replicas.", Complexity = "O(1)",
        Traits = Traits.ServesRecovery | Traits.ReportsRole)]
    public static void Role(ref CommandContext call, Session session, NodeState node, ReplicationModule replication)
    {
        if (replication.IsReplica)
        {
            call.Reply.Array(5);
            call.Reply.Bulk("slave"u8);
            call.Reply.Bulk(replication.Replica.Host);
            call.Reply.Integer(replication.Replica.Port);
            call.Reply.Bulk(replication.Replica.RoleName);
            call.Reply.Integer(replication.Replica.IsLinkUp ? replication.Offset.Value : -1);
            return;
        }

        if (node.DisownsPrimaryRole || session.SeesStandby)
        {
            UnknownPrimary.WriteRole(call.Reply);
            return;
        }

        call.Reply.Array(3);
        call.Reply.Bulk("master"u8);
        call.Reply.Integer(replication.Offset.Value);
        int online = 0;
        foreach (Replica replica in replication.Primary.Table.All)
            if (replica.Stage is ReplicaStage.Online) online++;
        call.Reply.Array(online);
        foreach (Replica replica in replication.Primary.Table.All)
        {
            if (replica.Stage is not ReplicaStage.Online) continue;
            call.Reply.Array(3);
            call.Reply.Bulk(replica.KnownAddress);
            call.Reply.BulkInteger(replica.Port);
            call.Reply.BulkInteger(replica.Acknowledged.Value);
        }
    }

    [Command("WAIT", arity: 3, Flags.Blocking, Group.Generic, since: "3.0.0", syntax: "numreplicas:integer timeout:integer",
        Categories = Acl.Connection, Tips = "request_policy:all_shards response_policy:agg_min",
        Summary = "Blocks until enough replicas have acknowledged the writes of this connection, or a timeout expires.",
        Complexity = "O(1)")]
    public static void Wait(
        ref CommandContext call, Session session, ServingModule serving, StorageModule storage, ReplicationModule replication)
    {
        if (!serving.OnCopies.IsRunning && !MayWait(ref call, session, storage, replication, "WAIT")) return;
        if (!NumberText.TryInt64(call[1], out long replicas)) call.Reply.Error(ErrorReplies.NotAnInteger);
        else Wait(ref call, session, serving, storage, replication, new WaitGoal(WaitTable.OffsetOf(session), replicas), 2);
    }

    [Command("WAITAOF", arity: 4, Flags.Blocking, Group.Generic, since: "7.2.0",
        syntax: "numlocal:integer numreplicas:integer timeout:integer",
        Categories = Acl.Connection, Tips = "request_policy:all_shards response_policy:agg_min",
        Summary = "Blocks until the writes of this connection are on disk in the append-only files of this server and of enough " +
            "replicas, or a " +
            "timeout expires.",
        Complexity = "O(1)")]
    public static void WaitAof(
        ref CommandContext call, Session session, ServingModule serving, StorageModule storage, ReplicationModule replication)
    {
        if (!serving.OnCopies.IsRunning && !MayWait(ref call, session, storage, replication, "WAITAOF")) return;
        if (!NumberText.TryInt64(call[1], out long local) || !NumberText.TryInt64(call[2], out long replicas))
        {
            call.Reply.Error(ErrorReplies.NotAnInteger);
            return;
        }

        if (local is < 0 or > 1 || replicas < 0)
        {
            call.Reply.Error("ERR value is out of range, must be positive"u8);
            return;
        }

        if (!call.TryTimeoutMs(3, out _)) return;
        if (local == 1 && !serving.State.Options.AppendOnly && !serving.OnCopies.IsRunning)
        {
            call.Reply.Error(WaitTable.WithoutFile);
            return;
        }

        long? position = local == 1 ? session.LoggedTo : null;
        // Where a majority commits, the reply may leave before this node's file has the write.
        long counted = serving.Commit.Gate.CommitsByMajority ? session.LoggedTo : 0;
        Wait(ref call, session, serving, storage, replication,
            new WaitGoal(WaitTable.OffsetOf(session), replicas, Synced: true, position) { CountedPosition = counted }, 3);
    }

    private static bool MayWait(ref CommandContext call, Session session, StorageModule storage, ReplicationModule replication, string name)
    {
        // The client of another node also writes in transactions, before it has this session.
        if (session.IsForwarded && !WaitTable.IsInDoubt(session))
            (session.WrittenTo, session.LoggedTo) = (replication.Offset.Value, storage.Aof.Writer.End);
        if (!replication.IsReplica) return true;
        call.Reply.Error(Encoding.ASCII.GetBytes(
            $"ERR {name} cannot be used with replica instances. Please also note that since Redis 4.0 " +
            "if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not " +
            "propagated."));
        return false;
    }

    private static void Wait(
        ref CommandContext call, Session session, ServingModule serving, StorageModule storage, ReplicationModule replication,
        in WaitGoal goal, int timeoutAt)
    {
        NodeState node = serving.State;
        if (!NumberText.TryInt64(call[timeoutAt], out long timeoutMs))
        {
            call.Reply.Error("ERR timeout is not an integer or out of range"u8);
            return;
        }

        if (timeoutMs < 0)
        {
            call.Reply.Error("ERR timeout is negative"u8);
            return;
        }

        if (timeoutMs > long.MaxValue - node.Now.Wall.Value)
        {
            call.Reply.Error("ERR timeout is out of range"u8);
            return;
        }

        // What a script writes to copies of keys has not even reached their primaries, which are other nodes.
        if (WaitTable.IsInDoubt(session) || serving.OnCopies.IsRunning)
        {
            goal.ReplyNone(call.Reply);
            return;
        }

        if (goal.IsMet(storage, replication) || session.Link is null || !call.MayBlock)
        {
            goal.Reply(storage, replication, call.Reply);
            return;
        }

        MonotonicMs now = node.Now.Monotonic;
        MonotonicMs until = timeoutMs == 0 ? new MonotonicMs(long.MaxValue) : now + timeoutMs;
        replication.Waits.Add(session, goal, until);
    }

    [Command("FAILOVER", arity: -1, Flags.Admin | Flags.NoScript | Flags.Stale, Group.Server, since: "6.2.0",
        syntax: "[TO target:{host port:integer [FORCE]}] [ABORT] [TIMEOUT milliseconds:integer]",
        Summary = "Hands the primary role over to one of this server's replicas.", Complexity = "O(1)")]
    public static void Failover(ref CommandContext call, Session session, NodeState node, ReplicationModule replication)
    {
        PlannedFailover failover = replication.Failover;
        if (node.Options.ClusterEnabled)
        {
            call.Reply.Error("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead."u8);
        }
        else if (call.Count == 2 && Ascii.EqualsIgnoreCase(call[1], "ABORT"))
        {
            if (!failover.IsOn)
            {
                call.Reply.Error("ERR No failover in progress."u8);
                return;
            }

            failover.Abort("Failover manually aborted");
            call.Reply.Ok();
        }
        else if (TryFailoverOptions(ref call, out string host, out int port, out bool force, out long timeoutMs))
        {
            string? refusal = FailoverRefusal(replication, host, port, force, timeoutMs);
            if (refusal is not null)
            {
                call.Reply.Error(refusal);
                return;
            }

            failover.Begin(host, port, force, timeoutMs);
            call.Reply.Ok();
        }
    }

    private static bool TryFailoverOptions(ref CommandContext call, out string host, out int port, out bool force, out long timeoutMs)
    {
        (host, port, force, timeoutMs) = ("", 0, false, 0);
        for (int i = 1; i < call.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call[i], "TIMEOUT") && i + 1 < call.Count && timeoutMs == 0)
            {
                if (!NumberText.TryInt64(call[++i], out timeoutMs)) return Refuse(ref call, ErrorReplies.NotAnInteger);
                if (timeoutMs <= 0) return Refuse(ref call, "ERR FAILOVER timeout must be greater than 0"u8);
            }
            else if (Ascii.EqualsIgnoreCase(call[i], "TO") && i + 2 < call.Count && host.Length == 0)
            {
                if (!NumberText.TryInt64(call[i + 2], out long number)) return Refuse(ref call, ErrorReplies.NotAnInteger);
                (host, port) = (Encoding.UTF8.GetString(call[i + 1]), (int)Math.Clamp(number, 0, 65536));
                i += 2;
            }
            else if (Ascii.EqualsIgnoreCase(call[i], "FORCE") && !force)
            {
                force = true;
            }
            else
            {
                return Refuse(ref call, ErrorReplies.Syntax);
            }
        }

        return true;
    }

    private static string? FailoverRefusal(ReplicationModule replication, string host, int port, bool force, long timeoutMs)
    {
        if (replication.Failover.IsOn) return "ERR FAILOVER already in progress.";
        if (replication.IsReplica) return "ERR FAILOVER is not valid when server is a replica.";
        if (replication.Primary.Table.Count == 0) return "ERR FAILOVER requires connected replicas.";
        if (force && (timeoutMs == 0 || host.Length == 0))
            return "ERR FAILOVER with force option requires both a timeout and target HOST and IP.";
        if (host.Length == 0) return null;
        foreach (Replica replica in replication.Primary.Table.All)
        {
            if (replica.KnownAddress == host && replica.Port == port)
                return replica.Stage == ReplicaStage.Online ? null : "ERR FAILOVER target replica is not online.";
        }

        return "ERR FAILOVER target HOST and PORT is not a replica.";
    }

    /// <summary>Our primary asks us to lead from here on.</summary>
    private static bool MayTakeOver(ref CommandContext call, Session session, NodeState node, ReplicationModule replication)
    {
        node.Host.Log(LogLevel.Warning, $"Failover request received for replid {Encoding.Latin1.GetString(call[1])}.");
        if (!replication.IsReplica) return Refuse(ref call, "ERR PSYNC FAILOVER can't be sent to a master."u8);
        if (node.IsDurableMember) return Refuse(ref call, "ERR PSYNC FAILOVER is not allowed in a durable shard. Use CLUSTER FAILOVER."u8);
        if (!HexId.TryParse(call[1], out HexId id) || new ReplicationId(id) != replication.History.Id)
            return Refuse(ref call, "ERR PSYNC FAILOVER replid must match my replid."u8);
        replication.Lead();
        node.Host.Log(LogLevel.Notice, $"MASTER MODE enabled (failover request from 'id={session.Id} addr={session.Link?.Remote}')");
        return true;
    }

    private static bool MaySync(ref CommandContext call, Session session, ReplicationModule replication)
    {
        if ((session.Flags & SessionFlags.Replica) != 0 || session.Link is null) return false;
        if (replication.Failover.IsOn)
        {
            call.Reply.Error("NOMASTERLINK Can't SYNC while failing over"u8);
            return false;
        }

        if (replication.Shard is { IsComingBack: true })
        {
            call.Reply.Error("NOMASTERLINK Can't SYNC while checking whether a replica has newer data than this node"u8);
            return false;
        }

        // An operator can save the data of a shard that has stopped. PSYNC still needs a term: see ShardMember.Refusal.
        if (replication.IsReplica && !replication.Replica.IsLinkUp && !replication.Kept.HasShardStopped())
        {
            call.Reply.Error("NOMASTERLINK Can't SYNC while not connected with my master"u8);
            return false;
        }

        if (!session.Link.Output.IsEmpty)
        {
            call.Reply.Error("ERR SYNC and PSYNC are invalid with pending output"u8);
            return false;
        }

        Replica replica = replication.Primary.Of(session);
        if (!replica.Has(ReplicaCapabilities.WithoutData) || replica.Has(ReplicaCapabilities.EndMark)) return true;
        call.Reply.Error("ERR Filtered replica requires EOF capability"u8);
        return false;
    }

    /// <summary>One pair of REPLCONF; false when nothing more is to be said.</summary>
    private static bool Configure(
        ref CommandContext call, Session session, ReplicationModule replication, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (Ascii.EqualsIgnoreCase(name, "ack"))
        {
            // No reply: replicas acknowledge all the time.
            if ((session.Flags & SessionFlags.Replica) != 0 && NumberText.TryInt64(value, out long acknowledged))
            {
                bool hasFile = call.Count > 4 && Ascii.EqualsIgnoreCase(call[3], "fack");
                if (hasFile && NumberText.TryInt64(call[4], out long synced))
                    replication.Primary.Of(session).Synced = new ReplicationOffset(synced);
                replication.Primary.Acknowledge(session, new ReplicationOffset(acknowledged));
                replication.Member.ReadConfirmation(replication.Primary.Of(session), call.Arguments);
            }

            return false;
        }

        if (Ascii.EqualsIgnoreCase(name, "getack"))
        {
            if ((session.Flags & SessionFlags.Primary) != 0) replication.Replica.Acknowledge();
            return false;
        }

        Replica replica = replication.Primary.Of(session);
        if (Ascii.EqualsIgnoreCase(name, "listening-port"))
        {
            if (!NumberText.TryInt64(value, out long port)) return Refuse(ref call, ErrorReplies.NotAnInteger);
            replica.Port = (int)Math.Clamp(port, 0, int.MaxValue);
        }
        else if (Ascii.EqualsIgnoreCase(name, "ip-address"))
        {
            if (value.Length >= 256)
                return Refuse(ref call, Encoding.ASCII.GetBytes($"ERR REPLCONF ip-address provided by replica instance is too long: " +
                    $"{value.Length} bytes"));
            replica.AnnouncedAddress = Encoding.Latin1.GetString(value);
        }
        else if (Ascii.EqualsIgnoreCase(name, "capa"))
        {
            return Capability(ref call, replication, replica, value);
        }
        else if (Ascii.EqualsIgnoreCase(name, "version"))
        {
            replica.Version = Encoding.Latin1.GetString(value);
        }
        else if (Ascii.EqualsIgnoreCase(name, "rdb-only"))
        {
            if (!NumberText.TryInt64(value, out long only) || only is < 0 or > 1)
                return Refuse(ref call, "ERR value is out of range, value must between 0 and 1"u8);
            Mark(replica, ReplicaCapabilities.SnapshotOnly, only == 1);
        }
        else if (Ascii.EqualsIgnoreCase(name, "rdb-filter-only"))
        {
            // "functions" is the only part that can be named: either way no keys are wanted.
            if (!value.IsEmpty && !Ascii.EqualsIgnoreCase(value, "functions"))
                return Refuse(ref call, Encoding.Latin1.GetBytes($"ERR Unsupported rdb-filter-only option: " +
                    $"{Encoding.Latin1.GetString(value)}"));
            Mark(replica, ReplicaCapabilities.WithoutData, true);
        }
        else
        {
            return Refuse(ref call, Encoding.Latin1.GetBytes($"ERR Unrecognized REPLCONF option: {Encoding.Latin1.GetString(name)}"));
        }

        return true;
    }

    private static bool Capability(ref CommandContext call, ReplicationModule replication, Replica replica, ReadOnlySpan<byte> value)
    {
        if (Ascii.EqualsIgnoreCase(value, "eof")) replica.Capabilities |= ReplicaCapabilities.EndMark;
        else if (Ascii.EqualsIgnoreCase(value, "psync2")) replica.Capabilities |= ReplicaCapabilities.SecondHistory;
        else if (Ascii.EqualsIgnoreCase(value, "hexad")) replica.Capabilities |= ReplicaCapabilities.Hexad;
        else if (Ascii.EqualsIgnoreCase(value, "rdb-channel-repl")) replica.Capabilities |= ReplicaCapabilities.RdbChannel;
        else if (Ascii.EqualsIgnoreCase(value, "original-names")) replica.Capabilities |= ReplicaCapabilities.OriginalNames;
        else if (value.StartsWith("features="u8)) replica.Features = Encoding.Latin1.GetString(value[9..]);
        else if (value.StartsWith("spool="u8) && NumberText.TryInt64(value[6..], out long spool))
            replica.SpoolBytes = Math.Max(0, spool);
        else if (value.StartsWith("member="u8) && !replica.IsCounted)
            replica.Claim = MemberClaim.Parse(Encoding.Latin1.GetString(value[7..]));
        else if (value.StartsWith("node="u8) && replication.Shard?.NodeId is { } mine && !Ascii.Equals(value[5..], mine))
            return Refuse(ref call, Encoding.ASCII.GetBytes($"WRONGNODE This is node {mine}"));
        else if (value.StartsWith("groups="u8) && call.Services.Options.IsSharded && !PlacesAlike(value[7..], call.Db.KeySlots))
            return Refuse(ref call, Encoding.ASCII.GetBytes($"WRONGGROUPS This node has the key groups '{call.Db.KeySlots.Groups}'"));
        return true;
    }

    // During a change, either of the two may have switched. Neither has a key then that the other would place differently.
    private static bool PlacesAlike(ReadOnlySpan<byte> digest, KeySlots own) =>
        Ascii.Equals(digest, own.Groups.Digest) || (own.Rival is { } rival && Ascii.Equals(digest, rival.Digest));

    private static void Mark(Replica replica, ReplicaCapabilities ability, bool on) =>
        replica.Capabilities = on ? replica.Capabilities | ability : replica.Capabilities & ~ability;

    private static bool Refuse(ref CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}

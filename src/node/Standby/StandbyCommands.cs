// The commands of a standby: one for operators and tools, and the one that carries its records in the stream and the log.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Standby;

public static class StandbyCommands
{
    private const int MaxHostLength = 253;

    [Command("CLUSTER|STANDBY", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "action:(STATUS | DESCRIBE describe:{host port:integer} | "
            + "FOLLOW follow:{host port:integer [start:(AFTER stamp:integer | REPLACE | FORCE)]} | STOP | "
            + "promote:{promote-token:PROMOTE [how:(ATLEAST stamp:integer | FORCE)]} | "
            + "seal:{seal-token:SEAL [FOR successor:{host port:integer id:integer}]} | UNSEAL | RESET | "
            + "FENCE fence:{host port:integer} | NOFENCE | nodes:{nodes-token:NODES [source:{host port:integer}]} | "
            + "KEEP id:integer | import:{import-token:IMPORT piece+})",
        Summary = "Makes the whole cluster follow another one, promotes it, or ends its writes for a planned switch.",
        Complexity = "O(N) where N is the number of shards.", Tips = "nondeterministic_output", Traits = Traits.ActsOnCluster)]
    public static void Operate(
        ref CommandContext call, Session session, NodeState node, ReplicationModule replication, ClusterModule? cluster,
        StandbyModule? standby)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        if (call.Count == 4 && call.IsKeyword(2, "KEEP"u8)) Keep(ref call, node, replication.Kept);
        else if (StepOf(ref call) is { } step) Begin(ref call, session, standby!, step);
    }

    // It has a permission of its own, so that the user of the link can end the writes of a source, and cannot delete its data.
    [Command("CLUSTER|FENCE", arity: 7, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "host port:integer id:integer identity:integer era:integer", Doc = DocFlags.SysCmd,
        Summary = "Ends the writes of the whole cluster, because its standby has been promoted.",
        Complexity = "O(N) where N is the number of shards.", Traits = Traits.ActsOnCluster)]
    public static void Fence(ref CommandContext call, Session session, ClusterModule? cluster, StandbyModule? standby)
    {
        if (ClusterCommands.IsReady(ref call, cluster, out _) && SuccessorAt(ref call, 2) is { } successor
            && call.TryLong(5, out long identity) && TryStamp(ref call, 6, out ChangeStamp era))
            Begin(ref call, session, standby!, operation => operation.YieldTo(successor with { Identity = identity, Era = new(era) }));
    }

    [Command("CLUSTER|SYNCSTANDBY", arity: 3, Flags.Write | Flags.Admin | Flags.Stale | Flags.Loading | Flags.NoScript, Group.Cluster,
        since: "8.4.0", syntax: "record", Doc = DocFlags.SysCmd, Feature = "changes",
        Summary = "Stores a record of a standby, in the stream of a primary.", Complexity = "O(N) where N is the length of the record.")]
    public static void Sync(ref CommandContext call, Session session, StandbyModule? standby)
    {
        if ((session.Flags & SessionFlags.Primary) == 0) call.Reply.Error("ERR CLUSTER SYNCSTANDBY is accepted only from the primary"u8);
        else if (StandbyRecord.Decode(call[2].ToArray()) is not { } record) call.Reply.Error("ERR The record of a standby is malformed"u8);
        else
        {
            // A server without cluster mode takes the keys of a cluster node, and follows nobody.
            standby?.Follow(record);
            call.Services.Changes++;
            call.Reply.Ok();
        }
    }

    // It concerns only this node. The reply is null until the file is complete.
    private static void Keep(ref CommandContext call, NodeState node, KeptData kept)
    {
        if (!TryStamp(ref call, 3, out ChangeStamp id)) return;
        (string? path, string? fault) = node.IsLoading ? (null, "it is loading") : kept.SaveBeforeNewCopy(id.Value);
        if (fault is not null) call.Reply.Error($"ERR This node cannot save its keys: {fault}");
        else if (path is null) call.Reply.Null();
        else call.Reply.Bulk(path);
    }

    private static void Begin(ref CommandContext call, Session session, StandbyModule standby, Action<Operation> step)
    {
        if (!call.MayBlock) call.Reply.Error("ERR CLUSTER STANDBY cannot be run by a call that must not wait"u8);
        else if (!standby.TryBegin(session, step)) call.Reply.Error("TRYAGAIN This node has too many open calls of CLUSTER STANDBY"u8);
    }

    // Null after an error has been replied.
    private static Action<Operation>? StepOf(ref CommandContext call)
    {
        ChangeStamp stamp = default;
        if (call.Count > 3 && call.IsKeyword(2, "IMPORT"u8)) return ImportOf(ref call);
        if (call.Count == 5 && call.IsKeyword(2, "DESCRIBE"u8))
            return TryAddress(ref call, 3, out Endpoint address) ? operation => operation.Describe(address) : null;
        if (call.Count == 5 && call.IsKeyword(2, "NODES"u8))
            return TryAddress(ref call, 3, out Endpoint address) ? operation => operation.Nodes(address) : null;
        if (call.Count == 5 && call.IsKeyword(2, "FENCE"u8))
            return TryAddress(ref call, 3, out Endpoint address) ? operation => operation.SetFence(address) : null;
        if (call.Count == 7 && call.IsKeyword(2, "SEAL"u8) && call.IsKeyword(3, "FOR"u8))
            return SuccessorAt(ref call, 4) is { } successor ? operation => operation.Seal(successor) : null;
        if (call.Count == 4 && call.IsKeyword(2, "PROMOTE"u8) && call.IsKeyword(3, "FORCE"u8))
            return static operation => operation.ForcePromotion();
        OrderKind? follow = !call.IsKeyword(2, "FOLLOW"u8) ? null : call.Count switch
        {
            5 => OrderKind.Follow,
            6 when call.IsKeyword(5, "REPLACE"u8) => OrderKind.Replace,
            6 when call.IsKeyword(5, "FORCE"u8) => OrderKind.Discard,
            7 when call.IsKeyword(5, "AFTER"u8) => OrderKind.FollowAfter,
            _ => null,
        };
        if (follow is { } kind)
        {
            bool isValid = TryAddress(ref call, 3, out Endpoint source)
                && (kind != OrderKind.FollowAfter || TryStamp(ref call, 6, out stamp));
            return isValid ? operation => operation.Follow(kind, source, stamp) : null;
        }

        if (call.IsKeyword(2, "PROMOTE"u8) && (call.Count == 3 || (call.Count == 5 && call.IsKeyword(3, "ATLEAST"u8))))
            return call.Count == 3 || TryStamp(ref call, 4, out stamp) ? operation => operation.Promote(stamp) : null;
        Action<Operation>? plain = call.Count != 3 ? null
            : call.IsKeyword(2, "STATUS"u8) ? static operation => operation.Status()
            : call.IsKeyword(2, "STOP"u8) ? static operation => operation.Stop()
            : call.IsKeyword(2, "SEAL"u8) ? static operation => operation.Seal(successor: null)
            : call.IsKeyword(2, "NOFENCE"u8) ? static operation => operation.SetFence(address: null)
            : call.IsKeyword(2, "NODES"u8) ? static operation => operation.Nodes(Endpoint.None)
            : call.IsKeyword(2, "UNSEAL"u8) ? static operation => operation.Unseal()
            : call.IsKeyword(2, "RESET"u8) ? static operation => operation.Reset()
            : null;
        if (plain is null) call.Reply.Error(ErrorReplies.Syntax);
        return plain;
    }

    // Pairs of a slot and an order, cut into pieces that any proto-max-bulk-len admits.
    private static Action<Operation>? ImportOf(ref CommandContext call)
    {
        long totalBytes = 0;
        for (int i = 3; i < call.Count; i++) totalBytes += call[i].Length;
        var joined = new FieldWriter((int)Math.Min(totalBytes, Array.MaxLength));
        for (int i = 3; i < call.Count; i++) joined.Raw(call[i]);
        var fields = new FieldReader(joined.Written);
        List<(int, byte[])> orders = [];
        while (fields.HasMore && orders.Count < SlotIndex.Count) orders.Add((fields.Slot(), fields.Bytes().ToArray()));
        if (fields.IsComplete && orders.Count > 0) return operation => operation.Import(orders);
        call.Reply.Error("ERR These are no orders of hexad cli --cluster import"u8);
        return null;
    }

    private static StandbySource? SuccessorAt(ref CommandContext call, int index) =>
        TryAddress(ref call, index, out Endpoint address) && call.TryLong(index + 2, out long id)
            ? new StandbySource(address.Address, address.Port, Identity: 0, Era: default, MaxAgeMs: 0, MaxBytes: 0) { Reader = id }
            : null;

    private static bool TryAddress(ref CommandContext call, int index, out Endpoint address)
    {
        address = Endpoint.None;
        if (call[index].Length is 0 or > MaxHostLength || call[index].ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            call.Reply.Error("ERR The host must be a name or an IP address"u8);
        else if (!NumberText.TryInt64(call[index + 1], out long port) || port is < 1 or > ushort.MaxValue)
            call.Reply.Error("ERR The port must be between 1 and 65535"u8);
        else address = new Endpoint(Encoding.ASCII.GetString(call[index]), (int)port);
        return !address.IsNone;
    }

    private static bool TryStamp(ref CommandContext call, int index, out ChangeStamp stamp)
    {
        stamp = new ChangeStamp(NumberText.TryInt64(call[index], out long number) ? number : 0);
        if (stamp.Value is > 0 and < StampClock.Limit) return true;
        call.Reply.Error("ERR The stamp must be a positive integer"u8);
        return false;
    }
}

// The commands of a standby: one for operators and tools, and the one that carries its records in the stream and the log.
using System;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

public static class StandbyCommands
{
    private const int MaxHostLength = 253;

    [Command("CLUSTER|STANDBY", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "action:(STATUS | DESCRIBE describe:{host port:integer} | "
            + "FOLLOW follow:{host port:integer [start:(AFTER stamp:integer | REPLACE)]} | STOP | "
            + "promote:{promote-token:PROMOTE [ATLEAST stamp:integer]} | SEAL | UNSEAL | RESET)",
        Summary = "Makes the whole cluster follow another one, promotes it, or ends its writes for a planned switch.",
        Complexity = "O(N) where N is the number of shards.", Tips = "nondeterministic_output", Traits = Traits.ActsOnCluster)]
    public static void Operate(ref CommandContext call, Session session, ClusterModule? cluster, StandbyModule? standby)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _) || StepOf(ref call) is not { } step) return;
        if (!call.MayBlock) call.Reply.Error("ERR CLUSTER STANDBY cannot be run by a call that must not wait"u8);
        else if (!standby!.TryBegin(session, step)) call.Reply.Error("TRYAGAIN This node has too many open calls of CLUSTER STANDBY"u8);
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

    // Null after an error has been replied.
    private static Action<Operation>? StepOf(ref CommandContext call)
    {
        long stamp = 0;
        if (call.Count == 5 && call.IsKeyword(2, "DESCRIBE"u8))
            return TryAddress(ref call, out Endpoint address) ? operation => operation.Describe(address) : null;
        OrderKind? follow = !call.IsKeyword(2, "FOLLOW"u8) ? null : call.Count switch
        {
            5 => OrderKind.Follow,
            6 when call.IsKeyword(5, "REPLACE"u8) => OrderKind.Replace,
            7 when call.IsKeyword(5, "AFTER"u8) => OrderKind.FollowAfter,
            _ => null,
        };
        if (follow is { } kind)
        {
            bool isValid = TryAddress(ref call, out Endpoint source) && (kind != OrderKind.FollowAfter || TryStamp(ref call, 6, out stamp));
            return isValid ? operation => operation.Follow(kind, source, stamp) : null;
        }

        if (call.IsKeyword(2, "PROMOTE"u8) && (call.Count == 3 || (call.Count == 5 && call.IsKeyword(3, "ATLEAST"u8))))
            return call.Count == 3 || TryStamp(ref call, 4, out stamp) ? operation => operation.Promote(stamp) : null;
        Action<Operation>? plain = call.Count != 3 ? null
            : call.IsKeyword(2, "STATUS"u8) ? static operation => operation.Status()
            : call.IsKeyword(2, "STOP"u8) ? static operation => operation.Stop()
            : call.IsKeyword(2, "SEAL"u8) ? static operation => operation.Seal()
            : call.IsKeyword(2, "UNSEAL"u8) ? static operation => operation.Unseal()
            : call.IsKeyword(2, "RESET"u8) ? static operation => operation.Reset()
            : null;
        if (plain is null) call.Reply.Error(ErrorReplies.Syntax);
        return plain;
    }

    private static bool TryAddress(ref CommandContext call, out Endpoint address)
    {
        address = Endpoint.None;
        if (call[3].Length is 0 or > MaxHostLength || call[3].ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            call.Reply.Error("ERR The host must be a name or an IP address"u8);
        else if (!NumberText.TryInt64(call[4], out long port) || port is < 1 or > ushort.MaxValue)
            call.Reply.Error("ERR The port must be between 1 and 65535"u8);
        else address = new Endpoint(Encoding.ASCII.GetString(call[3]), (int)port);
        return !address.IsNone;
    }

    private static bool TryStamp(ref CommandContext call, int index, out long stamp)
    {
        if (NumberText.TryInt64(call[index], out stamp) && stamp is > 0 and < StampClock.Limit) return true;
        call.Reply.Error("ERR The stamp must be a positive integer"u8);
        return false;
    }
}

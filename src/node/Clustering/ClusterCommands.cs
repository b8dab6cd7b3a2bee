using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Clustering;

/// <summary>
/// CLUSTER: what the cluster looks like, and what an operator does to it. Texts of errors as clients of Redis 7.2 know
/// them; what is checked, and done, stands in <see cref="Operator"/>.
/// </summary>
[Command("CLUSTER", arity: -2, Flags.None, Group.Cluster, since: "3.0.0",
        Summary = "Contains the subcommands that inspect and manage the cluster.", Complexity = "Depends on the subcommand.",
        Traits = Traits.ControlsLog)]
public static class ClusterCommands
{
    private static ReadOnlySpan<byte> BadSlot => "ERR Invalid or out of range slot"u8;

    [Command("CLUSTER|ADDSLOTS", arity: -3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "slot:integer+",
        Summary = "Assigns unassigned hash slots to this node.", Complexity = "O(N) where N is the number of slots.")]
    public static void AddSlots(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part) && TrySlots(ref call, out var slots))
            part.Members.AddSlots(ref call, session, slots, takesOver: false);
    }

    [Command("CLUSTER|ADDSLOTSRANGE", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "7.0.0",
        syntax: "range:{start-slot:integer end-slot:integer}+",
        Summary = "Assigns ranges of unassigned hash slots to this node.",
        Complexity = "O(N) where N is the number of slots in the ranges.")]
    public static void AddSlotsRange(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        bool takesOver = call.IsKeyword(call.Count - 1, "TAKEOVER"u8);
        if (IsReady(ref call, cluster, out ClusterModule part) && TryRanges(ref call, call.Count - (takesOver ? 1 : 0), out var slots))
            part.Members.AddSlots(ref call, session, slots, takesOver);
    }

    [Command("CLUSTER|DELSLOTS", arity: -3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "slot:integer+",
        Summary = "Marks hash slots as unassigned in this node's view of the cluster.",
        Complexity = "O(N) where N is the number of slots.", Traits = Traits.NeedsSlots)]
    public static void DelSlots(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part) && TrySlots(ref call, out var slots))
            part.Operate(ref call, session, op => op.RemoveSlots(slots));
    }

    [Command("CLUSTER|DELSLOTSRANGE", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "7.0.0",
        syntax: "range:{start-slot:integer end-slot:integer}+",
        Summary = "Marks ranges of hash slots as unassigned in this node's view of the cluster.",
        Complexity = "O(N) where N is the number of slots in the ranges.", Traits = Traits.NeedsSlots)]
    public static void DelSlotsRange(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part) && TryRanges(ref call, call.Count, out var slots))
            part.Operate(ref call, session, op => op.RemoveSlots(slots));
    }

    [Command("CLUSTER|FLUSHSLOTS", arity: 2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        Summary = "Removes all hash slots from this node. The node must be empty.", Complexity = "O(1)", Traits = Traits.NeedsSlots)]
    public static void FlushSlots(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part)) part.Operate(ref call, session, static op => op.FlushSlots());
    }

    [Command("CLUSTER|FLUSHSLOT", arity: -3, Flags.Write | Flags.Admin | Flags.NoAsyncLoading, Group.Cluster, since: "9.0.0",
        syntax: "slot:integer [flush-type:(ASYNC | SYNC)]", Categories = Acl.Keyspace | Acl.Dangerous,
        Summary = "Deletes all keys in a hash slot.", Complexity = "O(N) where N is the number of keys in the slot.",
        Traits = Traits.EmptiesSlots)]
    public static void FlushSlot(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out _)) return;
        bool hasMode = call.Count == 4 && (Ascii.EqualsIgnoreCase(call[3], "async") || Ascii.EqualsIgnoreCase(call[3], "sync"));
        if (call.Count > 4) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (!TrySlot(call[2], out int slot)) call.Reply.Error(BadSlot);
        else if (call.Count == 4 && !hasMode) call.Reply.Error(ErrorReplies.Syntax);
        else
        {
            SlotRemoval.Remove(call.Services, new SlotIndex((ushort)slot), RemovalReport.AsCommand);
            call.Reply.Ok();
        }
    }

    [Command("CLUSTER|BUMPEPOCH", arity: 2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        Tips = "nondeterministic_output",
        Summary = "Makes the config epoch of this node the highest in the cluster.", Complexity = "O(1)")]
    public static void BumpEpoch(ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        if (part.Routing.WhyNoEpoch is { } refusal)
        {
            call.Reply.Error("ERR " + refusal);
            return;
        }

        (bool bumped, ulong epoch) = part.Machine.Operate(node.Now, static op => op.BumpEpoch());
        byte[] text = Encoding.ASCII.GetBytes($"{(bumped ? "BUMPED" : "STILL")} {epoch}");
        if (bumped && call.MayBlock)
            part.AnswerWhenSaved(session, part.Machine.ConfigVersion, s => serving.Dispatcher.ReplyTo(s).Simple(text));
        else call.Reply.Simple(text);
    }

    [Command("CLUSTER|COUNT-FAILURE-REPORTS", arity: 3, Flags.Admin | Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0",
        syntax: "node-id",
        Tips = "nondeterministic_output",
        Summary = "Returns the number of nodes that currently report a node as failing.",
        Complexity = "O(N) where N is the number of reports.")]
    public static void CountFailureReports(ref CommandContext call, Session session, NodeState node, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        string id = Text(call[2]);
        (int? count, string? error) = part.Machine.Operate(node.Now, op => op.CountFailureReports(id));
        if (count is { } reports) call.Reply.Integer(reports);
        else call.Reply.Error("ERR " + error);
    }

    [Command("CLUSTER|COUNTKEYSINSLOT", arity: 3, Flags.Stale | Flags.ShowsData, Group.Cluster, since: "3.0.0", syntax: "slot:integer",
        Summary = "Returns the number of keys that this node stores in a hash slot of the selected database.", Complexity = "O(1)",
        Traits = Traits.NeedsSlots)]
    public static void CountKeysInSlot(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part) || !TryInteger(ref call, 2, out long slot)) return;
        if (slot is < 0 or >= SlotIndex.Count) call.Reply.Error("ERR Invalid slot"u8);
        else if (part.Machine.IsComingBack) call.Reply.Error("TRYAGAIN " + ClusterModule.JustStarted);
        else call.Reply.Integer(session.Db.CountInSlot(new SlotIndex((ushort)slot)));
    }

    [Command("CLUSTER|GETKEYSINSLOT", arity: 4, Flags.Stale | Flags.ShowsData, Group.Cluster, since: "3.0.0",
        syntax: "slot:integer count:integer", Tips = "nondeterministic_output",
        Summary = "Returns the names of keys that this node stores in a hash slot of the selected database, up to a count.",
        Complexity = "O(N) where N is the number of keys returned.", Traits = Traits.NeedsSlots)]
    public static void GetKeysInSlot(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        if (!TryInteger(ref call, 2, out long slot) || !TryInteger(ref call, 3, out long most)) return;
        if (slot is < 0 or >= SlotIndex.Count || most < 0)
        {
            call.Reply.Error("ERR Invalid slot or number of keys"u8);
            return;
        }

        if (part.Machine.IsComingBack)
        {
            call.Reply.Error("TRYAGAIN " + ClusterModule.JustStarted);
            return;
        }

        var keys = new KeyBuffer();
        session.Db.KeysInSlot(new SlotIndex((ushort)slot), (int)Math.Min(most, int.MaxValue), keys);
        call.Reply.Array(keys.Count);
        for (int i = 0; i < keys.Count; i++) call.Reply.Bulk(keys[i]);
    }

    [Command("CLUSTER|FAILOVER", arity: -2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "[options:(FORCE | TAKEOVER)]",
        Summary = "Starts a manual failover: this replica replaces its primary.", Complexity = "O(1)")]
    public static void Failover(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        bool takeover = call.Count == 3 && Ascii.EqualsIgnoreCase(call[2], "takeover");
        bool force = call.Count == 3 && Ascii.EqualsIgnoreCase(call[2], "force");
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongArity("cluster|failover"));
        else if (call.Count == 3 && !force && !takeover) call.Reply.Error(ErrorReplies.Syntax);
        else part.Members.Failover(ref call, session, takeover ? FailoverKind.Takeover : force ? FailoverKind.Force : FailoverKind.Planned);
    }

    [Command("CLUSTER|FORGET", arity: 3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0", syntax: "node-id",
        Summary = "Removes another node from this node's list of known nodes.", Complexity = "O(1)")]
    public static void Forget(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        string id = Text(call[2]);
        part.Operate(ref call, session, op => op.Forget(id));
    }

    [Command("CLUSTER|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "5.0.0",
        Summary = "Lists the subcommands of CLUSTER.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call, Session session)
    {
        call.Reply.Array(ClusterHelp.Lines.Length);
        foreach (string line in ClusterHelp.Lines) call.Reply.Simple(Encoding.ASCII.GetBytes(line));
    }

    [Command("CLUSTER|INFO", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0", Tips = "nondeterministic_output",
        Summary = "Returns the state and the statistics of the cluster as this node sees them.", Complexity = "O(1)")]
    public static void Info(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part))
            call.Reply.Verbatim(Encoding.Latin1.GetBytes(part.Machine.DescribeHealth()), "txt"u8);
    }

    [Command("CLUSTER|KEYSLOT", arity: 3, Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0", syntax: "key",
        Summary = "Returns the hash slot of a key.", Complexity = "O(N) where N is the number of bytes in the key.")]
    public static void KeySlot(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out _)) call.Reply.Integer(call.Db.KeySlots.Of(call[2]).Value);
    }

    [Command("CLUSTER|LINKS", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "7.0.0", Tips = "nondeterministic_output",
        Summary = "Lists the cluster bus connections to and from other nodes.", Complexity = "O(N) where N is the number of nodes.")]
    public static void Links(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out _)) ClusterReplies.Links(cluster!, call.Reply);
    }

    [Command("CLUSTER|MEET", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "ip port:integer [cluster-bus-port:integer^4.0.0]",
        Summary = "Connects this node to another node, so that they join the same cluster.", Complexity = "O(1)",
        History = ["4.0.0|Added the `cluster-bus-port` argument."])]
    public static void Meet(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        string address = Text(call[2]), portText = Text(call[3]);
        long busPort = 0;
        if (call.Count > 5) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (!TryNumber(call[3], out long port))
            call.Reply.Error(Encoding.Latin1.GetBytes($"ERR Invalid base port specified: {portText}"));
        else if (call.Count == 5 && !TryNumber(call[4], out busPort))
            call.Reply.Error(Encoding.Latin1.GetBytes($"ERR Invalid bus port specified: {Text(call[4])}"));
        else
        {
            long? bus = call.Count == 5 ? busPort : null;
            part.Operate(ref call, session, op => op.Meet(address, port, bus));
        }
    }

    [Command("CLUSTER|MYID", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0",
        Summary = "Returns the ID of this node.", Complexity = "O(1)")]
    public static void MyId(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part)) call.Reply.Bulk(part.Machine.Myself.Id.ToString());
    }

    [Command("CLUSTER|MYSHARDID", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "7.2.0", Tips = "nondeterministic_output",
        Summary = "Returns the ID of the shard that this node belongs to.", Complexity = "O(1)")]
    public static void MyShardId(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part)) call.Reply.Bulk(part.Machine.Myself.ShardId.ToString());
    }

    [Command("CLUSTER|NODES", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0", Tips = "nondeterministic_output",
        Summary = "Lists all known nodes with their state and hash slots, one per line.",
        Complexity = "O(N) where N is the number of nodes.")]
    public static void Nodes(ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        call.Reply.Verbatim(Encoding.Latin1.GetBytes(part.Machine.DescribeNodes(SlotRouter.ViewOf(session, node, serving))), "txt"u8);
    }

    [Command("CLUSTER|REPLICAS", arity: 3, Flags.Admin | Flags.Loading | Flags.Stale, Group.Cluster, since: "5.0.0", syntax: "node-id",
        Tips = "nondeterministic_output",
        Summary = "Lists the replicas of a primary.", Complexity = "O(N) where N is the number of replicas.")]
    public static void Replicas(ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        string id = Text(call[2]);
        ClusterNode? primary = part.Machine.Operate(node.Now, op => op.Find(id));
        if (primary is null) call.Reply.Error(Encoding.Latin1.GetBytes($"ERR Unknown node {id}"));
        else if (primary.IsReplica) call.Reply.Error("ERR The specified node is not a master"u8);
        else
        {
            call.Reply.Array(primary.Replicas.Count);
            foreach (ClusterNode replica in primary.Replicas)
                call.Reply.Bulk(Encoding.Latin1.GetBytes(part.Machine.DescribeNode(replica, SlotRouter.ViewOf(session, node, serving))));
        }
    }

    [Command("CLUSTER|SLAVES", arity: 3, Flags.Admin | Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0", syntax: "node-id",
        Tips = "nondeterministic_output",
        Doc = DocFlags.Deprecated, DeprecatedSince = "5.0.0", ReplacedBy = "`CLUSTER REPLICAS`",
        Summary = "Lists the replicas of a primary.", Complexity = "O(N) where N is the number of replicas.")]
    public static void Slaves(ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster) =>
        Replicas(ref call, session, node, serving, cluster);

    [Command("CLUSTER|REPLICATE", arity: -3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "args:(node-id | no-one:{no:NO one:ONE}^9.0.0)",
        Summary = "Makes this node a replica of a primary, or with NO ONE a primary without slots and data.", Complexity = "O(1)")]
    public static void Replicate(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        bool detaches = call.Count == 4 && call.IsKeyword(2, "NO"u8) && call.IsKeyword(3, "ONE"u8);
        if (call.Count > 3 && !detaches) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        else if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        else if (detaches) part.Members.Detach(ref call, session);
        else part.Members.Replicate(ref call, session, Text(call[2]));
    }

    [Command("CLUSTER|RESET", arity: -2, Flags.Admin | Flags.NoScript | Flags.Stale, Group.Cluster, since: "3.0.0",
        syntax: "[reset-type:(HARD | SOFT)]",
        Summary = "Removes this node from its cluster. A replica also deletes its data.",
        Complexity = "O(N) where N is the number of known nodes.")]
    public static void Reset(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        bool hard = call.Count == 3 && Ascii.EqualsIgnoreCase(call[2], "hard");
        bool soft = call.Count == 3 && Ascii.EqualsIgnoreCase(call[2], "soft");
        if (call.Count > 3 || (call.Count == 3 && !hard && !soft)) call.Reply.Error(ErrorReplies.Syntax);
        else part.Members.Reset(ref call, session, hard);
    }

    [Command("CLUSTER|SAVECONFIG", arity: 2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        Summary = "Saves the cluster configuration file to disk.", Complexity = "O(1)")]
    public static void SaveConfig(ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part)) part.SaveFor(session, s => serving.Dispatcher.ReplyTo(s).Ok());
    }

    [Command("CLUSTER|SET-CONFIG-EPOCH", arity: 3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "config-epoch:integer",
        Summary = "Sets the config epoch of a node that has not joined a cluster yet.", Complexity = "O(1)")]
    public static void SetConfigEpoch(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out ClusterModule part) && TryInteger(ref call, 2, out long epoch))
            part.Operate(ref call, session, op => op.SetConfigEpoch(epoch));
    }

    [Command("CLUSTER|SETSLOT", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "3.0.0",
        syntax: "slot:integer subcommand:(IMPORTING importing=node-id | MIGRATING migrating=node-id | NODE node=node-id | STABLE) "
            + "[TIMEOUT timeout:integer^8.0.0]",
        Summary = "Sets the owner of a hash slot, or its state during a migration.", Complexity = "O(1)", Traits = Traits.NeedsSlots)]
    public static void SetSlot(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!IsReady(ref call, cluster, out ClusterModule part)) return;
        if (part.Machine.Myself.IsReplica)
        {
            // A Valkey primary sends this to its replicas before it executes it itself. Here, a replica learns the slots from the bus.
            if ((session.Flags & SessionFlags.Primary) != 0) call.Reply.Ok();
            else call.Reply.Error("ERR Please use SETSLOT only with masters."u8);
            return;
        }

        if (!TrySlot(call[2], out int slot))
        {
            call.Reply.Error(BadSlot);
            return;
        }

        string action = Text(call[3]).ToUpperInvariant();
        int count = call.Count;
        if (count > 4 && Ascii.EqualsIgnoreCase(call[count - 1], "timeout"))
        {
            call.Reply.Error("ERR Missing timeout value"u8);
            return;
        }

        // How long Valkey waits for its replicas to know the slot's state. Ours get it with the next packet, and nobody waits.
        if (count > 5 && Ascii.EqualsIgnoreCase(call[count - 2], "timeout"))
        {
            if (!TryTimeout(ref call, count - 1)) return;
            count -= 2;
        }

        string id = count == 5 ? Text(call[4]) : "";
        Func<Operator, string?>? command = (action, count) switch
        {
            ("MIGRATING", 5) => op => op.SetSlotMigrating(slot, id),
            ("IMPORTING", 5) => op => op.SetSlotImporting(slot, id),
            ("NODE", 5) => op => op.SetSlotNode(slot, id),
            ("STABLE", 4) => op => op.SetSlotStable(slot),
            _ => null,
        };
        if (command is null) call.Reply.Error("ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP"u8);
        else if (action != "STABLE" && cluster!.Moves.WhyNoSetSlot(slot) is { } reason) call.Reply.Error($"ERR {reason}");
        else if (action == "NODE" && call.MayBlock && call.Services.Databases.VisibleCount > 1
            && id == part.Machine.Myself.Id.ToString() && part.Machine.Slots.ImportingFrom(slot) is { TakesCalls: true } source)
            part.EndImport(session, source, slot, command);
        else part.Operate(ref call, session, command);
    }

    [Command("CLUSTER|SHARDS", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "7.0.0", Tips = "nondeterministic_output",
        Summary = "Lists the shards of the cluster with their hash slots and nodes.", Complexity = "O(N) where N is the number of nodes.")]
    public static void Shards(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, ReplicationModule replication,
        ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out _)) ClusterReplies.Shards(session, node, serving, replication, cluster!, call.Reply);
    }

    [Command("CLUSTER|SLOTS", arity: 2, Flags.Loading | Flags.Stale, Group.Cluster, since: "3.0.0", Tips = "nondeterministic_output",
        Doc = DocFlags.Deprecated, DeprecatedSince = "7.0.0", ReplacedBy = "`CLUSTER SHARDS`",
        Summary = "Lists the ranges of hash slots with the nodes that serve them.", Complexity = "O(N) where N is the number of nodes.",
        History = ["4.0.0|Added node IDs to the reply.", "7.0.0|Added further addresses and host names of each node."])]
    public static void Slots(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, ReplicationModule replication,
        ClusterModule? cluster)
    {
        if (IsReady(ref call, cluster, out _)) ClusterReplies.Slots(session, node, serving, replication, cluster!, call.Reply);
    }

    /// <summary>Whether this is a node of a cluster, and its nodes.conf has been read.</summary>
    public static bool IsReady(ref CommandContext call, ClusterModule? cluster, out ClusterModule part)
    {
        part = cluster!;
        if (part is null) call.Reply.Error(ErrorReplies.ClusterDisabled);
        else if (!part.IsStarted) call.Reply.Error(ErrorReplies.Loading);
        return part is { IsStarted: true };
    }

    private static bool TrySlots(ref CommandContext call, out List<(int First, int Last)> slots)
    {
        slots = new List<(int, int)>(call.Count);
        for (int i = 2; i < call.Count; i++)
        {
            if (!TrySlot(call[i], out int slot))
            {
                call.Reply.Error(BadSlot);
                return false;
            }

            slots.Add((slot, slot));
        }

        return true;
    }

    private static bool TryRanges(ref CommandContext call, int end, out List<(int First, int Last)> ranges)
    {
        ranges = new List<(int, int)>(call.Count / 2);
        if (end % 2 == 1)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return false;
        }

        for (int i = 2; i < end; i += 2)
        {
            if (!TrySlot(call[i], out int first) || !TrySlot(call[i + 1], out int last))
            {
                call.Reply.Error(BadSlot);
                return false;
            }

            ranges.Add((first, last));
        }

        return true;
    }

    private static bool TrySlot(ReadOnlySpan<byte> text, out int slot)
    {
        bool good = TryNumber(text, out long value) && value is >= 0 and < SlotIndex.Count;
        slot = good ? (int)value : 0;
        return good;
    }

    private static bool TryTimeout(ref CommandContext call, int index)
    {
        if (!call.TryLong(index, out long timeoutMs, ErrorReplies.TimeoutNotAnInteger)) return false;
        if (timeoutMs >= 0) return true;
        call.Reply.Error(ErrorReplies.TimeoutNegative);
        return false;
    }

    private static bool TryInteger(ref CommandContext call, int index, out long value)
    {
        if (TryNumber(call[index], out value)) return true;
        call.Reply.Error(ErrorReplies.NotAnInteger);
        return false;
    }

    private static bool TryNumber(ReadOnlySpan<byte> text, out long value) =>
        Utf8Parser.TryParse(text, out value, out int used) && used == text.Length && text[0] != '+';

    private static string Text(ReadOnlySpan<byte> argument) => Encoding.Latin1.GetString(argument);
}

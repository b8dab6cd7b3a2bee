using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// Moves a slot with its keys from one primary to another, with the commands that every server since 3.0 has: CLUSTER SETSLOT IMPORTING and
/// MIGRATING, MIGRATE for batches of keys, and CLUSTER SETSLOT NODE, first at the target, so that the slot always has an owner.
/// </summary>
public sealed class SlotMover(ClusterMap map, ClusterLog log, ClusterRequest request)
{
    private const int DumpFooterBytes = 10;
    private const string ZeroDigest = "0000000000000000000000000000000000000000";

    /// <summary>Whether the cluster is being fixed. In this case, a slot without an owner is assigned to the target.</summary>
    public bool Fixing { get; init; }

    /// <summary>The start of the line that redis-cli prints for each slot.</summary>
    public static string Announcement(ClusterNode source, ClusterNode target, int slot) =>
        $"Moving slot {slot} from {source.Address} to {target.Address}: ";

    /// <summary>Moves a slot; false after an error, which is printed.</summary>
    public bool Move(ClusterNode source, ClusterNode target, int slot, bool announce)
    {
        if (announce) log.Part(Announcement(source, target, slot));

        // After an interrupted run, the target may have everything, but the source may not know it yet.
        if (!target.Slots.Has(slot) && !Hand(source, target, slot, announce)) return false;
        if (announce) log.Line("");
        if (!Announce([source, .. map.Masters.Where(m => m != source && m != target)], target, slot)) return false;
        source.Slots.Remove(slot);
        target.Slots.Add(slot);
        return true;
    }

    /// <summary>Moves the keys of a slot, and makes the target its owner.</summary>
    private bool Hand(ClusterNode source, ClusterNode target, int slot, bool announce)
    {
        bool isResumed = target.View.Importing.Any(open => open.Slot == slot);
        if (!target.SetSlot(slot, "IMPORTING", source)) return false;
        if (!isResumed && !Fixing && !request.Replace && HasOldKeys(target, slot)) return false;
        if (!source.SetSlot(slot, "MIGRATING", target))
        {
            // The slot would stay open at the target, and nothing else could be moved.
            if (target.CountKeys(slot) == 0) target.SetStable(slot);
            return false;
        }

        if (MoveKeys(source, target, slot, showDots: announce)) return target.SetSlot(slot, "NODE", target);
        if (announce) log.Line("");

        // Clients may have written to a slot that was empty when KeyTransfer checked it.
        if (KeyTransfer.Obstacle(source, target) is not null) Abandon(source, target, slot);
        else if (!Fixing)
            log.Bad($"[ERR] Slot {slot} is still open. To finish the move, run: {log.Commands.Tool($"fix {source.Address}")}");
        return false;
    }

    /// <summary>
    /// Whether a target already has keys of a slot that nobody has begun to move to it. If so, the slot is closed. The old keys would mix
    /// with those that are moved, and keys that were deleted meanwhile would be back.
    /// </summary>
    private bool HasOldKeys(ClusterNode target, int slot)
    {
        long keys = target.CountKeys(slot);
        if (keys == 0) return false;
        if (!target.SetStable(slot) || keys < 0) return true;
        log.Bad($"\n[ERR] Slot {slot} was not moved, because {target.Address} has {keys} old keys of it, for example from an older dump. "
            + $"CLUSTER GETKEYSINSLOT {slot} lists them. They may be the only "
            + "copies: save them first with --rdb FILE. "
            + StrayFindings.Removal(target.Observe(), Layout.SetOf([slot]), log.Commands).Text
            + "\nThen run this command again, and copy those back that you need with restore and "
            + $"{log.Option(log.Commands.UsesVerbs ? "merge" : "only-missing")}.");
        return true;
    }

    /// <summary>Closes a slot without moving its keys, so that the source keeps it. False if the target has keys of it.</summary>
    public bool Abandon(ClusterNode source, ClusterNode target, int slot)
    {
        // The source first, so that it no longer redirects clients to the target.
        if (!source.SetStable(slot)) return false;
        long keys = target.CountKeys(slot);
        if (keys == 0) return target.SetStable(slot);
        log.Bad($"[ERR] Slot {slot} stays open, because clients have written keys to {target.Address} meanwhile, and would not "
            + "find them otherwise.");
        source.SetSlot(slot, "MIGRATING", target);
        return false;
    }

    /// <summary>Moves the keys of a slot without changing its owner.</summary>
    public bool MoveCold(ClusterNode source, ClusterNode target, int slot)
    {
        log.Part(Announcement(source, target, slot));
        bool moved = MoveKeys(source, target, slot, showDots: true);
        log.Line("");
        return moved;
    }

    /// <summary>
    /// Sets the new owner at the other nodes, at all of them at the same time, because each writes to its disk before it replies. One that
    /// has given away its last slot may have become a replica; this is not an error.
    /// </summary>
    private bool Announce(ClusterNode[] nodes, ClusterNode target, int slot)
    {
        string[] command = ["CLUSTER", "SETSLOT", slot.ToString(), "NODE", target.Id];
        bool isDone = true;
        foreach (ClusterNode node in nodes) isDone &= node.TrySend(command);
        if (!isDone) return false;
        foreach (ClusterNode node in nodes)
        {
            if (node.TryReceive(out string fault) || ForeignText.ErrorOf(fault) == KnownError.SetSlotOnReplica) continue;
            log.Bad($"Node {node.Address} replied with error:\n{fault}");
            isDone = false;
        }

        return isDone;
    }

    private bool MoveKeys(ClusterNode source, ClusterNode target, int slot, bool showDots)
    {
        // Moving and comparing large values takes longer than other commands.
        source.SetTimeout(2 * request.TimeoutMs);
        target.SetTimeout(2 * request.TimeoutMs);
        return source.InEachDatabase(database => MoveKeys(source, target, slot, database, showDots));
    }

    private bool MoveKeys(ClusterNode source, ClusterNode target, int slot, int database, bool showDots)
    {
        while (true)
        {
            if (!source.Ask(out Reply page, "CLUSTER", "GETKEYSINSLOT", slot.ToString(), request.Pipeline.ToString())) return false;
            if (page.Elements.Count == 0) return true;
            byte[][] keys = page.Elements.Select(k => k.Bytes).ToArray();
            if (!Migrate(source, target, slot, database, keys)) return false;
            if (showDots) log.Part(new string('.', keys.Length));
        }
    }

    private bool Migrate(ClusterNode source, ClusterNode target, int slot, int database, byte[][] keys)
    {
        if (source.Call(MigrateCommand(request, target.AsSeenBy(source), database, keys, replace: false)) is not { } reply) return false;
        if (!reply.IsError) return true;
        bool busy = ForeignText.ErrorOf(reply.Text) == KnownError.KeyOnTarget;
        bool unserved = !busy && !IsServed(source, slot);
        if (!busy && !unserved)
        {
            log.Bad($"\nNode {source.Address} replied with error:\n{reply.Text}");
            return false;
        }

        if (unserved && Fixing)
        {
            log.Warn($"*** Slot was not served, setting owner to node {target.Address}.");
            source.SetSlot(slot, "NODE", target);
        }

        if (busy && !target.InDatabase(database, () => MayReplace(source, target, keys))) return false;
        if (source.Call(MigrateCommand(request, target.AsSeenBy(source), database, keys, replace: busy)) is not { } again) return false;
        if (!again.IsError) return true;
        log.Bad($"\nNode {source.Address} replied with error:\n{again.Text}");
        return false;
    }

    // MIGRATE host port "" db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] KEYS key …

    /// <summary>The command that moves keys to another node.</summary>
    public static byte[][] MigrateCommand(
        ClusterRequest request, Endpoint target, int database, byte[][] keys, bool replace, bool copy = false)
    {
        var words = new List<string> { "MIGRATE", target.Host, target.Port.ToString(), "", database.ToString(),
            request.TimeoutMs.ToString() };
        if (copy) words.Add("COPY");
        if (replace) words.Add("REPLACE");
        words.AddRange(AuthArguments(request.Credentials));
        words.Add("KEYS");
        return [.. words.Select(LosslessUtf8.GetBytes), .. keys];
    }

    /// <summary>The arguments of MIGRATE for authentication at the target.</summary>
    private static string[] AuthArguments(Credentials credentials) => credentials switch
    {
        { Password: null } => [],
        { User: null } => ["AUTH", credentials.Password],
        _ => ["AUTH2", credentials.User, credentials.Password],
    };

    private static bool IsServed(ClusterNode node, int slot) =>
        node.RequestViews() is { } views && views.Any(v => v.Slots.Has(slot));

    /// <summary>The keys whose values differ between two nodes; null if that cannot be found out.</summary>
    private static List<string>? Different(ClusterNode source, ClusterNode target, byte[][] keys)
    {
        List<string> different = [];
        byte[][] digest = ["DEBUG"u8.ToArray(), "DIGEST-VALUE"u8.ToArray(), .. keys];
        if (source.Call(digest) is { IsError: false } ours && target.Call(digest) is { IsError: false } theirs)
        {
            for (int i = 0; i < keys.Length && i < ours.Elements.Count && i < theirs.Elements.Count; i++)
            {
                (string a, string b) = (ours.Elements[i].Text, theirs.Elements[i].Text);
                if (a != ZeroDigest && b != ZeroDigest && a != b) different.Add(LosslessUtf8.GetString(keys[i]));
            }

            return different;
        }

        // DEBUG is off by default. The payload of DUMP ends with a version and a checksum, which differ between servers.
        foreach (byte[] key in keys)
        {
            if (Dump(source, key) is not { } ourDump || Dump(target, key) is not { } theirDump) return null;
            if (ourDump.IsNull || theirDump.IsNull) continue;
            if (!ourDump.Bytes.AsSpan(..^DumpFooterBytes).SequenceEqual(theirDump.Bytes.AsSpan(..^DumpFooterBytes)))
                different.Add(LosslessUtf8.GetString(key));
        }

        return different;
    }

    /// <summary>The reply to DUMP, which is null if the node does not have the key; null after another error.</summary>
    private static Reply? Dump(ClusterNode node, byte[] key)
    {
        // With ASKING, a node that imports the slot replies, too. One that migrates it redirects to keys that have gone.
        if (!node.Do("ASKING") || node.Call("DUMP"u8.ToArray(), key) is not { } reply) return null;
        if (!reply.IsError) return reply;
        return reply.Text.StartsWith("ASK ", StringComparison.Ordinal) ? Reply.Null() : null;
    }

    /// <summary>Whether existing keys at the target can be replaced: the option is set, or they have the same values.</summary>
    private bool MayReplace(ClusterNode source, ClusterNode target, byte[][] keys)
    {
        log.Warn("\n*** Target key exists");
        if (!request.Replace)
        {
            log.Warn("*** Checking key values on both nodes...");
            if (Different(source, target, keys) is not { } different)
            {
                log.Bad("*** Value check failed!");
                return false;
            }

            if (different.Count > 0)
            {
                log.Bad($"*** Found {different.Count} key(s) in both source node and target node having different values.\n"
                    + $"    Source node: {source.Address}\n    Target node: {target.Address}\n    Keys(s):");
                foreach (string key in different) log.Bad($"    - {key}");
                log.Bad("Please fix the above key(s) manually and try again or relaunch the command \n"
                    + "with --cluster-replace option to force key overriding. That discards the values on the target.");
                return false;
            }
        }

        log.Warn("*** Replacing target keys...");
        return true;
    }
}

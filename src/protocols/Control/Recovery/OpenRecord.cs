using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>An intent or a decision of a transaction across shards, as CLUSTER TRANSACTIONS LIST shows it.</summary>
/// <param name="Id">The id of the transaction.</param>
/// <param name="IsIntent">Whether the node's part has yet to run. Otherwise it has run, and other shards have yet to run theirs.</param>
/// <param name="Slots">The slots that it names on this node.</param>
/// <param name="WaitsFor">A slot of each shard that it waits for.</param>
public sealed record OpenRecord(string Id, bool IsIntent, IReadOnlyList<long> Slots, IReadOnlyList<long> WaitsFor)
{
    /// <summary>A transaction takes milliseconds, and the failover of a durable shard less than this.</summary>
    public const int OldMs = 5_000;

    private const int MaxShownSlots = 8;

    /// <summary>No way has orders: only an operator may give up that a transaction is whole.</summary>
    public Incident IncidentOn(ObservedNode node, CommandText commands)
    {
        string End(string outcome) => commands.Node(node.Host, node.Port, $"CLUSTER TRANSACTIONS END {commands.Word(Id)} {outcome}");
        var wait = new WayOut("Let that shard serve again.", "The transaction then ends by itself, whole or not at all if the shard has "
            + "kept its data. If its slots are given to others instead, the parts that have not run are dropped.");
        return new Incident(IncidentKind.OpenTransaction, Story(node.Address), IsIntent
            ? [
                wait, new($"Drop this node's part: {End("ABORT")}", "That frees the slots. Other shards may have run their parts."),
                new($"Run this node's part: {End("COMMIT")}", "That frees the slots. Other shards may never run their parts."),
            ]
            : [wait, new($"Give up the decision: {End("ABORT")}", "This node has run its part. Other shards may never run theirs.")]);
    }

    public string Story(string address) =>
        $"The transaction {Id} on {address} waits for the shard with {Text(WaitsFor)}. "
        + (IsIntent ? $"It keeps {Text(Slots)} locked." : $"It holds back backups, and moves of {Text(Slots)}.");

    private static string Text(IReadOnlyList<long> slots) =>
        (slots.Count == 1 ? "slot " : "slots ") + string.Join(", ", slots.Take(MaxShownSlots))
        + (slots.Count > MaxShownSlots ? $" and {slots.Count - MaxShownSlots} more" : "");
}

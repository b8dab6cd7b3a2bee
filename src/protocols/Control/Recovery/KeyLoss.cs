using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>
/// Slots of one former shard that lack their keys. A durable cluster has a line for each in an entry of its shared document.
/// </summary>
/// <param name="Slots">Those that nobody has restored or given up.</param>
/// <param name="UnixMs">The cluster's time just before they were emptied.</param>
/// <param name="BackupPosition">What the continuous backup had last reported as its end; null without one.</param>
public sealed record KeyLoss(SlotSet Slots, long UnixMs, string? BackupPosition)
{
    public const string Entry = "manager-lost-keys";

    /// <summary>The field of INFO that a node has if it can keep slots closed.</summary>
    public const string ClosingField = "facts_closes_slots";

    /// <summary>
    /// With this before a position, a restore goes to the end of the stream that has it. A backup can have more than it has reported, and
    /// its bucket less.
    /// </summary>
    public const string EndOf = "end-of:";

    private const string NoPosition = "-", ClosedWord = "closed";

    /// <summary>Whether the nodes keep applications from these slots.</summary>
    public bool IsClosed { get; init; }

    // What later releases have appended, each word after a space.
    private string UnknownWords { get; init; } = "";

    public static IEnumerable<KeyLoss> AllIn(string? entry) => LinesOf(entry).Select(Parse).OfType<KeyLoss>();

    /// <summary>The entry with further losses.</summary>
    public static string? With(string? entry, IEnumerable<KeyLoss> losses) =>
        Join(LinesOf(entry).Concat(losses.Select(static loss => loss.Encode())).Distinct());

    /// <summary>The entry without some slots, in the losses that the caller settles. Lines that this release cannot read stay.</summary>
    public static string? Without(string? entry, SlotSet slots, Func<KeyLoss, bool> isSettled)
    {
        List<string> lines = [];
        foreach (string line in LinesOf(entry))
        {
            if (Parse(line) is not { } loss || !isSettled(loss))
            {
                lines.Add(line);
                continue;
            }

            SlotSet left = Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => loss.Slots.Has(slot) && !slots.Has(slot)));
            if (left.Count > 0) lines.Add((loss with { Slots = left }).Encode());
        }

        return Join(lines);
    }

    private static string[] LinesOf(string? entry) => entry?.Split('\n') ?? [];

    private static string? Join(IEnumerable<string> lines) => string.Join('\n', lines) is [_, ..] entry ? entry : null;

    private static KeyLoss? Parse(string line) =>
        line.Split(' ') is [var ranges, var time, var position, .. var unknown] && SlotSet.Parse(ranges, ',') is { } slots
        && long.TryParse(time, out long unixMs)
            ? new KeyLoss(slots, unixMs, position == NoPosition ? null : position)
            {
                IsClosed = unknown.Contains(ClosedWord),
                UnknownWords = string.Join(' ', unknown.Where(static word => word != ClosedWord).Prepend("")),
            }
            : null;

    private string Encode() =>
        $"{Slots.Describe(',')} {UnixMs} {BackupPosition ?? NoPosition}{(IsClosed ? $" {ClosedWord}" : "")}{UnknownWords}";
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeRules;

/// <summary>What reads the log of changes.</summary>
public enum ReaderKind
{
    Plain,
    Backup,
    Standby,
}

/// <summary>A backup or a standby, and what it has stored.</summary>
/// <param name="Kind">Which of the two it is.</param>
/// <param name="Id">What it has stored as its own name.</param>
/// <param name="Name">The name or address of its client.</param>
/// <param name="Era">That of its stamps.</param>
/// <param name="Stored">In place of a generation, each slot has the stamp up to which all its changes are stored.</param>
/// <param name="SeenAtMs">The Unix time of its last report.</param>
public sealed record Registration(ReaderKind Kind, string Id, string Name, long Era, SlotRanges Stored, long SeenAtMs)
{
    public const int MaxIdLength = 64;

    public static SlotRanges AllSlots { get; } = SlotRanges.Between(0, SlotIndex.Count - 1);

    /// <summary>The latest Unix time that a backup can restore; 0 if there is none.</summary>
    public long RestorableUntilMs { get; init; }

    /// <summary>The Unix time of a backup's last upload; 0 if there was none.</summary>
    public long UploadedAtMs { get; init; }

    /// <summary>Whether a backup fails to save the shared settings that it was asked for.</summary>
    public bool LacksSettings { get; init; }

    /// <summary>Whether all nodes of a standby can follow a <see cref="GroupBarrier"/>.</summary>
    public bool FollowsBarriers { get; init; }

    /// <summary>The position up to which it has all slots.</summary>
    public ChangePosition Position =>
        Stored.With(AllSlots).Ranges.Min(static range => range.Generation) is > 1 and var stamp ? ChangePosition.EndOf(stamp) : default;

    public static bool IsId(string id) =>
        id.Length is > 0 and <= MaxIdLength && id.All(static it => char.IsAsciiLetterOrDigit(it) || it is '.' or '_' or ':' or '-');

    /// <summary>Null if the text is malformed. Later releases may add fields.</summary>
    public static Registration? Decode(string text)
    {
        var fields = new FieldReader(Encoding.Latin1.GetBytes(text));
        (var kind, string id, string name) = ((ReaderKind)fields.UpTo((int)ReaderKind.Standby), fields.Text(), fields.Text());
        if (!SlotRanges.TryParse(fields.Text(), out SlotRanges? stored)) return null;
        var read = new Registration(kind, id, name, fields.Number(), stored, fields.Number())
        {
            RestorableUntilMs = fields.Number(),
            UploadedAtMs = fields.Number(),
            FollowsBarriers = fields.Number() == 1,
            LacksSettings = !fields.IsComplete && fields.Number() == 1,
        };
        return fields.HasFailed || !IsId(id) || name.AsSpan().ContainsAnyExceptInRange('!', '~') ? null : read;
    }

    public string Encode() => Encoding.Latin1.GetString(new FieldWriter().Number((int)Kind).Text(Id).Text(Name).Text($"{Stored}")
        .Number(Era).Number(SeenAtMs).Number(RestorableUntilMs).Number(UploadedAtMs).Number(FollowsBarriers ? 1 : 0)
        .Number(LacksSettings ? 1 : 0).ToArray());

    /// <summary>This report, with the other slots of an earlier one: each shard of a standby reports its own.</summary>
    public Registration After(Registration? earlier) =>
        earlier?.Era == Era ? this with { Stored = earlier.Stored.Without(Stored).With(Stored) } : this;

    /// <summary>Whether it has yet to store changes that the files of one node cover, and those of no other.</summary>
    public bool Needs(IEnumerable<Cover> ofNode, IEnumerable<Cover> ofOthers)
    {
        Offer[] offers = [.. ofOthers.Select(static it => new Offer(0, it with { Through = Math.Min(it.Until, StampClock.Limit) }))];
        return ofNode.Any(cover => Stored.With(AllSlots).Common(cover.Slots).Ranges.Any(range => !Covers(
            offers, SlotRanges.Between(range.First, range.Last), Math.Max(range.Generation, cover.After),
            cover.Until == long.MaxValue ? cover.Through : cover.Until)));
    }

    private static bool Covers(Offer[] offers, SlotRanges slots, long after, long through)
    {
        while (after < through && ReadPlan.Of(offers, slots, after + 1) is { Availability: Availability.Covered } plan)
            after = plan.Through;
        return after >= through;
    }
}

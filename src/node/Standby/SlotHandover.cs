using System;
using System.Buffers.Text;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Storage;
using Hexad.Wire;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Standby;

/// <summary>In a slot move within a standby, the slots take their stamps along, and slot 0 all functions and definitions.</summary>
internal sealed class SlotHandover(StorageModule storage, ChangesModule changes, ShardStore store, SourceWrites writes, Survey survey)
{
    private const string Prefix = "standby ";

    public string? WhyNoMove => store.State.Role switch
    {
        StandbyRole.Copying => "the standby has yet to finish its first copy",
        StandbyRole.Following when store.State.Source!.IsUndivided => "the source of this standby is a single shard",
        StandbyRole.Stopped => "the standby has been stopped for a promotion",
        StandbyRole.Sealing or StandbyRole.Sealed => "this cluster is handing its role to its standby",
        StandbyRole.Importing => "this cluster imports from a server, until the cut-over",
        _ => null,
    };

    public string? WhyStays(SlotSet set)
    {
        if (store.State.Role != StandbyRole.Following || WhyNoMove is not null) return WhyNoMove;
        if (storage.ArrivingValues.IsOpenIn(set.Has)) return "a large value is arriving in them";
        SlotRanges slots = RangesOf(set);
        store.Hold(slots);
        return store.Rules?.MayGive(slots) == true ? null
            : "they have changes that cannot be applied, since another shard of the standby is further behind. See INFO standby";
    }

    public string? Give(SlotSet slots)
    {
        if (store.State.Role != StandbyRole.Following) return null;
        Handover handover = store.Rules!.Give(RangesOf(slots));
        FieldWriter fields = StandbySource.Write(new FieldWriter(), handover.Source).Bytes(handover.Slots.Encode().ToArray());
        // The other shards may not have compared with this one since the last change.
        var definitions = new CommandEncoder();
        if (slots.Has(0)) storage.AddDefinitions(definitions);
        return Prefix + Convert.ToBase64String(fields.Bytes(definitions.Bytes).ToArray());
    }

    /// <summary>Takes what the giver has said. Returns why its slots cannot come here, or null.</summary>
    public string? Take(SlotSet slots, string text, Func<SlotSet, string, string?> continueLog)
    {
        bool hasSlots = !store.Owned.IsEmpty;
        if (text.StartsWith(Prefix, StringComparison.Ordinal)) return TakeFromStandby(text[Prefix.Length..], hasSlots);
        if (!store.State.Role.AcceptsWrites())
        {
            if (hasSlots || store.Rules is not { } rules) return "the target refuses writes, and the source does not. See INFO standby";
            rules.Leave();
        }

        return text.Length == 0 ? null : continueLog(slots, text);
    }

    private static SlotRanges RangesOf(SlotSet slots) => SlotRanges.Of(slot => slots.Has(slot) ? 1 : 0);

    private string? TakeFromStandby(string text, bool hasSlots)
    {
        var fields = new FieldReader(Base64.IsValid(text) ? Convert.FromBase64String(text) : []);
        (StandbySource? source, StandbyRecord? record) = (StandbySource.Read(ref fields), StandbyRecord.Decode(fields.Bytes().ToArray()));
        byte[] definitions = fields.Bytes().ToArray();
        if (!fields.IsComplete || source is null || record is not Placed placed) return "the source names no valid stamps";
        if (changes.WhyNoLog() is { } reason) return $"the target cannot be a part of a standby: {reason}";
        var handover = new Handover(source, placed);
        if (store.Rules is not { } rules || !rules.MayTake(handover, hasSlots))
            return "the source follows another cluster, and the target does not. See INFO standby";
        survey.Cancel();
        string? fault = null;
        store.InUnit(() =>
        {
            // What it has kept from before the cluster was a standby must not count as the source's.
            if (placed.Stamps.Has(0) && !hasSlots) storage.Indexes.Reset();
            if (placed.Stamps.Has(0)) fault = Define(definitions);
            if (fault is null) rules.Take(handover, hasSlots);
        });
        return fault;
    }

    private string? Define(ReadOnlyMemory<byte> commands)
    {
        var stream = new SourceStream(writes);
        return writes.ReplaceFunctions([]) ?? stream.Run(commands.Span, slot: 0) ?? (stream.IsCut ? "a definition is cut off" : null);
    }
}

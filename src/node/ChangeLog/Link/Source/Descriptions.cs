using System;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.ChangeLog;

/// <summary>DESCRIBE: each primary describes its shard, and the client's node adds these up.</summary>
internal static class Descriptions
{
    public const string Topic = "changes.describe";

    public static RpcRequest Request(SlotRanges counted) =>
        new(Topic, new FieldWriter().Text($"{counted}").ToArray()) { IsRepeatable = true, AllowsMoving = true };

    public static void Answer(IncomingRpc rpc, NodeState node, LogState log, StampClock clock)
    {
        var fields = new FieldReader(rpc.Body);
        SlotSet counted = fields.Ranges().ToSet();
        if (!fields.IsComplete || rpc.Slots is not { } served)
        {
            rpc.Fail(ChangeRead.Malformed);
            return;
        }

        (long keys, long bytes, int slots) = (0, 0, 0);
        for (int slot = counted.Next(0, present: true); slot < SlotIndex.Count; slot = counted.Next(slot + 1, present: true))
        {
            var index = new SlotIndex((ushort)slot);
            if (!served.Has(slot)) continue;
            (keys, bytes, slots) = (keys + node.Databases.CountInSlot(index), bytes + node.Databases.BytesInSlot(index), slots + 1);
        }

        if (slots > 0 && !node.Options.IsSharded) bytes = Math.Max(0, node.Databases.UsedBytes - node.StartupBytes);
        // A shard without any of the slots has a byte, since 0 is no limit.
        long share = slots == 0 ? 1 : (long)Math.Min((double)node.Options.MaxMemoryBytes * slots / served.Count, ChangesModule.MaxStamp);
        LogSettings settings = log.Settings;
        var description = new SourceDescription(
            settings.Identity, settings.Era, node.Options.IsSharded && !log.IsUndivided, node.KeySlots.Groups, node.Databases.VisibleCount,
            clock.Read(node.Now), settings.MaxAgeMs, settings.MaxBytes, keys, bytes)
        {
            Referral = node.OwnReferral(),
            FencingPromotion = node.FencingPromotion is { } record ? StandbyRecord.Decode(record) as Transition : null,
        };
        bool isRegrouping = node.KeySlots.Rival is not null;
        rpc.Respond((description with { IsRegrouping = isRegrouping, IsStandby = node.IsStandby, MaxMemoryBytes = share }).Encode());
    }

    /// <summary>Null if a part is malformed. The first one is that of slot 0.</summary>
    public static SourceDescription? Sum(RpcResponses responses)
    {
        SourceDescription[] parts = [.. responses.Parts.Select(static it => SourceDescription.Decode(it.Body)).OfType<SourceDescription>()];
        return parts.Length != responses.Parts.Count ? null : parts[0] with
        {
            Version = LinkProtocol.Version,
            Era = Array.Exists(parts, static part => part.Era == 0) ? 0 : parts.Max(static part => part.Era),
            IsStandby = Array.Exists(parts, static part => part.IsStandby),
            IsRegrouping = Array.Exists(parts, static part => part.IsRegrouping),
            FencingPromotion = Array.Find(parts, static part => part.FencingPromotion is not null)?.FencingPromotion,
            Stamp = parts.Max(static part => part.Stamp),
            KeyCount = parts.Sum(static part => part.KeyCount),
            Bytes = parts.Sum(static part => part.Bytes),
            MaxMemoryBytes = Array.Exists(parts, static part => part.MaxMemoryBytes == 0) ? 0
                : (long)Math.Min(parts.Sum(static part => (double)part.MaxMemoryBytes), ChangesModule.MaxStamp),
        };
    }
}

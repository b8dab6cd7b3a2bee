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

    public static void Answer(IncomingRpc rpc, NodeState node, LogSettings settings, StampClock clock)
    {
        var fields = new FieldReader(rpc.Body);
        SlotSet counted = fields.Ranges().ToSet();
        if (!fields.IsComplete || rpc.Slots is not { } served)
        {
            rpc.Fail(ChangeRead.Malformed);
            return;
        }

        (long keys, long bytes) = (0, 0);
        for (int slot = counted.Next(0, present: true); slot < SlotIndex.Count; slot = counted.Next(slot + 1, present: true))
        {
            var index = new SlotIndex((ushort)slot);
            if (served.Has(slot)) (keys, bytes) = (keys + node.Databases.CountInSlot(index), bytes + node.Databases.BytesInSlot(index));
        }

        var description = new SourceDescription(
            settings.Identity, settings.Era, node.Options.IsSharded, node.KeySlots.Groups, node.Databases.VisibleCount,
            clock.Read(node.Now), settings.MaxAgeMs, settings.MaxBytes, keys, bytes);
        rpc.Respond((description with { IsStandby = node.IsStandby }).Encode());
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
            Stamp = parts.Max(static part => part.Stamp),
            KeyCount = parts.Sum(static part => part.KeyCount),
            Bytes = parts.Sum(static part => part.Bytes),
        };
    }
}

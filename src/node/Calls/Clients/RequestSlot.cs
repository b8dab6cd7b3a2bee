using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>Finds the slot of a call again: the key groups may have changed while it waited.</summary>
internal static class RequestSlot
{
    /// <summary>The slot of the first key of encoded commands, or null if they have none.</summary>
    public static int? Of(ReadOnlySpan<byte> commands, NodeState node) => SlotsOf(commands, node) is [var first, ..] ? first : null;

    /// <summary>Whether their keys have several slots.</summary>
    public static bool IsSplit(ReadOnlySpan<byte> commands, NodeState node) => SlotsOf(commands, node).Count > 1;

    // The first two at most.
    private static List<int> SlotsOf(ReadOnlySpan<byte> commands, NodeState node)
    {
        List<int> slots = [];
        var parser = new RequestParser();
        while (true)
        {
            parser.Reset();
            parser.Parse(commands, new RequestLimits { MaxBulkLength = int.MaxValue });
            if (parser.Count == 0) return slots;
            for (int i = 0; i < parser.Count; i++)
            {
                Arguments call = parser.Request(i, commands);
                if (node.Names.Find(call) is not { } row) continue;
                for (var keys = new CallKeys(row, call); keys.MoveNext();)
                {
                    int slot = keys.SlotBy(node.KeySlots);
                    if (!slots.Contains(slot)) slots.Add(slot);
                    if (slots.Count > 1) return slots;
                }
            }

            commands = commands[parser.EndOf(parser.Count - 1)..];
        }
    }
}

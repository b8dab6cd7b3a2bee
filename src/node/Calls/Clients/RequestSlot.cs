using System;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>Finds the slot of a call again: the key groups may have changed while it waited.</summary>
internal static class RequestSlot
{
    /// <summary>The slot of the first key of encoded commands, or null if they have none.</summary>
    public static int? Of(ReadOnlySpan<byte> commands, NodeState node)
    {
        var parser = new RequestParser();
        while (true)
        {
            parser.Reset();
            parser.Parse(commands, new RequestLimits { MaxBulkLength = int.MaxValue });
            if (parser.Count == 0) return null;
            for (int i = 0; i < parser.Count; i++)
            {
                Arguments call = parser.Request(i, commands);
                if (node.Names.Find(call) is not { } row) continue;
                var keys = new CallKeys(row, call);
                if (keys.MoveNext()) return keys.SlotBy(node.KeySlots);
            }

            commands = commands[parser.EndOf(parser.Count - 1)..];
        }
    }
}

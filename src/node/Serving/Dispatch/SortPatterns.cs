using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The patterns in SORT key [BY pattern] [LIMIT offset count] [GET pattern …] [STORE destination].</summary>
public static class SortPatterns
{
    /// <summary>Whether a call finds the names of further keys in its data.</summary>
    public static bool NameKeys(CommandRow row, in Arguments call, KeySlots slots) =>
        row.Keys is [.., { Begin: KeyBegin.Unknown }] && LeaveSlot(call, slot: -1, slots);

    /// <summary>Whether one of them may name a key of another slot.</summary>
    public static bool LeaveSlot(in Arguments call, int slot, KeySlots slots)
    {
        for (int i = 2; i < call.Count - 1; i++)
        {
            bool isBy = Ascii.EqualsIgnoreCase(call[i], "BY"u8), isGet = Ascii.EqualsIgnoreCase(call[i], "GET"u8);
            if (!isBy && !isGet && !Ascii.EqualsIgnoreCase(call[i], "STORE"u8)) continue;
            ReadOnlySpan<byte> pattern = call[++i];
            bool namesKeys = (isBy || isGet) && pattern.Contains((byte)'*');
            if (namesKeys && !(slots.TryOfPattern(pattern, out SlotIndex own) && own.Value == slot)) return true;
        }

        return false;
    }
}

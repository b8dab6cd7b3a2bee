using System;
using System.Text;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>Writes that may be combined. After the decision, nothing can be refused for the length of its reply or for memory.</summary>
public static class BoundedWrites
{
    /// <summary>Whether a call is a write whose reply and growth are bounded by its own length.</summary>
    public static bool Include(CommandRow row, in Arguments call)
    {
        if ((row.Flags & (Flags.Write | Flags.Asking)) != Flags.Write) return false;
        if (row.Has(Traits.RepliesBriefly)) return true;
        if (row.Has(Traits.RevealsValue | Traits.GrowsByOffset) || (row.Flags & Flags.Module) != 0) return false;
        if (!row.Has(Traits.ReadsByOption)) return Array.TrueForAll(row.Keys, static key => (key.Flags & KeyFlags.Access) == 0);
        for (int i = 3; i < call.Count; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "GET"u8)) return false;
        return true;
    }
}

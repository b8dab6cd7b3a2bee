using System;
using System.Linq;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Makes sets of slots.</summary>
internal static class Slots
{
    public static SlotSet All => Where(static _ => true);

    public static SlotSet Where(Func<int, bool> isIn) => Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(isIn));
}

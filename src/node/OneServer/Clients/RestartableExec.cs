using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>
/// Finds the transactions that start again on copies if a script needs another slot before any effect. They are forwarded, also to their
/// own node, since only then can the replies so far be dropped. Those of a group or hash tag have their keys together, and save that cost.
/// </summary>
internal static class RestartableExec
{
    /// <summary>The slot in which such a transaction without watched keys begins; otherwise null.</summary>
    public static int? SlotOf(OneServerModule port, IScriptFlags scripts, Transaction transaction)
    {
        if ((transaction.Any & Flags.RunsScript) == 0) return null;
        (int slot, bool hasWritten, bool mayRestart) = (CommandRouting.NoSlot, false, false);
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            Route route = port.RouteById[row.Id];
            var keys = new CallKeys(row, call.Words);
            if (keys.MoveNext())
            {
                if (!CommandRouting.LeadsToKeys(route) || ScriptSlots.HasGroupOrTag(call.Words[keys.Position], port.Calls.KeySlots))
                    return null;
                if (slot < 0) slot = keys.SlotBy(port.Calls.KeySlots);
                if (ScriptSlots.Leaves(slot, row, call.Words, port.Calls.KeySlots)) return null;
            }
            else if (route != Route.Script) return null;

            mayRestart = mayRestart || (route == Route.Script && !hasWritten && !scripts.UsesOnlyDeclaredKeys(row, call.Words));
            hasWritten |= (row.Flags & Flags.Write) != 0;
        }

        return !mayRestart ? null : slot >= 0 ? slot : port.Calls.AnySlot;
    }
}

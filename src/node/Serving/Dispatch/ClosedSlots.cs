using Hexad.Commands;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Slots that have lost their keys. Applications would take those for deleted, so only tools may use them.</summary>
public sealed class ClosedSlots(NodeState node, SessionTable sessions)
{
    private SlotSet? _slots;

    public int Count => _slots?.Count ?? 0;

    public void Set(SlotSet slots)
    {
        _slots = slots.Count > 0 ? slots : null;
        node.Set(NodeConditions.SlotsClosed, _slots is not null);
    }

    /// <summary>The error for a call that names a key in one of them, or that reads keys without naming any; otherwise null.</summary>
    public string? RefusalOf(Session session, CommandRow row, in Arguments call)
    {
        if (_slots is null || session.User is null) return null;
        // On the port for clients, "hexad cli" has that user too.
        if (session.Port is null && sessions.IsManagement(session)) return null;
        // In a cluster that is configured by hand, tools have no user of their own.
        if ((session.Flags & SessionFlags.SeesCluster) != 0) return null;
        bool namesKey = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            if ((keys.Flags & KeyFlags.NotKey) != 0) continue;
            if (_slots.Has(node.KeySlots.Of(call[keys.Position]).Value)) return Refusals.IsLost;
            namesKey = true;
        }

        return !namesKey && (row.Flags & (Flags.ReadOnly | Flags.RunsScript)) == Flags.ReadOnly ? Refusals.IsLost : null;
    }
}

using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>The holds of both kinds of migration; <paramref name="slots"/> is null outside cluster mode.</summary>
public sealed class MigrationHolds(KeyMigrations keys, SlotMigrations? slots) : IMigrationHolds
{
    public bool HoldsSlot(Session session, CommandRow row, in Arguments call) => slots is not null && slots.Holds(session, row, call);

    public bool HoldsKeys(Session session, CommandRow row, in Arguments call, Flags effective) => keys.Holds(session, row, call, effective);

    public bool MovesKeysOf(int slot) => keys.MovesKeysOf(slot);

    public bool IsExport(Session session) => slots?.Export?.Session == session;
}

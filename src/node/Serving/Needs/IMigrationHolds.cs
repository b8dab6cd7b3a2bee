using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Holds back calls whose keys are on their way to another node. A held session goes on when the migration has ended.</summary>
public interface IMigrationHolds
{
    /// <summary>Whether a call has to wait for the outcome of a migration of its slot.</summary>
    bool HoldsSlot(Session session, CommandRow row, in Arguments call);

    /// <summary>Whether a call has to wait for MIGRATE.</summary>
    bool HoldsKeys(Session session, CommandRow row, in Arguments call, Flags effective);

    /// <summary>Whether MIGRATE is sending a key of a slot.</summary>
    bool MovesKeysOf(int slot);

    /// <summary>Whether the output of a session is a copy of slots.</summary>
    bool IsExport(Session session);
}

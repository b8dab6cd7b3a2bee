using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Checks calls against the rights of users.</summary>
public interface IAccessControl
{
    /// <summary>Whether a session may make a call. A denial is not logged.</summary>
    bool Allows(Session session, CommandRow row, in Arguments call);

    /// <summary>A quick check of the most common calls; false means that <see cref="Check"/> has to decide.</summary>
    bool AllowsAtOnce(SessionUser user, CommandRow row, in Arguments call);

    /// <summary>Checks a call, and logs a denial. <paramref name="position"/> is the argument that it is about.</summary>
    Denial Check(Session session, CommandRow row, in Arguments call, CallOrigin origin, out int position);

    /// <summary>Whether a call may read keys that it does not name (SORT with BY or GET).</summary>
    bool MayReadAllKeys(SessionUser? user, CommandRow row, in Arguments call);
}

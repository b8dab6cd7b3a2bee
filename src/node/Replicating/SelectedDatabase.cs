using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>
/// Commands of a replication stream and the database that it has selected. A primary may have more databases than its replica, and selects
/// one also for commands that do not use it, such as PUBLISH. So it is not SELECT that fails, but a command that needs the database.
/// </summary>
internal static class SelectedDatabase
{
    // No server has a database with this number.
    private const int Invalid = int.MaxValue;

    /// <summary>Whether the call is SELECT, and the number that it names.</summary>
    public static bool IsSelect(in Arguments call, out int index)
    {
        index = Invalid;
        if (call.Count != 2 || !Ascii.EqualsIgnoreCase(call[0], "SELECT")) return false;
        if (NumberText.TryInt64(call[1], out long number) && number is >= 0 and < Invalid) index = (int)number;
        return true;
    }

    /// <summary>Whether the effect of a call depends on the selected database.</summary>
    public static bool IsUsedBy(CommandRow? row) => row is not null
        && ((row.Flags & Flags.RunsScript) != 0 || ((row.Flags & Flags.Write) != 0 && row.Keys.Length > 0)
            || row.Has(Traits.EmptiesDatabase));
}

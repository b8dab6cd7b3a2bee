using System;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>A rotation revokes the secrets of an <see cref="Invitation"/> along with its token, unless it knows the new machine.</summary>
internal static class OutdatedInvitation
{
    private const string Cause = "If this lasts, 'hexad rotate' has replaced the secrets during this set-up.";

    /// <summary>Adds the way out to the error of a set-up whose secrets were refused.</summary>
    public static string WithAdvice(MachineDirectory machine, string error)
    {
        bool isKeyRefused = error.Contains("has other secrets", StringComparison.Ordinal);
        if (SetupMarks.IsFounding(machine))
        {
            // With a valid service key, a standby registers and catches up.
            return !isKeyRefused || machine.Settings.StandbyOf.Length == 0 ? error
                : $"{error} {Cause} On each machine of the standby, run 'hexad service stop' and move its directory away. "
                    + "Then repeat 'hexad create --standby-of' with a new token, and the joins.";
        }

        return !isKeyRefused && !error.Contains("WRONGPASS", StringComparison.Ordinal) ? error
            : $"{error} {Cause} On {machine.Settings.Address}, run 'hexad service stop' and move its directory away. "
                + "Then repeat 'hexad join' with a new token.";
    }
}

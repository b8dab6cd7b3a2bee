using System.Globalization;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>Which program uses the address of an instance.</summary>
public enum OccupantKind
{
    /// <summary>None: the ports are free.</summary>
    None,

    /// <summary>The instance itself.</summary>
    Instance,

    /// <summary>Another program.</summary>
    Stranger,

    /// <summary>A program that does not respond to INFO, while the process in the pid file is alive: it may be the instance.</summary>
    Unidentified,
}

/// <summary>
/// The program that uses the address of an instance, identified by the pid file, by INFO at the address, and by its ports. Only an
/// <see cref="OccupantKind.Instance"/> may be stopped. A pid file alone proves nothing: it remains after a crash, and the system reuses
/// process ids.
/// </summary>
/// <param name="Kind">What is known about it.</param>
/// <param name="Pid">Its process id, if it is known.</param>
public sealed record Occupant(OccupantKind Kind, int? Pid)
{
    /// <summary>Identifies the program.</summary>
    /// <param name="info">The reply to INFO server at the address; null if there was none.</param>
    /// <param name="writtenPid">The process id in the pid file; null if there is no file, or no such process.</param>
    /// <param name="configFile">The configuration file of the instance.</param>
    /// <param name="isTaken">Whether the client port or the bus port is in use.</param>
    public static Occupant Of(string? info, int? writtenPid, string configFile, bool isTaken)
    {
        if (info is not null && InfoText.Field(info, "process_id") is { } id)
        {
            int? pid = int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
            // In two containers, two instances can have the same process id. Their configuration files differ.
            bool isInstance = pid is not null && pid == writtenPid
                && InfoText.Field(info, "config_file") is { } reported && RealPath.AreSame(reported, configFile);
            return new Occupant(isInstance ? OccupantKind.Instance : OccupantKind.Stranger, pid);
        }

        if (!isTaken) return new Occupant(OccupantKind.None, null);
        return writtenPid is null ? new Occupant(OccupantKind.Stranger, null) : new Occupant(OccupantKind.Unidentified, writtenPid);
    }
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The files that show how far a machine has come on its way into a cluster.</summary>
internal static class SetupMarks
{
    /// <summary>A directory with this file and without settings may be set up anew. If its service has run, it may have data.</summary>
    public const string IncompleteMark = "machine.incomplete";

    /// <summary>Lists the services of the first three machines, once they are known.</summary>
    public const string FoundingFile = "founding";

    /// <summary>Lists the services that a joining machine asks.</summary>
    public const string JoiningFile = "joining";

    /// <summary>Lists the services of a new standby's source.</summary>
    public const string SourceFile = "source";

    public static bool IsPending(MachineDirectory machine) => IsFounding(machine) || Files.Exists(machine.PathOf(JoiningFile));

    /// <summary>Whether the port for clients must stay closed.</summary>
    public static bool KeepsClientsOut(MachineDirectory machine) => IsPending(machine) || AwaitsPeers(machine);

    /// <inheritdoc cref="ContainerFolder.AwaitsPeersMark"/>
    public static bool AwaitsPeers(MachineDirectory machine) => Files.Exists(new ContainerFolder(machine).AwaitsPeersMark);

    public static bool IsFounding(MachineDirectory machine) => Files.Exists(machine.PathOf(FoundingFile));

    public static void MarkFounder(MachineDirectory machine, IEnumerable<Endpoint> source)
    {
        Write(machine, SourceFile, source);
        Write(machine, FoundingFile, []);
    }

    public static void MarkJoining(MachineDirectory machine, IEnumerable<Endpoint> contacts) => Write(machine, JoiningFile, contacts);

    public static void Write(MachineDirectory machine, string name, IEnumerable<Endpoint> services) =>
        MachineDirectory.Write(machine.PathOf(name), string.Concat(services.Select(static service => $"{service}\n")));
}

using System.Globalization;
using System.IO;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

internal enum TroubleKind
{
    /// <summary>It has failed, and waits for its next start.</summary>
    Failed,

    /// <summary>It has been started again, and has yet to show that the failure is over.</summary>
    Restarted,

    /// <summary>A client has sent SHUTDOWN.</summary>
    ShutDown,

    /// <summary>It runs and votes, but has not loaded its data.</summary>
    DamagedData,

    /// <summary>It cannot run, since it does not know its id or how it has voted.</summary>
    DamagedIdentity,
}

/// <summary>
/// What is wrong with a node, in the file <c>node-N.trouble</c>. Its <see cref="NodeKeeper"/> writes that for the other processes. To
/// have a node started that is down, they delete it. It counts only while the service runs, and so is not synced.
/// </summary>
/// <param name="Kind">The state of the node.</param>
/// <param name="FailureCount">How often it has failed in a row.</param>
/// <param name="Error">The last error, in one line.</param>
/// <param name="HasUnfitData">Whether it has failed because its intact files need other options or another release.</param>
internal sealed record NodeTrouble(TroubleKind Kind, int FailureCount, string Error, bool HasUnfitData = false)
{
    private const int LastingFailureCount = 3;
    private const string UnfitDataLine = "unfit-data";

    /// <summary>Whether the node will read its configuration and the secrets anew before it runs again.</summary>
    public bool IsDown => Kind is TroubleKind.Failed or TroubleKind.ShutDown or TroubleKind.DamagedIdentity;

    public bool IsDamage => Kind is TroubleKind.DamagedData or TroubleKind.DamagedIdentity;

    public bool KeepsFailing => Kind is TroubleKind.Failed or TroubleKind.Restarted && FailureCount >= LastingFailureCount;

    /// <summary>Null if nothing is known to be wrong.</summary>
    public static NodeTrouble? Of(MachineDirectory machine, int index)
    {
        string file = machine.TroubleFile(index);
        try
        {
            if (!Files.Exists(file) || Files.ReadAllLines(file) is not [var code, var count, var error, .. var rest]) return null;
            return Codes.Parse<TroubleKind>(code) is { } kind && int.TryParse(count, CultureInfo.InvariantCulture, out int failureCount)
                ? new NodeTrouble(kind, failureCount, error, rest is [UnfitDataLine]) : null;
        }
        catch (FileNotFoundException)
        {
            // The trouble has just ended.
            return null;
        }
    }

    public static bool IsStored(MachineDirectory machine, int index) => Files.Exists(machine.TroubleFile(index));

    /// <summary>Null deletes the file. So does a full disk, since no state misleads less than an old one.</summary>
    public static void Store(MachineDirectory machine, int index, NodeTrouble? trouble)
    {
        string file = machine.TroubleFile(index), draft = file + ".new";
        if (trouble is null)
        {
            Files.Delete(file);
            return;
        }

        try
        {
            string[] lines = [Codes.Of(trouble.Kind), $"{trouble.FailureCount}", trouble.Error];
            if (trouble.HasUnfitData) lines = [.. lines, UnfitDataLine];
            Files.WriteAllLines(draft, lines);
            Files.Move(draft, file, overwrite: true);
        }
        catch (IOException)
        {
            Files.Delete(file);
            throw;
        }
    }

    /// <summary>Has the nodes started that are down, and deletes what an earlier run of the service has left.</summary>
    public static void RequestStarts(MachineDirectory machine)
    {
        bool isRunning = ServiceLock.IsRunning(machine);
        for (int index = 0; index < machine.Nodes.Count; index++)
        {
            if (Of(machine, index) is { } trouble && (trouble.Kind != TroubleKind.DamagedData || !isRunning)) Store(machine, index, null);
        }
    }
}

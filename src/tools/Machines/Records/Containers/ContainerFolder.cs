using System.IO;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The files of <c>hexad run</c> in a machine's directory.</summary>
internal sealed class ContainerFolder(MachineDirectory machine)
{
    public string Root => machine.PathOf(MachineDirectory.ContainerFolderName);

    public string SettingsFile => Path.Join(Root, "settings");

    /// <summary>Says why the container has no machine yet.</summary>
    public string WaitFile => Path.Join(Root, "waiting");

    /// <summary>
    /// Keeps the port for clients closed until the cluster has three copies. Until then, the first container could lose its volume, find
    /// the others empty, and begin a second cluster.
    /// </summary>
    public string AwaitsPeersMark => Path.Join(Root, "awaits-peers");

    /// <summary>Exists from the start of a new cluster until that has the settings of <c>hexad run</c>.</summary>
    public string UnappliedMark => Path.Join(Root, "unapplied");

    public bool IsRunning => LockFile.Excludes(LockPath, FileShare.Read);

    /// <summary>Null unless the container runs, and waits for its machine.</summary>
    public string? WhyWaiting => Files.Exists(WaitFile) && IsRunning ? Files.ReadAllText(WaitFile) : null;

    private string LockPath => Path.Join(Root, "lock");

    /// <summary>Whether the end of the service would also end its container, and with it the command that has stopped it.</summary>
    public static bool EndsWithService(MachineDirectory machine) => new ContainerFolder(machine).IsRunning
        || (ServiceLock.IsRunning(machine) && Files.Exists(machine.PidFile) && Files.ReadAllText(machine.PidFile).Trim() == "1");

    /// <summary>Creates the folder, and keeps a second container from using it.</summary>
    public Stream Acquire()
    {
        PrivateFiles.CreateFolder(Root);
        return LockFile.Acquire(LockPath, FileMode.OpenOrCreate, FileShare.None)
            ?? throw new MachineException($"Another container uses {machine.Root}. Give each a volume of its own.");
    }

    public static void SetMark(string mark, bool exists)
    {
        if (exists) MachineDirectory.Write(mark, "");
        else if (Files.Exists(mark)) MachineDirectory.Delete(mark);
    }
}

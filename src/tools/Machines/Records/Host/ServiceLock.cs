using System;
using System.IO;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The file lock that the service of a machine holds while it runs.</summary>
internal static class ServiceLock
{
    /// <summary>Whether the service of a directory runs. Unlike a pid file, its lock cannot outlive it.</summary>
    public static bool IsRunning(MachineDirectory machine) => LockFile.Excludes(LockFileOf(machine), FileShare.Read);

    public static bool HasRun(MachineDirectory machine) => Files.Exists(LockFileOf(machine));

    public static Stream Acquire(MachineDirectory machine) => LockFile.Acquire(LockFileOf(machine), FileMode.OpenOrCreate, FileShare.None)
        ?? throw new MachineException($"The service of {machine.Root} is running already.");

    private static string LockFileOf(MachineDirectory machine) => machine.PathOf("lock");
}

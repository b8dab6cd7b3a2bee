using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// A machine shows that it is about to stop before it asks the others whether they are. So of two at once, at least one learns of the
/// other. The sign is a shared lock on a file: it needs neither a quorum nor a clock, and ends with a command that is interrupted.
/// </summary>
internal static class StopIntent
{
    public const string Request = "STOPPING";

    private const int AnswerMs = 3000;

    /// <summary>The service creates the file, since it could not open one of root.</summary>
    public static void Prepare(MachineDirectory machine) =>
        LockFile.Acquire(FileOf(machine), FileMode.OpenOrCreate, FileShare.Read)?.Dispose();

    /// <summary>It lasts until the result is disposed. The file exists once the service has started.</summary>
    public static IDisposable? Declare(MachineDirectory machine) =>
        Files.Exists(FileOf(machine)) ? LockFile.Acquire(FileOf(machine), FileMode.Open, FileShare.Read) : null;

    /// <summary>For one thread at a time: two would take each other for a stop.</summary>
    public static string[] Answer(MachineDirectory machine) => [LockFile.Excludes(FileOf(machine), FileShare.None) ? "yes" : "no"];

    /// <summary>Those of these machines that say in time that they are stopping.</summary>
    public static string[] FindAmong(MachineDirectory machine, IEnumerable<string> addresses)
    {
        var calls = addresses.ToDictionary(static address => address, address => Ambient.Start(() => IsDeclaredAt(machine, address)));
        Ambient.Wait(Task.WhenAll(calls.Values), AnswerMs);
        return [.. calls.Where(static call => call.Value.IsCompleted && Ambient.ResultOf(call.Value)).Select(static call => call.Key)];
    }

    private static string FileOf(MachineDirectory machine) => machine.PathOf("stop.lock");

    private static bool IsDeclaredAt(MachineDirectory machine, string address)
    {
        try
        {
            return Peers.Call(machine, machine.Settings.ServiceAt(address), Request) is ["yes"];
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // It is down. The check then goes by its nodes.
            return false;
        }
    }
}

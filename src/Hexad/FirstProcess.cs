using System;
using System.Runtime.InteropServices;

namespace Hexad;

/// <summary>
/// The kernel drops a signal for process 1 unless that handles it, so a tool that is the command of a container has to end by itself.
/// </summary>
internal static class FirstProcess
{
    /// <summary>Makes SIGTERM end the tool, with the code of a process that it has killed.</summary>
    public static Func<string, string[], int> EndsOnSigterm(Func<string, string[], int> tool) => (name, arguments) =>
    {
        using PosixSignalRegistration? terminate = Environment.ProcessId == 1
            ? PosixSignalRegistration.Create(PosixSignal.SIGTERM, static _ => Environment.Exit(128 + 15)) : null;
        return tool(name, arguments);
    };
}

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
            ? PosixSignalRegistration.Create(PosixSignal.SIGTERM, End) : null;
        return tool(name, arguments);
    };

    // A handler that the tool has registered runs first, and cancels the signal if the tool ends in its own way.
    private static void End(PosixSignalContext context)
    {
        if (!context.Cancel) Environment.Exit(128 + 15);
    }
}

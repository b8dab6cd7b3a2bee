using System;

using Hexad.Core;
using Hexad.Host.Log;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>
/// The report about a node that has failed: an invariant did not hold, or there was an unexpected exception. It has the stack, INFO and the
/// last commands. The caller decides what ends with the node: the process of a server, or the cluster that is embedded in another program.
/// </summary>
public static class CrashReport
{
    /// <summary>Writes the report to the log.</summary>
    internal static void Write(ServerLog log, Exception failure, INode? node)
    {
        log.Write(LogLevel.Warning, LogRole.Primary, failure is InvariantFailedException
            ? "=== ASSERTION FAILED ==="
            : "=== UNHANDLED EXCEPTION ===");
        log.Write(LogLevel.Warning, LogRole.Primary, "==> " + failure.Message);
        log.WriteText(Text(failure, node));
    }

    /// <summary>The report about an exception.</summary>
    public static string Text(Exception failure, INode? node) => Text($"\n------ STACK TRACE ------\n{failure}\n", node);

    /// <summary>
    /// Writes the report when a signal ends the process. The node may be at work on its thread, whose stack is not available.
    /// </summary>
    internal static void Write(ServerLog log, string signal, INode? node)
    {
        log.Write(LogLevel.Warning, LogRole.Primary, $"Hexad {Versions.Hexad} ({Build.OfProgram}) crashed by signal: {signal}");
        log.WriteText(Text("", node));
    }

    private static string Text(string stack, INode? node) =>
        "\n=== HEXAD BUG REPORT START: include everything from here to the end in a bug report ===\n" + stack +
        "\n------ NODE ------\n" + Notes(node) + "\n\n=== HEXAD BUG REPORT END ===\n";

    private static string Notes(INode? node)
    {
        try
        {
            return node?.CrashNotes() ?? "";
        }
        catch (Exception e)
        {
            // The node's state is broken, that is why we are here: its notes may fail, the report may not.
            return "The state of the node is not available: " + e.Message;
        }
    }
}

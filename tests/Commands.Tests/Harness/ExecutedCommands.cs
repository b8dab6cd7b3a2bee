using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Engine;
using Hexad.Serving;

namespace Hexad.Commands.Tests;

/// <summary>
/// Notes the commands that the nodes of a test program have executed, in the folder that HEXAD_EXECUTED_COMMANDS names. A test that runs
/// after all programs compares them with the table.
/// </summary>
internal static class ExecutedCommands
{
    private const int NodesPerSweep = 64;
    private static readonly string? Folder = Environment.GetEnvironmentVariable("HEXAD_EXECUTED_COMMANDS");
    private static readonly List<(WeakReference Node, CommandCounters[] Counters)> Watched = [];
    private static readonly HashSet<string> Names = [];
    private static int _count;

    public static void Watch(Node node)
    {
        if (Folder is null) return;
        lock (Watched)
        {
            if (_count++ == 0) AppDomain.CurrentDomain.ProcessExit += static (_, _) => Save();
            if (_count % NodesPerSweep == 0) Sweep();
            Watched.Add((new WeakReference(node), node.State.Statistics.ByCommand));
        }
    }

    private static void Sweep() => Watched.RemoveAll(static watched =>
    {
        if (watched.Node.IsAlive) return false;
        Note(watched.Counters);
        return true;
    });

    private static void Note(CommandCounters[] counters) =>
        Names.UnionWith(CommandTable.Set.All.Where(row => counters[row.Id].Calls > 0).Select(static row => row.FullName));

    private static void Save()
    {
        lock (Watched)
        {
            foreach ((_, CommandCounters[] counters) in Watched) Note(counters);
            File.WriteAllLines(Path.Combine(Folder!, AppDomain.CurrentDomain.FriendlyName + ".txt"), Names);
        }
    }
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>Runs the probes for the rows of the page.</summary>
internal static class RowRun
{
    public static readonly Subcommand Command = new("limits rows", "passes each limit of docs/reference/limits.md", """
        [--server "out/hexad server"] [--rows TEXT,TEXT] [--page docs/reference/limits.md]
        Each probe has a node or a cluster of its own. The memory of a node is capped as in a container: by prlimit, and for the managed
        heap at three quarters. --rows chooses the rows that contain one of the texts. Ends with 1 if a row has no probe, a refusal is
        missing or comes more than a second late, or the node does not go on.
        """, Run);

    private const int AllowedMs = 1000;

    private static bool Run(GivenOptions given)
    {
        Probe[] probes =
        [
            .. ClientProbes.All, .. ValueProbes.All, .. SearchProbes.All, .. ScriptProbes.All, .. TransactionProbes.All, .. CallProbes.All,
        ];
        string[] rows = [.. RowsOf(File.ReadLines(given.Text("page", "docs/reference/limits.md")))];
        string[] chosen = given.Text("rows", "").Split(',');
        bool isGood = true;
        foreach (Probe probe in probes.Where(probe => !rows.Any(row => row.StartsWith(probe.Row, StringComparison.Ordinal))))
        {
            Console.WriteLine($"FAULT: the page has no row '{probe.Row}'");
            isGood = false;
        }

        Console.WriteLine("late ms  peak MB  row");
        foreach (string row in rows.Where(row => chosen.Any(text => row.Contains(text, StringComparison.OrdinalIgnoreCase))))
        {
            Probe[] own = Array.FindAll(probes, probe => row.StartsWith(probe.Row, StringComparison.Ordinal));
            if (own.Length == 0) Console.WriteLine($"FAULT: no probe for '{row}'");
            isGood &= own.Length > 0;
            foreach (Probe probe in own) isGood &= Passes(given, row, probe);
        }

        return isGood;
    }

    // The first cells of the tables whose second column is "limit".
    private static IEnumerable<string> RowsOf(IEnumerable<string> page)
    {
        bool isInTable = false;
        foreach (string line in page)
        {
            if (isInTable && line.StartsWith("| ", StringComparison.Ordinal)) yield return line.Split('|')[1].Trim();
            isInTable = line.StartsWith("| what | limit |", StringComparison.Ordinal) || (isInTable && line.StartsWith('|'));
        }
    }

    private static bool Passes(GivenOptions given, string row, Probe probe)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-limits").FullName;
        ServerProcess[] nodes = [.. Enumerable.Range(FreePorts.Take(ProbedCluster.Ports), Math.Max(1, probe.ClusterNodes))
            .Select(port => NodeOf(given, probe, folder, port))];
        ServerProcess server = nodes[0];
        var trial = new Trial(nodes, probe.ClusterNodes > 0 ? ProbedCluster.PrimaryPortOf(server) : server.Endpoint);
        long peakMb = 0;
        try
        {
            foreach (ServerProcess node in nodes) node.Start();
            foreach (ServerProcess node in nodes) node.AwaitAnswer();
            if (probe.ClusterNodes > 0) ProbedCluster.Form(nodes);
            probe.Run(trial);
            trial.Prepare("SET", "afterwards", "1");
            peakMb = server.StatusBytes("VmHWM") >> 20;
        }
        catch (Exception e) when (e is ConnectionException or TimeoutException)
        {
            trial.Faults.Add($"{e.Message}\n{string.Join('\n', server.Log.Split('\n').TakeLast(20))}");
        }
        finally
        {
            foreach (ServerProcess node in nodes)
            {
                if (node.Runs) node.Kill();
                node.Dispose();
            }
        }

        if (trial.LatestMs > AllowedMs) trial.Faults.Add($"a refusal came more than {AllowedMs} ms after its limit");
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{trial.LatestMs,7:F0} {peakMb,8}  {row}"));
        foreach (string fault in trial.Faults) Console.WriteLine($"FAULT: {fault}");
        Directory.Delete(folder, recursive: true);
        return trial.Faults.Count == 0;
    }

    private static ServerProcess NodeOf(GivenOptions given, Probe probe, string folder, int port)
    {
        long capBytes = (long)probe.CapMb << 20;
        string[] capped = ["env", $"DOTNET_GCHeapHardLimit={capBytes / 4 * 3:x}", "prlimit", $"--data={capBytes}"];
        string[] cluster = probe.ClusterNodes > 0 ? ProbedCluster.Options(port) : [];
        return ServerProcess.At([.. capped, .. given.Server("server")], Path.Combine(folder, $"{port}"), "127.0.0.1", port,
            ["--save", "", .. cluster, .. probe.Options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
    }
}

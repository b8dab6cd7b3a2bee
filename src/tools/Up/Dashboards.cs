using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>
/// Switches the dashboard on in the running instances of a local cluster, with the key browser. Each gets the first free port, so a port
/// in use never keeps a cluster from starting. What the configuration file of an instance says about either option stays.
/// </summary>
internal static class Dashboards
{
    private const int FirstPort = 8379;
    private const int PortCount = 500;
    private const int MaxRefusals = 10;
    private const string PortOption = "metrics-port", BrowserOption = "dashboard-key-browser";

    /// <summary>Returns the URL for the address of each instance that has a dashboard.</summary>
    public static Dictionary<string, string> Open(IReadOnlyList<LocalNode> nodes, ClusterFolder folder)
    {
        var urls = new Dictionary<string, string>();
        foreach (LocalNode node in nodes)
        {
            if (PortOf(node, folder.ConfigFile(node)) is > 0 and int port) urls[node.ToString()] = $"http://{node.Host}:{port}/";
        }

        return urls;
    }

    // 0 for another server, for an instance that needs a password, and for one whose file says so.
    private static int PortOf(LocalNode node, string configFile)
    {
        if (LocalCluster.Ask(node, "CONFIG", "GET", PortOption) is not { Elements: [_, { } current] }) return 0;
        int port = CNumber.Int32(current.Text);
        string[] configured = File.Exists(configFile) ? [.. File.ReadLines(configFile).Select(OptionOf)] : [];
        // One that ran before has been set up, or changed by its user since.
        if (port != 0 && !configured.Contains(PortOption)) return port;
        if (!configured.Contains(BrowserOption)) Set(node, BrowserOption, "yes");
        // Another program may take a port between the look and the command.
        return configured.Contains(PortOption) ? port : Enumerable.Range(FirstPort, PortCount)
            .Where(free => ServerProcess.IsPortFree(node.Host, free)).Take(MaxRefusals)
            .FirstOrDefault(free => Set(node, PortOption, free.ToString(CultureInfo.InvariantCulture)));
    }

    private static string OptionOf(string line) => line.Trim().Split([' ', '\t'], 2, StringSplitOptions.None)[0].ToLowerInvariant();

    private static bool Set(LocalNode node, string option, string value) =>
        LocalCluster.Ask(node, "CONFIG", "SET", option, value) is { IsError: false };
}

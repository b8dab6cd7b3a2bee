using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Net;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>
/// Switches the dashboard on in the running instances of a local cluster, with the key browser. Each gets the first free port, so a port
/// in use never keeps a cluster from starting. What the configuration file of an instance says about either option stays, but for a
/// port that was chosen here and that CONFIG REWRITE has stored.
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
            if (PortOf(node, folder) is > 0 and int port) urls[node.ToString()] = $"http://{node.Host}:{port}/";
        }

        return urls;
    }

    /// <summary>Removes the port that was chosen here from the configuration of an instance, before it starts.</summary>
    public static void Forget(LocalNode node, ClusterFolder folder)
    {
        if (IsChosen(node, folder, ConfiguredPort(node, folder)))
            folder.ChangeConfig(node, static text => string.Join('\n', text.Split('\n').Where(line => OptionOf(line) != PortOption)));
    }

    /// <summary>The error if an instance cannot start because the port that its user has configured is taken; else null.</summary>
    public static string? Conflict(LocalNode node, ClusterFolder folder) =>
        ConfiguredPort(node, folder) is > 0 and <= IPEndPoint.MaxPort and int port
        && !IsChosen(node, folder, port) && !ServerProcess.IsPortFree(node.Host, port)
            ? $"{node}: port {port} is taken by another program. It is the {PortOption} in {folder.ConfigFile(node)}.\n" : null;

    // 0 for another server, for an instance that needs a password, and for one whose file says so.
    private static int PortOf(LocalNode node, ClusterFolder folder)
    {
        if (LocalCluster.Ask(node, "CONFIG", "GET", PortOption) is not { Elements: [_, { } current] }) return 0;
        int port = CNumber.Int32(current.Text);
        string[] configured = [.. ConfigLines(node, folder).Select(OptionOf)];
        // One that ran before has been set up, or changed by its user since.
        if (port != 0 && !configured.Contains(PortOption)) return port;
        if (!configured.Contains(BrowserOption)) Set(node, BrowserOption, "yes");
        if (configured.Contains(PortOption)) return port;
        // Another program may take a port between the look and the command.
        port = Enumerable.Range(FirstPort, PortCount).Where(free => ServerProcess.IsPortFree(node.Host, free)).Take(MaxRefusals)
            .FirstOrDefault(free => Set(node, PortOption, Text(free)));
        if (port != 0) File.WriteAllText(folder.DashboardFile(node), Text(port));
        return port;
    }

    private static bool IsChosen(LocalNode node, ClusterFolder folder, int port) =>
        File.Exists(folder.DashboardFile(node)) && File.ReadAllText(folder.DashboardFile(node)) == Text(port);

    private static int ConfiguredPort(LocalNode node, ClusterFolder folder) =>
        ConfigLines(node, folder).LastOrDefault(static line => OptionOf(line) == PortOption) is { } last
            ? CNumber.Int32(last.Trim()[PortOption.Length..].Trim(' ', '\t', '"')) : 0;

    private static string[] ConfigLines(LocalNode node, ClusterFolder folder) =>
        File.Exists(folder.ConfigFile(node)) ? File.ReadAllLines(folder.ConfigFile(node)) : [];

    private static string OptionOf(string line) => line.Trim().Split([' ', '\t'], 2, StringSplitOptions.None)[0].ToLowerInvariant();

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);

    private static bool Set(LocalNode node, string option, string value) =>
        LocalCluster.Ask(node, "CONFIG", "SET", option, value) is { IsError: false };
}

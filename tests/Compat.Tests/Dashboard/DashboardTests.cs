using System.Globalization;
using System.IO;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Dashboard;

/// <summary>The dashboard in a real browser, which <c>node/dashboard.js</c> operates.</summary>
public class DashboardTests
{
    private const string Browser = "/usr/bin/chromium-headless-shell";

    [Fact]
    public void A_person_sees_the_cluster_and_a_failover()
    {
        string scripts = SourceTree.PathTo("tests/Compat.Tests/Dashboard/node");
        Assert.SkipUnless(File.Exists(Browser), "There is no browser here (Debian: apt-get install chromium-headless-shell)");
        Assert.SkipUnless(Directory.Exists(Path.Combine(scripts, "node_modules", "playwright-core")),
            "playwright-core is not installed (npm install in tests/Compat.Tests/Dashboard/node)");
        string folder = Directory.CreateTempSubdirectory("hexad-dashboard-").FullName;
        int port = FreePorts.Take(3);
        try
        {
            Outcome up = Shell.Run(SourceTree.Hexad, ["up", "--detach", "--dir", folder, "--port", Text(port)]);
            Assert.True(up.Code == 0 && Regex.IsMatch(up.Output, @"Dashboard: +http://127\.0\.0\.\d:\d+/"), up.ToString());

            // The printed dashboard is one that survives the kill of the demo. The script uses that of the first node.
            Outcome option = Shell.Run(SourceTree.Hexad, ["cli", "-p", Text(port), "CONFIG", "GET", "metrics-port"]);
            string dashboard = option.Output.Split('\n')[1];
            Run(SourceTree.Hexad, "cli", "--cluster", "call", $"127.0.0.1:{port}", "CONFIG", "SET", "hotkey-top-k", "10");
            Run("node", Path.Combine(scripts, "dashboard.js"), SourceTree.Hexad, Text(port), dashboard);
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", folder]);
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void Run(string program, params string[] arguments)
    {
        Outcome outcome = Shell.Run(program, arguments, limitMs: 240_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

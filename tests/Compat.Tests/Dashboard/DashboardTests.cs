using System.Globalization;
using System.IO;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Dashboard;

/// <summary>The dashboard in a real browser, which the scripts in <c>node</c> operate.</summary>
public class DashboardTests
{
    private const string Browser = "/usr/bin/chromium-headless-shell";

    [Fact]
    public void A_person_sees_the_cluster_and_a_failover()
    {
        string scripts = Scripts();
        string folder = Directory.CreateTempSubdirectory("hexad-dashboard-").FullName;
        int port = FreePorts.Take(3);
        try
        {
            Outcome up = Shell.Run(SourceTree.Hexad, ["up", "--detach", "--dir", folder, "--port", Text(port)]);
            Assert.True(up.Code == 0 && Regex.IsMatch(up.Output, @"Dashboard: +http://127\.0\.0\.\d:\d+/"), up.ToString());

            // The script kills the node of its page. A port that "up" has chosen would then go to the next cluster that starts.
            string dashboard = Text(FreePorts.Take());
            Run(SourceTree.Hexad, "cli", "-e", "-p", Text(port), "CONFIG", "SET", "metrics-port", dashboard);
            Run(SourceTree.Hexad, "cli", "--cluster", "call", $"127.0.0.1:{port}", "CONFIG", "SET", "hotkey-top-k", "10");
            Run("node", Path.Combine(scripts, "dashboard.js"), SourceTree.Hexad, Text(port), dashboard);
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", folder]);
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>The nodes and the small disk end with their namespaces.</summary>
    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void The_first_screen_names_real_faults_as_the_cluster_tool_does()
    {
        string scripts = Scripts();
        string[] isolated = ["--mount", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", "ip link set lo up && \"$@\"", "sh"];
        Assert.SkipUnless(Shell.Run("/usr/bin/env", ["unshare", .. isolated, "true"]).Code == 0, "This needs root, unshare and ip");
        string folder = Directory.CreateTempSubdirectory("hexad-dashboard-").FullName;
        try
        {
            Run("unshare", [.. isolated, "node", Path.Combine(scripts, "faults.js"), SourceTree.Hexad, folder]);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Scripts()
    {
        string scripts = SourceTree.PathTo("tests/Compat.Tests/Dashboard/node");
        Assert.SkipUnless(File.Exists(Browser), "There is no browser here (Debian: apt-get install chromium-headless-shell)");
        Assert.SkipUnless(Directory.Exists(Path.Combine(scripts, "node_modules", "playwright-core")),
            "playwright-core is not installed (npm install in tests/Compat.Tests/Dashboard/node)");
        return scripts;
    }

    private static void Run(string program, params string[] arguments)
    {
        Outcome outcome = Shell.Run(program, arguments, limitMs: 600_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

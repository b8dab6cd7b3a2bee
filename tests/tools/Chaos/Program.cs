// Each server gets a run of its own: this program once more, as the first process of new network, mount and process namespaces.
//
//   Hexad.Chaos ── standard input, which stays open ──▶ unshare ─▶ Hexad.Chaos --inside (process 1) ─▶ servers
//               ◀── the report, as JSON ───────────────────────────┘
//
// The run exits when its standard input ends. The kernel then kills the servers, and drops the network and the data, which is in memory. So
// nothing is left behind, however the outer program ends.
using System;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Chaos.Cases;
using Hexad.Chaos.Replies;

namespace Hexad.Chaos;

internal static class Program
{
    private const string Inside = "--inside";
    private const int Broken = 1, NotRun = 2;

    private static int Main(string[] arguments)
    {
        try
        {
            if (arguments is [Inside, string server, .. string[] rest]) return RunInside(server, Settings.Parse(rest));
            if (arguments.Contains("--case")) return Case.Run(arguments);
            if (arguments.Contains("--replies")) return ReplyRun.Run(arguments);
            if (arguments is ["--help"])
            {
                Console.WriteLine($"{Settings.Usage}\n\n{Case.Usage}\n\n{ReplySettings.Usage}");
                return 0;
            }

            Settings settings = Settings.Parse(arguments);
            Array.ForEach(settings.Servers, static server => Settings.CommandOf(server));
            Report[] reports = Array.ConvertAll(settings.Servers, server => RunInNamespaces(server, settings, arguments));
            Console.Write(Report.Table(reports, settings));
            return reports.Any(static report => report.IsJudged && report.Violations.Length > 0) ? Broken : 0;
        }
        catch (Exception failure) when (failure is SetupException or Win32Exception)
        {
            Console.Error.WriteLine($"chaos: {failure.Message}");
            return NotRun;
        }
    }

    private static Report RunInNamespaces(string server, Settings settings, string[] arguments)
    {
        string[] asRoot = Environment.IsPrivilegedProcess ? [] : ["--user", "--map-root-user"];
        string self = Path.Combine(AppContext.BaseDirectory, "Hexad.Chaos");
        var start = new ProcessStartInfo("unshare",
            [.. asRoot, "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", self, Inside, server, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };

        // The runtime would leave the sockets of its debugger behind, and a user's path may lack the network tools.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        start.Environment["PATH"] += ":/usr/sbin:/sbin";
        using Process run = Process.Start(start)!;
        Task<string> output = run.StandardOutput.ReadToEndAsync();
        TimeSpan patience = TimeSpan.FromMilliseconds((settings.FaultCount + 1L) * (settings.Shards + 4) * settings.PatienceMs);
        if (!run.WaitForExit(TimeSpan.FromMinutes(settings.Minutes) + patience))
        {
            run.Kill();
            throw new SetupException($"the run of {server} did not end");
        }

        if (run.ExitCode != 0) throw new SetupException($"the run of {server} could not be made (exit code {run.ExitCode})");
        return JsonSerializer.Deserialize<Report>(output.Result)!;
    }

    private static int RunInside(string server, Settings settings)
    {
        Network network = Network.Create();
        new Thread(static () =>
        {
            Console.OpenStandardInput().CopyTo(Stream.Null);
            Environment.Exit(NotRun);
        })
        { IsBackground = true }.Start();
        Console.WriteLine(JsonSerializer.Serialize(new Run(server, settings, network).Play()));
        return 0;
    }
}

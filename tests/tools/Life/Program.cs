using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;

namespace Hexad.Life;

/// <summary>Plays lives or schedules. It ends with 0 if they break no rule, apart from each <see cref="KnownFault"/>.</summary>
internal static class Program
{
    private const string Inside = "--inside";
    private const int Broken = 1, NotRun = 2;

    public static string? Binary =>
        Environment.GetEnvironmentVariable("HEXAD_BINARY") is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    private static int Main(string[] arguments)
    {
        if (arguments is ["sim", .. var ofSchedules]) return Simulator.Program.Run(ofSchedules);
        Choices choices;
        try
        {
            if (arguments is ["bit-flips", .. var ofTrial]) return FlipTrial.Run(ofTrial);
            if (arguments is ["regressions", .. var rest]) return PlayRegressions(rest.FirstOrDefault(), [.. rest.Skip(1)]);
            choices = new Choices([.. arguments.Where(static word => word != Inside)]);
            if (!choices.IsSimulated && !File.Exists(Binary)) throw new FormatException("HEXAD_BINARY must name the program hexad.");
        }
        catch (FormatException wrong)
        {
            Console.Error.WriteLine(wrong.Message);
            return NotRun;
        }

        if (choices.IsSimulated) return Play(choices);
        if (!arguments.Contains(Inside)) return RunInNamespaces(arguments);
        RealWorld.Prepare();

        // The input ends with the outer program, however that ends. The kernel then kills all processes of the namespace.
        new Thread(static () =>
        {
            Console.In.ReadToEnd();
            Environment.Exit(NotRun);
        })
        { IsBackground = true }.Start();
        return Play(choices);
    }

    private static int RunInNamespaces(string[] arguments)
    {
        string[] asRoot = Environment.IsPrivilegedProcess ? [] : ["--user", "--map-root-user"];
        string self = Path.Combine(AppContext.BaseDirectory, "Hexad.Life");
        var start = new ProcessStartInfo("unshare",
            [.. asRoot, "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", self, Inside, .. arguments])
        {
            RedirectStandardInput = true,
        };
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        start.Environment["PATH"] += ":/usr/sbin:/sbin";
        using Process run = Process.Start(start)!;
        run.WaitForExit();
        return run.ExitCode;
    }

    private static int Play(Choices choices) => new LifeCampaign(choices, Console.Out).Play();

    private static int PlayRegressions(string? name, string[] options)
    {
        Regression[] chosen = name switch
        {
            null => Regressions.All,
            "short" => Regressions.Short,
            "long" => Regressions.Long,
            _ => [Array.Find(Regressions.All, each => each.Name == name)
                ?? throw new FormatException($"{name} is none of {string.Join(", ", Regressions.All.Select(static each => each.Name))}.")],
        };
        int failed = 0;
        foreach (Regression regression in chosen)
        {
            var choices = new Choices([.. regression.CommandLine, .. options]);
            bool hasPassed = new LifeCampaign(choices, Console.Out, regression).Play() == 0;
            Console.WriteLine($"{regression.Name}: {(hasPassed ? "passed" : "FAILED")}");
            if (!hasPassed) failed++;
        }

        Console.WriteLine($"{chosen.Length} regressions, {failed} failed");
        return failed == 0 ? 0 : Broken;
    }
}

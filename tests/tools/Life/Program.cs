using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;

namespace Hexad.Life;

/// <summary>Plays the lives of consecutive seeds. It ends with 0 if they break no rule, apart from <see cref="KnownFaults"/>.</summary>
internal static class Program
{
    private const string Inside = "--inside";
    private const int Broken = 1, NotRun = 2;

    private static string? Binary =>
        Environment.GetEnvironmentVariable("HEXAD_BINARY") is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    private static int Main(string[] arguments)
    {
        Choices choices;
        try
        {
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

    private static int Play(Choices choices)
    {
        var clock = Stopwatch.StartNew();
        (int lives, int failed, int episodes, long livedMs) = (0, 0, 0, 0);
        for (ulong seed = choices.Seed; lives < choices.Lives && clock.Elapsed.TotalMinutes < choices.Minutes; seed++, lives++)
        {
            (Story story, string text) = Live(choices, seed);
            if (choices.PlaysTwice && Live(choices, seed).Text != text) story.Report(new(Rule.NoCrash, "The second run differs."));
            (episodes, livedMs) = (episodes + story.Episodes, livedMs + story.LastMs);
            List<Violation> found = story.Violations;
            Console.WriteLine($"seed {seed}: {story.Episodes} episodes in {story.LastMs / 1000} s");
            if (found.Count == 0) continue;
            failed++;
            found.ForEach(violation => Console.WriteLine($"seed {seed}: {violation}"));
            if (choices.Stories is { } folder) File.WriteAllText($"{Directory.CreateDirectory(folder).FullName}/{seed}.txt", text);
        }

        Console.WriteLine($"{lives} lives from seed {choices.Seed} on, with {episodes} episodes in {livedMs / 1000} s: {failed} failed");
        if (failed == 0) return 0;
        return Broken;
    }

    private static (Story Story, string Text) Live(Choices choices, ulong seed)
    {
        var story = new Story(choices.IsVerbose ? Console.Out : null, new Costs(static () => default));
        LifePlan plan = choices.PlanOf(seed);
        using IWorld world = choices.IsSimulated ? new VirtualWorld(seed, choices.ShowsLog ? Console.Out : null) : new RealWorld(Binary!);
        try
        {
            world.Run(() => plan.Kind.Create(world, plan, story).Live());
        }
        catch (Exception thrown)
        {
            story.Report(thrown as ViolationException ?? new(Rule.NoCrash, $"{thrown}"));
        }

        return (story, $"{story}".Replace(world.Folder, "."));
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Chaos.Cases;

/// <summary>The faults that aim at one mechanism, each with its own load and its own check. They need no namespaces.</summary>
internal static class Case
{
    public const string Usage = """
        usage: Hexad.Chaos --case NAME [OPTION...]
          --case moves       kills the source or the target of an atomic migration, while a client counts in the slots that move
          --case restarts    kills a server with "appendfsync always", and looks for every acknowledged write
          --case links       cuts the links between Hexad and another server, in both roles, and compares their data
          --faults N         the number of kills or cuts (30)
          --seed N           chooses their times and the load (1)
          --keys N           for moves: the keys in the slots (100000)
          --node-timeout MS  for moves (2000)
          --peer SERVER      for links (redis-8.8)
          --logs FOLDER      gets the logs of a run that fails (TestResults/chaos)
        Exit code: 1 if the check or the run has failed, 2 if the command line is wrong.
        """;

    public static int Run(string[] arguments) => Supervisor.Run(() =>
    {
        var given = new GivenOptions(arguments, Usage);
        int faults = given.Number("faults", 30, least: 1);
        ulong seed = (ulong)given.Number("seed", 1, least: 0);
        string[] hexad = CommandOf("hexad");
        string name = given.Text("case", "");
        using ICase chosen = name switch
        {
            "moves" => new MovingSlots(
                hexad, given.Number("node-timeout", 2_000, least: 500), given.Number("keys", 100_000, least: 1), seed),
            "restarts" => new Kills(hexad, seed),
            "links" => new CutLinks(hexad, CommandOf(given.Text("peer", "redis-8.8")), seed),
            _ => throw new UsageException("--case needs one of: moves, restarts, links"),
        };
        List<string> violations = Play(chosen, faults);
        foreach (string violation in violations) Console.WriteLine("VIOLATION " + violation);
        if (violations.Count == 0)
        {
            Console.WriteLine($"{name}: nothing is lost after {faults} faults");
            return 0;
        }

        string logs = Directory.CreateDirectory(Path.Combine(given.Text("logs", new Settings().Logs), $"{name}-{seed}")).FullName;
        foreach (ServerProcess server in chosen.Servers) File.WriteAllText(Path.Combine(logs, $"{server.Port}.log"), server.Log);
        Console.WriteLine($"The logs are in {logs}");
        return 1;
    });

    private static List<string> Play(ICase chosen, int faults)
    {
        try
        {
            chosen.Play(faults);
            return [.. chosen.Violations];
        }
        catch (TimeoutException late)
        {
            return [.. chosen.Violations.Append(late.Message)];
        }
    }

    public static string[] CommandOf(string server)
    {
        try
        {
            return Settings.CommandOf(server);
        }
        catch (SetupException missing)
        {
            throw new UsageException(missing.Message);
        }
    }
}

/// <summary>The servers of a case, with their load.</summary>
internal interface ICase : IDisposable
{
    IEnumerable<ServerProcess> Servers { get; }

    /// <summary>What has happened that must not.</summary>
    List<string> Violations { get; }

    /// <summary>Causes the faults, and checks the data.</summary>
    /// <exception cref="TimeoutException">The servers have not recovered.</exception>
    void Play(int faults);
}

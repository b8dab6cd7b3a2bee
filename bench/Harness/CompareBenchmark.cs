using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Processes;

namespace Hexad.Bench.Harness;

/// <summary>Compares Hexad with other servers: the CPU time of the cases in cases.txt, memory and start time.</summary>
internal sealed class CompareBenchmark(GivenOptions given)
{
    public static readonly Subcommand Command = new("compare", "CPU time of every data command, memory and start, beside others", """
        [--ours "out/hexad server"] [--peer "PATH,PATH"] [--peer-name "NAME,NAME"] [--garnet PATH] [--out FOLDER] [--cores SERVER,LOAD]
        [--cases all | none | get-50x16,zrange,hash,…]    names of cases in lower case, their beginnings, sections, small or large
        [--pipelines none | small | zrange,hash,…]        cases that run from 20 connections with pipelines of 16; chosen likewise
        [--every 1]                                       a sample: only every nth of these cases
        [--trials none | threads,wake-ups,throughput]     io-threads: CPU times, the cost under light load, and calls a second
        [--trials latency]                                latency at a fixed rate
        [--slice 15] [--rounds 6] [--suspect-rounds 15]   milliseconds of the slowest server in a round; rounds of a case
        [--memory all | none | "large set,list"]          parts of the names in the table of memory
        [--starts 5]
        [--key-groups "known a=a: b=b:"]                  Hexad has these in the cases with a cluster; none may match "key:"
        [--table FILE]                                    other cases than those of cases.txt
        With --cases, --pipelines or --trials, only what is asked for is measured. With --peer "", Hexad runs alone, as for a profile.
        Ends with 1 if a case fails.
        """, static given => new CompareBenchmark(given).Compare());

    public static readonly Subcommand ReleaseCommand = new("release", "the cases that are slower than in an earlier release", """
        --program PATH [--ours "out/hexad server"] [--cases all | get-50x16,zrange,hash,…] [--every 1] [--cores SERVER,LOAD]
        [--slice 15] [--rounds 6] [--suspect-rounds 15] [--key-groups "known a=a: b=b:"] [--table FILE]
        The options are those of "compare". A case is named if it is behind beyond its interval in three runs, each with new processes.
        The cases are those of cases.txt and untidy.txt; "--cases untidy" selects the latter.
        To see what chance alone does, give this build as the program. Ends with 1 if a case fails.
        """, static given => new CompareBenchmark(given).CompareWithRelease());

    private const int RunsOfALoss = 3;
    private const string Done = "measured";
    private readonly List<string> _failures = [];
    private readonly int[] _cores = given.Numbers("cores", "0,1");

    private bool Compare()
    {
        string folder = Directory.CreateDirectory(given.Text("out", "out/bench")).FullName;
        string[] chosen = given.Text("cases", (given.Find("pipelines") ?? given.Find("trials")) is null ? "all" : "none").Split(',');
        string[] pipelined = given.Text("pipelines", chosen is ["all"] ? "small" : "none").Split(',');
        string usualTrials = "threads,wake-ups,latency" + (Environment.ProcessorCount >= ThreadTrials.FewestCores ? ",throughput" : "");
        string[] trials = [.. given.Text("trials", chosen is ["all"] ? usualTrials : "none").Split(',').Except(["none"])];
        if (trials.Except(["threads", "wake-ups", "throughput", "latency"]).FirstOrDefault() is { } unknown)
            throw new UsageException($"there is no trial {unknown}");
        string[] wantedMemory = given.Text("memory", chosen is ["all"] ? "all" : "none").Split(',');
        int starts = given.Number("starts", chosen is ["all"] ? 5 : 0);
        (Effort effort, CaseTable table) = (GivenEffort(), GivenTable("cases.txt"));
        int every = given.Number("every", 1, 1);
        BenchCase[] cases = Choose(table, chosen, every), shallow = Choose(table, pipelined, every);
        IEnumerable<BenchCase> rows = table.Cases.SelectMany(row => (BenchCase?[])
            [cases.Contains(row) ? row : null, shallow.Contains(row) ? row.With(connections: 20, depth: 16) : null]).OfType<BenchCase>();
        string[] known = [.. MemoryRun.Cases.Select(static each => each.Name)];
        if (wantedMemory.Except(["all", "none"]).FirstOrDefault(word => !known.Any(name => name.Contains(word))) is { } other)
            throw new UsageException($"--memory {other} is no part of: {string.Join("; ", known)}");

        string machine = $"{DateTime.UtcNow:yyyy-MM-dd} on {Environment.ProcessorCount} cores ({ProcessorName()}), "
            + $"Linux {Environment.OSVersion.Version.ToString(2)}";
        string[] names = ["", .. given.Text("peer-name", "").Split(',')];
        string[] peers = given.Text("peer", "redis-server").Split(',', StringSplitOptions.RemoveEmptyEntries);
        string[][] commands = [given.Server("ours"), .. peers.Select(static peer => peer.Split(' '))];
        List<ServerFacts> servers = Prepare(commands, names);
        ILookup<bool, CaseResult> screened = Screen(servers, rows, effort).ToLookup(static result => result.Case.IsVariant);
        var results = new Results(machine, servers) { Cases = [.. screened[false]], Pipelines = [.. screened[true]] };
        if (given.Find("garnet") is { } garnet && cases.Where(static row => row.Has("garnet")).ToArray() is { Length: > 0 } shared)
            Attempt("Garnet", () => MeasureGarnet(garnet, shared, results, effort));
        foreach (string trial in trials) Attempt(trial, () => RunTrial(trial, results, effort));
        if (starts > 0) Attempt("starts", () => MeasureStarts(starts, results));
        foreach (MemoryCase each in MemoryRun.Cases.Where(each => wantedMemory is ["all"] || wantedMemory.Any(each.Name.Contains)))
            Attempt($"memory: {each.Name}", () => MeasureMemory(each, results));

        Console.WriteLine(new Report(results).Write(folder));
        Console.WriteLine($"written to {folder}");
        return ReportFailures();
    }

    private bool CompareWithRelease()
    {
        CaseTable table = GivenTable("cases.txt", "untidy.txt");
        BenchCase[] cases = Choose(table, given.Text("cases", "all").Split(','), given.Number("every", 1, 1));
        List<ServerFacts> servers = Prepare([given.Server("ours"), [given.Required("program"), "server"]], ["Hexad", "Hexad before"]);
        List<CaseResult> all = Screen(servers, cases, GivenEffort()), slower = Behind(all);
        for (int run = 1; run < RunsOfALoss; run++) slower = Behind(Screen(servers, slower.Select(static c => c.Case), GivenEffort()));
        Console.WriteLine(new Report(new Results("", servers) { Cases = all }).Losses(slower));
        return ReportFailures();

        static List<CaseResult> Behind(List<CaseResult> results) => results.FindAll(static result => result.Lead?.High < 1);
    }

    private Effort GivenEffort() => new(given.Number("slice", 15, 1), given.Number("rounds", 6, 1), given.Number("suspect-rounds", 15, 1));

    private CaseTable GivenTable(params string[] usual) => new(given.Find("table") is { } file ? File.ReadAllText(file)
        : string.Concat(usual.Select(static name => File.ReadAllText(SourceTree.PathTo($"bench/Harness/{name}")))));

    private List<ServerFacts> Prepare(string[][] commands, string[] names)
    {
        var servers = new List<ServerFacts>();
        foreach ((int index, string[] words) in commands.Index())
        {
            ServerFacts facts = ServerFacts.Of(words, _cores[0]);
            string name = names.ElementAtOrDefault(index) is { Length: > 0 } givenName ? givenName : facts.Command.Name;
            if (servers.Exists(known => known.Command.Name == name)) name += $" ({index + 1})";
            string? groups = index == 0 ? given.Find("key-groups") : null;
            servers.Add(facts with { Command = facts.Command with { Name = name, KeyGroups = groups } });
        }

        // This process generates the load, on the other core.
        Cores.PinProcess(_cores[1]);
        return servers;
    }

    private bool ReportFailures()
    {
        foreach (string failure in _failures) Console.Error.WriteLine(failure);
        return _failures.Count == 0;
    }

    private string MeasureStarts(int starts, Results results)
    {
        for (int i = 0; i < starts * results.Servers.Count; i++)
        {
            using ServerUnderTest fresh = ServerUnderTest.Start(results.Servers[i % results.Servers.Count].Command, _cores[0]);
            Thread.Sleep(300);
            results.Still.Add(new StillSample(fresh.Command.Name, fresh.StartMs, fresh.ResidentBytes() / 1e6, fresh.OwnBytes() / 1e6));
        }

        return Done;
    }

    private string MeasureMemory(MemoryCase memory, Results results)
    {
        foreach (ServerFacts server in results.Servers)
        {
            using ServerUnderTest fresh = ServerUnderTest.Start(server.Command, _cores[0]);
            if (MemoryRun.Run(memory, fresh) is { } sample) results.Memory.Add(sample);
        }

        return Done;
    }

    private string MeasureGarnet(string program, BenchCase[] shared, Results results, Effort effort)
    {
        results.Garnet = ServerFacts.Of(program.Split(' '), _cores[0]);
        Effort longer = effort with { SliceMs = 2 * effort.SliceMs, WarmUpMs = 1500 };
        results.GarnetCases = Screen([results.Servers[0], results.Garnet], shared, longer);
        return Done;
    }

    private string RunTrial(string name, Results results, Effort effort)
    {
        ServerCommand[] compared = [.. results.Servers.Select(static server => server.Command)];
        var threads = new ThreadTrials(compared, _cores[0], _cores[1], effort.Rounds);
        results.Trials.Add(name == "threads" ? threads.CpuTimes()
            : name == "wake-ups" ? new WakeUpTrials(compared, _cores[0], _cores[1]).Measure()
            : name == "throughput" ? threads.Throughput(Environment.ProcessorCount)
            : new LatencyTrials(compared, _cores[0]).Measure());
        return Done;
    }

    private static BenchCase[] Choose(CaseTable table, string[] words, int every) =>
        words.Except(["all", "none"]).FirstOrDefault(word => !table.Cases.Exists(row => row.IsNamed(word))) is { } unknown
            ? throw new UsageException($"bench/Harness/cases.txt has no case {unknown}")
            : [.. table.Cases.Where(row => words is ["all"] || words.Any(row.IsNamed)).Where((_, index) => index % every == 0)];

    // Cases with the same data follow each other, so that it is created once.
    private List<CaseResult> Screen(List<ServerFacts> compared, IEnumerable<BenchCase> rows, Effort each)
    {
        using var stage = new Stage([.. compared.Select(static server => server.Command)], _cores[0], _cores[1]);
        var screening = new Screening(stage, each);
        var measured = new List<CaseResult>();
        foreach (BenchCase row in rows.GroupBy(static row => (row.Section, row.Size)).SelectMany(static group => group))
        {
            bool isDone = Attempt(row.IsVariant ? $"{row.Name} by 16" : row.Name, () =>
            {
                if (row.IsVariant && compared.Count > 1 && !screening.HasPeer(row)) return "no other server has it";
                measured.Add(screening.Measure(row));
                return $"{measured[^1].Lead?.Middle:F2}";
            });
            if (!isDone) stage.Stop();
        }

        return measured;
    }

    // A part that fails is reported at the end, and does not cost the results of the others.
    private bool Attempt(string name, Func<string> measure)
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            Console.Error.WriteLine($"{name}: {measure()} ({Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s)");
            return true;
        }
        catch (Exception failure) when (failure is not ThreadInterruptedException)
        {
            _failures.Add($"{name} has failed: {(failure is CaseException ? failure.Message : failure)}");
            Console.Error.WriteLine(_failures[^1]);
            return false;
        }
    }

    private static string? ProcessorName() => File.ReadLines("/proc/cpuinfo")
        .FirstOrDefault(static line => line.StartsWith("model name", StringComparison.Ordinal))?.Split(':')[1].Trim();
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;

namespace Hexad.Bench.Harness;

/// <summary>Measurements of a server without load.</summary>
public sealed record StillSample(string Server, double StartMs, double IdleMegabytes, double OwnMegabytes);

/// <summary>A table of bench/results/commands.md that is not made of cases.</summary>
public sealed record TrialTable(string Marker, string[] Header, List<string[]> Rows, string Sentence);

/// <summary>All that a run has measured. The first server is ours.</summary>
public sealed record Results(string Machine, IReadOnlyList<ServerFacts> Servers)
{
    /// <summary>The cases, beside the peers.</summary>
    public List<CaseResult> Cases { get; init; } = [];

    /// <summary>The cases that have run from 20 connections with pipelines of 16.</summary>
    public List<CaseResult> Pipelines { get; init; } = [];

    /// <summary>Garnet, if it took part.</summary>
    public ServerFacts? Garnet { get; set; }

    /// <summary>The cases beside Garnet.</summary>
    public List<CaseResult> GarnetCases { get; set; } = [];

    /// <summary>The tables about threads and latency.</summary>
    public List<TrialTable> Trials { get; } = [];

    /// <summary>The starts.</summary>
    public List<StillSample> Still { get; } = [];

    /// <summary>The memory of each type.</summary>
    public List<MemorySample> Memory { get; } = [];
}

/// <summary>
/// Writes the results: the samples, a page with all cases, a chart, and the tables of docs/reference/performance.md, each between the
/// markers that it has there. Every ratio is the figure of the best other server divided by ours.
/// </summary>
public sealed class Report(Results results)
{
    private const int WorstInChart = 40, WorstRows = 10, WorstSections = 5;
    private const string CommonSection = "get-and-set";
    private static readonly string[] SectionHeader = ["section", "cases", "geometric mean of the lead", "worst case"];
    private readonly string[] _names = [.. results.Servers.Select(static s => s.Command.Name)];
    private readonly CaseResult[] _worstFirst = [.. results.Cases.OrderBy(static c => c.Lead?.Middle ?? double.MaxValue)];
    private readonly StringBuilder _page = new();

    private CaseResult[] Compared => [.. _worstFirst.Where(static c => c.Lead is not null && !c.Case.Section.HasSixNodes)];

    private IEnumerable<string[]> Sections => Compared.GroupBy(static c => c.Case.Section.Name).OrderBy(Mean).Select(static g => (string[])
        [g.Key, $"{g.Count()}", Marked(Mean(g)), $"{g.First().Case.Name}: {Marked(g.First().Lead!.Value.Middle)}"]);

    /// <summary>Writes the files; returns the tables.</summary>
    public string Write(string folder)
    {
        IEnumerable<ServerFacts> servers = results.Garnet is null ? results.Servers : results.Servers.Append(results.Garnet);
        Table("setup", ["server", "version", "allocator"], servers.Select(static s => (string[])[s.Command.Name, s.Version, s.Allocator]),
            $"Measured on {results.Machine}.");
        if (Compared.Length > 0) CpuTables();
        CaseResult[] shallow = [.. results.Pipelines.Where(static c => c.Lead is not null).OrderBy(static c => c.Lead!.Value.Middle)];
        if (shallow.Length > 0)
            Table("pipelines", Header(_names), shallow.Take(WorstRows).Select(c => Row(c, _names)), $"{Verdict(shallow)}. The worst:");
        CaseResult[] sixNodes = [.. results.Cases.Where(static c => c.Case.Section.HasSixNodes)];
        Table("six-nodes", Header(_names), sixNodes.Select(c => Row(c, _names)), CostOfDurability(sixNodes));
        foreach (TrialTable trial in results.Trials) Table(trial.Marker, trial.Header, trial.Rows, trial.Sentence);
        string[] withGarnet = [_names[0], results.Garnet?.Command.Name ?? ""];
        Table("garnet", Header(withGarnet), results.GarnetCases.Select(c => Row(c, withGarnet)));
        Table("memory", ["bytes for each", .. _names, "lead"], results.Memory.GroupBy(static s => s.Case)
            .Select(group => Row(group.Key, name => group.SingleOrDefault(s => s.Server == name)?.BytesEach)));
        Table("process", ["", .. _names, "lead"], results.Still.Count == 0 ? [] :
        [
            Row("from the start to the first reply, ms", name => Still(name, static s => s.StartMs)),
            Row("memory when idle, MB", name => Still(name, static s => s.IdleMegabytes)),
            Row("of that, not shared with other processes", name => Still(name, static s => s.OwnMegabytes)),
            ["size of the executable, MB", .. results.Servers.Select(static s => $"{s.ProgramMegabytes:F1}"), ""],
        ]);

        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "report.md"), _page.ToString());
        File.WriteAllText(Path.Combine(folder, "cases.md"), $"# All cases, worst first\n\nMeasured on {results.Machine}. "
            + "[This page](commands.md) explains the figures.\n\n"
            + Markdown(Header(_names), _worstFirst.Select(c => Row(c, _names))) + "\n## Sections\n\n" + Markdown(SectionHeader, Sections));
        if (Compared.Length > 0) File.WriteAllText(Path.Combine(folder, "cases.svg"), Chart.Of(Compared, WorstInChart));
        Samples("load.csv", "case,server,cpu_us_per_call_in_each_round", Rounds(results.Cases));
        Samples("pipelines.csv", "case,server,cpu_us_per_call_in_each_round", Rounds(results.Pipelines));
        Samples("garnet.csv", "case,server,cpu_us_per_call_in_each_round", Rounds(results.GarnetCases));
        Samples("process.csv", "server,start_ms,idle_mb,own_mb",
            results.Still.Select(static s => $"{s.Server},{s.StartMs:F2},{s.IdleMegabytes:F2},{s.OwnMegabytes:F2}"));
        Samples("memory.csv", "case,server,bytes_each", results.Memory.Select(static s => $"{s.Case},{s.Server},{s.BytesEach:F2}"));
        return _page.ToString();

        void Samples(string file, string header, IEnumerable<string> lines) =>
            File.WriteAllLines(Path.Combine(folder, file), lines.Prepend(header));
    }

    /// <summary>Beside an earlier release: the mean of all cases, and a table of those that have become slower.</summary>
    public string Losses(List<CaseResult> slower)
    {
        CaseResult[] compared = [.. _worstFirst.Where(static c => c.Lead is not null)];
        if (compared.Length == 0) return "No case could be compared.";
        return $"{results.Servers[0].Version} has {Mean(compared):F3} of the speed of {results.Servers[1].Version}, as the geometric mean "
            + $"of {compared.Length} cases. {slower.Count} have become slower.\n\n"
            + (slower.Count == 0 ? "" : Markdown(Header(_names), slower.OrderBy(static c => c.Lead?.Middle).Select(c => Row(c, _names))));
    }

    private void CpuTables()
    {
        CaseResult[] compared = Compared;
        CaseResult[] inProgram = [.. compared.Where(static c => !c.IsSystemBound)];
        Table("summary", SectionHeader, Sections.Take(WorstSections),
            Verdict(compared)
            + (inProgram.Length == 0 ? "." : $",\nand {Mean(inProgram):F2} in the {inProgram.Length} that system calls do not dominate.")
            + $" No other server has the commands of {results.Cases.Count(static c => c.Lead is null)} more cases."
            + " The weakest sections:");
        Table("strings", Header(_names), results.Cases.Where(static c => c.Case.Section.Name == CommonSection).Select(c => Row(c, _names)));
        Table("worst", [.. Header(_names), "cause"], compared.Take(Math.Max(WorstRows, compared.Count(static c => c.Lead?.Middle < 1)))
            .Select(c => (string[])[.. Row(c, _names), c.Lead?.Low > 1 ? "" : c.Case.Cause]));
    }

    // The two modes are measured at different times. The other servers, which are the same in both, show how the machine has drifted.
    private static string CostOfDurability(CaseResult[] sixNodes)
    {
        return Cost("get") is { } ofGet && Cost("set") is { } ofSet
            ? $"Durable nodes take {ofGet:F2} times the CPU time of asynchronous ones for GET, and {ofSet:F2} times for SET."
            : "";

        double? Cost(string command) => LeadOf($"{command}-six-nodes") / LeadOf($"{command}-six-durable-nodes");
        double? LeadOf(string name) => Array.Find(sixNodes, c => c.Case.Name == name)?.Lead?.Middle;
    }

    private string Verdict(CaseResult[] compared)
    {
        int behind = compared.Count(static c => c.Lead?.High < 1), ahead = compared.Count(static c => c.Lead?.Low > 1);
        return $"Of {compared.Length} cases, {_names[0]} is ahead in {ahead} and behind in {behind}; "
            + $"in {compared.Length - ahead - behind}, the interval includes 1. The geometric mean of the lead is {Mean(compared):F2}";
    }

    private static double Mean(IEnumerable<CaseResult> cases) => Statistics.GeometricMean(cases.Select(static c => c.Lead!.Value.Middle));

    private static string[] Header(string[] names) => ["µs of CPU for a call", .. names, "lead", "95% interval"];

    private static string[] Row(CaseResult result, string[] names) =>
    [
        result.Case.Name + (result.IsSystemBound ? " †" : ""), .. names.Select(name => $"{result.MedianUs(name):F2}"),
        .. result.Lead is { } lead ? (string[])[Marked(lead.Middle), $"{lead.Low:F2}–{lead.High:F2}"] : ["", ""],
    ];

    private string[] Row(string title, Func<string, double?> of) =>
        [title, .. _names.Select(name => $"{of(name):F1}"), _names.Skip(1).Min(of) / of(_names[0]) is { } lead ? Marked(lead) : ""];

    private void Table(string marker, string[] header, IEnumerable<string[]> rows, string sentence = "")
    {
        if (!rows.Any()) return;
        _page.Append($"<!-- table: {marker} -->\n");
        if (sentence.Length > 0) _page.Append(sentence).Append("\n\n");
        _page.Append(Markdown(header, rows)).Append("<!-- end -->\n\n");
    }

    private static string Markdown(string[] header, IEnumerable<string[]> rows) => string.Concat(
        rows.Prepend(Array.ConvertAll(header, static _ => "---")).Prepend(header).Select(static row => $"| {string.Join(" | ", row)} |\n"));

    private static IEnumerable<string> Rounds(List<CaseResult> cases) =>
        from result in cases
        from sample in result.Samples
        select $"{result.Case.Name},{sample.Server},{string.Join(' ', sample.Us.Select(static us => $"{us:F3}"))}";

    private double Still(string server, Func<StillSample, double> of) =>
        Statistics.Median(results.Still.Where(s => s.Server == server).Select(of));

    private static string Marked(double lead) => Math.Round(lead, 2) < 1 ? $"**{lead:F2}**" : $"{lead:F2}";
}

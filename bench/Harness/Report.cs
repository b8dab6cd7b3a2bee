using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;

namespace Hexad.Harness;

/// <summary>Measurements of a server without load.</summary>
public sealed record StillSample(string Server, double StartMs, double IdleMegabytes);

/// <summary>
/// Writes the results: all samples, and a page of tables that compare the first server with the best of the others. Each table stands
/// between the markers that it has in docs/performance.md.
/// </summary>
public sealed class Report(string folder, string machine, IReadOnlyList<ServerFacts> servers, IReadOnlyList<LoadSample> load,
    IReadOnlyList<StillSample> still, IReadOnlyList<MemorySample> memory)
{
    private readonly string[] _names = [.. servers.Select(static s => s.Command.Name)];
    private readonly StringBuilder _page = new();

    private string Share => $"{_names[0]} / {(_names.Length > 2 ? "best other" : _names[1])}";

    /// <summary>Writes the files; returns the page.</summary>
    public string Write()
    {
        Table("setup", ["server", "version", "allocator"], servers.Select(static s => (string[])[s.Command.Name, s.Version, s.Allocator]),
            $"Measured on {machine}.");
        Load("strings", [.. Cases().Where(static name => TypeLoad.Of(name[..name.LastIndexOf('-')]) is null)]);
        Load("types", [.. Cases().Where(static name => TypeLoad.Of(name[..name.LastIndexOf('-')]) is not null)]);
        Table("memory", ["bytes for each", .. _names, Share], memory.GroupBy(static s => s.Case)
            .Select(group => Row(group.Key, name => group.Single(s => s.Server == name).BytesEach)));
        Table("process", ["", .. _names, Share], still.Count == 0 ? [] :
        [
            Row("from the start to the first reply, ms", name => Still(name, static s => s.StartMs)),
            Row("memory when idle, MB", name => Still(name, static s => s.IdleMegabytes)),
            ["size of the executable, MB", .. servers.Select(static s => $"{s.ProgramMegabytes:F1}"), ""],
        ]);

        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "report.md"), _page.ToString());
        Samples("load.csv", "case,server,round,cpu_us_per_request,requests_per_second,p50_ms,generator_use", load.Select(static s =>
            $"{s.Case},{s.Server},{s.Pair},{s.CpuUsPerRequest:F4},{s.PerSecond:F1},{s.P50Ms:F3},{s.GeneratorUse:F3}"));
        Samples("process.csv", "server,start_ms,idle_mb", still.Select(static s => $"{s.Server},{s.StartMs:F2},{s.IdleMegabytes:F2}"));
        Samples("memory.csv", "case,server,bytes_each", memory.Select(static s => $"{s.Case},{s.Server},{s.BytesEach:F2}"));
        return _page.ToString();
    }

    private void Load(string marker, string[] cases)
    {
        Interval[] shares = Array.ConvertAll(cases, CpuShare);
        string[] header = ["µs of CPU for a request", .. _names, Share, "95% interval", "rounds"];
        IEnumerable<string[]> rows = cases.Zip(shares, (name, share) => (string[])
        [
            name, .. _names.Select(server => $"{Statistics.Median(Cpu(name, server)):F2}"), Marked(share.Middle),
            $"{share.Low:F2}–{share.High:F2}", $"{Cpu(name, _names[0]).Length}",
        ]);
        int lost = shares.Count(static share => IsLoss(share.Middle));
        Table(marker, header, rows, $"{_names[0]} takes more CPU time than another server in {lost} of these {cases.Length} cases.");
    }

    private Interval CpuShare(string name)
    {
        string best = _names.Skip(1).MinBy(server => Statistics.Median(Cpu(name, server)))!;
        return Statistics.PairedRatio(Cpu(name, _names[0]), Cpu(name, best));
    }

    private string[] Row(string title, Func<string, double> of) =>
        [title, .. _names.Select(name => $"{of(name):F1}"), Marked(of(_names[0]) / _names.Skip(1).Min(of))];

    private void Table(string marker, string[] header, IEnumerable<string[]> rows, string sentence = "")
    {
        if (!rows.Any()) return;
        _page.Append($"<!-- table: {marker} -->\n");
        if (sentence.Length > 0) _page.Append(sentence).Append("\n\n");
        foreach (string[] row in rows.Prepend(Array.ConvertAll(header, static _ => "---")).Prepend(header))
            _page.Append($"| {string.Join(" | ", row)} |\n");
        _page.Append("<!-- end -->\n\n");
    }

    private void Samples(string file, string header, IEnumerable<string> lines) =>
        File.WriteAllLines(Path.Combine(folder, file), lines.Prepend(header));

    private IEnumerable<string> Cases() => load.Select(static s => s.Case).Distinct();

    private double[] Cpu(string name, string server) =>
        [.. load.Where(s => s.Case == name && s.Server == server).OrderBy(static s => s.Pair).Select(static s => s.CpuUsPerRequest)];

    private double Still(string server, Func<StillSample, double> of) =>
        Statistics.Median([.. still.Where(s => s.Server == server).Select(of)]);

    private static bool IsLoss(double share) => Math.Round(share, 2) > 1;

    private static string Marked(double share) => IsLoss(share) ? $"**{share:F2}**" : $"{share:F2}";
}

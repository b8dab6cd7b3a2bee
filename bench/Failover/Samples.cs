using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;

namespace Hexad.Bench.Failover;

/// <summary>How a primary is lost.</summary>
internal enum Way
{
    /// <summary>Its process is killed: connections are refused.</summary>
    Kill,

    /// <summary>Its process is stopped: it does not respond.</summary>
    Stop,

    /// <summary>Its process is killed 3 s after the cluster was created.</summary>
    Young,
}

/// <summary>A case: the server, the node timeout, and how the primary is lost.</summary>
internal sealed record Case(string Server, int NodeTimeoutMs, Way Way)
{
    /// <summary>The time after which the logs of a run are kept.</summary>
    public int LateMs => Way == Way.Stop ? NodeTimeoutMs + 700 : 1000;

    /// <summary>The time after which a run counts as one without a failover.</summary>
    public int LimitMs => Way == Way.Young ? 30_000 : (2 * NodeTimeoutMs) + 20_000;
}

/// <summary>
/// A run: the milliseconds to the next successful write, or null after the timeout, and the number of lost keys.
/// </summary>
internal sealed record Sample(Case Case, double? Ms, int Lost, double Load)
{
    public bool IsLate => Ms is null || Ms > Case.LateMs || Lost > 0;

    public string Line =>
        string.Create(CultureInfo.InvariantCulture, $"{Case.Server},{Case.NodeTimeoutMs},{Case.Way},{Ms:F0},{Lost},{Load:F2}");

    public static Sample Parse(string line)
    {
        string[] words = line.Split(',');
        var of = new Case(words[0], int.Parse(words[1], CultureInfo.InvariantCulture), Enum.Parse<Way>(words[2]));
        double? ms = words[3].Length == 0 ? null : double.Parse(words[3], CultureInfo.InvariantCulture);
        return new Sample(of, ms, int.Parse(words[4], CultureInfo.InvariantCulture), double.Parse(words[5], CultureInfo.InvariantCulture));
    }
}

/// <summary>The file of samples, with one on each line. Several processes may append to it.</summary>
internal sealed class SampleFile
{
    private const string Header = "server,node timeout ms,way,ms,keys lost,load of the machine";

    private const string Heading = """
        # From the loss of a primary to the next successful write

        Six processes on one machine, three primaries and three replicas; the servers take turns. A client asks a living
        node every 5 ms, follows where it is sent, and does not go back to the one that was lost. kill: SIGKILL. stop:
        SIGSTOP. young: SIGKILL 3 s after the cluster was made, with 100 keys written before, and up to 30 s of patience.


        """;

    private readonly string _path;

    public SampleFile(string path)
    {
        _path = path;
        if (!File.Exists(path)) File.WriteAllText(path, Header + "\n");
    }

    /// <summary>The samples of a case.</summary>
    public IEnumerable<Sample> Of(Case what) => All().Where(s => s.Case == what);

    public void Append(Sample sample) => File.AppendAllText(_path, sample.Line + "\n");

    /// <summary>A table with minimum, median and maximum of every case.</summary>
    public string Page()
    {
        var page = new StringBuilder(Heading);
        page.Append("<!-- table: failover -->\n");
        page.Append(
            "| server | node timeout ms | way | runs | min ms | median ms | p95 ms | max ms | without a write in time | keys lost "
            + "|\n|---|---|---|---|---|---|---|---|---|---|\n");
        foreach (IGrouping<Case, Sample> group in All().GroupBy(static s => s.Case)
            .OrderBy(static g => (g.Key.Way, g.Key.NodeTimeoutMs, g.Key.Server)))
        {
            double[] sorted = [.. group.Where(static s => s.Ms is not null).Select(static s => s.Ms!.Value).Order()];
            string figures = sorted.Length == 0
                ? "| | | | "
                : string.Create(CultureInfo.InvariantCulture,
                $"{sorted[0]:F0} | {Statistics.Median(sorted):F0} "
                + $"| {sorted[(int)Math.Ceiling(0.95 * sorted.Length) - 1]:F0} | {sorted[^1]:F0} ");
            Case of = group.Key;
            page.Append(CultureInfo.InvariantCulture,
                $"| {of.Server} | {of.NodeTimeoutMs} | {of.Way.ToString().ToLowerInvariant()} | {group.Count()} "
                + $"| {figures}| {group.Count(static s => s.Ms is null)} | {group.Sum(static s => s.Lost)} |\n");
        }

        return page.Append("<!-- end -->\n").ToString();
    }

    private IEnumerable<Sample> All() => File.ReadAllLines(_path).Skip(1).Select(Sample.Parse);
}

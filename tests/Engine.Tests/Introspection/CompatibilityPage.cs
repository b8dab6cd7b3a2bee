using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>docs/compatibility.md: our commands beside the recorded ones of other servers, and what is known of the rest.</summary>
internal sealed class CompatibilityPage
{
    private static readonly (string Table, string Name)[] servers =
        [("7.2.6", "Redis 7.2"), ("8.8", "Redis 8.8"), ("valkey-9.1.2", "Valkey 9.1")];

    private static readonly (string Group, string Title)[] groups =
    [
        ("string", "Strings"), ("bitmap", "Bitmaps"), ("hyperloglog", "HyperLogLog"), ("list", "Lists"), ("set", "Sets"),
            ("sorted-set", "Sorted sets"),
        ("hash", "Hashes"), ("geo", "Geospatial indexes"), ("stream", "Streams"), ("array", "Arrays"),
        ("generic", "Keys"), ("transactions", "Transactions"),
            ("pubsub", "Pub/sub"),
        ("connection", "Connections"), ("cluster", "Cluster"), ("server", "Server"), ("scripting", "Scripts and functions"),
            ("module", "JSON, vector sets, filters and sketches"),
    ];

    private readonly Dictionary<string, CommandFact> _ours;
    private readonly Dictionary<string, CommandFact>[] _theirs = [.. servers.Select(s => CommandFact.Recorded(s.Table))];
    private readonly CompatibilityNotes _notes = new();
    private readonly StringBuilder _text = new();

    private CompatibilityPage(Dictionary<string, CommandFact> ours) => _ours = ours;

    public static string Write(Dictionary<string, CommandFact> ours)
    {
        var page = new CompatibilityPage(ours);
        page.Overview();
        page.MissingFeatures();
        page.ForeignOptions();
        page.Doubles();
        page.Replies();
        page.Differences();
        page.AllCommands();
        return page._text.ToString();
    }

    private IEnumerable<string> Names => _theirs.SelectMany(t => t.Keys).Concat(_ours.Keys).Distinct().Order(StringComparer.Ordinal);

    private static string Shown(string command) => command.ToUpperInvariant().Replace('|', ' ');

    private void Line(string text = "") => _text.Append(text).Append('\n');

    private void Row(params string[] cells) =>
        Line("| " + string.Join(" | ", cells.Select(c => c.Replace("|", "\\|", StringComparison.Ordinal))) + " |");

    private void Head(params string[] cells)
    {
        Row(cells);
        Line("|" + string.Concat(Enumerable.Repeat("---|", cells.Length)));
    }

    private void Overview()
    {
        Line("# Command compatibility");
        Line();
        Line("This page is generated from the commands of a running node and from the recorded command tables of other servers");
        Line("(`tests/Engine.Tests/data`). A test fails when the page is outdated, and explains how to regenerate it.");
        Line();
        Line("Hexad has the commands of Redis 8.8 and Valkey 9.1, with all their arguments. Replies, errors, keyspace notifications and");
        Line("COMMAND output match Redis, or Valkey where only Valkey has a feature. The exceptions follow.");
        Line();
        Head("Server", "Commands", "With subcommands", "Supported by Hexad", "Missing");
        for (int i = 0; i < servers.Length; i++)
        {
            int has = _theirs[i].Keys.Count(_ours.ContainsKey), all = _theirs[i].Count;
            Row(servers[i].Name, Number(_theirs[i].Keys.Count(k => !k.Contains('|', StringComparison.Ordinal))), Number(all), Number(has),
                Number(all - has));
        }
        Row("Hexad", Number(_ours.Keys.Count(k => !k.Contains('|', StringComparison.Ordinal))), Number(_ours.Count), "", "");
        Line();
    }

    private void MissingFeatures()
    {
        Line("## Missing commands");
        Line();
        Line("Only those of two modules that come with Redis 8: search (`FT.*`) and time series (`TS.*`). They return an error that");
        Line("says so. Hexad loads no modules.");
        Line();
    }

    private void ForeignOptions()
    {
        Line("## Options without an effect");
        Line();
        Line("A configuration file may have these options, and the log has a warning for each. [configuration.md](configuration.md) marks");
        Line("the older options that have no effect.");
        Line();
        Head("Options", "Reason");
        foreach (string[] note in _notes.Options)
            Row(string.Join(", ", note[0].Split(' ').Select(name => $"`{name}`")), note[1]);
        Line();
    }

    private void Doubles()
    {
        Line("## Differences between Redis and Valkey");
        Line();
        Line("Hexad supports both variants where they do not conflict. Otherwise it follows Redis.");
        Line();
        Head("Feature", "Redis", "Valkey", "Hexad");
        foreach (string[] note in _notes.Doubles)
            Row(note);
        Line();
    }

    private void Replies()
    {
        Line("## Replies that differ from Redis 8.8");
        Line();
        Line("A test sends the same random calls, valid and malformed, to Redis 8.8 and to Hexad, and compares the replies, the keyspace");
        Line("notifications and the data (`tests/Compat.Tests/Differential`). It excuses exactly these differences:");
        Line();
        Head("What", "Redis 8.8", "Hexad");
        foreach (string[] note in _notes.Replies)
            Row(note);
        Line();
    }

    private void Differences()
    {
        Line("## Differences in Hexad");
        Line();
        foreach (IGrouping<string, string[]> same in _notes.Differences.GroupBy(d => d[1]))
            Line($"- {string.Join(", ", same.Select(d => Shown(d[0])))}: {same.Key}.");
        foreach (string[] excuse in _notes.Excuses)
            Line($"- COMMAND DOCS of {Shown(excuse[0])}, {excuse[1]}: {excuse[2]}.");
        Line();
    }

    private void AllCommands()
    {
        Line("## All commands");
        Line();
        Line("After \"yes\", each column lists the options that the server has in addition to those of Redis 7.2. The Hexad column lists");
        Line("the ones that Hexad supports and, after \"without\", the ones that it does not.");
        Line();
        foreach ((string group, string title) in groups)
        {
            List<string> names = Names.Where(n => GroupOf(n) == group).ToList();
            if (names.Count == 0)
                continue;
            Line($"### {title}");
            Line();
            Head(["Command", .. servers.Select(s => s.Name), "Hexad"]);
            foreach (string name in names)
                Row([Shown(name), .. _theirs.Select(t => There(t, name)), Here(name)]);
            Line();
        }
    }

    private string GroupOf(string name)
    {
        CommandFact? fact = _ours.GetValueOrDefault(name) ?? _theirs.Select(t => t.GetValueOrDefault(name))
            .FirstOrDefault(f => f is not null);
        return groups.Any(g => g.Group == fact!.Group) ? fact!.Group : "server";
    }

    private string There(Dictionary<string, CommandFact> table, string name)
    {
        if (!table.TryGetValue(name, out CommandFact? fact))
            return "–";
        return Join("yes", Added(fact, name));
    }

    private string Here(string name)
    {
        CommandFact ours = _ours[name];
        IEnumerable<string> wanted = _theirs.Where(t => t.ContainsKey(name)).SelectMany(t => Added(t[name], name)).Distinct().ToList();
        HashSet<string> has = Tokens(ours);
        string text = Join("yes", wanted.Where(has.Contains));
        string without = string.Join(", ", wanted.Where(w => !has.Contains(w)));
        return without.Length == 0 ? text : text + "; without " + without;
    }

    private IEnumerable<string> Added(CommandFact fact, string name) =>
        _theirs[0].TryGetValue(name, out CommandFact? before) ? Tokens(fact).Except(Tokens(before)) : [];

    private static HashSet<string> Tokens(CommandFact fact) =>
        [.. fact.Fields[^1].Split(' ', ',', '(', ')').Where(w => w.StartsWith("t=", StringComparison.Ordinal)).Select(w => w[2..])];

    private static string Join(string word, IEnumerable<string> options) => options.Any() ? $"{word}, {string.Join(", ", options)}" : word;

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}

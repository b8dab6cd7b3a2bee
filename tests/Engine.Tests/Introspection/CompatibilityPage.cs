using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>
/// docs/reference/compatibility.md: our commands beside the recorded ones of other servers, and what is known of the rest.
/// </summary>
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

    /// <summary>A node knows these only to return an error that says why they cannot work.</summary>
    private static readonly string[] refused = ["module|load", "module|loadex", "module|unload"];

    private readonly Dictionary<string, CommandFact> _ours;
    private readonly Dictionary<string, CommandFact>[] _theirs = [.. servers.Select(s => CommandFact.Recorded(s.Table))];
    private readonly CompatibilityNotes _notes = new();
    private readonly StringBuilder _text = new();

    private CompatibilityPage(Dictionary<string, CommandFact> ours) =>
        _ours = ours.ExceptBy(refused, command => command.Key).ToDictionary();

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
        page.NewerArguments();
        return page._text.ToString();
    }

    private IEnumerable<string> Names => _ours.Keys.Order(StringComparer.Ordinal);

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
        Line("Hexad has the commands of Redis 8.8 and Valkey 9.1, with all their arguments. Replies, errors, keyspace notifications and");
        Line("COMMAND output match Redis, or Valkey where only Valkey has a feature. The exceptions follow. "
            + "This page is generated from the");
        Line("command tables of a node and of the other servers. Those were built without the modules for JSON, "
            + "filters and sketches, which");
        Line("come with Redis 8.8, so the counts of the other servers leave these commands out.");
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
        Line($"Hexad loads no modules: {string.Join(", ", refused.Select(Shown))} return an error that says so.");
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
        Line("Random calls, valid and malformed, differ in their replies, keyspace notifications and data only in this:");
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
        foreach (IGrouping<string, string[]> same in _notes.Excuses.GroupBy(e => $"{e[1]}: {e[2]}"))
            Line($"- COMMAND DOCS of {string.Join(", ", same.Select(e => Shown(e[0])))}, {same.Key}.");
        Line();
    }

    private void AllCommands()
    {
        Line("## All commands");
        Line();
        Line("Hexad has all of these. Unless a label names other servers, Redis 7.2, Redis 8.8 and Valkey 9.1 have them, too.");
        Line();
        Head("Group", "Commands");
        foreach ((string group, string title) in groups)
        {
            IEnumerable<string> parts = Names.Where(n => GroupOf(n) == group && !Names.Any(other => IsSubcommand(other, n)))
                .GroupBy(Label).OrderBy(same => same.Key, StringComparer.Ordinal)
                .Select(same => same.Key + string.Join(", ", same.GroupBy(n => n.Split('|')[0]).Select(WithSubcommands)));
            Row(title, string.Join("<br>", parts));
        }
        Line();
    }

    private void NewerArguments()
    {
        Line("## Arguments that Redis 7.2 lacks");
        Line();
        Line("Hexad has all of these.");
        Line();
        Head(["Command", .. servers[1..].Select(s => s.Name)]);
        foreach (string name in Names)
        {
            string[][] added = [.. _theirs[1..].Select(t => t.TryGetValue(name, out CommandFact? fact) ? Added(fact, name).ToArray() : [])];
            Assert.Empty(added.SelectMany(tokens => tokens).Except(Tokens(_ours[name])));
            if (added.Any(tokens => tokens.Length > 0)) Row([Shown(name), .. added.Select(tokens => string.Join(", ", tokens))]);
        }
    }

    private static bool IsSubcommand(string name, string container) => name.StartsWith(container + "|", StringComparison.Ordinal);

    private static string WithSubcommands(IGrouping<string, string> command) => command.First() == command.Key ? Shown(command.Key)
        : $"{Shown(command.Key)} ({string.Join(", ", command.Select(n => Shown(n.Split('|')[1])))})";

    private string GroupOf(string name) => groups.Any(g => g.Group == _ours[name].Group) ? _ours[name].Group : "server";

    private string Label(string name)
    {
        string[] others = [.. servers.Where((_, i) => _theirs[i].ContainsKey(name)).Select(s => s.Name)];
        if (others.Length == servers.Length) return "";
        if (others.Length > 0) return $"*{string.Join(" and ", others)}:* ";
        return GroupOf(name) == "module" ? "*Modules that come with Redis 8.8:* " : "*None of them:* ";
    }

    private IEnumerable<string> Added(CommandFact fact, string name) =>
        _theirs[0].TryGetValue(name, out CommandFact? before) ? Tokens(fact).Except(Tokens(before)) : [];

    private static HashSet<string> Tokens(CommandFact fact) =>
        [.. fact.Fields[^1].Split(' ', ',', '(', ')').Where(w => w is ['t', '=', _, ..]).Select(w => w[2..])];

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}

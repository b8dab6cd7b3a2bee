using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Processes;

using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The standard output of a verb with <c>--json</c>, after it was compared with the manual; and its standard error.</summary>
internal sealed record VerbDocument(JsonObject Root, string Text)
{
    public static readonly string Page = File.ReadAllText($"{SourceTree.Root}/docs/reference/command-line.md");

    public string[] FindingCodes => [.. Root["findings"]!.AsArray().Select(static found => $"{found!["code"]}")];

    /// <summary>The verb must fail with that error code, or succeed. With an answer, input and standard error are a terminal.</summary>
    public static VerbDocument Of(SimulatedMachines machines, int number, string command, string? error = null, string? answer = null)
    {
        using var output = new MemoryStream();
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(answer ?? ""));
        string text = SimulatedMachines.AssertExit(error is null ? 0 : 1, Begin(machines, number, $"{command} --json",
            other => new(input, output, other) { InputIsTerminal = answer is not null, ErrorIsTerminal = answer is not null }));
        var document = new VerbDocument(JsonNode.Parse(output.ToArray())!.AsObject(), text);
        Assert.Equal(error, (string?)document.Root["error"]?["code"]);
        Assert.Equal(error is null, (bool)document.Root["ok"]!);
        if (answer is null) Assert.DoesNotContain('\x1b', text);
        document.CompareWithPage(command.Split(' ')[0], hasFailed: error is not null);
        return document;
    }

    /// <summary>Starts a verb with a console that is made from the tool's output.</summary>
    public static VirtualTool Begin(SimulatedMachines machines, int number, string command, Func<Stream, ToolConsole> console)
    {
        string[] words = command.Split(' ');
        int Run(Stream output) => new MachinePrograms(static _ => new VirtualNodeLauncher()).Run(words[0], words[1..], console(output));
        return new VirtualTool(machines.World, Run) { Machine = machines[number], Arguments = words };
    }

    /// <summary>The words in code spans, by row and column of the table under a heading.</summary>
    public static string[][][] TableOf(string heading) =>
    [
        .. from row in Page.Split($"# {heading}\n")[1].Split("\n#")[0].Split('\n')
           where row.StartsWith("| `", StringComparison.Ordinal)
           select Array.ConvertAll(row.Split('|')[1..], WordsOf),
    ];

    public static string[] WordsOf(string text) =>
        [.. Regex.Matches(text, "`(.*?)`").SelectMany(static span => span.Groups[1].Value.Split(' '))];

    public JsonNode[] All(string kind) => [.. Root["result"]!.AsArray().OfType<JsonNode>().Where(it => (string?)it["kind"] == kind)];

    public JsonNode One(string kind) => Assert.Single(All(kind));

    private void CompareWithPage(string verb, bool hasFailed)
    {
        Assert.Equal(verb, (string?)Root["command"]);
        string[] optional = ["losses", "next_command"];
        string[] absent = [.. hasFailed ? [] : (string[])["error"], .. optional.Where(it => Root[it] is null)];
        Assert.Equal(TableOf("JSON").SelectMany(static row => row[0]).Except(absent), Root.Select(static it => it.Key));
        if (hasFailed) Assert.NotEmpty((string)Root["error"]!["message"]!);
        foreach (string[][] row in TableOf("Results").Where(row => row[0].Contains(verb)))
        {
            foreach (JsonNode result in row[1].SelectMany(All))
                Assert.Empty(row[2].Except(result.AsObject().Select(static it => it.Key)));
        }
    }
}

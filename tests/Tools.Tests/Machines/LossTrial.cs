using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json.Nodes;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Types a command that would cause a loss: in a script, with <c>--yes</c>, and at a terminal that declines.</summary>
internal sealed class LossTrial(SimulatedMachines machines, int number, string command, LossCode code, string option = "--yes")
{
    // Null for the cluster tool, whose text shows no code.
    private readonly MachineCommand? _verb =
        Array.Find(new MachinePrograms(static _ => new VirtualNodeLauncher()).Commands, it => it.Name == command.Split(' ')[0]);

    /// <summary>Asserts that nothing is lost yet. It runs after each refusal.</summary>
    public required Action IsUnchanged { get; init; }

    /// <summary>Brings the state about before each refusal, if the command does a harmless part of its work first.</summary>
    public Action? Prepare { get; init; }

    /// <summary>False if only the option accepts the loss, so that a terminal gets the refusal too.</summary>
    public bool Asks { get; init; } = true;

    private string Yes => _verb is null ? "--cluster-yes" : "--yes";

    /// <summary>Returns the output of the command that the refusal prints.</summary>
    public string RefuseAndFollow() => Finish(machines.Type(number, Refuse()));

    /// <summary>Returns the output of the same command at a terminal that accepts.</summary>
    public string RefuseAndAnswer()
    {
        Refuse();
        Prepare?.Invoke();
        return Finish(AtTerminal("yes", exitCode: 0));
    }

    /// <summary>For a command that has a safe way, and so refuses nothing. Returns its output with the option that opts out.</summary>
    public string AvoidAndOptOut()
    {
        foreach (string typed in (string[])[command, $"{command} {Yes}"])
        {
            machines.Type(number, typed);
            IsUnchanged();
        }

        AtTerminal("yes", exitCode: 0);
        IsUnchanged();
        var document = VerbDocument.Of(machines, number, $"{command} {option}");
        Assert.Contains((Codes.Of(code), option, true), LossesIn(document.Root));
        return Finish(document.Text);
    }

    /// <summary>Returns the arguments of the command that accepts the loss.</summary>
    public string Refuse()
    {
        string next = RefuseWith(command);
        if (option != Yes) next = RefuseWith($"{command} {Yes}");
        Prepare?.Invoke();
        if (Asks) Assert.Contains("type 'yes'", AtTerminal("no", exitCode: 1));
        else Assert.Contains($"\nhexad {command} {option}", AtTerminal("yes", exitCode: 1));
        IsUnchanged();
        return next;
    }

    private static IEnumerable<(string, string, bool)> LossesIn(JsonNode document) =>
        document["losses"]!.AsArray().Select(static loss => ((string)loss!["code"]!, (string)loss["option"]!, (bool)loss["accepted"]!));

    private string Finish(string output)
    {
        if (_verb is not null) TriesAttribute.Note(code);
        return output;
    }

    private string RefuseWith(string typed)
    {
        Prepare?.Invoke();
        string next = _verb?.Flags.Contains(VerbRun.Json) == true ? RefuseInDocument(typed) : RefuseInText(typed);
        IsUnchanged();
        return next;
    }

    private string RefuseInDocument(string typed)
    {
        using var output = new MemoryStream();
        // Only a terminal is asked, so this answer must not count.
        var input = new MemoryStream("yes\nyes\n"u8.ToArray());
        string text = SimulatedMachines.AssertExit(1,
            VerbDocument.Begin(machines, number, $"{typed} --json", it => new(input, output, it)));
        JsonNode document = JsonNode.Parse(output.ToArray())!;
        Assert.True((string?)document["error"]?["code"] == "not-confirmed" && document["losses"] is not null, text);
        Assert.Contains((Codes.Of(code), option, false), LossesIn(document));
        string next = (string)document["next_command"]!;
        Assert.Contains($"\n{next}", text);
        string token = Array.Find(typed.Split(' '), static word => TypedCommand.Of([word]) == "TOKEN") ?? "";
        return next["hexad ".Length..].Replace(" --json", "").Replace("TOKEN", token);
    }

    private string RefuseInText(string typed)
    {
        string text = _verb is null ? machines.Type(number, typed, exitCode: 1) : RefuseInReport(_verb, typed.Split(' '));
        Assert.EndsWith($"To accept that:\nhexad {TypedCommand.Of(typed.Split(' '))} {option}", text);
        return $"{typed} {option}";
    }

    // A verb without --json still collects its losses in a report.
    private string RefuseInReport(MachineCommand verb, string[] words)
    {
        CommandLine? seen = null;
        MachineCommand watched = verb with { Body = line => verb.Body(seen = line) };
        int Run(Stream output) => watched.Run(words[1..], new ToolConsole(Stream.Null, output, output));
        string text = SimulatedMachines.AssertExit(1, new(machines.World, Run) { Machine = machines[number], Arguments = words });
        Assert.True(seen?.Report.Losses.Exists(loss => (loss.Code, loss.Option, loss.IsAccepted) == (code, option, false)), text);
        return text;
    }

    private string AtTerminal(string answer, int exitCode)
    {
        var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat($"{answer}\n", 3))));
        return SimulatedMachines.AssertExit(
            exitCode, machines.World.StartHexad(machines[number], command.Split(' '), input, hasTerminal: true));
    }
}

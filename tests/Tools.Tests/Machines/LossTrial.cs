using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json.Nodes;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Types a command that would cause a loss: in a script, with <c>--yes</c>, and at a terminal that declines.</summary>
internal sealed class LossTrial(SimulatedMachines machines, int number, string command, LossCode code, string option = "--yes")
{
    /// <summary>Asserts that nothing is lost yet. It runs after each refusal.</summary>
    public required Action IsUnchanged { get; init; }

    /// <summary>False for a verb without <c>--json</c>, and for the cluster tool.</summary>
    public bool HasDocument { get; init; } = !command.StartsWith("cli ", StringComparison.Ordinal);

    private string Yes => command.StartsWith("cli ", StringComparison.Ordinal) ? "--cluster-yes" : "--yes";

    /// <summary>Returns the output of the command that the refusal prints.</summary>
    public string RefuseAndFollow() => machines.Type(number, Refuse());

    /// <summary>Returns the output of the same command at a terminal that accepts.</summary>
    public string RefuseAndAnswer()
    {
        Refuse();
        return AtTerminal("yes", exitCode: 0);
    }

    /// <summary>Returns the arguments of the command that accepts the loss.</summary>
    public string Refuse()
    {
        string next = RefuseWith(command);
        if (option != Yes) next = RefuseWith($"{command} {Yes}");
        Assert.Contains("type 'yes'", AtTerminal("no", exitCode: 1));
        IsUnchanged();
        return next;
    }

    private string RefuseWith(string typed)
    {
        if (!HasDocument) return RefuseInText(typed);
        using var output = new MemoryStream();
        // Only a terminal is asked, so this answer must not count.
        var input = new MemoryStream("yes\nyes\n"u8.ToArray());
        string text = SimulatedMachines.AssertExit(1,
            VerbDocument.Begin(machines, number, $"{typed} --json", it => new(input, output, it)));
        JsonNode document = JsonNode.Parse(output.ToArray())!;
        Assert.True((string?)document["error"]?["code"] == "not-confirmed" && document["losses"] is not null, text);
        Assert.Contains((Codes.Of(code), option, false), document["losses"]!.AsArray()
            .Select(static loss => ((string)loss!["code"]!, (string)loss["option"]!, (bool)loss["accepted"]!)));
        string next = (string)document["next_command"]!;
        Assert.Contains($"\n{next}", text);
        IsUnchanged();
        return next["hexad ".Length..].Replace(" --json", "");
    }

    private string RefuseInText(string typed)
    {
        Assert.EndsWith($"To accept that:\nhexad {TypedCommand.Of(typed.Split(' '))} {option}", machines.Type(number, typed, exitCode: 1));
        IsUnchanged();
        return $"{typed} {option}";
    }

    private string AtTerminal(string answer, int exitCode)
    {
        var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat($"{answer}\n", 3))));
        return SimulatedMachines.AssertExit(
            exitCode, machines.World.StartHexad(machines[number], command.Split(' '), input, hasTerminal: true));
    }
}

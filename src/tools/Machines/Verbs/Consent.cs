using System.Collections.Generic;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>The <see cref="LossCheck"/> of the verbs.</summary>
internal static class Consent
{
    public static readonly Flag Yes = new("--yes", "", "Asks no questions, and accepts an outage that the command foresees");

    public static bool Asks(CommandLine line) => !line.Has(Yes.Name) && line.Console.IsInteractive;

    /// <summary>A loss of data, which only its own option accepts.</summary>
    public static Loss Loss(this CommandLine line, LossCode code, string description, Flag option) =>
        new(code, description, option.Name, line.Has(option.Name));

    /// <summary>A loss of service, which <c>--yes</c> accepts.</summary>
    public static Loss Outage(this CommandLine line, LossCode code, string description) => line.Loss(code, description, Yes);

    /// <summary>Prints the losses, and throws unless each is accepted.</summary>
    public static void Require(CommandLine line, params IReadOnlyList<Loss> losses)
    {
        var check = new LossCheck(line.Log(line.Commands), line.Has(Yes.Name), line.Has(ToolCall.DryRun.Name));
        if (check.RefusalOf(losses) is { } refusal) throw new MachineException(refusal, ErrorCode.NotConfirmed);
    }

    /// <summary>Returns the answer to a prompt, or null at the end of the input.</summary>
    public static string? Ask(CommandLine line, string prompt) => Question.Ask(line.Log(line.Commands), prompt);
}

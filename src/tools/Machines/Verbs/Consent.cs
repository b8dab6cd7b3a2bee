using System.Collections.Generic;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Guards a command that lowers the protection of the data. A script gets the warnings, and goes on.</summary>
internal static class Consent
{
    public static readonly Flag Yes = new("--yes", "", "Asks no questions");

    public static bool Asks(CommandLine line) => !line.Has(Yes.Name) && line.Console.IsInteractive;

    /// <summary>Prints the warnings. If there are any, it asks at a terminal, and throws unless the answer is "yes".</summary>
    public static void Require(CommandLine line, IReadOnlyList<string> warnings)
    {
        if (!IsGiven(line, warnings)) throw new MachineException("Nothing was changed.", ErrorCode.NotConfirmed);
    }

    /// <summary>The same, but another answer returns false.</summary>
    public static bool IsGiven(CommandLine line, IReadOnlyList<string> warnings)
    {
        line.Report.Warnings.AddRange(warnings);
        foreach (string warning in warnings) line.Print($"*** {warning}");
        return warnings.Count == 0 || Accepts(line, "Go on?");
    }

    /// <summary>Asks for "yes" at a terminal. A script and <c>--yes</c> accept without the question.</summary>
    public static bool Accepts(CommandLine line, string question) =>
        !Asks(line) || Ask(line, $"{question} (type 'yes' to accept): ") == "yes";

    /// <summary>Returns the answer to a prompt, or null at the end of the input.</summary>
    public static string? Ask(CommandLine line, string prompt) => Question.Ask(line.Log(line.Commands), prompt);
}

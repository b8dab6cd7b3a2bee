using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>
/// Decides whether a command may cause its losses, before it changes anything. Each needs its own option, or "yes" at a terminal.
/// </summary>
/// <param name="log">The output of the command.</param>
/// <param name="hasYes">Whether <c>--yes</c> forbids questions.</param>
/// <param name="isDryRun">Whether the losses are only named.</param>
public sealed class LossCheck(ClusterLog log, bool hasYes, bool isDryRun)
{
    private const string Unchanged = "Nothing was changed.";

    /// <summary>For a command of the cluster tool. It prints a refusal, and returns false then.</summary>
    public static bool Passes(ClusterRequest request, ClusterLog log, params IReadOnlyList<Loss> losses)
    {
        if (new LossCheck(log, request.Yes, request.DryRun).RefusalOf(losses) is not { } refusal) return true;
        log.Fail(refusal);
        return false;
    }

    /// <summary>
    /// For a refusal that asks no question, as in the middle of a command. It reports the loss, and returns the lines with the way on.
    /// </summary>
    public static string Decline(ClusterLog log, LossCode code, string description, string option)
    {
        log.Report.Losses.Add(new Loss(code, description, option, IsAccepted: false));
        log.Report.WasDeclined = true;
        return $"{description} {WayOn(log, [option])}";
    }

    /// <summary>Prints the way on if a worker has declined one of these losses. Only the verb knows what was typed.</summary>
    public static void AdviseAfterWorker(ClusterLog log, IEnumerable<Loss> losses)
    {
        if (losses.Where(static loss => !loss.IsAccepted).Select(static loss => loss.Option).Distinct().ToArray() is not [_, ..] missing)
            return;
        log.Report.WasDeclined = true;
        log.Line(WayOn(log, missing));
    }

    /// <summary>Returns null if the command may go on, and has printed the losses then.</summary>
    public string? RefusalOf(IReadOnlyList<Loss> losses)
    {
        log.Report.Losses.AddRange(losses);
        log.Report.Warnings.AddRange(losses.Select(static loss => loss.Description));
        string[] missing = [.. losses.Where(static loss => !loss.IsAccepted).Select(static loss => loss.Option).Distinct()];
        if (missing.Length > 0 && !isDryRun && (hasYes || !log.Console.IsInteractive))
        {
            log.Report.WasDeclined = true;
            return string.Concat(losses.Select(static loss => $"{loss.Description}\n")) + $"{Unchanged} {WayOn(log, missing)}";
        }

        foreach (Loss loss in losses) log.Note($"*** {loss.Description}");
        if (missing.Length == 0) return null;
        if (!isDryRun) return Question.IsAccepted(log, "Go on? (type 'yes' to accept): ") ? null : Unchanged;
        log.Line($"Without a terminal, this needs {string.Join(" and ", missing)}.");
        return null;
    }

    private static string WayOn(ClusterLog log, string[] options)
    {
        if (log.Commands.Typed is not { } typed) return $"To accept that, add {string.Join(" and ", options)}.";
        log.Report.NextCommand = $"{typed} {string.Join(' ', options)}";
        return $"To accept that:\n{log.Report.NextCommand}";
    }
}

using System;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// What all verbs do around their body: the line of progress, the error message, and the document of <c>--json</c>. With that option the
/// body's console is standard error, so nothing but the document can reach standard output.
/// </summary>
internal static class VerbRun
{
    public static readonly Flag Json = new("--json", "", "Writes one JSON document; all other text goes to standard error");

    /// <summary>Returns the exit code.</summary>
    public static int Run(MachineCommand command, string[] arguments, ToolConsole console)
    {
        bool showsHelp = arguments.Any(static it => it is "--help" or "-h");
        // Invalid arguments get a document too. No value of an option begins with two hyphens.
        bool writesJson = !showsHelp && command.Flags.Contains(Json) && arguments.Contains(Json.Name);
        using ProgressLine? progress = console.OpenProgress();
        ToolConsole text = writesJson ? console.BesideDocument() : console;
        CommandLine? line = null;
        int exitCode = 0;
        try
        {
            if (showsHelp) text.Write(command.Help.Text());
            else exitCode = command.Body(line = new CommandLine(command, arguments, text));
            text.Flush();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Complain(e);
            return End(1, e);
        }
        catch (Exception bug) when (writesJson)
        {
            End(1, bug);
            throw;
        }

        return End(exitCode, null);

        void Complain(Exception e)
        {
            text.OutlivesOutput = true;
            text.WriteError($"hexad {command.Name}: {e.Message}\n");
        }

        int End(int code, Exception? cause)
        {
            if (!writesJson) return code;
            ClusterReport report = line?.Report ?? new ClusterReport();
            if (cause is not null) report.Errors.Add(cause.Message);
            if (code != 0) report.Failure = (Codes.Of(line is null ? ErrorCode.Usage : CodeOf(cause, report)), MessageOf(report));
            report.Findings ??= [];
            try
            {
                console.WriteLine(report.Write(command.Name, arguments.Contains("--dry-run"), code));
                console.Flush();
                return code;
            }
            catch (IOException e)
            {
                Complain(e);
                return 1;
            }
        }
    }

    /// <summary>A log that prints to the verb's console, and fills its document.</summary>
    public static ClusterLog Log(this CommandLine line, CommandText commands) => new(line.Console, commands) { Report = line.Report };

    /// <summary>Names the verb's work in its <see cref="ProgressLine"/>, until the next call or the end of the verb.</summary>
    public static void ShowProgress(this CommandLine line, string activity) => line.Console.Progress?.Show(activity);

    /// <summary>Prints a warning to standard error, and notes it for the document.</summary>
    public static void Warn(this CommandLine line, string warning)
    {
        line.Report.Warnings.Add(warning);
        line.Console.WriteError($"Warning: {warning}\n");
    }

    private static ErrorCode CodeOf(Exception? cause, ClusterReport report) => cause switch
    {
        MachineException refusal => refusal.Code,
        UnauthorizedAccessException => ErrorCode.PermissionDenied,
        null when report.WasDeclined => ErrorCode.NotConfirmed,
        null when ProblemIn(report) is not null => ErrorCode.Findings,
        _ => ErrorCode.Failed,
    };

    private static string MessageOf(ClusterReport report) => report.Errors.Count > 0 ? report.ErrorLine.Trim()
        : report.WasDeclined ? PlanRun.NotConfirmed : ProblemIn(report) ?? "See standard error.";

    private static string? ProblemIn(ClusterReport report) =>
        report.Findings?.FirstOrDefault(static found => found.Severity > Severity.Note)?.Problem;
}

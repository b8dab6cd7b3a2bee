using System;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;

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
        ToolConsole text = writesJson ? console.BesideDocument() : console;
        // The line would erase what is typed in place of a file.
        bool readsTerminal = arguments.Select(static it => it.Split('=')[^1])
            .Any(file => file == "/dev/tty" || (console.InputIsTerminal && file is "/dev/stdin" or "/dev/fd/0"));
        using ProgressLine? progress = readsTerminal ? null : text.OpenProgress();
        using IDisposable? interrupt = progress is null ? null : Ambient.BeforeSignal(PosixSignal.SIGINT, progress.Dispose);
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
            progress?.Dispose();
            ClusterReport report = line?.Report ?? new ClusterReport();
            if (cause is not null) report.Errors.Add(ClusterError.Of(cause.Message));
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

    /// <summary>A password as the verb's text shows it. With a document, that text often ends in a log.</summary>
    public static string Shown(this CommandLine line, string password) => line.Has(Json.Name) ? "PASSWORD" : password;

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

using System.IO;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The output of the cluster tool for people, with colors if it is a terminal. Errors and warnings are also noted in the report.
/// </summary>
public sealed class ClusterLog(ToolConsole console, CommandText commands)
{
    private const string ClearLine = "\r\x1b[K";
    private bool _hasStatus;
    private bool _isWithinLine;

    /// <summary>The console.</summary>
    public ToolConsole Console => console;

    /// <summary>The program whose output format is used.</summary>
    public CommandLineForm Form => commands.Form;

    /// <summary>Commands for the user to type next.</summary>
    public CommandText Commands => commands;

    /// <summary>What the command planned, did and found.</summary>
    public ClusterReport Report { get; init; } = new();

    /// <summary>How far the present step has come; null if that is unknown. Any thread may read it.</summary>
    public string? Figures
    {
        get;
        set
        {
            field = value;
            console.Progress?.ShowFigures(value);
        }
    }

    /// <summary>The words for the command that finishes the work of this one.</summary>
    public string Repetition { get; set; } = "the same command again";

    /// <summary>The command's hold on the slots, which has to know when a question is open.</summary>
    internal SlotHold? Hold { get; set; }

    /// <summary>A log that only keeps its report.</summary>
    public static ClusterLog Quiet(CommandText? commands = null) =>
        new(new ToolConsole(Stream.Null, Stream.Null, Stream.Null), commands ?? CommandsFor());

    /// <summary>Writes commands for the way in which this process was started.</summary>
    public static CommandText CommandsFor(CommandLineForm form = CommandLineForm.RedisCli, Credentials? login = null) => new(form)
    {
        Program = Invocation.Of,
        Word = Invocation.Word,
        Time = TimeText.Of,
        Tls = login?.Tls?.Typed ?? "",
        User = login is { Machine: null } ? login.User : null,
        HasPassword = login is { Machine: null, Password: not null },
        IsOnMachine = login?.Machine is not null,
    };

    /// <summary>An option of the tool, as the user writes it.</summary>
    public string Option(string name) => commands.Option(name);

    /// <summary>The number of errors.</summary>
    public int Errors => Report.Errors.Count;

    /// <summary>Prints the start of a step.</summary>
    public void Step(string text) => Colored("\x1b[29;1m", text);

    /// <summary>Prints a success.</summary>
    public void Good(string text) => Colored("\x1b[32;1m", text);

    /// <summary>Prints something that people should notice, although nothing is wrong.</summary>
    public void Note(string text) => Colored("\x1b[33;1m", text);

    /// <summary>Prints a warning.</summary>
    public void Warn(string text)
    {
        Report.Warnings.Add(text);
        Note(text);
    }

    /// <summary>Prints an error.</summary>
    public void Bad(string text) => Bad(ClusterError.Of(text), text);

    /// <summary>Prints an error, without its cause.</summary>
    public void Bad(ClusterError error) => Bad(error, $"{error}");

    /// <summary>Prints the error that ends a command; returns its exit code.</summary>
    public int Fail(string text)
    {
        Bad(new ClusterError(text));
        return 1;
    }

    /// <summary>The same for an error in its arguments, to standard error.</summary>
    public int FailUsage(string text)
    {
        Refuse(new ClusterError(text));
        return 1;
    }

    /// <summary>Prints an error about the arguments or a connection, to standard error.</summary>
    public void Refuse(string text) => Refuse(ClusterError.Of(text), text);

    /// <summary>Prints an error to standard error, without its cause.</summary>
    public void Refuse(ClusterError error) => Refuse(error, $"{error}");

    /// <summary>Prints a line.</summary>
    public void Line(string text)
    {
        ClearStatus();
        console.WriteLine(text);
        _isWithinLine = false;
    }

    /// <summary>Prints a part of a line at once.</summary>
    public void Part(string text)
    {
        ClearStatus();
        console.Write(text);
        console.Flush();
        _isWithinLine = !text.EndsWith('\n');
    }

    /// <summary>Prints the progress: on a terminal in a line that the next output replaces.</summary>
    public void Status(string text)
    {
        Figures = text;
        if (console is { Progress: not null, OutputIsTerminal: true })
        {
            console.Flush();
            return;
        }

        console.Write(console.OutputIsTerminal ? ClearLine + text : (_isWithinLine ? "\n" : "") + text + "\n");
        console.Flush();
        _isWithinLine = false;
        _hasStatus = console.OutputIsTerminal;
    }

    /// <summary>Removes the line with the progress from the terminal.</summary>
    public void ClearStatus()
    {
        Figures = null;
        if (!_hasStatus) return;
        console.Write(ClearLine);
        _hasStatus = false;
    }

    /// <summary>Ctrl-C: the program ends as soon as this returns.</summary>
    public void Interrupted()
    {
        ClearStatus();
        console.Write((_isWithinLine ? "\n" : "") + $"Interrupted. To finish, run {Repetition}.\n");
        console.Flush();
    }

    private void Bad(ClusterError error, string text)
    {
        Report.Errors.Add(error);
        Colored("\x1b[31;1m", text);
    }

    private void Refuse(ClusterError error, string text)
    {
        Report.Errors.Add(error);
        ClearStatus();
        console.WriteError(text + "\n");
    }

    private void Colored(string color, string text)
    {
        ClearStatus();
        console.Write(console.OutputIsTerminal ? $"{color}{text}\x1b[0m\n" : text + "\n");
        console.Flush();
    }
}

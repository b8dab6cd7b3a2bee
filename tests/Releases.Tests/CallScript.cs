// A script in the directory "calls" has one shell command on each line, behind a mark. Its recording adds what a release has answered:
//
//   $ hexad create --dir a         a call that succeeds; what it prints is for people, and may change
//   ! hexad drain 127.0.0.9        a call that fails
//     exit 1
//   ? modes a                      a query, which changes nothing
//     a/machine.conf 600
//
// A later program must return the same exit codes, and a query must print at least the recorded lines. The recording has the commands
// too, so a script can change for the next release.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>Records the calls of a release's manual, and repeats them with another program.</summary>
internal static class CallScript
{
    public const string FolderName = "calls";
    private const string Indent = "  ";

    public static string Folder => SourceTree.PathTo($"tests/Releases.Tests/{FolderName}");

    public static IEnumerable<string> NamesIn(string folder) => (Directory.Exists(folder) ? Directory.GetFiles(folder, "*.txt") : [])
        .Select(static file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal);

    public static string RecordingOf(Release release, string name) => release.PathTo($"{FolderName}/{name}.txt");

    /// <summary>A terminal in which <c>$recorded</c> is the directory of a release's files.</summary>
    public static Terminal TerminalFor(Release release, string program)
    {
        var terminal = new Terminal(program);
        terminal.Require($"recorded='{release.Folder}'");
        return terminal;
    }

    public static void Record(Release release, string program, string name)
    {
        using Terminal terminal = TerminalFor(release, program);
        Directory.CreateDirectory(release.PathTo(FolderName));
        File.WriteAllLines(RecordingOf(release, name), Record(terminal, File.ReadLines(Path.Combine(Folder, $"{name}.txt"))));
    }

    /// <summary>Returns the recording. It fails for a command that contradicts its mark, so that no mistake becomes a promise.</summary>
    public static List<string> Record(Terminal terminal, IEnumerable<string> script)
    {
        List<string> recording = [];
        foreach (Call call in Parse(script))
        {
            Outcome outcome = terminal.Run(call.Command);
            string[] answer = call.AnswerIn(outcome);
            if (!call.Fits(outcome) || (call.Kind == CallKind.Query && answer.Length == 0))
                throw new InvalidOperationException($"{call}: {outcome}");
            recording.Add($"{call}");
            recording.AddRange(answer.Select(static line => Indent + line));
        }

        return recording;
    }

    /// <summary>Repeats a recording up to its first difference, and describes that; null if there is none.</summary>
    /// <param name="patienceMs">For how long a query is repeated, since other nodes learn of a change after the call has returned.</param>
    public static string? FirstDifference(Terminal terminal, IEnumerable<string> recording, int patienceMs = Patience.UsualMs)
    {
        foreach (Call call in Parse(recording))
        {
            string? difference = null;
            long deadline = Environment.TickCount64 + (call.Kind == CallKind.Query ? patienceMs : 0);
            Patience.Until(() =>
            {
                difference = call.DifferenceFrom(terminal.Run(call.Command));
                return difference is null || Environment.TickCount64 >= deadline;
            }, $"{call} answers as recorded", int.MaxValue);
            if (difference is not null) return difference;
        }

        return null;
    }

    private static List<Call> Parse(IEnumerable<string> lines)
    {
        List<Call> calls = [];
        foreach (string line in lines.Where(static line => line is not ("" or ['#', ..])))
        {
            if (line.StartsWith(Indent, StringComparison.Ordinal)) calls[^1].Recorded.Add(line[Indent.Length..]);
            else if (line is [var mark, ' ', ..] && Enum.IsDefined((CallKind)mark)) calls.Add(new Call((CallKind)mark, line[2..]));
            else throw new InvalidDataException($"This line has no mark: {line}");
        }

        return calls;
    }

    private enum CallKind
    {
        Success = '$',
        Failure = '!',
        Query = '?',
    }

    private sealed record Call(CallKind Kind, string Command)
    {
        public List<string> Recorded { get; } = [];

        public bool Fits(Outcome outcome) => Kind == CallKind.Failure ? outcome.Code != 0 : outcome.Code == 0;

        public string[] AnswerIn(Outcome outcome) => Kind switch
        {
            CallKind.Query => outcome.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            CallKind.Failure => [$"exit {outcome.Code}"],
            _ => [],
        };

        public string? DifferenceFrom(Outcome outcome)
        {
            string[] answer = AnswerIn(outcome), missing = [.. Recorded.Except(answer)];
            if (Fits(outcome) && missing.Length == 0) return null;
            Outcome news = Kind == CallKind.Query ? outcome with { Output = string.Join('\n', answer.Except(Recorded)) } : outcome;
            return $"{this}\nThe release: {string.Join('\n', missing.DefaultIfEmpty("exit 0"))}\nThis program: {news}";
        }

        public override string ToString() => $"{(char)Kind} {Command}";
    }
}

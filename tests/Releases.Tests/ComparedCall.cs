// A script in the directory "comparisons" has one shell command on each line, behind a mark:
//
//   $ hexad cli -e set a 1         the release succeeds; what it prints is for people
//   ! hexad restore                the release fails
//   = hexad cli incr a             the release prints something, which must stay the same, line by line
//   ? data -p 7001                 the same for a query, which is repeated while the answers differ
//
// Exit codes are always compared. So is the document of a call with --json or --cluster-json, as JsonFacts describes.
// An accepted difference follows its call, exactly as the failing test prints it, with words of its upgrade step in the changelog:
//
//     - exit 0
//     + exit 1
//     because Add `--yes` to a script
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>A call that two programs answer, with the difference that is accepted between them.</summary>
internal sealed record ComparedCall(ComparedCall.Mark Kind, string Command)
{
    private const string Indent = "  ", Because = Indent + "because ";

    // From here on, exit codes mean a timeout, a missing program or a signal.
    private const int FirstCodeOfShell = 124;

    public enum Mark
    {
        Success = '$',
        Failure = '!',
        Output = '=',
        Query = '?',
    }

    public IReadOnlyList<string> Accepted { get; private init; } = [];

    public string? Reason { get; private init; }

    private bool PrintsJson => Command.Split(' ').Any(static word => word is "--json" or "--cluster-json");

    public static List<ComparedCall> Parse(IEnumerable<string> script)
    {
        List<ComparedCall> calls = [];
        foreach (string line in script.Where(static line => line is not ("" or ['#', ..])))
        {
            if (line is [var mark, ' ', ..] && Enum.IsDefined((Mark)mark))
                calls.Add(new ComparedCall((Mark)mark, line[2..]));
            else if (calls.Count > 0 && line is [' ', ' ', '-' or '+', ' ', ..])
                calls[^1] = calls[^1] with { Accepted = [.. calls[^1].Accepted, line[Indent.Length..]] };
            else if (calls.Count > 0 && line.StartsWith(Because, StringComparison.Ordinal))
                calls[^1] = calls[^1] with { Reason = line[Because.Length..] };
            else
                throw new InvalidDataException($"This line has no mark: {line}");
        }

        return calls.Find(static call => (call.Accepted.Count == 0) != string.IsNullOrWhiteSpace(call.Reason)) is { } incomplete
            ? throw new InvalidDataException($"An accepted difference needs both its lines and a reason: {incomplete}")
            : calls;
    }

    /// <summary>Whether the release has done what the mark says. Otherwise a misspelt call would fail twice, and pass.</summary>
    public bool Fits(Outcome release) => Kind switch
    {
        Mark.Success => release.Code == 0,
        Mark.Failure => release.Code is > 0 and < FirstCodeOfShell,
        _ => !string.IsNullOrWhiteSpace(release.Output),
    };

    /// <summary>What only the release has answered, behind "-", and what only the candidate has, behind "+".</summary>
    public string[] Difference(Outcome release, Outcome candidate)
    {
        string[] codes = Changes([$"exit {release.Code}"], [$"exit {candidate.Code}"]);
        if (PrintsJson)
        {
            (string[] before, string[] after) = JsonFacts.ToCompare(release.Output, candidate.Output);
            return [.. codes, .. Changes(before, after)];
        }

        return Kind is Mark.Output or Mark.Query ? [.. codes, .. Changes(release.Output.Split('\n'), candidate.Output.Split('\n'))] : codes;
    }

    public override string ToString() => $"{(char)Kind} {Command}";

    // A line that has moved, or is repeated, is a change too.
    private static string[] Changes(string[] before, string[] after)
    {
        bool keepsOrder = before.Where(after.Contains).SequenceEqual(after.Where(before.Contains));
        HashSet<string> kept = keepsOrder ? [.. before.Intersect(after)] : [];
        return
        [
            .. before.Where(line => !kept.Contains(line)).Select(static line => $"- {line}"),
            .. after.Where(line => !kept.Contains(line)).Select(static line => $"+ {line}"),
        ];
    }
}

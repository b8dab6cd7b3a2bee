using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Guide;

/// <summary>
/// Searches the output and the logs of a page's run for tokens, for the secrets that its machines have had, and for what a test has
/// marked. It leaves out the shell's trace, and the verbs that exist to show a secret.
/// </summary>
internal static partial class LeakSearch
{
    /// <summary>A password, a key or a value that begins with this must not be shown.</summary>
    public const string Mark = "marked-secret-";

    private const string NoteFile = ".secrets", TracePrefix = "+ ";

    // A shorter secret was chosen by a test, and may be an ordinary word.
    private const int MinLength = 20;

    private static readonly string[] SecretFiles = ["*password", "bus-secret", "service-key"];

    /// <summary>Shell commands that note the present secrets, which a rotation may replace. They start no process.</summary>
    public static string Noting(string folder) => $"""
        for file in {string.Join(' ', SecretFiles.Select(name => $"'{folder}'/*/secrets/{name}"))}; do
            if read -r secret < "$file"; then echo "$secret" >> '{folder}/{NoteFile}'; fi
        done 2> /dev/null || true
        """;

    /// <summary>The lines that have a secret, each with its origin.</summary>
    public static List<string> Find(string folder, string output)
    {
        string notes = Path.Combine(folder, NoteFile);
        string[] secrets = [Mark, .. File.Exists(notes) ? File.ReadLines(notes).Where(static it => it.Length >= MinLength).Distinct() : []];
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        IEnumerable<(string Origin, string Line)> logged = from file in Directory.EnumerateFiles(folder, "*log", options)
                                                           from line in File.ReadLines(file)
                                                           select (Path.GetRelativePath(folder, file), line);
        return
        [
            .. WithoutTrace(Shown().Replace(output, "")).Select(static line => (Origin: "output", Line: line)).Concat(logged)
                .Where(it => Token().IsMatch(it.Line) || secrets.Any(secret => it.Line.Contains(secret, StringComparison.Ordinal)))
                .Select(static it => $"{it.Origin}: {it.Line}"),
        ];
    }

    // The commands of a pipeline mix their traces. Each has one prefix and one line end.
    private static IEnumerable<string> WithoutTrace(string output)
    {
        int open = 0;
        foreach (string line in output.Split('\n'))
        {
            open += line.AsSpan().Count(TracePrefix);
            if (open == 0) yield return line;
            else open--;
        }
    }

    [GeneratedRegex(@"hexad:[0-9a-f]{8}:\d+:")]
    private static partial Regex Token();

    // session.py prints these lines.
    [GeneratedRegex(@"\[shows secrets\].*?\[has shown them\]", RegexOptions.Singleline)]
    private static partial Regex Shown();
}

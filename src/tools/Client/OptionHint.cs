using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>
/// Suggests the right option for a misspelt one. The options are those in the help text, so that there is no second list.
/// </summary>
public static class OptionHint
{
    /// <summary>A line such as <c>Did you mean '--cluster'?</c>, or an empty text.</summary>
    public static string Line(string typed, string help)
    {
        string[] words = help.Split([' ', '\n', ',', '[', ']', '|'], StringSplitOptions.RemoveEmptyEntries);
        // People forget that options of cluster commands begin with --cluster.
        string cluster = "--cluster-" + typed.TrimStart('-');
        string? question = words.Contains(cluster) && !words.Contains(typed)
            ? $"Did you mean '{cluster}'?"
            : Misspelling.Question(typed, words.Where(w => w.StartsWith("--", StringComparison.Ordinal)));
        return question is null ? "" : question + "\n";
    }
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;

namespace Hexad.Processes;

/// <summary>A benchmark was called with wrong options.</summary>
public sealed class UsageException(string message) : Exception(message);

/// <summary>The options of a benchmark, each followed by its value: <c>--rounds 40 --server "out/hexad server"</c>.</summary>
public sealed class GivenOptions
{
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    /// <summary>Options of which each must have a value, and stand in the usage as <c>--name</c> with a blank after it.</summary>
    public GivenOptions(string[] args, string usage)
    {
        for (int i = 0; i < args.Length; i += 2)
        {
            if (args[i] is "--help" or "-h") throw new UsageException(usage);
            if (!args[i].StartsWith("--", StringComparison.Ordinal) || !usage.Contains(args[i] + " ", StringComparison.Ordinal))
                throw new UsageException($"Unknown option {args[i]}\n{usage}");
            if (i + 1 == args.Length) throw new UsageException($"{args[i]} needs a value");
            _values[args[i][2..]] = args[i + 1];
        }
    }

    /// <summary>The value of an option, or null.</summary>
    public string? Find(string name) => _values.GetValueOrDefault(name);

    public string Text(string name, string otherwise) => Find(name) ?? otherwise;

    public string Required(string name) => Find(name) ?? throw new UsageException($"--{name} is required");

    public int Number(string name, int otherwise, int least = int.MinValue) => Find(name) is not { } text ? otherwise
        : Parse(name, text) is var number && number >= least ? number : throw new UsageException($"--{name} must be at least {least}");

    /// <summary>Numbers with commas between them.</summary>
    public int[] Numbers(string name, string otherwise) => Array.ConvertAll(Text(name, otherwise).Split(','), text => Parse(name, text));

    /// <summary>Our own server: the path of the program, made absolute, and its first arguments.</summary>
    public string[] Server(string name)
    {
        string[] words = Find(name)?.Split(' ') ?? [Environment.GetEnvironmentVariable(SourceTree.BinaryVariable) ?? "out/hexad", "server"];
        words[0] = Path.GetFullPath(words[0]);
        return words;
    }

    private static int Parse(string name, string text) => int.TryParse(text, CultureInfo.InvariantCulture, out int number)
        ? number : throw new UsageException($"--{name} needs a whole number");
}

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

    public GivenOptions(string[] args)
    {
        for (int i = 0; i + 1 < args.Length; i += 2) _values[args[i].TrimStart('-')] = args[i + 1];
    }

    /// <summary>Options of which each must have a value, and stand in the usage as <c>--name</c> with a blank after it.</summary>
    public GivenOptions(string[] args, string usage) : this(args)
    {
        for (int i = 0; i < args.Length; i += 2)
        {
            if (args[i] is "--help" or "-h") throw new UsageException(usage);
            if (!args[i].StartsWith("--", StringComparison.Ordinal) || !usage.Contains(args[i] + " ", StringComparison.Ordinal))
                throw new UsageException($"Unknown option {args[i]}\n{usage}");
            if (i + 1 == args.Length) throw new UsageException($"{args[i]} needs a value");
        }
    }

    /// <summary>The value of an option, or null.</summary>
    public string? Find(string name) => _values.GetValueOrDefault(name);

    public string Text(string name, string otherwise) => Find(name) ?? otherwise;

    public int Number(string name, int otherwise, int least = int.MinValue) => Find(name) is not { } text ? otherwise
        : !int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? throw new UsageException($"--{name} needs a whole number")
        : number < least ? throw new UsageException($"--{name} must be at least {least}") : number;

    /// <summary>Our own server: the path of the program, made absolute, and its first arguments.</summary>
    public string[] Server(string name)
    {
        string[] words = Text(name, "out/hexad server").Split(' ');
        words[0] = Path.GetFullPath(words[0]);
        return words;
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

namespace Hexad.Bench.Harness;

/// <summary>A number of keys, each with a number of elements or bytes. Its name ends the names of its cases.</summary>
public sealed record DataSize(string Name, int Keys, int Elements);

/// <summary>Calls that create data: once, for each key, or for each element of each key. A mishap runs once, and may fail.</summary>
public sealed record FillStep(string Scope, CallTemplate Calls);

/// <summary>Cases that work on the same data.</summary>
public sealed record Section(string Name, DataSize[] Sizes)
{
    /// <summary>How the servers are started; empty for the default.</summary>
    public List<string> Server { get; } = [];

    /// <summary>Whether each server is a cluster of six nodes.</summary>
    public bool HasSixNodes => Server.Contains("six-nodes");

    /// <summary>What creates the data.</summary>
    public List<FillStep> Fill { get; } = [];
}

/// <summary>A row of the table at one size. cases.txt explains the parts.</summary>
public sealed record BenchCase(string Name, Section Section, DataSize Size, CallTemplate Calls, IReadOnlyDictionary<string, string> Options)
{
    /// <summary>Prepares each measured call.</summary>
    public CallTemplate? Before { get; init; }

    /// <summary>Undoes each measured call.</summary>
    public CallTemplate? After { get; init; }

    /// <summary>What the listeners or waiters send.</summary>
    public CallTemplate? Others { get; init; }

    /// <summary>The call whose reply is the payload of the measured calls.</summary>
    public CallTemplate? Payload { get; init; }

    /// <summary>Why Hexad is not ahead in this case, if that is known.</summary>
    public string Cause { get; init; } = "";

    /// <summary>Whether <see cref="With"/> has made it from a case of the table.</summary>
    public bool IsVariant { get; private init; }

    /// <summary>Whether the row has this option.</summary>
    public bool Has(string option) => Options.ContainsKey(option);

    /// <summary>The value of a numeric option.</summary>
    public int Number(string option, int otherwise) => Options.TryGetValue(option, out string? text) ? int.Parse(text) : otherwise;

    /// <summary>The same calls from other connections and with another depth; null if the row states its own.</summary>
    public BenchCase? With(int connections, int depth) => Has("connections") || Has("depth") ? null : this with
    {
        IsVariant = true,
        Options = new Dictionary<string, string>(Options) { ["connections"] = $"{connections}", ["depth"] = $"{depth}" },
    };

    /// <summary>Whether a word selects this case: its name, the start of its name up to a hyphen, its section, or its size.</summary>
    public bool IsNamed(string word) => Name == word || Name.StartsWith(word + "-", StringComparison.Ordinal) || Section.Name == word
        || word == (Size.Name == "" ? "small" : Size.Name);
}

/// <summary>Reads cases.txt, whose head describes the format.</summary>
public sealed class CaseTable
{
    private static readonly string[] KnownOptions =
    [
        "as", "size", "only", "connections", "depth", "listeners", "waiters", "zero", "differs", "spoils", "per-key", "replica", "garnet",
        "slice", "frees", "fails",
    ];

    private readonly Dictionary<string, string> _scripts = [];
    private Section? _section;

    /// <summary>Parses the text of the table.</summary>
    public CaseTable(string text)
    {
        foreach (string line in text.Replace("\\\n", "").Split('\n', StringSplitOptions.TrimEntries))
            if (line.Length > 0 && line[0] != '#') Read(line);
        if (Cases.CountBy(static each => each.Name).FirstOrDefault(static name => name.Value > 1).Key is { } twice)
            throw new InvalidDataException($"two cases are named {twice}");
    }

    /// <summary>The cases, in the order of the file.</summary>
    public List<BenchCase> Cases { get; } = [];

    /// <summary>The commands that have no case for a stated reason, in lower case, with subcommands as "script|kill".</summary>
    public List<string> Exempt { get; } = [];

    private void Read(string line)
    {
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string rest = line[words[0].Length..].Trim();
        switch (words[0])
        {
            case "section":
                _section = new Section(words[1], [.. words[2..].Select(SizeOf)]);
                break;
            case "server":
                _section!.Server.AddRange(words[1..]);
                break;
            case "once" or "mishap" or "each-key" or "each-element":
                _section!.Fill.Add(new FillStep(words[0], Template(rest)));
                break;
            case "script":
                _scripts[words[1]] = rest[words[1].Length..].Trim();
                break;
            case "exempt":
                Exempt.AddRange(rest[..rest.IndexOf(':')].Split(' '));
                break;
            default:
                Cases.AddRange(Row(line.Split(" | ", StringSplitOptions.TrimEntries)));
                break;
        }
    }

    private IEnumerable<BenchCase> Row(string[] parts)
    {
        Dictionary<string, string> options = parts[1..].Where(static part => char.IsAsciiLetter(part[0]))
            .SelectMany(static part => part.Split(' ')).Select(static word => word.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[^1]);
        if (options.Keys.Except(KnownOptions).FirstOrDefault() is { } unknown) throw new InvalidDataException($"unknown option {unknown}");
        CallTemplate calls = Template(parts[0]);
        string name = options.GetValueOrDefault("as") ?? calls.Names.First().Command;
        return _section!.Sizes.Where(size => size.Name == options.GetValueOrDefault("size", size.Name)).Select(size =>
            new BenchCase(size.Name == "" ? name : $"{name}-{size.Name}", _section, size, calls, options)
            {
                Before = Calls('<'),
                After = Calls('>'),
                Others = Calls('&'),
                Payload = Calls('='),
                Cause = Part('?') ?? "",
            });

        string? Part(char mark) => parts[1..].FirstOrDefault(part => part[0] == mark)?[1..].Trim();
        CallTemplate? Calls(char mark) => Part(mark) is { } text ? Template(text) : null;
    }

    private CallTemplate Template(string text)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        foreach ((string name, string source) in _scripts)
        {
            SHA1.HashData(Encoding.ASCII.GetBytes(source), digest);
            text = text.Replace($"source({name})", $"'{source}'").Replace($"sha({name})", Convert.ToHexStringLower(digest));
        }

        return new CallTemplate(text);
    }

    // small=20000x10, or without a name: 20000x10
    private static DataSize SizeOf(string text)
    {
        string[] parts = text.Split('='), numbers = parts[^1].Split('x');
        return new DataSize(parts.Length > 1 ? parts[0] : "", int.Parse(numbers[0]), int.Parse(numbers[1]));
    }
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>An option of a command. <paramref name="Value"/> names its value in the help, and is empty if it takes none.</summary>
internal sealed record Flag(string Name, string Value, string Help) : OptionHelp(Name, Value, Help)
{
    /// <summary>Its value if none follows it; null if one must.</summary>
    public string? Implied { get; init; }

    /// <summary>Whether it takes several values: by repetition, or with commas in its variable.</summary>
    public bool IsRepeatable { get; init; }
}

/// <summary>A command such as <c>hexad create</c>. Each takes <c>--dir</c> and <c>--help</c>.</summary>
/// <param name="Name">The argument after <c>hexad</c>.</param>
/// <param name="Argument">Its argument in the help; empty if it takes none.</param>
/// <param name="Summary">What it does.</param>
/// <param name="Flags">Its other options.</param>
/// <param name="Body">Returns the exit code. The message of an expected exception is printed.</param>
internal sealed record MachineCommand(string Name, string Argument, string Summary, Flag[] Flags, Func<CommandLine, int> Body)
{
    private static readonly Flag Folder = new("--dir", "DIRECTORY",
        $"The machine's directory (default: ${MachineDirectory.Variable}, or {MachineDirectory.PackagePath})");

    private static readonly Flag Volume = new(Folder.Name, Folder.Value,
        $"The machine's directory (default: ${MachineDirectory.Variable}, or {MachineDirectory.ContainerPath})");

    /// <summary>The arguments of a typical call, after the verb; one call on each line.</summary>
    public required string Example { get; init; }

    /// <summary>How many words <see cref="Argument"/> stands for at most.</summary>
    public int MaxArguments { get; init; } = 1;

    /// <inheritdoc cref="ProgramHelp.Choices"/>
    public string[] Choices { get; init; } = [];

    /// <summary>Whether a container runs it: each option may be a variable, and the default directory is the volume.</summary>
    public bool IsForContainers { get; init; }

    public Flag[] AllFlags => [.. Flags, IsForContainers ? Volume : Folder];

    public ProgramHelp Help => new(Name, Argument, Summary, AllFlags, Example) { Choices = Choices };

    /// <summary>Runs this verb as a step of another, for the same machine, and throws if it fails.</summary>
    public void RunWithin(CommandLine line, params string[] arguments)
    {
        if (Body(new CommandLine(this, [.. arguments, $"--dir={line.Directory.Root}"], line.Console) { Outer = line }) != 0)
            throw new MachineException($"'hexad {Name}' has failed.");
    }

    public int Run(string[] arguments, ToolConsole console) => VerbRun.Run(this, arguments, console);
}

/// <summary>The arguments of a <see cref="MachineCommand"/>. Invalid ones cause a <see cref="MachineException"/>.</summary>
internal sealed class CommandLine
{
    private readonly List<(string Name, string Value)> _flags;

    // Those of variables follow them.
    private readonly int _typedCount;

    private readonly string[] _words;

    public CommandLine(MachineCommand command, string[] arguments, ToolConsole console)
    {
        (Verb, Console, _words) = (command.Name, console, arguments);
        (Arguments, _flags) = new VerbParser(command).Parse(arguments);
        _typedCount = _flags.Count;
        if (command.IsForContainers) _flags.AddRange(OptionVariables.Read(command, [.. command.Flags.Where(flag => !Has(flag.Name))]));
        Directory = MachineDirectory.Choose(Value("--dir"), command.IsForContainers ? MachineDirectory.ContainerPath : null);
    }

    public string Verb { get; }

    public ToolConsole Console { get; }

    /// <summary>The command of which this one is a step; null if the operator has typed it. A refusal repeats that command.</summary>
    public CommandLine? Outer { get; init; }

    /// <summary>What <c>--json</c> prints at the end.</summary>
    public ClusterReport Report { get; } = new();

    /// <summary>The words that belong to no option.</summary>
    public string[] Arguments { get; }

    /// <summary>The first of the <see cref="Arguments"/>.</summary>
    public string? Argument => Arguments.FirstOrDefault();

    /// <summary>The directory, which need not exist.</summary>
    public MachineDirectory Directory { get; }

    /// <summary>The directory, which must be that of a machine.</summary>
    public MachineDirectory Machine
    {
        get
        {
            try
            {
                _ = Directory.Settings;
                return Directory;
            }
            catch (UnauthorizedAccessException)
            {
                throw new MachineException($"This user may not read {Directory.Root}. Use sudo.", ErrorCode.PermissionDenied);
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                if (new ContainerFolder(Directory).WhyWaiting is { } reason)
                    throw new MachineException($"This container is in no cluster yet. {reason}", ErrorCode.NoMachine);
                if (Retirement.HasRetired(Directory))
                    throw new MachineException(Retirement.Explanation(Directory), ErrorCode.NoMachine);
                throw new MachineException($"{Directory.Root} is not the directory of a machine. Run 'hexad create' or 'hexad join', or "
                    + $"name the directory with --dir or {MachineDirectory.Variable}.", ErrorCode.NoMachine);
            }
        }
    }

    /// <summary>Commands of the other tools for the same directory.</summary>
    public CommandText Commands => ClusterLog.CommandsFor(CommandLineForm.Verbs) with
    {
        Program = name => (Value("--dir") is { } dir ? $"{MachineDirectory.Variable}={Invocation.Word(dir)} " : "") + Invocation.Of(name),
        MachineFrame = new CommandFrame(Invocation.Command, Value("--dir") is { } folder ? $" --dir {Invocation.Word(folder)}" : ""),
        Typed = Outer?.Commands.Typed ?? $"{Invocation.Command} {TypedCommand.Of([Verb, .. _words.Select(WithoutToken)])}",
        HidesSlots = () => Directory.Exists && Directory is { Settings.StartsAlone: true, IsSingleShard: true },
    };

    public bool Has(string flag) => Value(flag) is not null;

    /// <summary>Whether an argument has it, and not only a variable.</summary>
    public bool IsTyped(string flag) => _flags.Take(_typedCount).Any(given => given.Name == flag);

    public string? Value(string flag) => Values(flag).LastOrDefault();

    public string[] Values(string flag) => [.. _flags.Where(given => given.Name == flag).Select(static given => given.Value)];

    /// <summary>The given ones of these options, as arguments for another verb.</summary>
    public string[] ArgumentsOf(params Flag[] flags) =>
    [
        .. _flags.Where(given => Array.Exists(flags, flag => flag.Name == given.Name))
            .Select(static given => given.Value.Length == 0 ? given.Name : $"{given.Name}={given.Value}"),
    ];

    public int? Number(string flag, int min, int max) => Value(flag) is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max ? number
        : throw MachineException.Usage($"{flag} needs a number from {min} to {max}{Not(text)}.");

    public long? DurationMs(string flag) => Value(flag) is not { } text ? null
        : TimeText.DurationMsOf(text) is >= 1000 and long ms ? ms
        : throw MachineException.Usage($"{flag} needs a duration such as 30s, 10m or 2h{Not(text)}.");

    /// <summary>Another command for the same directory, as the operator has to type it.</summary>
    public string Typed(string arguments) => Commands.MachineFrame.Around(arguments);

    /// <summary>The given options for <see cref="Typed"/>, with another value for one of them.</summary>
    public string FlagsWith(string flag, string value) => string.Join(' ',
        from given in _flags
        where given.Name != "--dir"
        let text = given.Name == flag ? value : given.Value
        select text.Length == 0 ? given.Name : $"{given.Name} {Invocation.Word(text)}");

    /// <summary>Prints a line at once.</summary>
    public void Print(string line)
    {
        Console.WriteLine(line);
        Console.Flush();
    }

    private static string WithoutToken(string word) =>
        word.Split('=', 2) is [['-', '-', ..] option, var value] ? $"{option}={WithoutToken(value)}"
        : JoinToken.TryParse(word) is null ? word : "TOKEN";

    private static string Not(string value) => ProgramHelp.MayRepeat(value) ? $", not '{value}'" : "";
}

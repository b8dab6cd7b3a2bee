using System;
using System.Linq;

namespace Hexad.Control;

/// <summary>The program whose syntax and output format is used.</summary>
public enum CommandLineForm
{
    /// <summary><c>redis-cli --cluster …</c></summary>
    RedisCli,

    /// <summary><c>redis-trib …</c></summary>
    RedisTrib,

    /// <summary><c>hexad VERB</c>, on a cluster of <c>hexad create</c>.</summary>
    Verbs,
}

/// <summary>Commands to type next, in the form that the user prefers and with the options that lead to this cluster.</summary>
/// <param name="Form">The program that the user has started.</param>
public sealed record CommandText(CommandLineForm Form)
{
    /// <summary>For a cluster without passwords and TLS.</summary>
    public static readonly CommandText Plain = new(CommandLineForm.RedisCli);

    /// <summary>For any machine of a cluster of <c>hexad create</c>.</summary>
    public static readonly CommandText Verbs = new(CommandLineForm.Verbs);

    /// <summary>Returns the command that starts a program, such as <c>cli</c>.</summary>
    public Func<string, string> Program { get; init; } = static name => $"hexad {name}";

    /// <summary>Quotes an argument for the user's shell, if it needs that.</summary>
    public Func<string, string> Word { get; init; } = static text =>
        text.Length > 0 && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || "-_./:,+=@%".Contains(letter)) ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Writes Unix milliseconds in the user's time zone.</summary>
    public Func<long, string> Time { get; init; } = static ms => ms < 0 || ms > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? $"{ms}"
        : $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):yyyy-MM-dd'T'HH:mm:ss.fffzzz}";

    /// <summary>The options for TLS, each after a space.</summary>
    public string Tls { get; init; } = "";

    /// <summary>The running command as it was typed, without its secrets; null if nobody has typed it.</summary>
    public string? Typed { get; init; }

    public string? User { get; init; }

    public bool HasPassword { get; init; }

    /// <summary>Whether the user is on a machine of this cluster that <c>hexad create</c> or <c>hexad join</c> has set up.</summary>
    public bool IsOnMachine { get => field || UsesVerbs; init; }

    /// <summary>Whether each command of the cluster tool is written as one of the <see cref="MachineVerbs"/>.</summary>
    public bool UsesVerbs => Form == CommandLineForm.Verbs;

    /// <summary>Whether output leaves out slots and positions, as for the single shard of <c>hexad create</c>.</summary>
    public Func<bool> HidesSlots { get; init; } = static () => false;

    /// <summary>The region with a node at this address; null if that is not known.</summary>
    public Func<string, (string Name, bool IsOwn)?> RegionAt { get; init; } = static _ => null;

    /// <summary>What leads a verb such as <c>drain</c> to the directory of this machine.</summary>
    public CommandFrame MachineFrame { get; init; } = new("hexad");

    private string Login => Tls + (User is null ? "" : $" --user {Word(User)}") + (HasPassword ? " --pass PASSWORD" : "");

    private CommandFrame ClusterFrame =>
        Form == CommandLineForm.RedisCli ? new($"{Program("cli")}{Login} --cluster") : new(Program("trib"), Login);

    /// <summary>A verb of <c>hexad</c> on this machine.</summary>
    public AdvisedCommand ForMachine(string verb, params Argument[] arguments) =>
        new(CommandProgram.Machine, verb, arguments) { Frame = MachineFrame };

    /// <summary>A command of the cluster tool, or the verb that stands for it.</summary>
    public AdvisedCommand ForCluster(string verb, params Argument[] arguments) =>
        (UsesVerbs ? MachineVerbs.For(this, verb, arguments) : null)
        ?? new(CommandProgram.Cluster, verb, arguments) { Frame = ClusterFrame, NeedsPassword = HasPassword };

    /// <summary>A command for this machine's port for clients, which acts for the whole cluster.</summary>
    public AdvisedCommand ForClientPort(string verb, params Argument[] arguments) =>
        new(CommandProgram.Node, verb, arguments) { Frame = new(Program("cli")) };

    /// <summary>A command for a single node.</summary>
    public AdvisedCommand ForNode(string host, int port, string verb, params Argument[] arguments) =>
        new(CommandProgram.Node, verb, arguments) { Frame = NodeFrame(host, port), NeedsPassword = HasPassword };

    /// <summary>The restore that overwrites no key: of some slots, or of all.</summary>
    public AdvisedCommand ForMissingKeys(string address, Argument source, string? slots = null)
    {
        Argument keeping = IsOnMachine ? "--merge" : Option("only-missing");
        Argument[] arguments = [source, .. slots is null ? [] : (Argument[])[RestoreOption("only-slots"), slots], keeping];
        return IsOnMachine ? ForMachine("restore", arguments) : ForCluster("restore", [address, .. arguments]);
    }

    /// <summary>An option of that command.</summary>
    public string RestoreOption(string name) => IsOnMachine ? $"--{name}" : Option(name);

    /// <summary>An argument that may need quotes.</summary>
    public Argument Quoted(string value) => new(value, Word(value));

    /// <summary>An option of the cluster tool.</summary>
    public string Option(string name) => (Form == CommandLineForm.RedisCli ? "--cluster-" : "--") + name;

    /// <summary>The text of <see cref="ForCluster"/>, for a message that is no finding.</summary>
    public string Tool(string command)
    {
        // The parts of a quoted argument stay in order, and are joined again.
        string[] words = command.Split(' ');
        AdvisedCommand advised = ForCluster(words[0], [.. words[1..]]);
        return advised.Machine is { } machine ? $"'{advised with { Frame = Verbs.MachineFrame }}' on {machine}" : advised.Text;
    }

    /// <summary>The name of the command that reports all findings.</summary>
    public string Doctor => UsesVerbs ? "'hexad status'" : "doctor";

    /// <summary>A further restore to the cluster at this address.</summary>
    public string Restore(string address, string arguments) => Tool($"restore {address} {arguments}");

    /// <summary>How to replace a lost machine of the managed cluster at this address: the end of a sentence, and a command.</summary>
    public string ReplaceMachine(string address) => IsOnMachine
        ? "run 'hexad join' on another one, and then here:\nhexad drain IP --lost"
        : $"let another one join, and then:\n{Tool($"manage {address} drain MACHINE lost")}";

    /// <summary>The text of <see cref="ForNode"/>, for a message that is no finding.</summary>
    public string Node(string host, int port, string command) => NodeFrame(host, port).Around(command);

    private CommandFrame NodeFrame(string host, int port) => new($"{Program("cli")}{Login} -h {host} -p {port}");
}

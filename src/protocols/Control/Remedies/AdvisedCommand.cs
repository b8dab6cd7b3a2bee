using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What takes the verb of a command. Scripts match these names.</summary>
public enum CommandProgram
{
    /// <summary><c>hexad VERB</c>, on a machine that <c>hexad create</c> or <c>hexad join</c> has set up.</summary>
    Machine,

    /// <summary><c>hexad cli --cluster VERB</c></summary>
    Cluster,

    /// <summary><c>hexad cli -h HOST -p PORT VERB</c>, or on a machine <c>hexad cli VERB</c></summary>
    Node,
}

/// <summary>What must hold before a command is run, and only the operator can know. Scripts match these names.</summary>
public enum Precondition
{
    None,

    /// <summary>A node, a machine, a reader or the other region will not return.</summary>
    GoneForGood,

    /// <summary>A node or the source runs at another address.</summary>
    AddressChanged,

    /// <summary>Waiting, and what the prose advises before the command, have not helped.</summary>
    Persists,

    /// <summary>Nobody needs the keys that the command deletes.</summary>
    DataUnneeded,

    /// <summary>All clients have the new secret.</summary>
    ClientsUpdated,

    /// <summary>The operator wants this, rather than the present state or another way out of it.</summary>
    Chosen,
}

/// <summary>A command in a <see cref="Remedy"/>. <see cref="CommandText"/> makes it.</summary>
public sealed record AdvisedCommand(CommandProgram Program, string Verb, IReadOnlyList<Argument> Arguments)
{
    /// <summary>The address of the machine on which to run it; null for the one on which it is printed.</summary>
    public string? Machine { get; init; }

    public Precondition Condition { get; private init; }

    /// <summary>The id or address of what the condition is about; empty if there is no single one.</summary>
    public string Subject { get; private init; } = "";

    /// <summary>What the operator has to fill in, in the arguments and in the login.</summary>
    public IEnumerable<Placeholder> Placeholders => Arguments.Select(static argument => argument.Placeholder)
        .Prepend(NeedsPassword ? Placeholder.Password : null).OfType<Placeholder>().Distinct();

    /// <summary>The line to type.</summary>
    public string Text => Frame.Around(string.Join(' ', Arguments.Select(static argument => argument.Text).Prepend(Verb)));

    internal CommandFrame Frame { get; init; }

    internal bool NeedsPassword { get; init; }

    public static Remedy operator +(string prose, AdvisedCommand command) => (Remedy)prose + (Remedy)command;

    public static Remedy operator +(AdvisedCommand command, string prose) => (Remedy)command + (Remedy)prose;

    public AdvisedCommand If(Precondition condition, string subject = "") => this with { Condition = condition, Subject = subject };

    public override string ToString() => Text;
}

/// <summary>What stands around a verb and its arguments: the program, and the options that lead it to the cluster.</summary>
public readonly record struct CommandFrame(string Before, string After = "")
{
    public string Around(string command) => $"{Before} {command}{After}";
}

// The declaration of a command: one attribute on the method that runs it, in the file of its family.
//
// Everything else that a server knows about the command is generated from it: the row of the command table, the look-up by name, the reply
// of COMMAND, the ACL categories, and the positions of the keys.
//
//   [Command("GETEX", arity: -2, Flags.Write | Flags.Fast, Group.String, since: "6.2.0",
//       syntax: "key:key [expiration:(EX seconds:integer | PX milliseconds:integer | PERSIST)]")]
//   [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
//   internal static void GetEx(ref CommandContext call)
//
// A subcommand has a name such as "CLIENT|LIST". A container without code of its own (CLIENT) has the attribute on the static class of its
// subcommands. SyntaxParser.cs has the grammar of the syntax text.
using System;

namespace Hexad.Commands;

/// <summary>Declares a command, a subcommand ("CLIENT|LIST") or, on a class, a container without code of its own.</summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
public sealed class CommandAttribute : Attribute
{
    /// <param name="name">Upper case; a subcommand is "CONTAINER|NAME".</param>
    /// <param name="arity">The number of arguments of a call, including the name (and that of the subcommand); if negative, the
    /// minimum.</param>
    /// <param name="flags">The properties for the dispatcher, ACL and COMMAND.</param>
    /// <param name="group">The group in COMMAND DOCS, which also determines the ACL category.</param>
    /// <param name="since">The version of Redis that introduced it.</param>
    /// <param name="syntax">The arguments after the name, in the grammar of <see cref="SyntaxParser"/>.</param>
    public CommandAttribute(string name, int arity, Flags flags, Group group, string since, string syntax = "")
    {
        Name = name;
        Arity = arity;
        Flags = flags;
        Group = group;
        Since = since;
        Syntax = syntax;
    }

    public string Name { get; }

    public int Arity { get; }

    public Flags Flags { get; }

    public Group Group { get; }

    public string Since { get; }

    public string Syntax { get; }

    /// <summary>The summary for COMMAND DOCS: one sentence.</summary>
    public string? Summary { get; set; }

    /// <summary>The complexity for COMMAND DOCS: "O(1)", "O(N) where N is …".</summary>
    public string? Complexity { get; set; }

    /// <summary>Tips for clients, separated by spaces: "nondeterministic_output request_policy:all_shards".</summary>
    public string? Tips { get; set; }

    /// <summary>Replaces the ACL category that follows from the group. Those that follow from the flags are still added.</summary>
    public Acl Categories { get; set; }

    /// <summary>What other modules have to know about it.</summary>
    public Traits Traits { get; set; }

    /// <summary>For a command with several keys: how it runs when they are in several slots.</summary>
    public AcrossSlots AcrossSlots { get; set; }

    /// <summary>
    /// For a command without keys: a first argument with which it is meant to prolong its transaction. On <c>primary-port</c>, such a call
    /// keeps its place in a transaction with one slot, and does not run around it.
    /// </summary>
    public string? ProlongsTransactionWith { get; set; }

    /// <summary>For a write of an older type that not every release can repeat: its name in <see cref="Features.All"/>.</summary>
    public string? Feature { get; set; }

    public DocFlags Doc { get; set; }

    public string? DeprecatedSince { get; set; }

    public string? ReplacedBy { get; set; }

    /// <summary>The changes of the command, one each: "7.0.0|What was added."</summary>
    public string[]? History { get; set; }
}

/// <summary>On a static partial class: the generator adds the table of all commands to it.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class CommandTableAttribute : Attribute
{
    /// <summary>Whether to include the commands of referenced assemblies. Then a subcommand without its container is an error.</summary>
    public bool IncludeReferenced { get; set; }

    /// <summary>
    /// The class whose properties are the modules. A command lists those that it uses as parameters after its session, and gets each by
    /// its type.
    /// </summary>
    public Type? Modules { get; set; }
}

// OBJECT: encoding, access time and other metadata of values.
using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

[Command("OBJECT", arity: -2, Flags.None, Group.Generic, since: "2.2.3",
    Summary = "Contains the subcommands that inspect how the value of a key is stored.", Complexity = "Depends on the subcommand.")]
internal static class ObjectCommands
{
    [Command("OBJECT|ENCODING", arity: 3, Flags.ReadOnly, Group.Generic, since: "2.2.3",
        syntax: "key:key",
        Summary = "Returns the internal encoding of the value stored at a key.", Complexity = "O(1)", Tips = "nondeterministic_output")]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void Encoding(ref CommandContext call)
    {
        EntryRef entry = call.Db.Peek(call[2]);
        if (entry.Found) call.Reply.Bulk(DataType.EncodingNameOf(entry));
        else call.Reply.Null();
    }

    [Command("OBJECT|FREQ", arity: 3, Flags.ReadOnly, Group.Generic, since: "4.0.0",
        syntax: "key:key",
        Summary = "Returns how often a key is accessed, as a logarithmic counter from 0 to 255.",
        Complexity = "O(1)", Tips = "nondeterministic_output",
        Traits = Traits.ShowsAccesses)]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void Frequency(ref CommandContext call)
    {
        EntryRef entry = call.Db.Peek(call[2]);
        if (!entry.Found) call.Reply.Null();
        else if (!call.Services.Databases.Eviction.IsLfu) call.Reply.Error(ErrorReplies.LfuNotSelected);
        else call.Reply.Integer(call.Db.Frequency(entry));
    }

    [Command("OBJECT|IDLETIME", arity: 3, Flags.ReadOnly, Group.Generic, since: "2.2.3",
        syntax: "key:key",
        Summary = "Returns the number of seconds since a key was last accessed.", Complexity = "O(1)", Tips = "nondeterministic_output",
        Traits = Traits.ShowsAccesses)]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void IdleTime(ref CommandContext call)
    {
        EntryRef entry = call.Db.Peek(call[2]);
        if (!entry.Found) call.Reply.Null();
        else if (call.Services.Databases.Eviction.IsLfu) call.Reply.Error(ErrorReplies.LfuSelected);
        else call.Reply.Integer(call.Db.IdleSeconds(entry));
    }

    [Command("OBJECT|REFCOUNT", arity: 3, Flags.ReadOnly, Group.Generic, since: "2.2.3",
        syntax: "key:key",
        Summary = "Returns the reference count of the value stored at a key.", Complexity = "O(1)", Tips = "nondeterministic_output")]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void RefCount(ref CommandContext call)
    {
        EntryRef entry = call.Db.Peek(call[2]);
        if (!entry.Found) call.Reply.Null();
        else call.Reply.Integer(1);
    }

    [Command("OBJECT|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Generic, since: "6.2.0",
        Summary = "Lists the subcommands of OBJECT.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call) => HelpText.Write(call.Reply, "OBJECT",
    [
        "ENCODING <key>", "    Return the internal encoding of the value stored at <key>.",
        "FREQ <key>", "    Return how often <key> is accessed, as a logarithmic counter. Needs an LFU maxmemory-policy.",
        "IDLETIME <key>", "    Return the seconds since <key> was last accessed. Not available with an LFU maxmemory-policy.",
        "REFCOUNT <key>", "    Return the reference count of the value stored at <key>.",
    ]);
}

// FCALL and FUNCTION.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

public static class FunctionCalls
{
    private const Flags Calls =
        Flags.NoScript | Flags.Stale | Flags.SkipMonitor | Flags.NoMandatoryKeys | Flags.RunsScript | Flags.ShowsData;

    [Command("FCALL", arity: -3, Calls | Flags.MayReplicate, Group.Scripting, since: "7.0.0",
        syntax: "function numkeys:integer [key:key+] [arg+]",
        Summary = "Invokes a function.", Complexity = "Depends on the function that is executed.", Traits = Traits.NamesFunction)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update, KeyNum = 0, FirstKey = 1)]
    public static void FunctionCall(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.CallFunction(call, session, isReadOnly: false);

    [Command("FCALL_RO", arity: -3, Calls | Flags.ReadOnly, Group.Scripting, since: "7.0.0",
        syntax: "function numkeys:integer [key:key+] [arg+]",
        Summary = "Invokes a read-only function.", Complexity = "Depends on the function that is executed.", Traits = Traits.NamesFunction)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, KeyNum = 0, FirstKey = 1)]
    public static void FunctionCallReadOnly(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.CallFunction(call, session, isReadOnly: true);
}

[Command("FUNCTION", arity: -2, Flags.None, Group.Scripting, since: "7.0.0",
    Summary = "Contains the subcommands for libraries of functions.", Complexity = "Depends on the subcommand.")]
public static class FunctionCommands
{
    private const Flags Changes = Flags.Write | Flags.NoScript;
    private const string ForAll = "request_policy:all_shards response_policy:all_succeeded";

    [Command("FUNCTION|LOAD", arity: -3, Changes | Flags.DenyOom, Group.Scripting, since: "7.0.0",
        syntax: "[replace:REPLACE] function-code", Tips = ForAll,
        Summary = "Creates a library of functions.", Complexity = "O(1), plus the time that the code of the library takes.",
        Feature = "functions", Traits = Traits.ChangesLibraries)]
    public static void Load(ref CommandContext call, Session session, Functions functions)
    {
        bool replaces = false;
        for (int i = 2; i < call.Count - 1; i++)
        {
            if (!call.IsKeyword(i, "REPLACE"u8))
            {
                call.Reply.Error([.. "ERR Unknown option given: "u8, .. call[i].TrimEnd("\r\n"u8)]);
                return;
            }

            replaces = true;
        }

        string? error = functions.Load(call[call.Count - 1], functions.Libraries, replaces, IsReplayed(session), out string name);
        if (error is not null)
        {
            call.Reply.Error(Encoding.Latin1.GetBytes(error));
            return;
        }

        call.Services.Changes++;
        call.Reply.Bulk(name);
    }

    [Command("FUNCTION|DELETE", arity: 3, Changes, Group.Scripting, since: "7.0.0", syntax: "library-name", Tips = ForAll,
        Summary = "Deletes a library and its functions.", Complexity = "O(1)", Traits = Traits.ChangesLibraries)]
    public static void Delete(ref CommandContext call, Session session, Functions functions)
    {
        if (functions.Libraries.Find(Encoding.Latin1.GetString(call[2])) is not { } library)
        {
            call.Reply.Error("ERR Library not found"u8);
            return;
        }

        functions.Remove(library);
        call.Services.Changes++;
        call.Reply.Ok();
    }

    [Command("FUNCTION|FLUSH", arity: -2, Changes, Group.Scripting, since: "7.0.0", syntax: "[flush-type:(ASYNC | SYNC)]", Tips = ForAll,
        Summary = "Deletes all libraries and functions.", Complexity = "O(N) where N is the number of functions deleted.",
        Traits = Traits.ChangesLibraries)]
    public static void Flush(ref CommandContext call, Session session, Functions functions)
    {
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
            return;
        }

        if (call.Count == 3 && !call.IsKeyword(2, "SYNC"u8) && !call.IsKeyword(2, "ASYNC"u8))
        {
            call.Reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"u8);
            return;
        }

        functions.Replace(new FunctionLibraries());
        call.Services.Changes++;
        call.Reply.Ok();
    }

    [Command("FUNCTION|DUMP", arity: 2, Flags.NoScript | Flags.ShowsData, Group.Scripting, since: "7.0.0",
        Summary = "Returns all libraries in a serialized form that FUNCTION RESTORE accepts.", Complexity =
            "O(N) where N is the number of functions.", Traits = Traits.ReadsLibraries)]
    public static void Dump(ref CommandContext call, Session session, NodeState node, Functions functions)
    {
        var sources = new List<byte[]>();
        foreach (FunctionLibrary library in functions.Libraries.All) sources.Add(library.Source);
        if (FunctionPayload.Fits(sources)) call.Reply.Bulk(FunctionPayload.Write(sources, node.Options.RdbCompression));
        else call.Reply.Error("ERR the libraries are larger than 2000 MB, the limit of FUNCTION DUMP"u8);
    }

    [Command("FUNCTION|RESTORE", arity: -3, Changes | Flags.DenyOom, Group.Scripting, since: "7.0.0",
        syntax: "serialized-value [policy:(FLUSH | APPEND | REPLACE)]", Tips = ForAll,
        Summary = "Restores all libraries from a serialized form.", Complexity = "O(N) where N is the number of functions in the payload.",
        Feature = "functions", Traits = Traits.ChangesLibraries)]
    public static void Restore(ref CommandContext call, Session session, NodeState node, Functions functions)
    {
        if (call.Count > 4)
        {
            call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
            return;
        }

        bool flushes = call.Count == 4 && call.IsKeyword(3, "FLUSH"u8), replaces = call.Count == 4 && call.IsKeyword(3, "REPLACE"u8);
        if (call.Count == 4 && !flushes && !replaces && !call.IsKeyword(3, "APPEND"u8))
        {
            call.Reply.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."u8);
            return;
        }

        string? error = FunctionPayload.Read(call[2], node.ChecksPayloads, out List<byte[]> sources);
        var restored = new FunctionLibraries();
        foreach (byte[] source in sources) error ??= functions.Load(source, restored, replaces: false, IsReplayed(session), out _);
        // They are added to a copy, so that an error changes nothing.
        FunctionLibraries libraries = flushes ? new FunctionLibraries() : functions.Libraries.Copy();
        foreach (FunctionLibrary library in restored.All)
            error ??= !replaces && libraries.Find(library.Name) is not null ? $"ERR Library {library.Name} already exists"
                : libraries.Add(library);
        if (error is not null)
        {
            call.Reply.Error(Encoding.Latin1.GetBytes(error));
            return;
        }

        functions.Replace(libraries);
        call.Services.Changes++;
        call.Reply.Ok();
    }

    [Command("FUNCTION|LIST", arity: -2, Flags.NoScript | Flags.ShowsData, Group.Scripting, since: "7.0.0",
        syntax: "[LIBRARYNAME library-name-pattern] [WITHCODE]",
        Tips = "nondeterministic_output_order",
        Summary = "Returns information about all libraries.", Complexity = "O(N) where N is the number of functions.",
        Traits = Traits.ReadsLibraries)]
    public static void List(ref CommandContext call, Session session, Functions functions)
    {
        bool withCode = false;
        int pattern = 0;
        for (int i = 2; i < call.Count; i++)
        {
            if (!withCode && call.IsKeyword(i, "WITHCODE"u8)) withCode = true;
            else if (pattern > 0 || !call.IsKeyword(i, "LIBRARYNAME"u8))
            {
                call.Reply.Error([.. "ERR Unknown argument "u8, .. call[i]]);
                return;
            }
            else if (++i == call.Count)
            {
                call.Reply.Error("ERR library name argument was not given"u8);
                return;
            }
            else pattern = i;
        }

        var found = new List<FunctionLibrary>();
        foreach (FunctionLibrary library in functions.Libraries.All)
            if (pattern == 0 || Glob.Matches(call[pattern], Encoding.Latin1.GetBytes(library.Name), ignoreCase: true)) found.Add(library);
        call.Reply.Array(found.Count);
        foreach (FunctionLibrary library in found) Write(call.Reply, library, withCode);
    }

    [Command("FUNCTION|STATS", arity: 2, Flags.NoScript | Flags.AllowBusy, Group.Scripting, since: "7.0.0",
        Tips = "nondeterministic_output request_policy:all_shards response_policy:special",
        Summary = "Returns information about the running function.", Complexity = "O(1)")]
    public static void Stats(ref CommandContext call, Session session, ServingModule serving, Functions functions, Scripts scripts)
    {
        ScriptRun? run = scripts.Running;
        if (run is { IsFunction: false })
        {
            call.Reply.Error(serving.LongScripts.BusyError);
            return;
        }

        call.Reply.Map(2);
        call.Reply.Bulk("running_script"u8);
        if (run is null) call.Reply.Null();
        else
        {
            call.Reply.Map(3);
            call.Reply.Bulk("name"u8);
            call.Reply.Bulk(run.Name);
            call.Reply.Bulk("command"u8);
            run.WriteCommand(call.Reply);
            call.Reply.Bulk("duration_ms"u8);
            call.Reply.Integer(serving.LongScripts.DurationMs);
        }

        call.Reply.Bulk("engines"u8);
        call.Reply.Map(1);
        call.Reply.Bulk("LUA"u8);
        call.Reply.Map(2);
        call.Reply.Bulk("libraries_count"u8);
        call.Reply.Integer(functions.Libraries.Count);
        call.Reply.Bulk("functions_count"u8);
        call.Reply.Integer(functions.Libraries.FunctionCount);
    }

    [Command("FUNCTION|KILL", arity: 2, Flags.NoScript | Flags.AllowBusy, Group.Scripting, since: "7.0.0",
        Tips = "request_policy:all_shards response_policy:one_succeeded",
        Summary = "Terminates a function during execution.", Complexity = "O(1)", Traits = Traits.KillsScript)]
    public static void Kill(ref CommandContext call, Session session, Scripts scripts) => scripts.Kill(call.Reply, isFunction: true);

    [Command("FUNCTION|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Scripting, since: "7.0.0",
        Summary = "Returns helpful text about the subcommands.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call) => HelpText.Write(call.Reply, "FUNCTION",
        [
            "DELETE <library-name>",
            "    Delete a library and its functions.",
            "DUMP",
            "    Return all libraries in a serialized form.",
            "FLUSH [ASYNC|SYNC]",
            "    Delete all libraries.",
            "KILL",
            "    Terminate the running function, unless it has written something.",
            "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
            "    Return the libraries and their functions, on request with the source.",
            "LOAD [REPLACE] <source>",
            "    Create a library. Its source begins with a line '#!lua name=<library-name>'.",
            "RESTORE <payload> [FLUSH|APPEND|REPLACE]",
            "    Restore libraries. Existing ones are deleted (FLUSH), kept (APPEND, the default) or replaced if they have the same " +
                "name (REPLACE).",
            "STATS",
            "    Return the running function and the number of libraries and functions.",
        ]);

    private static void Write(ReplyWriter reply, FunctionLibrary library, bool withCode)
    {
        reply.Map(withCode ? 4 : 3);
        reply.Bulk("library_name"u8);
        reply.Bulk(library.Name);
        reply.Bulk("engine"u8);
        reply.Bulk("LUA"u8);
        reply.Bulk("functions"u8);
        reply.Array(library.Functions.Count);
        foreach (Function function in library.Functions)
        {
            reply.Map(3);
            reply.Bulk("name"u8);
            reply.Bulk(function.Name);
            reply.Bulk("description"u8);
            if (function.Description is { } description) reply.Bulk(Encoding.Latin1.GetBytes(description));
            else reply.Null();
            reply.Bulk("flags"u8);
            reply.Set(System.Numerics.BitOperations.PopCount((uint)function.Flags));
            for (int i = 0; i < ScriptFlagNames.All.Length; i++)
                if (((int)function.Flags >> i & 1) != 0) reply.Simple(Encoding.ASCII.GetBytes(ScriptFlagNames.All[i]));
        }

        if (!withCode) return;
        reply.Bulk("library_code"u8);
        reply.Bulk(library.Source);
    }

    private static bool IsReplayed(Session session) => (session.Flags & (SessionFlags.Primary | SessionFlags.Internal)) != 0;
}

// EVAL, its variants, and SCRIPT.
using System.Text;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

public static class ScriptCommands
{
    private const Flags Evaluates = Flags.NoScript | Flags.Stale | Flags.SkipMonitor | Flags.NoMandatoryKeys | Flags.RunsScript;
    private const string Cost = "Depends on the script that is executed.";

    [Command("EVAL", arity: -3, Evaluates | Flags.MayReplicate, Group.Scripting, since: "2.6.0",
        syntax: "script numkeys:integer [key:key+] [arg+]",
        Summary = "Executes a server-side Lua script.", Complexity = Cost)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update, KeyNum = 0, FirstKey = 1)]
    public static void Eval(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.Evaluate(call, session, bySha: false, isReadOnly: false);

    [Command("EVALSHA", arity: -3, Evaluates | Flags.MayReplicate, Group.Scripting, since: "2.6.0",
        syntax: "sha1 numkeys:integer [key:key+] [arg+]",
        Summary = "Executes a server-side Lua script by its SHA-1 digest.", Complexity = Cost, Traits = Traits.NamesScript)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update, KeyNum = 0, FirstKey = 1)]
    public static void EvalSha(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.Evaluate(call, session, bySha: true, isReadOnly: false);

    [Command("EVAL_RO", arity: -3, Evaluates | Flags.ReadOnly, Group.Scripting, since: "7.0.0",
        syntax: "script numkeys:integer [key:key+] [arg+]",
        Summary = "Executes a read-only server-side Lua script.", Complexity = Cost)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, KeyNum = 0, FirstKey = 1)]
    public static void EvalReadOnly(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.Evaluate(call, session, bySha: false, isReadOnly: true);

    [Command("EVALSHA_RO", arity: -3, Evaluates | Flags.ReadOnly, Group.Scripting, since: "7.0.0",
        syntax: "sha1 numkeys:integer [key:key+] [arg+]",
        Summary = "Executes a read-only server-side Lua script by its SHA-1 digest.", Complexity = Cost, Traits = Traits.NamesScript)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, KeyNum = 0, FirstKey = 1)]
    public static void EvalShaReadOnly(ref CommandContext call, Session session, Scripts scripts) =>
        scripts.Evaluate(call, session, bySha: true, isReadOnly: true);
}

[Command("SCRIPT", arity: -2, Flags.None, Group.Scripting, since: "2.6.0",
    Summary = "Contains the subcommands for the script cache.", Complexity = "Depends on the subcommand.")]
public static class ScriptSubcommands
{
    [Command("SCRIPT|DEBUG", arity: 3, Flags.NoScript, Group.Scripting, since: "3.2.0", syntax: "mode:(YES | SYNC | NO)",
        Summary = "Sets the debug mode of server-side Lua scripts.", Complexity = "O(1)", Traits = Traits.NeedsOrdinaryPort)]
    public static void Debug(ref CommandContext call, Session session)
    {
        SessionFlags mode = call.IsKeyword(2, "YES"u8) ? SessionFlags.DebugsCopy
            : call.IsKeyword(2, "SYNC"u8) ? SessionFlags.DebugsInPlace : SessionFlags.None;
        if (mode == SessionFlags.None && !call.IsKeyword(2, "NO"u8))
        {
            call.Reply.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO"u8);
            return;
        }

        session.Flags = (session.Flags & ~(SessionFlags.DebugsCopy | SessionFlags.DebugsInPlace)) | mode;
        call.Reply.Ok();
    }

    [Command("SCRIPT|EXISTS", arity: -3, Flags.NoScript, Group.Scripting, since: "2.6.0", syntax: "sha1+",
        Tips = "request_policy:all_shards response_policy:agg_logical_and",
        Summary = "Determines whether scripts exist in the script cache.", Complexity = "O(N) where N is the number of scripts to check.")]
    public static void Exists(ref CommandContext call, Session session, Scripts scripts)
    {
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++)
            call.Reply.Integer(ScriptId.TryParse(call[i], out ScriptId id) && scripts.Cache.Find(id) is not null ? 1 : 0);
    }

    [Command("SCRIPT|FLUSH", arity: -2, Flags.NoScript, Group.Scripting, since: "2.6.0", syntax: "[flush-type:(ASYNC | SYNC)^6.2.0]",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Summary = "Removes all scripts from the script cache.", Complexity = "O(N) where N is the number of scripts in the cache.",
        Traits = Traits.ChangesScriptCache)]
    public static void Flush(ref CommandContext call, Session session, Scripts scripts)
    {
        if (call.Count > 3 || (call.Count == 3 && !call.IsKeyword(2, "SYNC"u8) && !call.IsKeyword(2, "ASYNC"u8)))
        {
            call.Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option"u8);
            return;
        }

        scripts.Flush();
        scripts.Shared?.Flushed(session);
        call.Reply.Ok();
    }

    [Command("SCRIPT|LOAD", arity: 3, Flags.NoScript | Flags.Stale, Group.Scripting, since: "2.6.0", syntax: "script",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Summary = "Loads a server-side Lua script to the script cache.", Complexity = "O(N) where N is the length of the script in bytes.",
        Traits = Traits.ChangesScriptCache)]
    public static void Load(ref CommandContext call, Session session, Scripts scripts)
    {
        if (scripts.Load(call[2], isLoaded: true, out Script? script) is { } error)
        {
            call.Reply.Error(Encoding.Latin1.GetBytes(error));
            return;
        }

        script!.IsLoadedHere = true;
        scripts.Shared?.Loaded(session, script);
        call.Reply.Bulk(script.Name);
    }

    [Command("SCRIPT|KILL", arity: 2, Flags.NoScript | Flags.AllowBusy, Group.Scripting, since: "2.6.0",
        Tips = "request_policy:all_shards response_policy:one_succeeded",
        Summary = "Terminates a server-side Lua script during execution.", Complexity = "O(1)", Traits = Traits.KillsScript)]
    public static void Kill(ref CommandContext call, Session session, Scripts scripts) => scripts.Kill(call.Reply, isFunction: false);

    [Command("SCRIPT|SHOW", arity: 3, Flags.NoScript | Flags.Stale, Group.Scripting, since: "8.0.0", syntax: "sha1",
        Summary = "Returns the source of a script in the script cache.", Complexity = "O(1)")]
    public static void Show(ref CommandContext call, Session session, Scripts scripts)
    {
        if (ScriptId.TryParse(call[2], out ScriptId id) && scripts.Cache.Find(id) is { } script)
            call.Reply.Bulk(script.Source);
        else call.Reply.Error("NOSCRIPT No matching script."u8);
    }

    [Command("SCRIPT|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Scripting, since: "5.0.0",
        Summary = "Returns helpful text about the subcommands.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call) => HelpText.Write(call.Reply, "SCRIPT",
        [
            "DEBUG (YES|SYNC|NO)",
            "    Debug the scripts that this connection runs with EVAL: with a copy of their keys, in place, or not.",
            "EXISTS <sha1> [<sha1> ...]",
            "    Return whether each script is in the script cache.",
            "FLUSH [ASYNC|SYNC]",
            "    Remove all scripts from the script cache.",
            "KILL",
            "    Terminate the running script, unless it has written something.",
            "LOAD <script>",
            "    Load a script into the script cache without executing it.",
            "SHOW <sha1>",
            "    Return the source of a script.",
        ]);
}

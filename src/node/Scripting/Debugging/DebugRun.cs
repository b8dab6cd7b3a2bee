using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Access;
using Hexad.Lua;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// One run of a script that is debugged, up to where its client has not said yet how it goes on. The commands and their texts are those of
/// the debugger of Redis, which redis-cli knows.
/// </summary>
internal sealed class DebugRun : ScriptRun
{
    /// <summary>The last line of a session: redis-cli looks for it.</summary>
    public const string EndMark = "<endsession>";

    private const int MostBreakpoints = 64, MostShownArguments = 10, ContextLines = 5, ShortestLimit = 60;

    private static readonly string[] help =
    [
        "Redis Lua debugger help:",
        "[h]elp               Show this help.",
        "[s]tep               Run the current line and stop again.",
        "[n]ext               Same as step.",
        "[c]ontinue           Run to the next breakpoint.",
        "[l]ist               Show the source around the current line.",
        "[l]ist <line> [ctx]  Show the source around a line (0: the current one),",
        "                     with [ctx] lines before and after it.",
        "[w]hole              Show the whole source.",
        "[p]rint              Show all local variables.",
        "[p]rint <var>        Show a variable. Also KEYS and ARGV.",
        "[b]reak              Show all breakpoints.",
        "[b]reak <line>       Add a breakpoint.",
        "[b]reak -<line>      Remove a breakpoint.",
        "[b]reak 0            Remove all breakpoints.",
        "[t]race              Show the calls that led here.",
        "[e]val <code>        Run Lua code. It does not see local variables.",
        "[r]edis <cmd>        Run a Redis command. Also: server <cmd>.",
        "[m]axlen [len]       Cut replies and values to this length; 0: never.",
        "[a]bort              End the script. In sync mode its changes remain.",
        "",
        "Functions for scripts:",
        "redis.debug(...)     Show values here.",
        "redis.breakpoint()   Stop at the next line.",
    ];

    private readonly ServingModule _serving;
    private readonly DebugSession _owner;
    private readonly LuaState _state;
    private readonly string[] _lines;
    private readonly List<int> _breakpoints = [];
    private readonly List<string> _log = [];
    private bool _steps = true;
    private bool _breaks;
    private int _line;
    private int _nextCommand;
    private int _nextReply;
    private int _longest = 256;
    private bool _knowsLimit;

    public DebugRun(
        NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, DebugSession owner, Sandbox sandbox,
        Session client, Session inner, Script script, bool isReadOnly)
        : base(node, serving, permissions, scripts, sandbox, client, inner, Scripts.RequestOf(script, isReadOnly))
    {
        _serving = serving;
        _owner = owner;
        _state = sandbox.State;
        _lines = Encoding.Latin1.GetString(script.Source).TrimEnd('\r', '\n').Split('\n');
    }

    /// <summary>Whether the run has ended because the client's next command is missing.</summary>
    public bool IsWaiting { get; private set; }

    /// <inheritdoc/>
    protected override (ServingModule Serving, OutputQueue Output) Data =>
        _owner.Copy is { } copy ? (copy.Serving, copy.Output) : base.Data;

    public override bool IsRepeating => _nextCommand < _owner.Commands.Count;

    /// <summary>Sends lines as the debugger's client expects them.</summary>
    public static void WriteLog(ReplyWriter reply, List<string> lines)
    {
        reply.Array(lines.Count);
        foreach (string line in lines) reply.Simple(Encoding.Latin1.GetBytes(line.Replace('\r', ' ').Replace('\n', ' ')));
    }

    /// <summary>Sends what is new since the client's last command.</summary>
    public void WriteLog(ReplyWriter reply)
    {
        if (!IsWaiting) _log.Add(EndMark);
        WriteLog(reply, _log);
    }

    /// <summary>Ends the run with an error that the script cannot catch.</summary>
    public void Stop(string reason) => StopReason ??= reason;

    /// <summary>Runs a command of the script for the first time.</summary>
    public byte[] ExecuteNow(in Arguments call) => base.Execute(call).ToArray();

    /// <summary>The script is about to run a line.</summary>
    public void ReachLine(int line)
    {
        _line = line;
        // Each further command would take as long.
        if (_serving.LongScripts.IsBusy) End("The script has run for too long without a stop. Is it an endless loop?");
        bool isBreakpoint = _breakpoints.Contains(line);
        if (!_steps && !_breaks && !isBreakpoint) return;
        string reason = _breaks ? "redis.breakpoint() called" : isBreakpoint ? "break point" : "step over";
        _steps = _breaks = false;
        _log.Add($"* Stopped at {line}, stop reason = {reason}");
        _log.Add(SourceLine(line));
        while (true)
        {
            string[] command = NextCommand();
            if (IsAny(command[0], "continue")) return;
            _steps = IsAny(command[0], "step") || IsAny(command[0], "next");
            if (_steps) return;
            Obey(command);
        }
    }

    public override bool Break() => _breaks = true;

    public override void Show(ReadOnlySpan<Value> values)
    {
        var text = new StringBuilder($"<debug> line {_line}: ");
        for (int i = 0; i < values.Length; i++) text.Append(i == 0 ? "" : ", ").Append(DebugText.Of(_state, values[i]));
        _log.Add(text.ToString());
    }

    protected override ReadOnlySpan<byte> Execute(in Arguments arguments)
    {
        if (_steps) _log.Add("<redis>" + TextOf(arguments));
        byte[] reply = _nextReply < _owner.Replies.Count ? _owner.Replies[_nextReply] : _owner.Record(this, arguments);
        _nextReply++;
        if (_steps) LogCut("<reply> " + DebugText.OfReply(reply));
        return reply;
    }

    // What was logged before a command has been sent when the client gave it.
    private string[] NextCommand()
    {
        if (_nextCommand == _owner.Commands.Count)
        {
            IsWaiting = true;
            End("It waits for the debugger");
        }

        _log.Clear();
        return _owner.Commands[_nextCommand++];
    }

    private void End(string reason)
    {
        Stop(reason);
        _state.RunInterrupt();
    }

    private void Obey(string[] command)
    {
        string name = command[0];
        if (IsAny(name, "help")) _log.AddRange(help);
        else if (IsAny(name, "trace")) Trace();
        else if (IsAny(name, "maxlen")) Limit(command);
        else if (IsAny(name, "break")) Breakpoints(command);
        else if (IsAny(name, "eval")) Evaluate(string.Join(' ', command[1..]));
        else if (IsAny(name, "abort")) End("script aborted for user request");
        else if ((IsAny(name, "redis") || name == "server") && command.Length > 1) Redis(command[1..]);
        else if (IsAny(name, "print")) Print(command);
        else if (IsAny(name, "list")) List(Number(command, 1, 0), Number(command, 2, ContextLines));
        else if (IsAny(name, "whole")) List(1, _lines.Length);
        else _log.Add("<error> Unknown Redis Lua debugger command or wrong number of arguments.");
    }

    private void List(int around, int context)
    {
        if (around <= 0) around = _line;
        for (int line = Math.Max(1, around - context); line <= Math.Min(_lines.Length, (long)around + context); line++)
            _log.Add(SourceLine(line));
    }

    private string SourceLine(int line)
    {
        string mark = (line == _line ? "->" : "  ") + (_breakpoints.Contains(line) ? "#" : " ");
        return $"{mark}{line,-3} {(line <= _lines.Length ? _lines[line - 1] : "<out of range source code line>")}";
    }

    private void Print(string[] command)
    {
        List<FollowedCall> calls = _state.FollowedCalls();
        if (command.Length != 2)
        {
            foreach ((string name, Value value) in calls[0].Locals) LogCut($"<value> {name} = {DebugText.Of(_state, value)}");
            if (calls[0].Locals.Count == 0) _log.Add("No local variables in the current context.");
            return;
        }

        foreach (FollowedCall call in calls)
        {
            for (int i = call.Locals.Count - 1; i >= 0; i--)
            {
                if (call.Locals[i].Name != command[1]) continue;
                LogCut("<value> " + DebugText.Of(_state, call.Locals[i].Value));
                return;
            }
        }

        if (command[1] is "KEYS" or "ARGV") LogCut("<value> " + DebugText.Of(_state, _state.Globals[_state.Constant(command[1])]));
        else _log.Add("No such variable.");
    }

    private void Breakpoints(string[] command)
    {
        if (command.Length == 1)
        {
            _log.Add(_breakpoints.Count == 0 ? "No breakpoints set. Use 'b <line>' to add one." : $"{_breakpoints.Count} breakpoints set:");
            foreach (int line in _breakpoints) _log.Add(SourceLine(line));
        }

        foreach (string text in command.AsSpan(1))
        {
            if (!int.TryParse(text, CultureInfo.InvariantCulture, out int line)) _log.Add($"Invalid argument:'{text}'");
            else if (line < 0) _log.Add(_breakpoints.Remove(-line) ? "Breakpoint removed." : "No breakpoint in the specified line.");
            else if (line > _lines.Length) _log.Add("Wrong line number.");
            else if (line > 0) AddBreakpoint(line);
            else
            {
                _breakpoints.Clear();
                _log.Add("All breakpoints removed.");
            }
        }
    }

    private void AddBreakpoint(int line)
    {
        if (_breakpoints.Count == MostBreakpoints)
        {
            _log.Add("Too many breakpoints set.");
            return;
        }

        if (!_breakpoints.Contains(line)) _breakpoints.Add(line);
        List(line, 1);
    }

    private void Trace()
    {
        List<FollowedCall> calls = _state.FollowedCalls();
        for (int i = 0; i < calls.Count; i++)
        {
            _log.Add($"{(i == 0 ? "In" : "From")} {calls[i].Name ?? "top level"}:");
            _log.Add(SourceLine(calls[i].Line));
        }
    }

    // An expression, or else statements.
    private void Evaluate(string code)
    {
        const string Name = "@ldb_eval";
        if ((_state.TryLoad(Encoding.Latin1.GetBytes("return " + code), Name, out Closure? function, out LuaException? error)
                || _state.TryLoad(Encoding.Latin1.GetBytes(code), Name, out function, out error))
            && _state.TryCall(function, [], out ReadOnlySpan<Value> results, out error))
            LogCut("<retval> " + DebugText.Of(_state, results.IsEmpty ? Value.Nil : results[0]));
        else LogCut("<error> " + _state.ToText(error.Value));
    }

    private void Redis(string[] command)
    {
        var values = new Value[command.Length];
        for (int i = 0; i < values.Length; i++) values[i] = _state.NewString(command[i]);
        Value library = _state.Globals[_state.Constant("redis")];
        _steps = true;
        _state.TryCall(library.AsTable![_state.Constant("pcall")], values, out _, out _);
        _steps = false;
    }

    private void Limit(string[] command)
    {
        if (command.Length == 2)
        {
            _knowsLimit = true;
            int length = Number(command, 1, 0);
            _longest = length <= 0 ? 0 : Math.Max(length, ShortestLimit);
        }

        _log.Add(_longest > 0 ? $"<value> replies are truncated at {_longest} bytes." : "<value> replies are unlimited.");
    }

    private void LogCut(string text)
    {
        bool isCut = _longest > 0 && text.Length > _longest;
        _log.Add(isCut ? text[.._longest] + " ..." : text);
        if (!isCut || _knowsLimit) return;
        _knowsLimit = true;
        _log.Add("<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.");
    }

    private static string TextOf(in Arguments call)
    {
        var text = new StringBuilder();
        for (int i = 0; i < Math.Min(call.Count, MostShownArguments); i++) text.Append(' ').Append(Encoding.Latin1.GetString(call[i]));
        if (call.Count > MostShownArguments) text.Append(CultureInfo.InvariantCulture, $" ... ({call.Count - MostShownArguments} more)");
        return text.ToString();
    }

    private static int Number(string[] command, int index, int otherwise) =>
        command.Length > index && int.TryParse(command[index], CultureInfo.InvariantCulture, out int number) ? number : otherwise;

    // A command, or its first letter.
    private static bool IsAny(string text, string name) =>
        text.Equals(name, StringComparison.OrdinalIgnoreCase) || text.Equals(name[..1], StringComparison.OrdinalIgnoreCase);
}

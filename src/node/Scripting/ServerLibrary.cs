using System;
using System.Globalization;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Scripting;

/// <summary>The tables <c>redis</c> and <c>server</c>: what scripts can ask of the server.</summary>
internal sealed class ServerLibrary
{
    // The version of Valkey whose commands Hexad has. Libraries that were written for Valkey check it while they load.
    private const string ValkeyVersion = "9.1.0";

    private readonly NodeState _node;
    private readonly Scripts _scripts;
    private readonly LuaState _state;
    private readonly ReplyFields _fields;

    private ServerLibrary(NodeState node, Scripts scripts, LuaState state, ReplyFields fields)
    {
        _node = node;
        _scripts = scripts;
        _state = state;
        _fields = fields;
    }

    /// <summary>What scripts and functions have when they run.</summary>
    public static Table ForRunning(NodeState node, Scripts scripts, LuaState state, ReplyFields fields)
    {
        var library = new ServerLibrary(node, scripts, state, fields);
        Table table = library.Common();
        library.Add(table, "call", call => library.Running(call).Call(call, raisesErrors: true));
        library.Add(table, "pcall", call => library.Running(call).Call(call, raisesErrors: false));
        library.Add(table, "error_reply", library.ErrorReply);
        library.Add(table, "status_reply", library.StatusReply);
        library.Add(table, "sha1hex", library.Sha1Hex);
        library.Add(table, "setresp", library.SetProtocol);
        library.Add(table, "set_repl", library.SetPropagation);
        library.Add(table, "acl_check_cmd", call => library.Running(call).MayCall(call));
        library.Add(table, "replicate_commands", static call => call.Return(true));
        library.Add(table, "breakpoint", call => call.Return(library.Running(call).Break()));
        library.Add(table, "debug", library.Show);
        library.Add(table, "REPL_NONE", 0);
        library.Add(table, "REPL_AOF", (int)PropagationTarget.AppendOnlyFile);
        library.Add(table, "REPL_SLAVE", (int)PropagationTarget.Replicas);
        library.Add(table, "REPL_REPLICA", (int)PropagationTarget.Replicas);
        library.Add(table, "REPL_ALL", (int)PropagationTarget.Both);
        return table;
    }

    /// <summary>What a library has while it registers its functions.</summary>
    public static Table ForLoading(NodeState node, Scripts scripts, LuaState state, ReplyFields fields, HostBody register)
    {
        var library = new ServerLibrary(node, scripts, state, fields);
        Table table = library.Common();
        library.Add(table, "register_function", register);
        return table;
    }

    /// <summary>An error as commands reply it; a text without a code gets ERR.</summary>
    public static Table NewError(LuaState state, ReplyFields fields, string text, bool isCounted = false)
    {
        Table error = state.NewTable(hashCapacity: 2);
        error[fields.Error] = state.NewString(text);
        if (isCounted) error[fields.IsCounted] = true;
        return error;
    }

    // A function may have kept what it must not use while another library is loaded.
    private ScriptRun Running(Call call)
    {
        if (_scripts.Running is { } run) return run;
        call.Fail(NewError(_state, _fields, "ERR redis.call can only be called inside a script invocation"));
        return null;
    }

    private Table Common()
    {
        Table table = _state.NewTable();
        Add(table, "log", Log);
        Add(table, "LOG_DEBUG", (int)LogLevel.Debug);
        Add(table, "LOG_VERBOSE", (int)LogLevel.Verbose);
        Add(table, "LOG_NOTICE", (int)LogLevel.Notice);
        Add(table, "LOG_WARNING", (int)LogLevel.Warning);
        Add(table, "SERVER_NAME", _state.Constant("hexad"));
        AddVersion(table, "REDIS_VERSION", _node.Options.RedisVersion);
        AddVersion(table, "VALKEY_VERSION", ValkeyVersion);
        return table;
    }

    private void AddVersion(Table table, string name, string text)
    {
        var version = Version.Parse(text);
        Add(table, name, _state.Constant(text));
        Add(table, name + "_NUM", (version.Major << 16) | (version.Minor << 8) | version.Build);
    }

    private void Add(Table table, string name, HostBody body) => Add(table, name, new HostFunction(name, body));

    private void Add(Table table, string name, Value value) => table[_state.Constant(name)] = value;

    private int Fail(Call call, string text) => call.Raise(NewError(_state, _fields, "ERR " + text));

    private int Log(Call call)
    {
        if (call.Count < 2) return Fail(call, "redis.log() requires two arguments or more.");
        if (!IsNumber(call[1])) return Fail(call, "First argument must be a number (log level).");
        long level = call.Integer(1);
        if (level is < (int)LogLevel.Debug or > (int)LogLevel.Warning) return Fail(call, "Invalid debug level.");
        if (_scripts.Running is { IsRepeating: true }) return call.Return();
        var text = new StringBuilder();
        for (int i = 2; i <= call.Count; i++)
        {
            if (!call[i].IsString && !call[i].IsNumber) continue;
            if (i > 2) text.Append(' ');
            text.Append(call.Text(i));
        }

        if (_scripts.Running is { } run) run.Log((LogLevel)level, text.ToString());
        else _node.Host.Log((LogLevel)level, text.ToString());
        return call.Return();
    }

    private int Show(Call call)
    {
        Running(call).Show(call.Arguments);
        return call.Return();
    }

    private int ErrorReply(Call call)
    {
        if (call.Count != 1 || call[1].AsString is not { } text)
            return call.Return(NewError(_state, _fields, "ERR wrong number or type of arguments"));
        string error = text.ToString();
        if (error.StartsWith('-')) error = error[1..];
        error = error.Trim('\r', '\n');
        return call.Return(NewError(_state, _fields, error.Contains(' ', StringComparison.Ordinal) ? error : "ERR " + error));
    }

    private int StatusReply(Call call)
    {
        if (call.Count != 1 || call[1].AsString is not { } text)
            return call.Return(NewError(_state, _fields, "ERR wrong number or type of arguments"));
        Table status = _state.NewTable(hashCapacity: 1);
        status[_fields.Ok] = text;
        return call.Return(status);
    }

    private int Sha1Hex(Call call)
    {
        if (call.Count != 1) return Fail(call, "wrong number of arguments");
        ReadOnlySpan<byte> text = call[1].IsString || call[1].IsNumber ? call.Text(1).Span : default;
        _state.ChargeWork(text.Length / 16);
        return call.Return(_state.NewString(ScriptId.Of(text).ToString()));
    }

    private int SetProtocol(Call call)
    {
        if (call.Count != 1) return Fail(call, "redis.setresp() requires one argument.");
        long version = IsNumber(call[1]) ? call.Integer(1) : 0;
        if (version is not (2 or 3)) return Fail(call, "RESP version must be 2 or 3.");
        Running(call).Session.Resp3 = version == 3;
        return call.Return();
    }

    private int SetPropagation(Call call)
    {
        if (call.Count != 1) return Fail(call, "redis.set_repl() requires one argument.");
        long target = IsNumber(call[1]) ? call.Integer(1) : 0;
        if ((target & ~(long)PropagationTarget.Both) != 0)
            return Fail(call, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        Running(call).RestrictPropagation((PropagationTarget)target);
        return call.Return();
    }

    private static bool IsNumber(Value value) =>
        value.IsNumber || (value.AsString is { } text
            && double.TryParse(text.Span, NumberStyles.Float, CultureInfo.InvariantCulture, out _));
}

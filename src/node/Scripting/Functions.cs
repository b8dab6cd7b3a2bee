using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Lua;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>
/// The functions of a node: FUNCTION LOAD runs the source of a library once, which registers them; FCALL calls them.
///
/// All libraries share one state, apart from that of EVAL. While a library is loaded, its globals show nothing but
/// <c>redis.register_function</c>, <c>redis.log</c> and the version; afterwards what scripts have. The table itself stays the same, since
/// functions keep the one that they were made with.
/// </summary>
public sealed class Functions(NodeState node, ServingModule serving, Scripts scripts)
{
    private const long LongestLoadNs = 500_000_000;
    private const string BadName =
        "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

    private readonly List<(Value Name, Value Value)> _globals = [];
    private Sandbox? _sandbox;
    private Table? _loadingTable;
    private FunctionLibrary? _loading;
    private long _loadEndsNs;

    /// <summary>The libraries that can be called.</summary>
    public FunctionLibraries Libraries { get; private set; } = new();

    /// <summary>Bytes that the state of the functions takes up.</summary>
    public long StateBytes => _sandbox?.State.MeasureIfGrown() ?? 0;

    /// <summary>What functions run in.</summary>
    public Sandbox Sandbox => _sandbox ??= Open();

    /// <summary>Puts other libraries in place of all.</summary>
    public void Replace(FunctionLibraries libraries)
    {
        Libraries = libraries;
        if (libraries.Count == 0) _sandbox = null;
        _sandbox?.State.ForgetMeasure();
    }

    /// <summary>Removes a library.</summary>
    public void Remove(FunctionLibrary library)
    {
        Libraries.Remove(library);
        _sandbox?.State.ForgetMeasure();
    }

    /// <summary>
    /// Loads a library and adds it to <paramref name="libraries"/>. Returns the error, or null. What comes from a primary or a file may
    /// take as long as it likes: it has been loaded before.
    /// </summary>
    public string? Load(ReadOnlySpan<byte> source, FunctionLibraries libraries, bool replaces, bool isTrusted, out string name)
    {
        if (ReadName(source, out name, out int headerLength) is { } refusal) return refusal;
        if (!replaces && libraries.Find(name) is not null) return $"ERR Library '{name}' already exists";
        var library = new FunctionLibrary(name, source.ToArray());
        return Register(library, source[headerLength..], isTrusted)
            ?? (library.Functions.Count == 0 ? "ERR No functions registered" : libraries.Add(library));
    }

    private static string? ReadName(ReadOnlySpan<byte> source, out string name, out int headerLength)
    {
        name = "";
        headerLength = 0;
        if (!ScriptHeader.IsPresent(source)) return "ERR Missing library metadata";
        if (!ScriptHeader.TryRead(source, out ScriptHeader header) || header.Engine is null) return "ERR Invalid library metadata";
        headerLength = header.Length;
        string? found = null;
        foreach (string option in header.Options)
        {
            if (!option.StartsWith("name=", StringComparison.OrdinalIgnoreCase)) return $"ERR Invalid metadata value given: {option}";
            if (found is not null) return "ERR Invalid metadata value, name argument was given multiple times";
            found = option["name=".Length..];
        }

        if (found is null) return "ERR Library name was not given";
        if (!FunctionLibrary.IsName(found)) return BadName;
        if (!header.Engine.Equals("lua", StringComparison.OrdinalIgnoreCase)) return $"ERR Engine '{header.Engine}' not found";
        name = found;
        return null;
    }

    private string? Register(FunctionLibrary library, ReadOnlySpan<byte> source, bool isTrusted)
    {
        Sandbox sandbox = Sandbox;
        sandbox.LimitMemory(isTrusted);
        if (!sandbox.State.TryLoad(source, "@user_function", out Closure? chunk, out LuaException? error))
            return "ERR Error compiling function: " + error.Value;
        _loading = library;
        _loadEndsNs = isTrusted ? long.MaxValue : node.Host.Ticks() + LongestLoadNs;
        Show(sandbox.State.Globals, isLoading: true);
        bool isDone = sandbox.State.TryCall(chunk, [], out _, out error);
        Show(sandbox.State.Globals, isLoading: false);
        _loading = null;
        if (!isDone) return "ERR Error registering functions: " + Scripts.TextOf(sandbox, error!);
        foreach (Function function in DeclaredKeys.FunctionsOf(library, source, node.Names)) function.UsesOnlyDeclaredKeys = true;
        return null;
    }

    private Sandbox Open()
    {
        var sandbox = new Sandbox(
            node, node.SeededRandom, (state, fields) => ServerLibrary.ForRunning(node, scripts, state, fields), Interrupted);
        LuaState state = sandbox.State;
        state.KeptFunctions = () => Libraries.All.SelectMany(static library => library.Functions.Select(static function => function.Body));
        _loadingTable = ServerLibrary.ForLoading(node, scripts, state, sandbox.Fields, call => Register(call, sandbox));
        Sandbox.RefuseUnknownFields(state, _loadingTable);
        Sandbox.Protect(_loadingTable);
        _globals.Clear();
        int cursor = 0;
        while (state.Globals.Advance(ref cursor, out Value name, out Value value)) _globals.Add((name, value));
        return sandbox;
    }

    private void Show(Table globals, bool isLoading)
    {
        foreach ((Value name, Value value) in _globals)
        {
            bool isServer = name.AsString!.Span.SequenceEqual("redis"u8) || name.AsString.Span.SequenceEqual("server"u8);
            globals[name] = !isLoading ? value : isServer ? _loadingTable : Value.Nil;
        }
    }

    private string? Interrupted()
    {
        if (_loading is null) return serving.LongScripts.Interrupted();
        return node.Host.Ticks() >= _loadEndsNs ? "FUNCTION LOAD timeout" : null;
    }

    // redis.register_function(name, function), or with a table of named arguments.
    private int Register(Call call, Sandbox sandbox)
    {
        string? error;
        string name = "";
        Closure? body = null;
        ScriptFlags flags = ScriptFlags.None;
        string? description = null;
        // A function may have kept the table that its library had.
        if (_loading is null) error = "redis.register_function can only be called on FUNCTION LOAD command";
        else if (call.Count is < 1 or > 2) error = "wrong number of arguments to redis.register_function";
        else if (call.Count == 2) error = ReadPositional(call, out name, out body);
        else if (call[1].AsTable is { } named) error = ReadNamed(call.State, named, out name, out body, out flags, out description);
        else error = "calling redis.register_function with a single argument is only applicable to Lua table (representing named " +
            "arguments).";
        if (error is null && !FunctionLibrary.IsName(name)) error = BadName[4..];
        if (error is null && !_loading!.TryAdd(new Function(name, body!, flags, description)))
            error = "Function already exists in the library";
        if (error is not null) return call.Raise(ServerLibrary.NewError(call.State, sandbox.Fields, "ERR " + error));
        return call.Return();
    }

    private static string? ReadPositional(Call call, out string name, out Closure? body)
    {
        name = "";
        body = call[2].AsClosure;
        if (!IsText(call[1])) return "first argument to redis.register_function must be a string";
        if (body is null) return "second argument to redis.register_function must be a function";
        name = call.Text(1).ToString();
        return null;
    }

    private static string? ReadNamed(LuaState state, Table arguments, out string name, out Closure? body, out ScriptFlags flags,
        out string? description)
    {
        (name, body, flags, description) = ("", null, ScriptFlags.None, null);
        string? givenName = null;
        int cursor = 0;
        while (arguments.Advance(ref cursor, out Value key, out Value value))
        {
            if (!IsText(key)) return "named argument key given to redis.register_function is not a string";
            switch (state.ToText(key).ToString().ToLowerInvariant())
            {
                case "function_name" when IsText(value):
                    givenName = state.ToText(value).ToString();
                    break;
                case "function_name":
                    return "function_name argument given to redis.register_function must be a string";
                case "description" when IsText(value):
                    description = state.ToText(value).ToString();
                    break;
                case "description":
                    return "description argument given to redis.register_function must be a string";
                case "callback" when value.AsClosure is { } function:
                    body = function;
                    break;
                case "callback":
                    return "callback argument given to redis.register_function must be a function";
                case "flags" when value.AsTable is { } list:
                    if (!TryFlags(state, list, out flags)) return "unknown flag given";
                    break;
                case "flags":
                    return "flags argument to redis.register_function must be a table representing function flags";
                default:
                    return "unknown argument given to redis.register_function";
            }
        }

        if (givenName is null) return "redis.register_function must get a function name argument";
        name = givenName;
        return body is null ? "redis.register_function must get a callback argument" : null;
    }

    private static bool TryFlags(LuaState state, Table list, out ScriptFlags flags)
    {
        flags = ScriptFlags.None;
        for (int i = 1; !list[i].IsNil; i++)
        {
            ScriptFlags flag = IsText(list[i]) ? ScriptFlagNames.Find(state.ToText(list[i]).ToString(), StringComparison.OrdinalIgnoreCase)
                : ScriptFlags.None;
            if (flag == ScriptFlags.None) return false;
            flags |= flag;
        }

        return true;
    }

    private static bool IsText(Value value) => value.IsString || value.IsNumber;
}

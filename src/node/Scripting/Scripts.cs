using System;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Lua;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// Runs the scripts of clients.
/// <code>
///   EVAL ─▶ cache by SHA-1, or compile ─▶ ScriptRun ─▶ Lua ◀─▶ redis.call ─▶ Dispatcher.Call, as within EXEC
///                                                        └─▶ LuaToReply
/// </code>
/// </summary>
public sealed class Scripts : IScriptFlags, IMemoryUser
{
    /// <summary>What clients look for to know that they must send the source.</summary>
    public const string NoScript = "NOSCRIPT No matching script. Please use EVAL.";

    private const string ChunkName = "@user_script";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Permissions _permissions;
    private Sandbox? _sandbox;
    private ShardingForecast? _forecast;

    public Scripts(NodeState node, ServingModule serving, Permissions permissions, Func<IDataCopy> copyData)
    {
        CopyData = copyData;
        _node = node;
        _serving = serving;
        _permissions = permissions;
        Functions = new Functions(node, serving, this);
        Output = new OutputQueue(node.Segments);
        CrossSlot = new CrossSlotScripts(node);
        Guard = new SlotGuard(node, serving, permissions, this, CrossSlot);
    }

    /// <summary>The scripts that EVALSHA finds.</summary>
    public ScriptCache Cache { get; } = new();

    /// <summary>Those that all nodes are to have; null outside cluster mode.</summary>
    public SharedScripts? Shared { get; set; }

    /// <summary>The scripts that have failed halfway in place.</summary>
    public CrossSlotScripts CrossSlot { get; }

    /// <summary>Decides where their calls run.</summary>
    public SlotGuard Guard { get; }

    /// <summary>The script that runs now, or null.</summary>
    public ScriptRun? Running { get; internal set; }

    /// <summary>The number of runs that have ended with a result, not with a raised error.</summary>
    public long ReturnedCount { get; private set; }

    /// <summary>Whether scripts may call commands that are not meant for them (DEBUG SET-DISABLE-DENY-SCRIPTS).</summary>
    public bool AllowsEveryCommand { get; set; }

    /// <summary>Where the arguments of a script's commands are put.</summary>
    public CommandBuffer Buffer { get; } = new();

    /// <summary>Where a script's commands reply.</summary>
    public OutputQueue Output { get; }

    /// <summary>Bytes that the state of EVAL scripts takes up.</summary>
    public long StateBytes => _sandbox?.State.MeasureIfGrown() ?? 0;

    /// <summary>Libraries of functions.</summary>
    public Functions Functions { get; }

    /// <summary>Makes a copy of the data for a debugger.</summary>
    public Func<IDataCopy> CopyData { get; }

    long IMemoryUser.MemoryBytes => Cache.MemoryBytes + Functions.Libraries.MemoryBytes;

    /// <summary>What EVAL scripts run in.</summary>
    public Sandbox Sandbox => _sandbox ??= NewSandbox(_node.SeededRandom);

    /// <summary>What the commands of scripts run in.</summary>
    internal Session InnerSession => field ??= _serving.Sessions.AddInternal();

    /// <summary>The flags of a command that runs a script, for this call.</summary>
    public Flags FlagsOf(CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.NamesFunction))
            return Functions.Libraries.FindFunction(Encoding.Latin1.GetString(call[1])) is { } function
                ? ScriptFlagNames.ForCall(row.Flags, function.Flags) : row.Flags;
        ReadOnlySpan<byte> source = call[1];
        if (row.Has(Traits.NamesScript))
            return ScriptId.TryParse(source, out ScriptId id) && Cache.Find(id) is { } script
                ? ScriptFlagNames.ForCall(row.Flags, script.Flags) : row.Flags;
        return ScriptHeader.ReadFlags(source, out ScriptFlags flags, out _) is null ? ScriptFlagNames.ForCall(row.Flags, flags) : row.Flags;
    }

    /// <inheritdoc/>
    public bool UsesOnlyDeclaredKeys(CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.NamesFunction))
            return Functions.Libraries.FindFunction(Encoding.Latin1.GetString(call[1])) is { UsesOnlyDeclaredKeys: true };
        bool bySha = row.Has(Traits.NamesScript);
        Script? script = !bySha ? Cache.Find(call[1]) : ScriptId.TryParse(call[1], out ScriptId id) ? Cache.Find(id) : null;
        return script is not null ? UsesOnlyDeclaredKeys(script)
            : !bySha && call[1].Length <= DeclaredKeys.MaxUncachedBytes && DeclaredKeys.SufficeFor(call[1], _serving.Dispatcher.Names);
    }

    private bool UsesOnlyDeclaredKeys(Script script) =>
        script.UsesOnlyDeclaredKeys ??= DeclaredKeys.SufficeFor(script.Source, _serving.Dispatcher.Names);

    /// <inheritdoc/>
    public bool KeepsState(CommandRow row, in Arguments call) => row.Has(Traits.NamesFunction)
        && Functions.Libraries.FindFunction(Encoding.Latin1.GetString(call[1]))?.Body.MayKeepState() == true;

    /// <summary>EVAL and its variants. <paramref name="isReadOnly"/>: the command may not write.</summary>
    public void Evaluate(in CommandContext call, Session session, bool bySha, bool isReadOnly)
    {
        if (_serving.Monitors.Any) _serving.Monitors.Feed(session, call.Arguments, 0);
        string? error = Prepare(call.Arguments, bySha, isReadOnly, out Script? script, out int keyCount);
        if (error == NoScript) session.Link?.Carrier?.Refused(error);
        // A transaction does not wait for anybody.
        if ((session.Flags & (SessionFlags.DebugsCopy | SessionFlags.DebugsInPlace)) != 0 && _serving.Dispatcher.Depth == 1)
            DebugSession.Begin(_node, _serving, _permissions, this, session, call.Arguments, script, keyCount, isReadOnly, error);
        else if (error is not null) call.Reply.Error(Encoding.Latin1.GetBytes(error));
        else Run(call, session, script!, keyCount, isReadOnly, copies: null);
    }

    /// <summary>EVAL, FCALL or one of their variants, on copies of its keys.</summary>
    public void RunOnCopies(in CommandContext call, Session client, IScriptCopies copies)
    {
        bool isReadOnly = (call.Row.Flags & Flags.ReadOnly) != 0;
        if (call.Row.Has(Traits.NamesFunction) && _node.IsLoading) call.Reply.Error(ErrorReplies.Loading);
        else if (call.Row.Has(Traits.NamesFunction)) CallFunction(call, client, isReadOnly, copies);
        else if (Prepare(call.Arguments, call.Row.Has(Traits.NamesScript), isReadOnly, out Script? script, out int keyCount) is { } error)
            call.Reply.Error(Encoding.Latin1.GetBytes(error));
        else Run(call, client, script!, keyCount, isReadOnly, copies);
    }

    /// <summary>Compiles a script, or finds it. Returns the error, or null.</summary>
    public string? Load(ReadOnlySpan<byte> source, bool isLoaded, out Script? script)
    {
        ScriptId id = default;
        script = Cache.Find(source) ?? Cache.Find(id = ScriptId.Of(source));
        if (script is not null)
        {
            if (isLoaded) Cache.Keep(script);
            return null;
        }

        if (ScriptHeader.ReadFlags(source, out ScriptFlags flags, out _) is { } refusal) return refusal;
        Sandbox.LimitMemory(isTrusted: _serving.Dispatcher.Running is { IsClient: false });
        if (Compile(Sandbox, source, isFollowed: false, out Closure? function) is { } error) return error;
        script = new Script(id, flags, source.ToArray(), function!);
        _node.Statistics.EvictedScripts += Cache.Add(script, isLoaded);
        return null;
    }

    /// <summary>Compiles a script for a sandbox. Returns the error, or null.</summary>
    public static string? Compile(Sandbox sandbox, ReadOnlySpan<byte> source, bool isFollowed, out Closure? function)
    {
        ScriptHeader.ReadFlags(source, out _, out int headerLength);
        return sandbox.State.TryLoad(source[headerLength..], ChunkName, out function, out LuaException? error, isFollowed)
            ? null
            : "ERR Error compiling script (new function): " + error.Value;
    }

    /// <summary>FCALL and FCALL_RO.</summary>
    public void CallFunction(in CommandContext call, Session session, bool isReadOnly)
    {
        if (_serving.Monitors.Any) _serving.Monitors.Feed(session, call.Arguments, 0);
        CallFunction(call, session, isReadOnly, copies: null);
    }

    private void CallFunction(in CommandContext call, Session session, bool isReadOnly, IScriptCopies? copies)
    {
        Function? function = Functions.Libraries.FindFunction(Encoding.Latin1.GetString(call[1]));
        if (function is null) call.Reply.Error("ERR Function not found"u8);
        else if (!call.TryLong(2, out long keyCount, "ERR Bad number of keys provided"u8)) return;
        else if (keyCount > call.Count - 3) call.Reply.Error(ErrorReplies.MoreKeysThanArguments);
        else if (keyCount < 0) call.Reply.Error("ERR Number of keys can't be negative"u8);
        else if (Refusal(function.Flags, isReadOnly) is { } refusal) call.Reply.Error(refusal);
        else
        {
            Sandbox sandbox = Functions.Sandbox;
            (Table Keys, Table Others) arguments = sandbox.NewArguments(call.Arguments, (int)keyCount);
            ScriptRun.Request request = RequestOf(function, isReadOnly);
            Run(call, session, sandbox, function.Body, [arguments.Keys, arguments.Others], arguments, request, copies);
        }
    }

    /// <summary>SCRIPT KILL and FUNCTION KILL.</summary>
    public void Kill(ReplyWriter reply, bool isFunction)
    {
        string? error = Running is { } run ? run.Kill(isFunction) : "NOTBUSY No scripts in execution right now.";
        if (error is null) reply.Ok();
        else reply.Error(error);
    }

    /// <summary>Forgets all scripts, and the state that they have shared.</summary>
    public void Flush()
    {
        Cache.Clear();
        Shared?.Clear();
        _sandbox = null;
    }

    /// <summary>What scripts run in. Its random numbers, and all else that could differ from run to run, come from the seed.</summary>
    public Sandbox NewSandbox(SeededRandom random) =>
        new(_node, random, (state, fields) => ServerLibrary.ForRunning(_node, this, state, fields), _serving.LongScripts.Interrupted);

    /// <summary>The state of a client that its script starts with.</summary>
    public static void Inherit(Session inner, Session client, Database database)
    {
        const SessionFlags Inherited = SessionFlags.Primary | SessionFlags.ReadOnly | SessionFlags.Asking | SessionFlags.NoTouch;
        inner.Flags = SessionFlags.Internal | (client.Flags & Inherited);
        inner.User = client.User;
        inner.Db = database;
        inner.Resp3 = false;
        // For WAIT: Redis counts every replica there, whatever it has.
        inner.WrittenTo = client.WrittenTo;
        inner.LoggedTo = client.LoggedTo;
    }

    /// <summary>What a run of a script may do.</summary>
    public static ScriptRun.Request RequestOf(Script script, bool isReadOnly) =>
        new(script.Name, script.Flags, IsFunction: false, isReadOnly || (script.Flags & ScriptFlags.NoWrites) != 0);

    /// <summary>The slot of the first key that a client has declared; -1 if there is none, or no cluster.</summary>
    public int SlotOf(in Arguments call, int keyCount)
    {
        if (!_serving.State.Options.ClusterEnabled || keyCount == 0) return -1;
        int slot = _serving.State.KeySlots.Of(call[3]).Value;

        // Only in a single shard can they differ.
        for (int i = 1; i < keyCount && _serving.Router is null; i++)
            if (_serving.State.KeySlots.Of(call[3 + i]).Value != slot) return -1;
        return slot;
    }

    /// <summary>Runs a function as this script. Its results are valid until the next call; an error is returned.</summary>
    public bool TryRun(
        ScriptRun run, Value function, ReadOnlySpan<Value> values, out ReadOnlySpan<Value> results,
            [NotNullWhen(false)] out LuaException? error)
    {
        Running = run;
        run.Sandbox.LimitMemory(isTrusted: !run.Caller.IsClient);
        _serving.LongScripts.Begin(run);
        long errors = _serving.Dispatcher.Errors;
        bool isDone = run.Sandbox.State.TryCall(function, values, out results, out error);
        if (isDone) ReturnedCount++;
        run.ReleaseMessages();
        // Those that the script has caught, and those that other clients have got meanwhile.
        _serving.Dispatcher.ForgetErrorsSince(errors);
        Running = null;
        _serving.LongScripts.End();
        return isDone;
    }

    /// <summary>Replies with the result of a script, or with its error.</summary>
    public static void Reply(ReplyWriter reply, ScriptRun run, ReadOnlySpan<Value> results, LuaException? error)
    {
        Value result = results.IsEmpty ? Value.Nil : results[0];
        if (error is not null) ReplyWithError(reply, run.Sandbox, error, run.Name);
        else if (ReplySize.Refusal(run.Sandbox, result) is { } refusal) reply.Error(refusal);
        else new LuaToReply(reply, run.Sandbox.Fields, run.Session.Resp3).Write(result);
    }

    private string? Prepare(in Arguments call, bool bySha, bool isReadOnly, out Script? script, out int keyCount)
    {
        script = null;
        keyCount = 0;
        if (bySha && call[1].Length != ScriptId.TextLength) return NoScript;
        if (!NumberText.TryInt64(call[2], out long count)) return Encoding.ASCII.GetString(ErrorReplies.NotAnInteger);
        if (count > call.Count - 3) return Encoding.ASCII.GetString(ErrorReplies.MoreKeysThanArguments);
        if (count < 0) return "ERR Number of keys can't be negative";
        keyCount = (int)count;
        if (!bySha)
        {
            if (Load(call[1], isLoaded: false, out script) is { } error) return error;
        }
        else if (!ScriptId.TryParse(call[1], out ScriptId id) || (script = Cache.Find(id)) is null) return NoScript;

        return Refusal(script!.Flags, isReadOnly);
    }

    private void Run(in CommandContext call, Session session, Script script, int keyCount, bool isReadOnly, IScriptCopies? copies)
    {
        Cache.Use(script);
        Sandbox sandbox = Sandbox;
        (Table Keys, Table Others) arguments = sandbox.NewArguments(call.Arguments, keyCount);
        sandbox.ShowArguments(arguments.Keys, arguments.Others);
        ScriptRun.Request request = RequestOf(script, isReadOnly);
        if (Guard.IsOfPort(session) && UsesOnlyDeclaredKeys(script)) request = request with { UsesOnlyDeclaredKeys = true };
        Run(call, session, sandbox, script.Function, [], arguments, request, copies);
        // The arguments may be large.
        sandbox.ShowArguments(null, null);
    }

    private string? Refusal(ScriptFlags flags, bool isReadOnly)
    {
        if ((flags & ScriptFlags.Undeclared) != 0) return null;
        if ((flags & ScriptFlags.NoCluster) != 0 && _serving.Router is not null)
            return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
        if (isReadOnly && (flags & ScriptFlags.NoWrites) == 0) return "ERR Can not execute a script with write flag using *_ro command.";
        return null;
    }

    private void Run(
        in CommandContext call, Session session, Sandbox sandbox, Closure function, ReadOnlySpan<Value> values,
            (Table Keys, Table Others) arguments, in ScriptRun.Request request, IScriptCopies? copies)
    {
        Session inner = InnerSession;
        if (copies is not null)
        {
            Inherit(inner, session, _node.Databases[call.Db.Index]);
            var onCopies = new RunOnCopies(_node, _serving, _permissions, this, sandbox, session, inner, request, copies)
            {
                Arguments = arguments,
            };
            sandbox.State.Random.Replace = copies.RepeatRandom;
            Run(call.Reply, onCopies, function, values, copies);
            sandbox.State.Random.Replace = null;
            return;
        }

        Inherit(inner, session, session.Db);
        bool isAlone = ScriptRestart.IsPossibleFor(session), mayWait = isAlone && (_serving.Locks is null || !function.MayKeepState());
        var placement = ScriptPlacement.Of(session, call.Row);
        var run = new ScriptRun(_node, _serving, _permissions, this, sandbox, session, inner, request)
        {
            Arguments = arguments,
            Slot = placement.Slot ?? SlotOf(call.Arguments, arguments.Keys.Length),
            Placement = placement,
            HomeKey = placement.Slot is null ? arguments.Keys[1].AsString : null,
            MayWait = mayWait,
            MayRestart = isAlone || (placement.MayRedirect && _serving.Atomic is { HasWritten: false, HasPublished: false }),
            RestartBeforeEffect = mayWait ? _serving.Locks?.RestartBeforeEffect(session, call.Row, call.Arguments) : null,
        };
        if (_serving.ShardObserver is { } observer) run.Begin(_forecast ??= new ShardingForecast(_node, observer), call.Arguments);
        if (Guard.Judge(run, call.Row, call.Arguments) is { } refusal)
        {
            call.Propagation.Nothing();
            Refuse(run, refusal, isAlone);
            return;
        }

        long beganNs = _serving.Dispatcher.Clock.LastReading;
        TryRun(run, function, values, out ReadOnlySpan<Value> results, out LuaException? error);
        _forecast?.End(run, _serving.Dispatcher.Clock.LastReading - beganNs);
        if (run.KeysOfMiss is not null && (error is not null || IsError(sandbox, results))) Guard.NoteFailure(run);
        else if (run.Restart is null) Guard.NoteSuccess(run);

        call.Propagation.Nothing();
        ReplyWriter reply = _serving.Dispatcher.ReplyTo(session);
        if (run.Restart is not null && !isAlone) _serving.Atomic.SkipRest();
        if (run.Restart is RedirectedRestart elsewhere && session.Link?.Carrier is { } carrier) carrier.Redirected(elsewhere.Redirect);
        else if (run.Restart is { } restart) call.Yield(restart);
        else if (run.UndoneBy is { } cause) reply.Error(Encoding.Latin1.GetBytes(cause));
        else Reply(reply, run, results, error);
        sandbox.State.ForgetResults();
    }

    /// <inheritdoc/>
    public string? RefusalOf(Session session, Transaction transaction) => Guard.RefusalOf(session, transaction);

    /// <summary>What a call of EVAL, FCALL or a variant would run; null if it would be refused.</summary>
    internal (Sandbox Sandbox, Closure Body, ScriptRun.Request Request, int KeyCount)? Resolve(CommandRow row, in Arguments call)
    {
        bool isReadOnly = (row.Flags & Flags.ReadOnly) != 0;
        if (!row.Has(Traits.NamesFunction))
        {
            if (Prepare(call, row.Has(Traits.NamesScript), isReadOnly, out Script? script, out int keyCount) is not null) return null;
            return (Sandbox, script!.Function, RequestOf(script, isReadOnly), keyCount);
        }

        Function? function = Functions.Libraries.FindFunction(Encoding.Latin1.GetString(call[1]));
        if (function is null || Refusal(function.Flags, isReadOnly) is not null) return null;
        if (!NumberText.TryInt64(call[2], out long count) || count < 0 || count > call.Count - 3) return null;
        return (Functions.Sandbox, function.Body, RequestOf(function, isReadOnly), (int)count);
    }

    private static ScriptRun.Request RequestOf(Function function, bool isReadOnly) =>
        new(function.Name, function.Flags, IsFunction: true, isReadOnly || (function.Flags & ScriptFlags.NoWrites) != 0)
        {
            UsesOnlyDeclaredKeys = function.UsesOnlyDeclaredKeys,
        };

    // The other commands of a MULTI must not run without it. On copies, all of them run or none.
    private void Refuse(ScriptRun run, string error, bool isAlone)
    {
        ReplyWriter reply = _serving.Dispatcher.ReplyTo(run.Caller);
        if (!isAlone && run is { MayRestart: true, HomeKey: { } key, Caller.Link.Carrier: { } carrier })
        {
            _serving.Atomic.SkipRest();
            carrier.Redirected(new ScriptRedirect(RedirectKind.ToCopies, 0, [key.Span.ToArray()]));
        }
        else reply.Error(error);
    }

    /// <summary>Whether a script has returned an error.</summary>
    internal static bool IsError(Sandbox sandbox, ReadOnlySpan<Value> results) =>
        results is [{ AsTable: { } result }, ..] && result[sandbox.Fields.Error].IsString;

    // The commands of the script reply through the same writer, each in the protocol that the script has chosen.
    private void Run(ReplyWriter reply, RunOnCopies run, Value function, ReadOnlySpan<Value> values, IScriptCopies copies)
    {
        bool isResp3 = reply.Resp3;
        copies.Begin(run.Name);
        TryRun(run, function, values, out ReadOnlySpan<Value> results, out LuaException? error);
        reply.Target.Clear();
        reply.TurnTo(reply.Target, isResp3);
        if (run.StopReason is { } reason) copies.Killed(reason);
        else Reply(reply, run, results, error);
        run.Sandbox.State.ForgetResults();
    }

    /// <summary>The text of an error as clients get it.</summary>
    public static string TextOf(Sandbox sandbox, LuaException error)
    {
        string text = error.Value.AsTable is { } table
            ? table[sandbox.Fields.Error].AsString?.ToString() ?? "ERR unknown error"
            : "ERR " + sandbox.State.ToText(error.Value);
        int zero = text.IndexOf('\0', StringComparison.Ordinal);
        return zero < 0 ? text : text[..zero];
    }

    private static void ReplyWithError(ReplyWriter reply, Sandbox sandbox, LuaException error, string name)
    {
        string text = TextOf(sandbox, error);
        if (error.ChunkName is { } source) text += $" script: {name}, on {source}:{error.Line}.";
        byte[] bytes = Encoding.Latin1.GetBytes(text);
        if (error.Value.AsTable is { } table && table[sandbox.Fields.IsCounted].IsTruthy) reply.InnerError(bytes);
        else reply.Error(bytes);
    }
}

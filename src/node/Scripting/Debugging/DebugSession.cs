using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// A client goes through a script line by line: SCRIPT DEBUG, and then EVAL.
///
/// A node never waits for a client, so the script does not either. Where it stops, its run ends. Each command of the client runs it again
/// from the start: its commands get the replies that they have had, the client's earlier commands are carried out where they were given,
/// and what is new is sent. A script does the same each time, because it sees neither the time nor chance.
/// <code>
///   EVAL ─▶ run ─▶ "* Stopped at 1"
///   step ─▶ run, step ─▶ "* Stopped at 2"
///   step ─▶ run, step, step ─▶ "&lt;endsession&gt;", the reply of EVAL, and the connection is closed
/// </code>
/// </summary>
internal sealed class DebugSession : ILinkOwner, ISessionProxy
{
    private const int MostRecordedBytes = 64 * 1024 * 1024, LongestInput = 1024 * 1024;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Permissions _permissions;
    private readonly Scripts _scripts;
    private readonly Session _client, _inner;
    private readonly SavedCall _call;
    private readonly Script _script;
    private readonly int _keyCount;
    private readonly bool _isReadOnly;
    private readonly IDataCopy? _copy;
    private readonly ulong _seed;
    private readonly Queue<string[]> _received = new();
    private byte[] _input = [];
    private int _recordedBytes;
    private DebugRun? _running;

    private DebugSession(
        NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Session client, SavedCall call, Script script,
        int keyCount, bool isReadOnly)
    {
        _node = node;
        _serving = serving;
        _permissions = permissions;
        _scripts = scripts;
        _client = client;
        _call = call;
        _script = script;
        _keyCount = keyCount;
        _isReadOnly = isReadOnly;
        _seed = node.SeededRandom.Next();
        _copy = (client.Flags & SessionFlags.DebugsCopy) != 0 ? scripts.CopyData() : null;
        _inner = _copy?.Session ?? serving.Sessions.AddInternal();
        Scripts.Inherit(_inner, client, (_copy?.Serving.State ?? node).Databases[client.Db.Index]);
        serving.Sessions.Ended += Ended;
    }

    /// <summary>The session of the debugger.</summary>
    public Session Client => _client;

    /// <summary>What the client has said so far.</summary>
    public List<string[]> Commands { get; } = [];

    /// <summary>The copy that the script works on; null if its changes remain.</summary>
    public IDataCopy? Copy => _copy;

    /// <summary>What the commands of the script have replied so far.</summary>
    public List<byte[]> Replies { get; } = [];

    /// <summary>Starts to debug a script, or ends the connection with the error that prevents it.</summary>
    public static void Begin(
        NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Session client, in Arguments call, Script? script,
        int keyCount, bool isReadOnly, string? error)
    {
        if (error is null)
        {
            var session = new DebugSession(node, serving, permissions, scripts, client, new SavedCall(call, 0), script!, keyCount,
                isReadOnly);
            client.Wait();
            client.Link!.Owner = session;
            session.Run();
            return;
        }

        ReplyWriter reply = serving.Dispatcher.ReplyTo(client);
        DebugRun.WriteLog(reply, [DebugRun.EndMark]);
        reply.Error(Encoding.Latin1.GetBytes(error));
        serving.Sessions.Close(client, CloseMode.AfterFlush);
    }

    /// <summary>Keeps the reply of a command for the next runs, and gets the keys of a command before it runs.</summary>
    public byte[] Record(DebugRun run, in Arguments call)
    {
        _copy?.Get(call, _inner.Db.Index);
        byte[] reply = run.ExecuteNow(call);
        _recordedBytes += reply.Length;
        if (_recordedBytes > MostRecordedBytes) run.Stop("The replies of its commands are too long to debug this script");
        Replies.Add(reply);
        return reply;
    }

    /// <inheritdoc/>
    public void Opened(Link link) => Invariant.Unreachable("a session's link is accepted, not opened");

    /// <inheritdoc/>
    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        _client.LastActive = _node.Now.Monotonic;
        _input = [.. _input, .. bytes];
        var parser = new RequestParser();
        ParseOutcome outcome;
        do
        {
            outcome = parser.Parse(_input, new RequestLimits { MaxBulkLength = LongestInput });
            int end = 0;
            for (int i = 0; i < parser.Count; i++)
            {
                _received.Enqueue(Texts(parser.Request(i, _input)));
                end = parser.EndOf(i);
            }

            _input = _input[end..];
            parser.Reset();
        }
        while (outcome == ParseOutcome.Full);

        if (outcome == ParseOutcome.Malformed) _serving.Sessions.ProtocolError(_client, parser.Fault, _input);
        else if (_input.Length > LongestInput) _serving.Sessions.QueryBufferExceeded(_client);
        // In the middle of a long run they wait for its end.
        while (_running is null && !_client.IsClosing && _received.TryDequeue(out string[]? command))
        {
            Commands.Add(command);
            Run();
        }
    }

    /// <inheritdoc/>
    public void Drained(Link link) { }

    /// <inheritdoc/>
    public void Closed(Link link, LinkFault fault) => _serving.Sessions.Remove(_client);

    private void Run()
    {
        Sandbox sandbox = _scripts.NewSandbox(new SeededRandom(_seed));
        long readings = 0;
        sandbox.State.Clock = () => ++readings / 1e6;
        string? error = Scripts.Compile(sandbox, _script.Source, isFollowed: true, out Closure? function);
        Invariant.That(error is null);
        (Table keys, Table others) = sandbox.NewArguments(_call.Words, _keyCount);
        sandbox.ShowArguments(keys, others);
        var run = new DebugRun(_node, _serving, _permissions, _scripts, this, sandbox, _client, _inner, _script, _isReadOnly)
        {
            Arguments = (keys, others),
            Slot = _scripts.SlotOf(_call.Words, _keyCount),
        };
        sandbox.State.LineReached = run.ReachLine;
        _running = run;
        _scripts.TryRun(run, function!, [], out ReadOnlySpan<Value> results, out LuaException? failure);
        _running = null;
        if (_client.IsClosing) return;
        // The script's calls have run outside any call of the client, or on a copy of the data.
        _serving.Commit.Gate.ReadsEverything(_client);
        ReplyWriter reply = _serving.Dispatcher.ReplyTo(_client);
        run.WriteLog(reply);
        if (!run.IsWaiting)
        {
            Scripts.Reply(reply, run, results, failure);
            _serving.Sessions.Close(_client, CloseMode.AfterFlush);
        }
        else _serving.Commit.Send(_client.Link!);
    }

    private void Ended(Session session)
    {
        if (session != _client) return;
        _serving.Sessions.Ended -= Ended;
        _running?.Stop("The debugger has disconnected");
        _copy?.Dispose();
    }

    private static string[] Texts(in Arguments call)
    {
        string[] texts = new string[call.Count];
        for (int i = 0; i < texts.Length; i++) texts[i] = Encoding.Latin1.GetString(call[i]);
        return texts;
    }
}

using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>
/// The data as a debugged script sees them: in a node of its own, which gets the value of each key when the script first uses it. What the
/// script changes there, nobody else sees, and it is gone when the session ends.
///
/// KEYS, SCAN, DBSIZE and RANDOMKEY only know the keys that the script has used, because the rest is never copied.
/// </summary>
internal sealed class DataCopy : IHost, IDataCopy
{
    private readonly Node _source, _node;
    private readonly HashSet<(int Database, string Key)> _known = [];
    private readonly Session _restoring;

    public DataCopy(Node source)
    {
        _source = source;
        _node = new Node(new NodeOptions { Databases = source.State.Options.Databases }, this, source.State.SeededRandom.Next());
        _restoring = _node.Serving.Sessions.AddInternal();
        Session = _node.Serving.Sessions.AddInternal();
    }

    /// <summary>What the commands of the script run in.</summary>
    public Session Session { get; }

    public ServingModule Serving => _node.Serving;

    public OutputQueue Output => _node.Scripts.Output;

    /// <summary>Copies the keys of a call, unless they have been copied before.</summary>
    public void Get(in Arguments call, int database)
    {
        _node.State.SetClock(_source.State.Now);
        if (_node.State.Commands.Find(call) is not { } row || !row.Accepts(call.Count)) return;
        var keys = new CallKeys(row, call);
        while (keys.MoveNext()) Get(call[keys.Position], database);
    }

    public void Dispose() => _node.Dispose();

    private void Get(ReadOnlySpan<byte> key, int database)
    {
        if (!_known.Add((database, Encoding.Latin1.GetString(key)))) return;
        EntryRef entry = _source.State.Databases[database].Peek(key);
        if (!entry.Found) return;
        using DumpPayload payload = _source.Storage.Persistence.PayloadWriter();
        ReadOnlySpan<byte> value = ValueCapture.Dump(_source.State.Databases.Collections, entry, payload);
        byte[] expiry = Encoding.ASCII.GetBytes(entry.TryGetExpiry(out UnixMs time) ? $"{time.Value}" : "0");
        _restoring.Db = _node.State.Databases[database];
        Run("RESTORE"u8.ToArray(), key.ToArray(), expiry, value.ToArray(), "ABSTTL"u8.ToArray());
    }

    private void Run(params ReadOnlySpan<byte[]> words)
    {
        var ranges = new ArgumentRange[words.Length];
        int length = 0;
        for (int i = 0; i < words.Length; i++)
        {
            ranges[i] = new ArgumentRange(length, words[i].Length);
            length += words[i].Length;
        }

        byte[] bytes = new byte[length];
        for (int i = 0; i < words.Length; i++) words[i].CopyTo(bytes, ranges[i].Start);
        var call = new Arguments(bytes, ranges);
        OutputQueue output = _node.Scripts.Output;
        _node.Serving.Dispatcher.CallForScript(_restoring, _node.State.Commands.Find(call)!, call, output);
        output.Clear();
    }

    // The copy has no outside: nothing connects to it, and nothing leaves it.
    long IHost.Ticks() => _source.State.Host.Ticks();

    void IHost.FillSecret(Span<byte> secret) => _source.State.Host.FillSecret(secret);

    ProcessFacts IHost.Facts() => _source.State.Host.Facts();

    void IHost.Pump() { }

    void IHost.Log(LogLevel level, string text) { }

    void IHost.Listen(Listener listener) { }

    void IHost.StopListening(Listener listener) { }

    void IHost.Connect(Link link) { }

    void IHost.Flush(Link link) { }

    void IHost.Close(Link link, CloseMode mode) { }

    void IHost.SetReading(Link link, bool reading) { }

    void IHost.SetAckTimeout(Link link, int timeoutMs) { }

    void IHost.Submit(Work work) { }

    void IHost.Exit(int code) { }
}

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

    public DataCopy(Node source)
    {
        _source = source;
        _node = new Node(new NodeOptions { Databases = source.State.Options.Databases }, this, source.State.SeededRandom.Next());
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
        if (_node.State.Names.Find(call) is not { } row || !row.Accepts(call.Count)) return;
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
        Database db = _node.State.Databases[database].With(ExpiredKeys.Ignore);
        var copier = new Copier(_node.Serving.Services, db);
        ValueCapture.Write(_source.State.Databases.Collections, entry, payload, rehearses: true, ref copier);
        using IncomingValue value = copier.Value!;
        Invariant.That(value.IsComplete);
        // A script can have written the key without naming it, as with COPY to another database.
        if (db.PeekRaw(key).Found) return;
        value.Store(db, key, entry.TryGetExpiry(out UnixMs time) ? Lifetime.Until(time) : Lifetime.Forever);
    }

    private sealed class Copier(ValueServices services, Database db) : IPayloadListener
    {
        public IncomingValue? Value { get; private set; }

        public bool Wrote(DumpPayload payload)
        {
            bool isGood = (Value ??= new IncomingValue(services, payload.Version)).Feed(db, payload.Written);
            payload.Forget();
            return isGood;
        }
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

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>
/// One connection of the application. It notes each write in the ledger, and each wait in the outages. After a failure it keeps to the
/// same keys until it succeeds, so that the healthy shards do not hide one that is down.
/// </summary>
internal sealed class Writer : IDisposable
{
    private const int ReplyMs = 12_000, Siblings = 8;

    private readonly ClusterLife _life;
    private readonly Dice _dice;
    private readonly Caller _caller;
    private readonly Dictionary<Key, string> _lastAdded = [];
    private ICluster _cluster;
    private object? _route;
    private long _sentMs;
    private Key[]? _failedKeys;
    private Wait? _wait;

    public Writer(ClusterLife life, Dice dice)
    {
        (_life, _dice, _cluster) = (life, dice, life.Source);
        _caller = new Caller(life, Role.Application)
        {
            KeepsWaiting = () => Equals(_cluster.Route, _route) && Ambient.NowMs < _sentMs + ReplyMs,
        };
    }

    /// <summary>What the last reply of a write says of it, as the manual has it; null for a reply that no correct cluster gives.</summary>
    public static WriteOutcome? OutcomeOf(Reply reply)
    {
        if (!reply.IsError) return reply.IsNull || reply.Elements.Any(static each => each.IsError) ? null : WriteOutcome.Acknowledged;
        return reply.Text.Split(' ')[0] switch
        {
            Caller.NoReply or "UNCOMMITTED" => WriteOutcome.InDoubt,
            Caller.NotSent or "CLUSTERDOWN" or "TRYAGAIN" or "READONLY" or "MASTERDOWN" => WriteOutcome.Refused,
            "EXECABORT" or "LOADING" or "MISCONF" or "NOREPLICAS" or "OOM" => WriteOutcome.Refused,
            _ => null,
        };
    }

    /// <summary>Sends writes in one pipeline. Returns the first error, or null.</summary>
    public string? Send(int count) => Send(count, _dice.Of(0, 0, 1), Compose);

    /// <summary>The same without transactions, and in the same database for all writers: a node combines only such writes.</summary>
    public string? SendPlain(int count) => Send(count, database: 0, ComposePlain);

    public void Dispose()
    {
        EndWait();
        _caller.Dispose();
    }

    private string? Send(int count, int database, Action<Write> compose)
    {
        _cluster = _dice.Of(_life.Writers.Targets ?? [_life.Source]);
        if (!Equals(_cluster.Route, _route)) _caller.Dispose();
        (_route, _sentMs) = (_cluster.Route, Ambient.NowMs);
        _caller.Database = _failedKeys?[0].Database ?? database;
        Write[] writes = _failedKeys is null ? _life.Ledger.Begin(count, compose) : _life.Ledger.Begin(1, Compose);
        if (writes.Length > 1) _life.Count(LifeEvent.Pipeline);
        string? error = Record(writes, _caller.Exchange(_cluster.Balancer, [.. writes.SelectMany(static write => write.Commands)]));
        // The writes of a pipeline may commit one after the other, which is no outage while their replies keep coming.
        _wait = _wait is null && error is null
            ? new Wait(_cluster, _caller.LongestSilence.FromMs, _caller.LongestSilence.UntilMs, null)
            : new Wait(_cluster, _wait?.FromMs ?? _sentMs, Ambient.NowMs, _wait?.Error ?? error);
        if (error is null) EndWait();
        return error;
    }

    private Key KeyOf(string prefix, int? sibling = null) => new(_caller.Database, prefix, _life.Writers.Generation, sibling);

    private void ComposePlain(Write write)
    {
        if (_dice.OneIn(3)) write.Add(KeyOf(_dice.Of(Key.Grouped, Key.Set, Key.Text)));
        else write.OverwriteAll([.. Enumerable.Range(0, 3).Select(_ => KeyOf(Key.Plain, _dice.Below(Siblings))).Distinct()]);
    }

    private void Compose(Write write)
    {
        IEnumerable<Key> keys = _failedKeys?.Select(key => KeyOf(key.Prefix, key.Sibling))
            ?? Enumerable.Range(0, _dice.Of(1, 1, 2, 3)).Select(_ => KeyOf(_dice.Of(Key.Prefixes)));
        foreach (Key key in keys.Distinct())
        {
            if (key.Prefix != Key.Plain) ChangeCollection(write, key);
            else if (_dice.OneIn(3)) write.Delete(key);
            else write.Overwrite(key, expires: _dice.OneIn(2));
        }

        if (_dice.OneIn(8)) write.OpenSession(_dice.Below(10), _dice.Between(10, 20_000));
    }

    private void ChangeCollection(Write write, Key key)
    {
        write.Add(key);
        if (_dice.OneIn(6) && _lastAdded.TryGetValue(key, out string? element)) write.Remove(key, element);
        if (_dice.OneIn(6)) write.SetExpiration(key, expires: !_dice.OneIn(3));
        _lastAdded[key] = write.Name;
    }

    private string? Record(Write[] writes, Reply[] replies)
    {
        string? firstError = null;
        _failedKeys = null;
        foreach (Write write in writes)
        {
            Reply[] own = replies[..write.Commands.Length];
            replies = replies[own.Length..];
            WriteOutcome? outcome = OutcomeOf(own[^1]);
            if (outcome == WriteOutcome.Acknowledged)
            {
                _life.Ledger.Acknowledge(write);
                _life.Count(LifeEvent.WriteAcknowledged);
                continue;
            }

            string error = string.Join(' ', Caller.Words(Array.Find(own, static reply => reply.IsError) ?? own[^1]));
            _life.Check(() => ClusterLife.Require(own.All(static reply => OutcomeOf(reply) is not null), Rule.NoOutage,
                $"{write} gets a reply that no fault explains: {error}"));
            if (outcome == WriteOutcome.Refused) write.Refuse();
            _life.Count(outcome == WriteOutcome.Refused ? LifeEvent.WriteRefused : LifeEvent.WriteInDoubt);
            if (_wait is null && firstError is null) _life.Tell($"{write} fails: {error}");
            firstError ??= error;
            _failedKeys ??= [.. write.Effects.Select(static effect => effect.Key)];
        }

        return firstError;
    }

    private void EndWait()
    {
        if (_wait is not null) _life.Outages.Add(_wait);
        _wait = null;
    }
}

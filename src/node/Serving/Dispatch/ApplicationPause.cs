// Keeps applications from the data while a tool changes it. Unlike a ClientPause, it does not stop the node's stream: the management
// user, replication, failovers and expiration go on.
//
//   BLPOP and BRPOP          block as if their lists were empty, so that an idle worker notices nothing
//   calls that are blocked   are not served, and keep their places and timeouts
//   other calls on data      wait at the client's node, and are dropped if the client leaves
//
// All of that concerns only the calls that can reach the paused keys, which may be all keys.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Pauses all clients but tools.</summary>
public sealed class ApplicationPause
{
    private readonly ServingModule _serving;
    private readonly HashSet<Session> _held = [];
    private PausedKeys _pops = new([]), _data = new([]);

    internal ApplicationPause(ServingModule serving)
    {
        _serving = serving;
        serving.Sessions.Ended += session => _held.Remove(session);
    }

    /// <summary>Blocked calls may be served on keys that were paused.</summary>
    public event Action? Narrowed;

    public bool IsOn { get; private set; }

    /// <summary>Replaces the paused keys. Calls that have waited are checked again.</summary>
    /// <param name="pops">Workers get no further jobs from these, but can record those that they have taken.</param>
    /// <param name="data">Those of them that applications may not use at all.</param>
    public void Set(PausedKeys pops, PausedKeys data)
    {
        (bool freesPops, bool freesData) = (!pops.Includes(_pops), !data.Includes(_data));
        (_pops, _data, IsOn) = (pops, data, !pops.IsEmpty);
        _serving.State.Set(NodeConditions.ApplicationsPaused, !data.IsEmpty);
        if (freesData)
        {
            foreach (Session session in _held.OrderBy(static it => it.Id)) session.EndWait();
            _held.Clear();
        }

        if (!freesPops) return;
        _serving.KeyWaits.DatabaseChanged(null);
        Narrowed?.Invoke();
    }

    /// <summary>Whether a blocking call must not be served now.</summary>
    public bool Defers(Session session, CommandRow row, in Arguments call) =>
        IsOn && IsApplication(session) && _pops.AreReachedBy(row, call, _serving.State.KeySlots);

    /// <summary>Whether the user of a session may not make a call now. It also holds for one that runs the calls of another node.</summary>
    public bool KeepsFromData(Session session, CommandRow row, in Arguments call) =>
        IsOn && session.User is not null && !IsTool(session) && ReachesData(row, call);

    internal bool IsHolding(Session session) => IsOn && _held.Contains(session);

    /// <summary>Whether a request has to wait; if so, its session is blocked.</summary>
    internal bool Holds(Session session, CommandRow row, in Arguments call)
    {
        // During a long script, the request gets BUSY.
        if (_data.IsEmpty || _serving.Dispatcher.Depth > 0 || !IsApplication(session)) return false;
        bool waits = _serving.Transactions.IsExec(row) ? ReachesData(session.Transaction) : UsesData(row) && ReachesData(row, call);
        if (!waits) return false;
        if (session.Port?.WaitsForEarlier() == true) return true;
        session.Wait();
        _held.Add(session);
        return true;
    }

    // Only another server sends a command that implies ASKING, as the temporary one of a restore does for a huge value.
    private static bool UsesData(CommandRow row) => (row.Flags & Flags.Asking) == 0
        && (row.Flags & (DataFlags.Uses | Flags.RunsScript)) != 0 && !row.Has(Traits.TakesFirstJob | Traits.TakesLastJob);

    private bool IsApplication(Session session) => session is { IsClient: true, User: not null, Link: not null }
        && (session.Flags & SessionFlags.Unauthenticated) == 0 && !IsTool(session);

    // In a cluster that is configured by hand, tools have no user of their own.
    private bool IsTool(Session session) => _serving.Sessions.IsManagement(session) || (session.Flags & SessionFlags.SeesCluster) != 0;

    private bool ReachesData(CommandRow row, in Arguments call) => _data.AreReachedBy(row, call, _serving.State.KeySlots);

    private bool ReachesData(Transaction? transaction) =>
        _data.IsAll || transaction?.Calls.Exists(queued => ReachesData(queued.Row, queued.Call.Words)) == true;
}

// Keeps applications from the data while a tool changes it. Unlike a ClientPause, it does not stop the node's stream: the management
// user, replication, failovers and expiration go on.
//
//   BLPOP and BRPOP          block as if their lists were empty, so that an idle worker notices nothing
//   calls that are blocked   are not served, and keep their places and timeouts
//   other calls on data      wait at the client's node, and are dropped if the client leaves
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>What applications may do.</summary>
public enum ApplicationAccess
{
    Full,

    /// <summary>Workers get no further jobs, but can record those that they have taken.</summary>
    NoPops,

    NoData,
}

/// <summary>Pauses all clients but those of <see cref="SessionTable.ManagementUser"/>.</summary>
public sealed class ApplicationPause
{
    private readonly ServingModule _serving;
    private readonly HashSet<Session> _held = [];

    internal ApplicationPause(ServingModule serving)
    {
        _serving = serving;
        serving.Sessions.Ended += session => _held.Remove(session);
    }

    public event Action? Ended;

    public ApplicationAccess Access { get; private set; }

    public bool IsOn => Access != ApplicationAccess.Full;

    public void Set(ApplicationAccess access)
    {
        Access = access;
        _serving.State.Set(NodeConditions.ApplicationsPaused, access == ApplicationAccess.NoData);
        if (access == ApplicationAccess.NoData) return;
        foreach (Session session in _held.OrderBy(static it => it.Id)) session.EndWait();
        _held.Clear();
        if (IsOn) return;
        _serving.KeyWaits.DatabaseChanged(null);
        Ended?.Invoke();
    }

    /// <summary>Whether the pause is on, and the session is that of an application. Its blocked calls must not be served then.</summary>
    public bool AppliesTo(Session session) => IsOn && session is { IsClient: true, User: not null, Link: not null }
        && (session.Flags & SessionFlags.Unauthenticated) == 0 && !_serving.Sessions.IsManagement(session);

    /// <summary>Whether the user of a session may use no data now. It also holds for one that runs the calls of another node.</summary>
    public bool KeepsFromData(Session session) =>
        Access == ApplicationAccess.NoData && session.User is not null && !_serving.Sessions.IsManagement(session);

    internal bool IsHolding(Session session) => IsOn && _held.Contains(session);

    /// <summary>Whether a request has to wait; if so, its session is blocked.</summary>
    internal bool Holds(Session session, CommandRow row)
    {
        // During a long script, the request gets BUSY.
        if (Access != ApplicationAccess.NoData || _serving.Dispatcher.Depth > 0 || !UsesData(row) || !AppliesTo(session)) return false;
        if (session.Port?.WaitsForEarlier() == true) return true;
        session.Wait();
        _held.Add(session);
        return true;
    }

    private bool UsesData(CommandRow row) => _serving.Transactions.IsExec(row)
        || ((row.Flags & (DataFlags.Uses | Flags.RunsScript)) != 0 && !row.Has(Traits.TakesFirstJob | Traits.TakesLastJob));
}

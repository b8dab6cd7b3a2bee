// As in Redis, a connection keeps its user when the password with which it has logged in is taken away. This module finds such
// connections, and ends them on request.
//
// After a theft, that is not enough: a certificate or the bus secret may have opened a connection, and a node may have dialed the stolen
// machine. So all connections can be ended too. Whoever has the present credentials connects again.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Access;

/// <summary>Ends the connections of credentials that are no longer valid.</summary>
public sealed class Revocation(NodeState node, UserTable users, OpenLinks links) : IModule
{
    private readonly Queue<(Session Caller, string Description, Predicate<Link> Matches)> _requests = new();

    /// <inheritdoc/>
    public MonotonicMs NextWake => _requests.Count > 0 ? node.Now.Monotonic : new MonotonicMs(long.MaxValue);

    /// <summary>The peers of the connections that have logged in as this user, with a password that would be refused now.</summary>
    public Endpoint[] RevokedPeersOf(string user) =>
        [.. links.ToArray().Where(link => IsRevoked(link, user)).Select(static link => link.Remote)];

    /// <summary>Closes those connections, except the caller's, and replies with their number.</summary>
    public void CloseRevoked(Session caller, string user) =>
        Request(caller, $"the connections with a revoked password of {AuditText.NameOf(user)}", link => IsRevoked(link, user));

    /// <summary>Closes all connections, except the caller's, and replies with their number.</summary>
    public void CloseAll(Session caller) => Request(caller, "all connections", static _ => true);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        while (_requests.TryDequeue(out (Session Caller, string Description, Predicate<Link> Matches) request))
            Close(request.Caller, request.Description, request.Matches);
    }

    private void Request(Session caller, string description, Predicate<Link> matches)
    {
        caller.Wait();
        _requests.Enqueue((caller, description, matches));
    }

    private void Close(Session caller, string description, Predicate<Link> matches)
    {
        if (caller.IsClosing) return;
        Link[] ending = Array.FindAll(links.ToArray(), link => link != caller.Link && matches(link));
        if (ending.Length > 0) node.Host.Log(LogLevel.Notice, AuditText.Of($"closed {description} ({ending.Length})", caller));
        foreach (Link link in ending) links.Reset(link);
        caller.EndWait(reply => reply.Integer(ending.Length));
    }

    // A connection for calls logs in again by itself, or is closed.
    private bool IsRevoked(Link link, string user)
    {
        if (link.CarriesCalls || link.Login is not { } login || login.User != user) return false;
        return users.Find(user)?.Rights is not { IsOn: true } rights || !rights.HasPassword(login.PasswordDigest);
    }
}

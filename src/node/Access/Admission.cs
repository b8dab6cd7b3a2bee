using System;
using System.Security.Cryptography;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Access;

/// <summary>Who may come in: authentication and protected mode.</summary>
public sealed class Admission(NodeState node, ServingModule serving, UserTable users, Permissions permissions, TlsModule tls)
{
    /// <summary>Gives a new session the user of its TLS certificate, or the default user. Protected mode may refuse that.</summary>
    public void Greet(Session session)
    {
        BeDefault(session);
        if (tls.UserOf(session) is { } user)
        {
            session.User = user;
            session.Flags &= ~SessionFlags.Unauthenticated;
            return;
        }

        if (!node.Options.ProtectedMode || !users.Default.Rights.HasNoPassword || session.Link!.IsLocal) return;
        serving.Dispatcher.ReplyTo(session).Error(ProtectedModeText);
        serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    /// <summary>Makes a session one of the default user, which may have to authenticate first.</summary>
    public void BeDefault(Session session)
    {
        session.User = users.Default;
        session.Link?.Login = null;
        if (users.AreUnconfirmed && (session.Flags & SessionFlags.Unix) == 0) session.Flags |= SessionFlags.Unconfirmed;
        if (users.RequiresLogin) session.Flags |= SessionFlags.Unauthenticated;
    }

    /// <summary>
    /// Checks a name and a password; if they are right, the session is this user's from now on. <paramref name="command"/> is the name of
    /// the command for the log, as the client wrote it.
    /// </summary>
    public bool Authenticate(Session session, ReadOnlySpan<byte> name, ReadOnlySpan<byte> password, ReadOnlySpan<byte> command)
    {
        if (users.Authenticate(name, password, isOnUnixSocket: (session.Flags & SessionFlags.Unix) != 0) is { } user)
        {
            session.User = user;
            session.Flags &= ~SessionFlags.Unauthenticated;
            // A transaction that only tries a login repeats it when it takes effect.
            if (users.Planned is null) session.Link?.Login = new PasswordLogin(user.Name, SHA256.HashData(password));
            return true;
        }

        CallOrigin origin = (session.Flags & SessionFlags.Multi) != 0 ? CallOrigin.Multi : CallOrigin.TopLevel;
        permissions.Log.Add(SessionText.Of(session), Denial.Auth, origin, command, name);
        return false;
    }

    // As Redis.
    private const string ProtectedModeText =
        "DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In " +
        "this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis " +
        "you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode " +
        "no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is " +
        "not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you " +
        "can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', " +
        "and then restarting the server. 3) If you started the server manually just for testing, restart it with the " +
        "'--protected-mode no' option. 4) Set up an authentication password for the default user. NOTE: You only need to do one of " +
        "the above things in order for the server to start accepting connections from the outside.";
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The clients in MONITOR mode, which get a line for every call.</summary>
public sealed class Monitors(NodeState node, ServingModule serving)
{
    private readonly List<Session> _sessions = [];
    private readonly StringBuilder _line = new();

    /// <summary>Whether there are any.</summary>
    public bool Any => _sessions.Count > 0;

    /// <summary>Adds a session.</summary>
    public void Add(Session session)
    {
        session.Flags |= SessionFlags.Monitor;
        _sessions.Add(session);
        serving.Observer.Refresh();
    }

    /// <summary>Removes a session.</summary>
    public void Remove(Session session)
    {
        session.Flags &= ~SessionFlags.Monitor;
        _sessions.Remove(session);
        serving.Observer.Refresh();
    }

    /// <summary>Sends the line of a call to all monitors, without the arguments whose bits are set in <paramref name="hidden"/>.</summary>
    public void Feed(Session session, in Arguments call, ulong hidden)
    {
        BeginLine(session);
        for (int i = 0; i < call.Count; i++)
        {
            if (i > 0) _line.Append(' ');
            if (CommandLog.IsHidden(hidden, i)) _line.Append("\"(redacted)\"");
            else QuotedText.Append(_line, call[i]);
        }

        SendLine();
    }

    /// <summary>Sends the line of a MULTI or EXEC of the primary, which the replica applies without running a command.</summary>
    public void Feed(Session session, ReadOnlySpan<byte> command)
    {
        if (!Any) return;
        BeginLine(session);
        QuotedText.Append(_line, command);
        SendLine();
    }

    private void BeginLine(Session session)
    {
        _line.Clear();
        long wallUs = node.Now.WallUs;
        _line.Append(CultureInfo.InvariantCulture, $"+{wallUs / 1_000_000}.{wallUs % 1_000_000:D6} [{session.Db.Index} {Peer(session)}] ");
    }

    private void SendLine()
    {
        _line.Append("\r\n");
        byte[] bytes = Encoding.Latin1.GetBytes(_line.ToString());
        foreach (Session monitor in _sessions.ToArray())
        {
            if (monitor.IsClosing) continue;
            monitor.Link!.Output.Write(bytes);
            serving.Commit.Send(monitor.Link);
            serving.Sessions.CheckOutput(monitor);
        }
    }

    private static string Peer(Session session) => session.Link is not null ? session.PeerText : session.IsClient ? "transaction" : "lua";
}

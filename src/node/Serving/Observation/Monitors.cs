using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// The clients in MONITOR mode, which get a line for every call. Those of <c>primary-port</c> in a sharded cluster get the lines of all
/// nodes, so each call of a client has one node that reports it to them: where it runs, or the client's if it runs on several.
/// </summary>
public sealed class Monitors(NodeState node, ServingModule serving)
{
    private readonly List<Session> _sessions = [];
    private readonly StringBuilder _line = new();

    [Flags]
    private enum Readers
    {
        OfNode = 1,
        OfPort = 2,
        OfOtherNodes = 4,
        OfCluster = OfPort | OfOtherNodes,
    }

    /// <summary>Whether there are any, here or on other nodes.</summary>
    public bool Any => _sessions.Count > 0 || Reporter is not null;

    /// <summary>Takes the lines for the monitors of other nodes; null while there are none.</summary>
    public Action<byte[]>? Reporter
    {
        get;
        set
        {
            field = value;
            serving.Observer.Refresh();
        }
    }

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
        bool isOfClient = serving.Dispatcher.ClientOf(session) is { IsOfNode: false, CallerId: null };
        Feed(session, call, hidden, isOfClient ? Readers.OfNode | Readers.OfCluster : Readers.OfNode);
    }

    /// <summary>The same for a call that has run. One that a node has added to those of its client concerns only this node.</summary>
    internal void Feed(Session session, CommandRow row, in Arguments call, ulong hidden)
    {
        if (session.IsForwarded && (row.Group == Group.Transactions || session.User is null)) Feed(session, call, hidden, Readers.OfNode);
        else Feed(session, call, hidden);
    }

    /// <summary>Sends the line of an EXEC that the port has carried out on other nodes.</summary>
    public void FeedExec(Session session)
    {
        if (!Any) return;
        ReadOnlySpan<byte> name = node.Names.Configured("EXEC"u8);
        Feed(session, new Arguments(name, [new ArgumentRange(0, name.Length)]), hidden: 0);
    }

    /// <summary>Sends the line of a client's call that is about to run on several nodes.</summary>
    public void FeedBroadcast(Session session, CommandRow row, in Arguments call)
    {
        if (Any && (row.Flags & (Flags.SkipMonitor | Flags.Admin)) == 0) Feed(session, call, hidden: 0, Readers.OfCluster);
    }

    /// <summary>Delivers a line that another node has given to its <see cref="Reporter"/>.</summary>
    public void Heard(ReadOnlySpan<byte> line) => Send(line, Readers.OfPort);

    /// <summary>Sends the line of a MULTI or EXEC of the primary, which the replica applies without running a command.</summary>
    public void Feed(Session session, ReadOnlySpan<byte> command)
    {
        if (!Any) return;
        BeginLine(session);
        QuotedText.Append(_line, command);
        SendLine(Readers.OfNode);
    }

    private void Feed(Session session, in Arguments call, ulong hidden, Readers readers)
    {
        BeginLine(session);
        for (int i = 0; i < call.Count; i++)
        {
            if (i > 0) _line.Append(' ');
            if (CommandLog.IsHidden(hidden, i)) _line.Append("\"(redacted)\"");
            else QuotedText.Append(_line, call[i]);
        }

        SendLine(readers);
    }

    private void BeginLine(Session session)
    {
        _line.Clear();
        long wallUs = node.Now.WallUs;
        _line.Append(CultureInfo.InvariantCulture,
            $"+{wallUs / 1_000_000}.{wallUs % 1_000_000:D6} [{session.Db.VisibleIndex} {Peer(session)}] ");
    }

    private void SendLine(Readers readers)
    {
        _line.Append("\r\n");
        byte[] bytes = Encoding.Latin1.GetBytes(_line.ToString());
        if ((readers & Readers.OfOtherNodes) != 0) Reporter?.Invoke(bytes);
        Send(bytes, readers);
    }

    private void Send(ReadOnlySpan<byte> line, Readers readers)
    {
        foreach (Session monitor in _sessions.ToArray())
        {
            if (monitor.IsClosing || (readers & (monitor.Port is null ? Readers.OfNode : Readers.OfPort)) == 0) continue;
            monitor.Link!.Output.Write(line);
            serving.Commit.Send(monitor.Link);
            serving.Sessions.CheckOutput(monitor);
        }
    }

    private static string Peer(Session session) => session.Link is not null ? session.PeerText : session.IsClient ? "transaction" : "lua";
}

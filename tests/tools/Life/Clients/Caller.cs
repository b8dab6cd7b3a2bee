using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A user's connection, which is opened again after any error. Its own failure is an error reply too.</summary>
internal sealed class Caller(ClusterLife life, Role role) : IDisposable
{
    /// <summary>The codes of its own errors.</summary>
    public const string NotSent = "NOTSENT", NoReply = "NOREPLY";

    private const int ConnectMs = 2000, ReplyMs = 10_000, LookEveryMs = 500;

    private Connection? _connection;
    private int _selected;

    /// <summary>The database that it selects before it sends commands.</summary>
    public int Database { get; set; }

    /// <summary>If set, a call waits for its reply while this holds, instead of for some seconds.</summary>
    public Func<bool>? KeepsWaiting { get; init; }

    /// <summary>The longest time before one reply of the last exchange.</summary>
    public (long FromMs, long UntilMs) LongestSilence { get; private set; }

    /// <summary>All strings and numbers of a reply.</summary>
    public static IEnumerable<string> Words(Reply reply) => reply.IsAggregate ? reply.Elements.SelectMany(Words) : [reply.Text];

    public Reply Call(Endpoint endpoint, params string[] command) =>
        Pipeline(endpoint, [command]) is var replies && replies.IsError ? replies : replies.Elements[0];

    /// <summary>Returns an array of the replies, or the first error.</summary>
    public Reply Pipeline(Endpoint endpoint, IReadOnlyList<string[]> commands)
    {
        Reply[] replies = Exchange(endpoint, commands);
        return FirstError(replies) ?? Reply.Aggregate(ReplyKind.Array, replies);
    }

    /// <summary>Returns a reply for each command, also if the connection fails after some of them.</summary>
    public Reply[] Exchange(Endpoint endpoint, IReadOnlyList<string[]> commands)
    {
        List<Reply> replies = [];
        string code = NotSent;
        long heardMs = Ambient.NowMs;
        LongestSilence = (heardMs, heardMs);
        try
        {
            Connection connection = Prepare(endpoint);
            code = NoReply;
            foreach (string[] command in commands) connection.Write(command);
            connection.Flush();
            while (replies.Count < commands.Count)
            {
                replies.Add(Read(connection));
                long nowMs = Ambient.NowMs;
                if (nowMs - heardMs > LongestSilence.UntilMs - LongestSilence.FromMs) LongestSilence = (heardMs, nowMs);
                heardMs = nowMs;
            }
        }
        catch (ConnectionException failure)
        {
            replies.AddRange(Enumerable.Repeat(Reply.Scalar(ReplyKind.Error, $"{code} {failure.Message}"), commands.Count - replies.Count));
        }

        if (FirstError(replies) is not null) Dispose();
        return [.. replies];
    }

    public void Dispose()
    {
        _connection?.Dispose();
        (_connection, _selected) = (null, 0);
    }

    private static Reply? FirstError(IEnumerable<Reply> replies) =>
        replies.SelectMany(static reply => reply.Elements.Prepend(reply)).FirstOrDefault(static reply => reply.IsError);

    private Connection Prepare(Endpoint endpoint)
    {
        if (_connection is null || _connection.Endpoint != endpoint)
        {
            Dispose();
            Login login = life.LoginFor(role, endpoint);
            _connection = Connection.Open(endpoint, new() { Tls = login.Tls, ConnectTimeoutMs = ConnectMs, ReplyTimeoutMs = ReplyMs });
            Demand(_connection, "AUTH", login.User, login.Password);
            if (login.SeesCluster) Demand(_connection, "CLIENT", "CAPA", "cluster");
        }

        if (_selected != Database) Demand(_connection, "SELECT", $"{Database}");
        _selected = Database;
        return _connection;
    }

    private void Demand(Connection connection, params string[] command)
    {
        connection.Write(command);
        connection.Flush();
        if (Read(connection) is { IsError: true } refusal) throw new ConnectionException(ConnectionFault.Refused, refusal.Text);
    }

    private Reply Read(Connection connection)
    {
        if (KeepsWaiting is null) return connection.Read();
        Reply reply;
        while (!connection.TryReadBuffered(out reply))
        {
            if (connection.WaitReadable(LookEveryMs)) return connection.Read();
            if (!KeepsWaiting()) throw new ConnectionException(ConnectionFault.TimedOut, "The client has given up");
        }

        return reply;
    }
}

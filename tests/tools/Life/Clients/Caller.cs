using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A user's connection, which is opened again after any error. Its own failure is an error reply too.</summary>
internal sealed class Caller(IWorld world, string user) : IDisposable
{
    private const int ConnectMs = 2000, ReplyMs = 10_000, LookEveryMs = 500;

    private Connection? _connection;

    /// <summary>If set, a call waits for its reply while this holds, instead of for some seconds.</summary>
    public Func<bool>? KeepsWaiting { get; init; }

    /// <summary>All strings and numbers of a reply.</summary>
    public static IEnumerable<string> Words(Reply reply) => reply.IsAggregate ? reply.Elements.SelectMany(Words) : [reply.Text];

    public Reply Call(Endpoint endpoint, params string[] command) =>
        Pipeline(endpoint, [command]) is var replies && replies.IsError ? replies : replies.Elements[0];

    /// <summary>Returns an array of the replies, or the first error.</summary>
    public Reply Pipeline(Endpoint endpoint, IReadOnlyList<string[]> commands)
    {
        try
        {
            if (_connection?.Endpoint != endpoint && Open(endpoint) is { IsError: true } refusal) return Fail(refusal.Text);
            foreach (string[] command in commands) _connection!.Write(command);
            _connection!.Flush();
            while (KeepsWaiting is not null && !_connection.WaitReadable(LookEveryMs))
                if (!KeepsWaiting()) return Fail("No reply");
            Reply[] replies = [.. commands.Select(_ => _connection.Read())];
            return replies.SelectMany(static reply => reply.Elements.Prepend(reply)).FirstOrDefault(static reply => reply.IsError)
                is { } error ? Fail(error.Text) : Reply.Aggregate(ReplyKind.Array, replies);
        }
        catch (ConnectionException failure)
        {
            return Fail(failure.Message);
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private Reply Open(Endpoint endpoint)
    {
        Dispose();
        _connection = Connection.Open(endpoint, new() { Tls = world.Tls, ConnectTimeoutMs = ConnectMs, ReplyTimeoutMs = ReplyMs });
        Reply login = _connection.Call("AUTH", user, Settings.Password);

        // A single shard hides the cluster from other clients.
        return login.IsError || endpoint.Port != Machine.Port ? login : _connection.Call("CLIENT", "CAPA", "cluster");
    }

    private Reply Fail(string text)
    {
        Dispose();
        return Reply.Scalar(ReplyKind.Error, text);
    }
}

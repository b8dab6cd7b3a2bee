using System;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// Notices that a primary shuts down. Since Redis 7.0 it then waits up to ten seconds for each replica to acknowledge its last write.
/// The stream does not show that, since WAIT sends the same request. So this polls on a second connection, and never waits for a reply.
/// </summary>
internal sealed class ShutdownWatch(Func<int, Connection> connect) : IDisposable
{
    public const int EveryMs = 200;

    private const int ConnectTimeoutMs = 1000, RetryMs = 5000, PromptReplyMs = 2;

    private Connection? _connection;
    private long _askAtMs = Ambient.NowMs + EveryMs;
    private bool _isReplyDue;

    /// <summary>Returns the offset of the primary's last write if it is shutting down; otherwise null.</summary>
    public long? Poll()
    {
        try
        {
            bool asks = !_isReplyDue && Ambient.NowMs >= _askAtMs;
            if (asks) Ask();
            if (!_isReplyDue || !_connection!.WaitReadable(asks ? PromptReplyMs : 0)) return null;
            Reply reply = _connection.Read();
            _isReplyDue = false;
            // Redis 6.2 takes only one section, and does not wait for replicas.
            if (reply.IsError) _askAtMs = reply.StartsWith("ERR "u8) ? long.MaxValue : Ambient.NowMs + RetryMs;
            return new SourceInfo(_connection.Endpoint, reply.Text) is { IsShuttingDown: true } server ? server.Offset : null;
        }
        catch (ConnectionException)
        {
            // The stream has its own connection, which reports a failure of the server.
            _askAtMs = Ambient.NowMs + (_connection is null ? RetryMs : EveryMs);
            Dispose();
            return null;
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        (_connection, _isReplyDue) = (null, false);
    }

    private void Ask()
    {
        _connection ??= connect(ConnectTimeoutMs);
        _connection.Write("INFO", "server", "replication");
        _connection.Flush();
        (_isReplyDue, _askAtMs) = (true, Ambient.NowMs + EveryMs);
    }
}

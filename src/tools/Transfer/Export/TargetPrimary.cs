using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>The connection to one primary that gets an export. Commands for keys go in a pipeline.</summary>
internal sealed class TargetPrimary : IDisposable
{
    private const int ConnectTimeoutMs = 10_000, BatchBytes = 1 << 20, BatchCommands = 2048;

    // A server does not reply while it loads a large value.
    private const int ReplyTimeoutMs = 600_000;

    private readonly Credentials _login;
    private readonly Queue<(SourceKey Key, Action<Reply>? Take)> _unanswered = new();
    private Connection _connection;
    private int _database;
    private long _unsentBytes;

    public TargetPrimary(Endpoint address, Credentials login)
    {
        (Address, _login) = (address, login);
        (_connection, Info) = Connect();
    }

    public Endpoint Address { get; }

    /// <summary>Its INFO before the export.</summary>
    public string Info { get; }

    /// <summary>Whether SELECT has failed for lack of the permission, and not of the database.</summary>
    public bool ForbidsSelect { get; private set; }

    /// <summary>Runs a command after those in the pipeline.</summary>
    public Reply Call(string text, params byte[][] rest) => Call([.. SourceCommand.Words(text), .. rest]);

    public Reply Call(byte[][] command)
    {
        Flush();
        ReconnectIfClosed();
        return _connection.Call(command);
    }

    /// <inheritdoc cref="PermissionProbe.RefusalOf"/>
    public string? RefusalOf(byte[][] command)
    {
        Flush();
        ReconnectIfClosed();
        return PermissionProbe.RefusalOf(_connection, command);
    }

    /// <summary>Waits for the reply, since after a refusal the next commands would run in another database.</summary>
    public bool TrySelect(int database)
    {
        if (database == _database) return true;
        Reply reply = Call($"SELECT {database}");
        ForbidsSelect |= reply.StartsWith("NOPERM "u8);
        if (!reply.IsError) _database = database;
        return !reply.IsError;
    }

    /// <summary>
    /// Begins a command whose first argument is a key. The caller adds the others. An error causes an <see cref="ImportException"/> later.
    /// </summary>
    public void Begin(ReadOnlySpan<byte> name, SourceKey key, int otherArguments, Action<Reply>? takeReply = null)
    {
        if (_unanswered.Count == 0) ReconnectIfClosed();
        if (!TrySelect(key.Database)) throw new ImportException($"{Address} has no database {key.Database}.");
        if (_unanswered.Count >= BatchCommands) Flush();
        _unanswered.Enqueue((key, takeReply));
        AddLine($"*{2 + otherArguments}");
        AddArgument(name);
        AddArgument(key.Name);
    }

    public void AddArgument(ReadOnlySpan<byte> bytes)
    {
        AddLine($"${bytes.Length}");
        Add(bytes);
        Add("\r\n"u8);
    }

    /// <summary>Empties a spool into one argument.</summary>
    public void AddArgument(Spool bytes)
    {
        AddLine($"${bytes.Length}");
        byte[] buffer = new byte[DumpFacts.PieceBytes];
        while (bytes.Length > 0) Add(bytes.Read(buffer));
        Add("\r\n"u8);
    }

    /// <summary>Sends the pipeline, and reads its replies.</summary>
    public void Flush()
    {
        while (_unanswered.TryDequeue(out var command))
        {
            Reply reply = _connection.Read();
            if (reply.IsError) throw new ImportException($"{Address} refuses the key {command.Key}: {reply.Text.TrimEnd('.')}.");
            command.Take?.Invoke(reply);
        }

        _unsentBytes = 0;
    }

    public string ReadInfo()
    {
        Reply info = Call("INFO");
        return info.IsError ? throw new ImportException($"{Address} refuses INFO: {info.Text.TrimEnd('.')}.") : info.Text;
    }

    public void Dispose() => _connection.Dispose();

    private (Connection Connection, string Info) Connect()
    {
        Connection? connection = null;
        try
        {
            CallResult<Connection> opened = NodeClient.Open(Address, _login, new CallTimeouts(ConnectTimeoutMs));
            connection = opened.IsOk ? opened.Value : throw new ImportException(opened.Error.Message);
            Reply info = connection.Call("INFO");
            connection.ReplyTimeoutMs = ReplyTimeoutMs;
            return info.IsError ? throw new ImportException(info.Text) : (connection, info.Text);
        }
        catch (Exception e) when (e is ConnectionException or ImportException)
        {
            connection?.Dispose();
            throw new ImportException($"The target {Address} cannot be used: {e.Message.TrimEnd('.')}.");
        }
    }

    // A server with a timeout closes a connection that is idle during the snapshot. One that has restarted may have lost keys.
    private void ReconnectIfClosed()
    {
        if (!_connection.WaitReadable(0)) return;
        _connection.Dispose();
        (_connection, string info) = Connect();
        _database = 0;
        if (InfoText.Field(info, "run_id") != InfoText.Field(Info, "run_id")) throw new ImportException($"{Address} has restarted.");
    }

    private void AddLine(string text)
    {
        Add(Encoding.ASCII.GetBytes(text));
        Add("\r\n"u8);
    }

    private void Add(ReadOnlySpan<byte> bytes)
    {
        _connection.Raw(bytes);
        _unsentBytes += bytes.Length;
        if (_unsentBytes < BatchBytes) return;
        _connection.Flush();
        _unsentBytes = 0;
    }
}

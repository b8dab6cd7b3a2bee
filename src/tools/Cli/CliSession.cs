using System;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>The result of sending a command.</summary>
public enum SendResult
{
    /// <summary>The reply was printed.</summary>
    Answered,

    /// <summary>There was no connection, or it failed; the reason was printed.</summary>
    Failed,

    /// <summary>The server returned an error, and the option -e is set.</summary>
    ErrorReply,
}

/// <summary>
/// A session with a server: connects, authenticates, sends commands, prints replies, follows redirections, and keeps the state that the
/// prompt shows (address, database, transaction). After a connection has failed, the next command reconnects, and sets up
/// login, database and protocol as they were. No command runs in another database than the one that was selected.
/// </summary>
public sealed class CliSession : IDisposable
{
    private readonly CliOptions _options;
    private readonly ToolConsole _console;
    private readonly ReplyFormatter _formatter;
    private readonly ByteText _text;
    private readonly bool _showPushes;
    private readonly SessionSettings _settings;
    private readonly TransactionState _transaction = new();
    private Connection? _connection;
    private string _host;
    private int _port;
    private int _database;
    private int _wantedDatabase;
    private int _databaseBeforeMulti;
    private bool _redirected;
    private bool _asking;
    private bool _stopping;
    private bool _resp3;
    private bool _isResp3;
    private OutputMode _output;
    private volatile bool _isWaiting;

    /// <summary>Creates a session without a connection.</summary>
    public CliSession(CliOptions options, ToolConsole console)
    {
        _options = options;
        _console = console;
        _formatter = new ReplyFormatter(options.ElementDelimiter, options.ReplyDelimiter);
        _text = new ByteText(console.Write);
        _showPushes = options.ShowPushes ?? console.OutputIsTerminal;
        _output = options.Output;
        _settings = new SessionSettings(options.ClientName);
        _host = options.Host;
        _port = options.Port;
        _wantedDatabase = options.Database;
        _resp3 = options.Protocol is ProtocolChoice.Resp3 or ProtocolChoice.Resp3Preferred;
    }

    /// <summary>Whether a server has sent something that is no reply, as a TLS port does to a client without TLS.</summary>
    public bool HasMetProtocolError { get; private set; }

    /// <summary>Whether a user types the commands: redirections are printed, and the session reconnects.</summary>
    public bool Interactive { get; set; }

    /// <summary>
    /// Whether the server sends messages of subscriptions. Only Ctrl-C, RESET and a lost connection end this, as in redis-cli.
    /// </summary>
    public bool IsSubscribed { get; private set; }

    /// <summary>The connection, if there is one.</summary>
    public Connection? Connection => _connection;

    /// <summary>The prompt: address, database, transaction.</summary>
    public string Prompt
    {
        get
        {
            if (_connection is null) return "not connected> ";
            string place = _options.SocketPath is not null ? "redis " + _options.SocketPath : new Endpoint(_host, _port).ToString();
            return place + (_database != 0 ? $"[{_database}]" : "") + (_transaction.IsOpen ? "(TX)" : "")
                + (IsSubscribed ? "(subscribed mode)" : "") + "> ";
        }
    }

    /// <summary>Connects to another server.</summary>
    public bool ConnectTo(string host, int port)
    {
        _host = host;
        _port = port;
        _settings.Login = null;
        if (_options.Machine is { } machine)
        {
            Credentials login = machine.Has(new Endpoint(host, port)) ? machine.Complete(Credentials.None) : Credentials.None;
            (_options.User, _options.Password, _options.Tls) = (login.User, login.Password, login.Tls);
        }

        return Connect(quiet: false);
    }

    /// <summary>Closes the current connection, connects and authenticates. False after an error, which is printed unless quiet.</summary>
    public bool Connect(bool quiet)
    {
        Drop();

        // As Redis: a Unix socket is not used after a redirection.
        Endpoint endpoint = _options.SocketPath is not null && !_redirected ? _options.Endpoint : new Endpoint(_host, _port);
        try
        {
            _connection = Connection.Open(endpoint, _options.ConnectOptions);
        }
        catch (ConnectionException e)
        {
            string place = endpoint.SocketPath ?? $"{endpoint.Host}:{endpoint.Port}";
            if (quiet) return false;
            string advice = e.IsAbsent && _options.Machine is { } machine
                ? ClosedPort.Explain(endpoint, machine) : MachineAccess.AdviceIfUnreachable(endpoint);
            _console.WriteError($"Could not connect to Redis at {place}: {e.Message}\n{advice}");
            return false;
        }

        _isResp3 = false;
        if (!Authenticate(_connection)) return false;
        _connection.OnPush = PushHandler;
        return true;
    }

    /// <summary>Sends a command as many times as requested, follows redirections, and prints the replies.</summary>
    public SendResult Issue(byte[][] arguments, long repeat)
    {
        string name = Encoding.Latin1.GetString(arguments[0]).ToLowerInvariant();
        while (true)
        {
            bool waits = MayWait;
            if ((_redirected || _connection is null) && !Connect(quiet: waits))
            {
                _redirected = false;
                // The node that the user named may know which one has replaced this one.
                if (_options.FollowRedirections) (_host, _port) = (_options.Host, _options.Port);
                if (!waits || _connection is not null) return SendResult.Failed;
                _options.Waiting!.Pause();
                continue;
            }

            _redirected = false;
            if (_transaction.Refusal(name) is { } refusal)
            {
                _asking = false;
                _console.WriteError(refusal + "\n");
                return SendResult.Failed;
            }

            if (_asking && !SendAsking()) return SendResult.Failed;
            SendResult result;
            try
            {
                bool needsDatabase = name is not ("auth" or "hello" or "select" or "reset");
                if (needsDatabase && !SelectWanted(_connection!)) return SendResult.Failed;
                result = Send(arguments, repeat);
            }
            catch (ConnectionException e)
            {
                _console.WriteError($"Error: {e.Message}\n");
                HasMetProtocolError |= e.Fault == ConnectionFault.Protocol;
                if (_transaction.IsOpen) _transaction.Note(name, isError: true);
                Drop();
                return SendResult.Failed;
            }

            if (!_redirected) return result;
        }
    }

    /// <summary>Whether the reply is a redirection that the session follows: the next connection leads there.</summary>
    internal bool IsRedirected(Reply reply) => _options.FollowRedirections && reply.IsError && TryRedirect(reply.Text);

    /// <summary>Waits until there is input, or prints the next messages; returns whether there is input.</summary>
    /// <param name="before">Is printed after the wait.</param>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public bool WaitForInput(string before)
    {
        Connection connection = _connection!;
        _isWaiting = Interactive;
        _console.NeedsReader = true;
        try
        {
            bool hasInput = _console.HasInputBefore(connection);
            _console.Write(before);
            if (hasInput) return true;
            ReadReply(verbatim: false);
            while (connection.TryReadBuffered(out Reply reply)) Print(reply);
            return false;
        }
        catch (ConnectionException) when (connection.IsAborted)
        {
            Connect(quiet: false);
            return false;
        }
        catch (ConnectionException)
        {
            Drop();
            throw;
        }
        finally
        {
            _isWaiting = false;
        }
    }

    /// <summary>Prints messages until the connection fails.</summary>
    public void FollowMessages()
    {
        _console.NeedsReader = true;
        try
        {
            while (IsSubscribed) ReadReply(verbatim: false);
        }
        catch (ConnectionException e)
        {
            _console.WriteError($"Error: {e.Message}\n");
            Drop();
        }
    }

    /// <summary>Stops waiting for messages; false if the session does not wait for any. Any thread may call this.</summary>
    public bool Interrupt()
    {
        if (!_isWaiting) return false;
        _connection?.Abort();
        return true;
    }

    /// <summary>Prints a reply in the output mode of the options.</summary>
    public void Print(Reply reply, bool verbatim = false)
    {
        _formatter.Format(_text, reply, _output, verbatim);
        _text.Spill();
    }

    public void Dispose() => _connection?.Dispose();

    private Action<Reply> PushHandler => _showPushes ? PrintPush : static _ => { };

    // A refused command aborts an open transaction, so it is not repeated there.
    private bool MayWait => !_transaction.IsOpen && _options.Waiting is { HasTime: true };

    private void Drop()
    {
        _connection?.Dispose();
        _connection = null;
        IsSubscribed = false;
        if (_transaction.IsOpen) _wantedDatabase = _databaseBeforeMulti;
        _database = 0;
        if (_transaction.Disconnected() is { } warning) _console.WriteError(warning + "\n");
    }

    private bool Authenticate(Connection connection)
    {
        try
        {
            if ((_settings.Login is { } login ? Repeat(connection, login) : _options.Credentials.Authenticate(connection)) is { } refusal)
            {
                _console.WriteError($"AUTH failed: {refusal}\n");
                // As Redis: the connection stays open, and every command returns NOAUTH.
                return false;
            }

            bool isReady = SelectWanted(connection) & ChooseProtocol(connection);
            foreach (byte[][] setting in _settings.Commands)
            {
                if (Repeat(connection, setting) is { } error)
                    _console.WriteError($"{string.Join(' ', setting.Take(2).Select(Encoding.Latin1.GetString))} failed: {error}\n");
            }

            if (!_transaction.CanReopen || (isReady && !connection.Call("MULTI").IsError)) return isReady;
            Drop();
            return false;
        }
        catch (ConnectionException e)
        {
            _console.WriteError($"\nI/O error: {e.Message}\n");
            HasMetProtocolError |= e.Fault == ConnectionFault.Protocol;
            Drop();
            return false;
        }
    }

    // Returns the error, or null.
    private static string? Repeat(Connection connection, byte[][] command)
    {
        connection.Write(command);
        return connection.Read() is { IsError: true } reply ? reply.Text : null;
    }

    private bool ChooseProtocol(Connection connection)
    {
        if (!_resp3) return true;
        Reply hello = connection.Call("HELLO", "3");
        _isResp3 = !hello.IsError;
        if (_isResp3) return true;
        _console.WriteError($"HELLO 3 failed: {hello.Text}\n");
        return _options.Protocol != ProtocolChoice.Resp3;
    }

    private bool SelectWanted(Connection connection)
    {
        if (_wantedDatabase == _database) return true;
        Reply reply = connection.Call("SELECT", _wantedDatabase.ToString());
        if (reply.IsError)
        {
            _console.WriteError($"SELECT {_wantedDatabase} failed: {reply.Text}\n");
            return false;
        }

        _database = _wantedDatabase;
        return true;
    }

    private bool SendAsking()
    {
        _asking = false;
        try
        {
            Reply reply = _connection!.Call("ASKING");
            if (!reply.IsError) return true;
            _console.WriteError($"ASKING failed: {reply.Text}\n");
        }
        catch (ConnectionException e)
        {
            _console.WriteError($"Error: {e.Message}\n");
            Drop();
        }

        return false;
    }

    private SendResult Send(byte[][] arguments, long repeat)
    {
        string[] words = Array.ConvertAll(arguments, a => Encoding.Latin1.GetString(a).ToLowerInvariant());
        bool verbatim = IsReport(words);
        if (words[0] == "shutdown") _stopping = true;
        if (repeat < 0 || words[0] is "sync" or "psync") _console.NeedsReader = true;
        while (repeat != 0)
        {
            if (repeat > 0) repeat--;
            _connection!.Write(arguments);
            switch (words[0])
            {
                case "monitor": return Follow(verbatim);
                case "sync" or "psync": return FollowReplication();
            }

            Reply? reply = ReadAnswer(arguments, words, verbatim);
            if (reply is null) return SendResult.Answered;
            if (reply.IsError && !Interactive && _options.FailOnError && !_redirected) return SendResult.ErrorReply;
            if (!reply.IsError || words[0] is "exec" or "auth") Note(words, reply);
            if (_redirected) break;
            if (!reply.IsError && (!_transaction.IsOpen || words[0] == "reset")) _settings.Note(words, arguments);
            _transaction.Note(words[0], reply.IsError);
            Pause();
        }

        return SendResult.Answered;
    }

    /// <summary>
    /// Reads and prints up to the reply to a command; null if the server has shut down as requested. While there are subscriptions, there
    /// may be messages before it. The reply to commands that change subscriptions is a message for each channel.
    /// </summary>
    private Reply? ReadAnswer(byte[][] arguments, string[] words, bool verbatim)
    {
        bool subscribes = words[0] is "subscribe" or "psubscribe" or "ssubscribe";
        bool changes = subscribes || words[0] is "unsubscribe" or "punsubscribe" or "sunsubscribe";
        int confirmations = changes ? Math.Max(1, words.Length - 1) : 0;
        if (changes) _connection!.OnPush = null;
        while (true)
        {
            Reply? reply = ReadReply(verbatim, arguments);
            if (reply is null || (!IsSubscribed && confirmations == 0)) return reply;
            if (!IsMessage(reply))
            {
                if (reply.Kind == ReplyKind.Push) continue;
            }
            else
            {
                if (confirmations == 0 || !words[0].Equals(reply.Elements[0].Text, StringComparison.OrdinalIgnoreCase)) continue;
                IsSubscribed |= subscribes;
                if (--confirmations > 0) continue;
            }

            if (!IsSubscribed) _connection!.OnPush = PushHandler;
            return reply;
        }
    }

    /// <summary>Whether a reply is a published message, or confirms a subscription or its end.</summary>
    private bool IsMessage(Reply reply) =>
        reply.Kind == (_isResp3 ? ReplyKind.Push : ReplyKind.Array) && reply.Elements.Count is >= 3 and < 5
        && reply.Elements[0] is { Kind: ReplyKind.Bulk } kind
        && (kind.Text.EndsWith("message", StringComparison.Ordinal) || kind.Text.EndsWith("subscribe", StringComparison.Ordinal));

    /// <summary>Reads and prints a reply; null if the server has shut down as requested.</summary>
    /// <param name="verbatim">Whether the reply is a report.</param>
    /// <param name="command">What --wait sends again after a temporary refusal.</param>
    private Reply? ReadReply(bool verbatim, byte[][]? command = null)
    {
        Reply reply;
        try
        {
            reply = _connection!.ReadArriving();
            while (command is not null && reply.IsError && MayWait && Waiting.IsTemporary(reply.Text))
            {
                _options.Waiting!.Pause();
                _connection.Write(command);
                reply = _connection.ReadArriving();
            }
        }
        catch (ConnectionException) when (_stopping)
        {
            Drop();
            return null;
        }

        if (IsRedirected(reply)) return reply;
        if (reply.IsError && !Interactive && _options.FailOnError) _console.WriteError(reply.Text + "\n");
        else Print(reply, verbatim);
        _console.Flush();
        return reply;
    }

    /// <summary>Handles <c>MOVED slot host:port</c> and <c>ASK slot host:port</c>; false for other errors.</summary>
    private bool TryRedirect(string error)
    {
        if (!error.StartsWith("MOVED ", StringComparison.Ordinal) && !error.StartsWith("ASK ", StringComparison.Ordinal)) return false;
        string[] words = error.Split(' ');
        int colon = words.Length > 2 ? words[2].LastIndexOf(':') : -1;
        if (colon < 0) return false;
        // An empty host means the same host, with another port.
        if (colon > 0) _host = words[2][..colon];
        _port = CNumber.Int32(words[2][(colon + 1)..]);
        if (Interactive) _console.WriteLine($"-> Redirected to slot [{CNumber.Int32(words[1])}] located at {_host}:{_port}");
        _redirected = true;
        _asking = words[0] == "ASK";
        return true;
    }

    /// <summary>Updates the state of the session after a command.</summary>
    private void Note(string[] words, Reply reply)
    {
        switch (words)
        {
            case ["select", var number]:
                _wantedDatabase = _database = CNumber.Int32(number);
                break;
            case ["auth", _] or ["auth", _, _]:
                SelectWanted(_connection!);
                break;
            case ["multi"]:
                _databaseBeforeMulti = _database;
                break;
            case ["exec"] when _transaction.IsOpen:
                if (reply.IsError || reply.IsNull) _wantedDatabase = _database = _databaseBeforeMulti;
                break;
            case ["discard"]:
                _wantedDatabase = _database = _databaseBeforeMulti;
                break;
            case ["reset"]:
                IsSubscribed = _resp3 = _isResp3 = false;
                _wantedDatabase = _database = 0;
                _connection!.OnPush = PushHandler;
                break;
            case ["hello", ..]:
                _resp3 = _isResp3 = reply.Kind == ReplyKind.Map;
                break;
        }
    }

    /// <summary>
    /// Prints the output of MONITOR until there is an error, the connection fails, or the user presses Ctrl-C, after which it reconnects.
    /// </summary>
    private SendResult Follow(bool verbatim)
    {
        Connection connection = _connection!;
        _isWaiting = Interactive;
        _console.NeedsReader = true;
        try
        {
            while (true)
            {
                Reply? reply = ReadReply(verbatim);
                if (reply is null || reply.IsError) return SendResult.Answered;
            }
        }
        catch (ConnectionException) when (connection.IsAborted)
        {
            return Connect(quiet: false) ? SendResult.Answered : SendResult.Failed;
        }
        finally
        {
            _isWaiting = false;
        }
    }

    private SendResult FollowReplication()
    {
        _console.WriteLine("Entering replica output mode...  (press Ctrl-C to quit)");
        // A new connection sends SYNC instead of the command, because only the stream is shown.
        Connect(quiet: true);
        if (_connection is null) return SendResult.Failed;
        new ReplicationStream(_connection, _console)
            .ShowCommands(reply => _console.Write(_formatter.Format(reply, OutputMode.Csv, false).Bytes));
        Drop();
        return SendResult.Failed;
    }

    private void PrintPush(Reply push)
    {
        Print(push);
        _console.Flush();
    }

    private void Pause()
    {
        _console.Flush();
        if (_options.IntervalUs > 0) Thread.Sleep(TimeSpan.FromMicroseconds(_options.IntervalUs));
    }

    /// <summary>Whether the reply to a command is a report, which is printed as it is.</summary>
    private static bool IsReport(string[] words) => words switch
    {
        ["info" or "lolwut", ..] => true,
        ["debug", "htstats" or "htstats-key" or "client-eviction", ..] => true,
        ["memory", "malloc-stats" or "doctor", ..] => true,
        ["cluster", "nodes" or "info"] => true,
        ["client", "list" or "info", ..] => true,
        ["latency", "graph", _] => true,
        ["latency", "doctor"] => true,
        _ => false,
    };
}

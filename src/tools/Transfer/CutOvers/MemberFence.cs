using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>
/// Makes one server refuse writes, by asking for more replicas than it can have. A pause would only delay writes, and REPLICAOF would start
/// a failover by Sentinel. The number is added to the former one, so that any runner knows that. It has one connection, and never
/// opens another.
/// </summary>
internal sealed class MemberFence(Endpoint address) : IDisposable
{
    public const string Count = "min-replicas-to-write";

    private const string MaxLag = "min-replicas-max-lag", ClientName = "hexad-cut-over", ProbeKey = "hexad:probe";
    private const string ScriptsWrite = "its scripts can still write";
    private const long Added = 1_000_000;

    private Connection? _connection;
    private string[] _earlierRunners = [];

    public Endpoint Address => address;

    /// <summary>Why the last step has failed, or null.</summary>
    public ConnectionException? Failure { get; private set; }

    public bool IsConnected => _connection is not null;

    /// <summary>Whether the login may disconnect other runners, and so they this one.</summary>
    public bool IsExclusive { get; private set; }

    /// <summary>The number that reopens it; null until it has been found or made closed.</summary>
    public long? FormerCount { get; private set; }

    public static string WithoutRights(Endpoint server) => $"{server} refuses CLIENT SETNAME, LIST or KILL to this login. "
        + "Without them, a cut-over that hangs can later reopen or close the source, and clients may stay connected to it.";

    /// <summary>The value of the option before a cut-over has closed the server.</summary>
    public static long FormerOf(long count) => count % Added;

    /// <summary>Connects, and notes the connections of other runners.</summary>
    public void Connect(SourceServer source)
    {
        try
        {
            _connection = source.Connect(address);
            IsExclusive = !Ask("CLIENT", "SETNAME", ClientName).IsError;
            Reply list = Ask("CLIENT", "LIST", "TYPE", "normal");
            IsExclusive &= !list.IsError;
            _earlierRunners = [.. list.Text.Split('\n').Where(static it => it.Contains($" name={ClientName} ", StringComparison.Ordinal))
                .Select(static line => line.Split(' ', '=')[1])];
        }
        catch (ConnectionException e)
        {
            Failure = e;
        }
    }

    /// <summary>Connects without becoming a runner, and finds out whether the login could be one.</summary>
    public void ConnectToCheck(SourceServer source)
    {
        try
        {
            _connection = source.Connect(address);
            // No client has that id.
            IsExclusive = !Ask("CLIENT", "SETNAME", "").IsError && !Ask("CLIENT", "LIST", "ID", $"{long.MaxValue}").IsError
                && !Ask("CLIENT", "KILL", "ID", $"{long.MaxValue}").IsError;
        }
        catch (ConnectionException e)
        {
            Failure = e;
        }
    }

    /// <summary>Connects after the cut-over has ended, when there are no runners.</summary>
    public void ConnectToWatch(SourceServer source, int timeoutMs)
    {
        try
        {
            _connection = source.Connect(address, timeoutMs);
        }
        catch (ConnectionException e)
        {
            Failure = e;
        }
    }

    /// <summary>Runs one of the steps below unless the connection is lost, and notes its failure.</summary>
    public void Try(Action<MemberFence> step, int timeoutMs)
    {
        if (_connection is null) return;
        try
        {
            _connection.ReplyTimeoutMs = timeoutMs;
            step(this);
            Failure = null;
        }
        catch (ConnectionException e)
        {
            Failure = e;
        }
    }

    // The list includes this connection, which CLIENT KILL skips.
    public void DisconnectEarlierRunners()
    {
        foreach (string id in _earlierRunners) IsExclusive &= !Ask("CLIENT", "KILL", "ID", id).IsError;
    }

    public void Close()
    {
        // Without a limit on the lag, the number has no effect.
        bool isOff = Option(MaxLag) == 0;
        long former = isOff ? 0 : Option(Count) % Added;
        Call("CONFIG", "SET", Count, $"{Added + former}");
        FormerCount = former;
        if (isOff) Call("CONFIG", "SET", MaxLag, "10");
        // In early releases of Redis 6.2, scripts pass this refusal.
        Reply probe = WriteByScript(ProbeKey);
        if (probe.IsError && probe.StartsWith("MOVED "u8) && OwnKey() is { } key) probe = WriteByScript(key);
        if (!probe.IsError) throw new ConnectionException(ConnectionFault.Refused, ScriptsWrite);
    }

    /// <summary>Throws what <see cref="Close"/> would, and changes nothing.</summary>
    public void CheckClosable()
    {
        Option(MaxLag);
        // Setting the present number again could reopen a server that a cut-over has just closed.
        Reply refusal = Ask("CONFIG", "SET", Count, "none");
        if (!refusal.Text.Contains("integer", StringComparison.Ordinal))
            throw new ConnectionException(ConnectionFault.Refused, refusal.Text);
        SourceInfo server = Describe();
        // In a cluster, such a replica redirects writes.
        if (InfoText.Field(server.Text, "slave_read_only") == "0" && InfoText.Number(server.Text, "cluster_enabled") != 1)
            throw new ConnectionException(ConnectionFault.Refused, "it is writable until you send it CONFIG SET replica-read-only yes");
        if (server.LetsScriptsPassFence && !PermissionProbe.IsRefusal(Ask("EVAL", "return 1", "0")))
            throw new ConnectionException(ConnectionFault.Refused, ScriptsWrite);
    }

    /// <summary>Why the refusal of writes would end with a restart; null if the server can store it.</summary>
    public string? WhyNoRewrite() => InfoText.Field(Describe().Text, "config_file") is "" ? "it has no configuration file"
        : PermissionProbe.RefusalOf(_connection!, SourceCommand.Words("CONFIG REWRITE"));

    public bool IsClosed() => Option(Count) >= Added;

    public SourceInfo Describe() => new(address, Call("INFO").Text);

    public void Reopen()
    {
        long count = Option(Count);
        if (count < Added) return;
        bool wasClosedHere = FormerCount is not null;
        FormerCount = count % Added;
        Call("CONFIG", "SET", Count, $"{FormerCount}");
        // In a failover, Sentinel rewrites the file and disconnects all clients. If this is refused, so was that.
        if (!wasClosedHere) Ask("CONFIG", "REWRITE");
    }

    /// <exception cref="ConnectionException">Also for an error reply.</exception>
    public Reply Call(params string[] command)
    {
        Reply reply = Ask(command);
        return reply.IsError ? throw new ConnectionException(ConnectionFault.Refused, reply.Text) : reply;
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    // It changes nothing.
    private Reply WriteByScript(string key) => Ask("EVAL", "return redis.call('LTRIM', KEYS[1], 0, -1)", "1", key);

    // A name in a slot of this node; null if it has none.
    private string? OwnKey()
    {
        if (!NodeView.TryParse(Call("CLUSTER", "NODES").Text, out List<NodeView> nodes)) return null;
        if (nodes.Find(static node => node.IsMyself) is not { Slots.Count: > 0 } myself) return null;
        return Enumerable.Range(0, int.MaxValue).Select(static number => $"{ProbeKey}:{number}")
            .First(key => myself.Slots.Has(SlotIndex.Of(SourceCommand.Word(key)).Value));
    }

    private long Option(string name) => Call("CONFIG", "GET", name).Elements is [_, var value]
        ? CNumber.Integer(value.Text) : throw new ConnectionException(ConnectionFault.Refused, $"it has no option {name}");

    private Reply Ask(params string[] command)
    {
        try
        {
            return _connection!.Call(command);
        }
        catch (ConnectionException)
        {
            Dispose();
            throw;
        }
    }
}

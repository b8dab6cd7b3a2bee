using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Makes a source refuse writes, by asking for more replicas than it can have. A pause would only delay writes, and REPLICAOF would start
/// a failover by Sentinel. The number is added to the former one, so that a repeated command still knows that.
/// </summary>
internal sealed class SourceFence(SourceServer source, ClusterLog log)
{
    public const string AfterInterruption = "If the source replies NOREPLICAS, an interrupted cut-over has closed it. "
        + $"Send this to it and its replicas, with your former number: CONFIG SET {Count} 0";

    public const string AfterOpening = "If a cut-over was killed just after it had opened the cluster, send this to the source and its "
        + "replicas: CLIENT KILL TYPE normal, CLIENT KILL TYPE pubsub, CONFIG REWRITE";

    private const string Count = "min-replicas-to-write", MaxLag = "min-replicas-max-lag";
    private const long Added = 1_000_000;

    private readonly List<(Endpoint Address, long Former)> _fenced = [];

    /// <summary>Includes the replicas, since one may take over later.</summary>
    /// <exception cref="ConnectionException">The primary has not agreed.</exception>
    public void Raise(SourceInfo primary)
    {
        foreach (Endpoint replica in primary.Replicas)
        {
            try
            {
                // The address is as the primary sees it. From here, a loopback or translated one can lead to any server.
                if (!new SourceInfo(replica, source.Call(replica, "INFO").Text).Continues(primary.ReplicationId))
                    throw new ConnectionException(ConnectionFault.Refused, "the server that answers there has no copy of the source");
                Raise(replica);
            }
            catch (ConnectionException e)
            {
                log.Warn($"*** The replica {replica} would accept writes after a failover, so stop it: {e.Message}");
            }
        }

        Raise(primary.Address);
        using Connection connection = source.Connect(primary.Address);
        // In early releases of Redis 6.2, scripts pass this refusal. The probe changes nothing.
        if (!connection.Call("EVAL", "return redis.call('LTRIM', KEYS[1], 0, -1)", "1", "hexad:probe").IsError)
            throw new ConnectionException(ConnectionFault.Refused, "its scripts can still write");
    }

    /// <summary>Lets the servers accept writes again.</summary>
    public void Lower()
    {
        foreach ((Endpoint address, long former) in _fenced)
            Try(address, $"CONFIG SET {Count} {former}", $"may still refuse writes. Run {Undo(address, former)}");
        _fenced.Clear();
    }

    /// <summary>Sends the clients away, and keeps the refusal through a restart.</summary>
    public void Finish()
    {
        foreach ((Endpoint address, _) in Enumerable.Reverse(_fenced))
        {
            Try(address, "CLIENT KILL TYPE normal", "keeps its clients");
            Try(address, "CLIENT KILL TYPE pubsub", "keeps its subscribers");
            Try(address, "CONFIG REWRITE", "will accept writes again if it is restarted");
        }
    }

    public void ShowUndo()
    {
        log.Line("The source refuses writes. To undo that, run this and CONFIG REWRITE. It will lack what was written to the cluster:");
        foreach ((Endpoint address, long former) in _fenced) log.Line(Undo(address, former));
    }

    private string Undo(Endpoint address, long former) =>
        ClusterLog.CommandsFor(log.Form, source.Login).Node(address.Host, address.Port, $"CONFIG SET {Count} {former}");

    private void Raise(Endpoint address)
    {
        // Without a limit on the lag, the number has no effect.
        bool isOff = Option(address, MaxLag) == 0;
        long former = isOff ? 0 : Option(address, Count) % Added;
        _fenced.Add((address, former));
        source.Call(address, "CONFIG", "SET", Count, $"{Added + former}");
        if (isOff) source.Call(address, "CONFIG", "SET", MaxLag, "10");
    }

    private long Option(Endpoint address, string name) => source.Call(address, "CONFIG", "GET", name).Elements is [_, var value]
        ? CNumber.Integer(value.Text) : throw new ConnectionException(ConnectionFault.Refused, $"it has no option {name}");

    private void Try(Endpoint address, string command, string consequence)
    {
        try
        {
            source.Call(address, command.Split(' '));
        }
        catch (ConnectionException e)
        {
            log.Warn($"*** {command} has failed ({e.Message}), so {address} {consequence}");
        }
    }
}

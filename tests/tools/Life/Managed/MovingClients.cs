using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>One client keeps writing to the source of an import, and another keeps trying the new cluster.</summary>
internal sealed class MovingClients
{
    private const int PauseMs = 70, SlowPauseMs = 200, TimeoutMs = 2000;

    private readonly OldServers _source;
    private readonly Func<string[], Reply> _callCluster;
    private readonly List<string> _acknowledged = [];
    private readonly List<Task> _threads = [];
    private bool _hasOpened, _isStopped;
    private string? _lateWrite;

    public MovingClients(OldServers source, Func<string[], Reply> callCluster)
    {
        (_source, _callCluster) = (source, callCluster);
        Repeat(number =>
        {
            bool isLate = _hasOpened;
            if (source.Call("RPUSH", $"{TagOf(number)}list:{number % 7}", $"{number}").IsError) return;
            _acknowledged.Add($"{number}");
            if (isLate) _lateWrite = $"{number}";
        });
    }

    /// <summary>Sends a command on a new connection. A failure of that is an error reply.</summary>
    public static Reply Call(Endpoint server, Credentials login, string[] command)
    {
        try
        {
            var options = new ConnectOptions { ConnectTimeoutMs = TimeoutMs, ReplyTimeoutMs = TimeoutMs, Tls = login.Tls };
            using var connection = Connection.Open(server, options);
            return login.Authenticate(connection) is { } refusal ? Reply.Scalar(ReplyKind.Error, refusal) : connection.Call(command);
        }
        catch (ConnectionException e)
        {
            return Reply.Scalar(ReplyKind.Error, e.Message);
        }
    }

    /// <summary>Starts the second client. Before the import has closed the cluster, its writes would succeed.</summary>
    public void TryCluster() => Repeat(number => _hasOpened |= !_callCluster(["DEL", $"{TagOf(number)}none"]).IsError);

    public void Stop()
    {
        _isStopped = true;
        _threads.ForEach(static thread => Ambient.Wait(thread));
        ClusterLife.Require(_lateWrite is null, Rule.NoFalseOk, $"the source took the write {_lateWrite} after the cluster had opened");
    }

    /// <summary>After a cut-over only the cluster takes writes, and both have the same data with all acknowledged writes.</summary>
    public void RequireMoved()
    {
        ManagedLife.AwaitRepair(() => _hasOpened ? null : "the cluster refuses writes after the cut-over");
        Ambient.Sleep(2 * OldServers.Tags.Length * PauseMs);
        Stop();
        RequireSameData();
    }

    public void RequireSameData()
    {
        string[] keys = [.. _source.Keys()];
        ClusterLife.Require(Read("KEYS", "*").ToHashSet().SetEquals(keys), Rule.NoFalseOk, "the cluster has other keys than its source");
        HashSet<string> found = [];
        foreach (string key in keys)
        {
            string[] items = Read("LRANGE", key, "0", "-1");
            bool isEqual = items.SequenceEqual(Caller.Words(_source.Call("LRANGE", key, "0", "-1")));
            ClusterLife.Require(isEqual, Rule.NoFalseOk, $"{key} differs from the source after the import");
            found.UnionWith(items);
        }

        ClusterLife.Require(_acknowledged.Count > 0 && found.IsSupersetOf(_acknowledged), Rule.NoFalseOk, "a write to the source is lost");
    }

    private static string TagOf(int number) => OldServers.Tags[number % OldServers.Tags.Length];

    private string[] Read(params string[] command)
    {
        Reply reply = Reply.Null();
        ManagedLife.AwaitRepair(() => (reply = _callCluster(command)).IsError ? $"the cluster replies: {reply.Text}" : null);
        return [.. Caller.Words(reply)];
    }

    private void Repeat(Action<int> write) => _threads.Add(Ambient.Spawn(() =>
    {
        for (int number = 0; !_isStopped; Ambient.Sleep(_threads.Count > 1 ? PauseMs : SlowPauseMs)) write(number++);
    }));
}

using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Hexad.Up;

/// <summary>
/// Shows the state of a local cluster: at a terminal as a table that is updated every second, elsewhere once, followed by a line for
/// each change.
/// </summary>
public sealed class StatusWatch(LocalCluster cluster, Hints hints, ToolConsole console) : IDisposable
{
    private const int LookEveryMs = 1000;
    private const int AnswerTimeoutMs = 500;
    private const int AwaitEveryMs = 50;
    private const int HealthTimeoutMs = 30_000;
    private readonly Dictionary<Endpoint, Connection> _connections = [];
    private ClusterStatus? _last;

    /// <summary>
    /// Shows the state until the event is set, or until no node is running any more, because another command has stopped them.
    /// </summary>
    public void Run(ManualResetEventSlim stop)
    {
        console.Flush();
        if (console.OutputIsTerminal) AnsiConsole.Live(Table(Look())).Start(live => RunTable(live, stop));
        else RunPlain(stop);
        if (!stop.IsSet) console.WriteLine($"All nodes have stopped. To start them again: {hints.Program} up{hints.Folder}");
    }

    /// <summary>Waits until every node is healthy; false if that takes too long, or if the event is set first.</summary>
    public bool AwaitHealth(ManualResetEventSlim stop)
    {
        long start = Stopwatch.GetTimestamp();
        while (!Look().IsHealthy)
        {
            bool isLate = Stopwatch.GetElapsedTime(start).TotalMilliseconds > HealthTimeoutMs;
            if (isLate || cluster.HasLostShard || stop.Wait(AwaitEveryMs)) return false;
        }

        return true;
    }

    /// <summary>Shows the state once.</summary>
    public void Print(bool isAttached)
    {
        ClusterStatus status = Look();
        if (console.OutputIsTerminal)
        {
            console.Flush();
            AnsiConsole.Write(StatusTable.Of(status, hints.For(status, isAttached), AnsiConsole.Profile.Width));
            return;
        }

        PrintPlain(status, isAttached);
    }

    public void Dispose()
    {
        foreach (Connection connection in _connections.Values) connection.Dispose();
    }

    private void RunTable(LiveDisplayContext live, ManualResetEventSlim stop)
    {
        while (!stop.Wait(LookEveryMs) && cluster.IsRunning)
        {
            live.UpdateTarget(Table(Look()));
            live.Refresh();
        }
    }

    private void RunPlain(ManualResetEventSlim stop)
    {
        ClusterStatus before = Look();
        PrintPlain(before, isAttached: true);
        while (!stop.Wait(LookEveryMs) && cluster.IsRunning)
        {
            ClusterStatus now = Look();
            foreach (StatusRow row in now.Rows)
            {
                StatusRow? was = before.Rows.FirstOrDefault(r => r.Address == row.Address);
                if ((was?.Role, was?.Detail, was?.IsHealthy) != (row.Role, row.Detail, row.IsHealthy)) console.WriteLine(Line(row));
            }

            if (now.LastFailover != before.LastFailover) console.WriteLine($"Failover: {now.LastFailover}");
            if (now.Summary != before.Summary) console.WriteLine(now.Summary);
            console.Flush();
            before = now;
        }
    }

    private void PrintPlain(ClusterStatus status, bool isAttached)
    {
        foreach (StatusRow row in status.Rows) console.WriteLine(Line(row));
        console.WriteLine(status.Summary);
        foreach (string hint in hints.For(status, isAttached)) console.WriteLine(hint);
        console.Flush();
    }

    private static string Line(StatusRow row) =>
        string.Join("  ", new[] { row.Address, row.Id, row.Role, row.Detail, KeysText(row), LagText(row) }
            .Where(part => part.Length > 0));

    private static string KeysText(StatusRow row) => row.Keys.Length == 0 ? "" : row.Keys == "1" ? "1 key" : row.Keys + " keys";

    private static string LagText(StatusRow row) => char.IsAsciiDigit(row.Lag.FirstOrDefault()) ? "lag " + row.Lag : row.Lag;

    private IRenderable Table(ClusterStatus status) =>
        StatusTable.Of(status, hints.For(status, isAttached: true), AnsiConsole.Profile.Width);

    private ClusterStatus Look()
    {
        List<WatchedNode> answers = cluster.Nodes.Select(n => Ask(n.Endpoint, isInstance: true)).ToList();
        IEnumerable<Endpoint> added = ClusterStatus.Members(answers)
            .Where(member => !answers.Exists(a => ClusterStatus.IsAt(member, a.Endpoint)))
            .Select(member => new Endpoint(member.Host, member.Port));
        answers = [.. answers, .. added.Select(endpoint => Ask(endpoint, isInstance: false))];
        var status = ClusterStatus.Of(answers);
        StatusRow? winner = status.Rows.FirstOrDefault(row => row.Role == "primary" && WasReplica(row));
        return _last = status with
        {
            LastFailover = answers.Find(a => $"{a.Endpoint}" == winner?.Address)?.LastFailover ?? _last?.LastFailover,
        };
    }

    private bool WasReplica(StatusRow row) => _last is { } last && last.Rows.Any(r => r.Address == row.Address && r.Role == "replica");

    private WatchedNode Ask(Endpoint node, bool isInstance) => new(node,
        Ask(node, "CLUSTER", "NODES") is { } views && Ask(node, "INFO") is { } info ? ObservedNode.Of($"{node}", info, views) : null,
        isInstance);

    private string? Ask(Endpoint node, params string[] command)
    {
        try
        {
            if (!_connections.TryGetValue(node, out Connection? connection))
            {
                connection = Connection.Open(node,
                    new ConnectOptions { ConnectTimeoutMs = AnswerTimeoutMs, ReplyTimeoutMs = AnswerTimeoutMs });
                _connections[node] = connection;
            }

            Reply reply = connection.CallAsOperator(command, out _);
            return reply.IsError ? null : reply.Text;
        }
        catch (ConnectionException)
        {
            if (_connections.Remove(node, out Connection? broken)) broken.Dispose();
            return null;
        }
    }
}

// A server without a configuration file forgets at its restart that a cut-over has closed it. For a day, the machines look at it:
//
//   it is the process that was closed, or has had a CONFIG SET   it stays as it is; if that is open, its watch ends
//   it has restarted with the imported data                      it is closed again
//   it has run unwatched for long                                its watch ends, since it may be in use again
//   it has restarted with other data, or none                    its watch ends
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>Keeps the source of a finished import closed through its restarts.</summary>
/// <param name="cluster">A node of the cluster.</param>
/// <param name="request">That of the import.</param>
/// <param name="log">That of the service.</param>
/// <param name="loadingSeconds">By run id, the last uptime at which a look has found a server loading.</param>
public sealed class SourceWatch(Endpoint cluster, ClusterRequest request, ClusterLog log, Dictionary<string, long> loadingSeconds)
{
    private const int TimeoutMs = 2_000, SampleKeys = 100, UnwatchedSeconds = 600;

    // The cluster's clients delete keys, so one in this many is enough.
    private const int SharedKeyRatio = 4;

    /// <summary>Returns false if the watch of this server is over. One that does not answer stays in it.</summary>
    public bool Look(ClosedServer server)
    {
        if (!Endpoint.TryParse(request.From ?? "", out Endpoint typed)) return true;
        using var member = new MemberFence(server.Address);
        member.ConnectToWatch(new SourceServer(typed, request.FromCredentials), TimeoutMs);
        bool goesOn = true;
        member.Try(_ => goesOn = Keep(member, server), TimeoutMs);
        return goesOn;
    }

    /// <summary>An export makes its target the side that takes writes, with its replicas. A file may be only a copy.</summary>
    internal static void EndFor(TargetServer? target, Endpoint cluster, ClusterRequest request, ClusterLog log)
    {
        using ClusterNode node = ClusterNode.LoadAny(cluster, log, request.Credentials)
            ?? throw new ImportException("The cluster cannot be read.");
        if (!node.TryAskFacts(ClosedServers.Entry, out Dictionary<string, string> entries))
            throw new ImportException("It is unknown whether the cluster keeps the source of an import closed.");
        if (entries.Count == 0) return;
        if (target is null)
        {
            log.Note("*** The source of the import is kept closed, also if it loads this file. To reopen it then, run "
                + $"CONFIG SET {MemberFence.Count} there, with its former value.");
            return;
        }

        SourceInfo[] primaries = [.. target.Primaries.Select(static it => new SourceInfo(it.Address, it.Info))];
        try
        {
            new ClusterFacts(node.Connection).Update(ClosedServers.Entry, text => text is null ? null : WithoutTarget(new(text)));
        }
        catch (FactsException e)
        {
            throw new ImportException($"The cluster cannot end its watch over the source of its import: {e.Message}.");
        }

        string? WithoutTarget(ClosedServers watched) => watched.Without(watched.All.Where(IsOfTarget));

        bool IsOfTarget(ClosedServer server) => Array.Exists(primaries, it => it.Address == server.Address || it.RunId == server.RunId
            || it.Continues(server.ReplicationId) || it.Replicas.Contains(server.Address));
    }

    // A server does not tell which option was set. Before Redis 7, it also counts CONFIG GET, so this is asked before any.
    private static bool WasConfigured(MemberFence member) => member.Call("INFO", "commandstats").Text is var calls
        && (InfoText.Field(calls, "cmdstat_config|set") ?? InfoText.Field(calls, "cmdstat_config")) is not null;

    private bool Keep(MemberFence member, ClosedServer server)
    {
        SourceInfo now = member.Describe();
        if (now.RunId == server.RunId || WasConfigured(member))
            return member.IsClosed() || End(server, "accepts writes, and has had a CONFIG SET");
        bool isLoading = InfoText.Number(now.Text, "loading") == 1;
        long uptimeSeconds = InfoText.Number(member.Call("INFO", "server").Text, "uptime_in_seconds");
        if (isLoading) loadingSeconds[now.RunId] = uptimeSeconds;
        // A replica may get its data later.
        if (isLoading || now is { IsPrimary: false, KeyCount: 0 }) return true;
        if (now.KeyCount == 0 || !(now.Continues(server.ReplicationId) || HasKeysOfCluster(member, now)))
            return End(server, "has restarted without the imported data");
        if (uptimeSeconds - loadingSeconds.GetValueOrDefault(now.RunId) > UnwatchedSeconds)
            return End(server, "has accepted writes for over ten minutes, and may be in use");
        if (!IsWatched(server) || WasConfigured(member)) return true;
        member.Close();
        log.Line($"{server.Address} has restarted with the imported data, and is made to refuse writes again. "
            + "The cluster lacks any that it has taken meanwhile.");
        member.Call("CLIENT", "KILL", "TYPE", "normal");
        member.Call("CLIENT", "KILL", "TYPE", "pubsub");
        return true;
    }

    // This machine's copy of the entry may be from before a rollback. Without a quorum, there has been none.
    private bool IsWatched(ClosedServer server)
    {
        using ClusterNode? node = ClusterNode.LoadAny(cluster, ClusterLog.Quiet(), request.Credentials);
        return node is null || !node.TryRequest(out Reply entries, out _, "CLUSTER", "FACTS", "GET", ClosedServers.Entry)
            || new ClosedServers(entries.Find(ClosedServers.Entry)?.Text ?? "").All.Contains(server);
    }

    private bool End(ClosedServer server, string reason)
    {
        log.Line($"{server.Address} {reason}, so it is no longer kept closed.");
        return false;
    }

    private bool HasKeysOfCluster(MemberFence member, SourceInfo server)
    {
        int database = InfoText.Databases(server.Text).MaxBy(number => InfoText.KeyCount(server.Text, number, "keys"));
        if (database != 0) member.Call("SELECT", $"{database}");
        IReadOnlyList<Reply> names = member.Call("SCAN", "0", "COUNT", $"{SampleKeys}").Elements is [_, var page] ? page.Elements : [];
        if (database != 0) member.Call("SELECT", "0");
        var errors = ClusterLog.Quiet();
        using ClusterMap map = ClusterMap.LoadLiving(cluster, errors, request.Credentials) ?? throw Failure();
        byte[][][] questions = [.. names.Select(name => new SourceKey(database, name.Bytes).Command("EXISTS").Arguments)];
        // A primary redirects the keys of the others.
        int count = map.Masters.Where(static primary => primary.Slots.Count > 0).Sum(primary =>
            (primary.Do("SELECT", $"{database}") ? primary.CallAll([.. questions], static _ => true) : null)
                ?.Count(static reply => reply is { IsError: false, Integer: 1 }) ?? throw Failure());
        bool hasKeys = count > 0 && count * SharedKeyRatio >= names.Count;
        return hasKeys || !map.Owners().Contains(null) ? hasKeys : throw new IOException("A shard of the cluster does not answer.");

        IOException Failure() => new(errors.Report.ErrorLine);
    }
}

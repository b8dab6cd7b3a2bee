// Writes all data of a cluster to another server, or to one dump:
//
//   asks the target ─▶ saves a snapshot of all shards ─▶ reads it, and names the obstacles ─▶ reads it again, and writes
//
// The report is of the very data that is written. Before and after the writing, the cluster is asked whether it has taken later writes.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>The command export.</summary>
public sealed class ExportCommand(ClusterRequest request, ClusterLog log)
{
    private const int DefaultDatabases = 16;
    private const string Unchanged = "Nothing was changed.";

    // What a failure would leave behind.
    private string _outcome = Unchanged;

    /// <summary>Exports to a server or a file; returns the exit code.</summary>
    public int Run(Endpoint cluster, string destination)
    {
        try
        {
            using var target = ExportTarget.Open(destination, request, log);
            if (target.Receiver is { Software.IsHexad: true } server) RequireOther(cluster, server);
            if (target.File is { } file && Files.Exists(file)
                && !Accepts([log.Loss(LossCode.TargetOverwritten, $"{file} exists, and is overwritten.", "replace", request.Replace)]))
                return 1;
            using var snapshot = new ClusterSnapshot(cluster, request, log);
            log.Step(">>> Taking a snapshot of all shards");
            ManagerGuard.HoldSlots(cluster, request, log, () =>
            {
                snapshot.Take();
                return 0;
            });
            return Export(cluster, snapshot, target);
        }
        catch (ConnectionException e)
        {
            return log.Fail($"The connection to the target has failed: {e.Message}\n{_outcome}");
        }
        catch (Exception e) when (e is ImportException or IOException or UnauthorizedAccessException)
        {
            return log.Fail($"{e.Message}\n{_outcome}");
        }
    }

    // Replacing its own keys would undo the writes since the snapshot.
    private void RequireOther(Endpoint cluster, TargetServer server)
    {
        using ClusterNode node = ClusterNode.LoadAny(cluster, log, request.Credentials)
            ?? throw new ImportException("The cluster cannot be read.");
        if (server.HasNode(node.Id)) throw new ImportException($"{server.Address} is this cluster itself.");
    }

    private int Export(Endpoint cluster, ClusterSnapshot snapshot, ExportTarget target)
    {
        log.Step($">>> Checking the data for {target}");
        using var contents = new ExportContents(target);
        snapshot.CopyTo(contents, static _ => true, withDefinitions: true);
        contents.Flush();
        log.Report.Results.Add([("target", $"{target}"), ("keys", contents.KeyCount), ("left_out", contents.LeftOutCount),
            ("one_moment", request.DryRun ? null : snapshot.IsOfOneMoment)]);
        var check = new ExportCheck(target, contents, request, log);
        using TargetSurplus? surplus = target.Receiver is { } receiver ? new TargetSurplus(receiver, request.Exact) : null;
        if (!Passes(check, snapshot, target, surplus)) return 1;

        ValueNeed[] needs = [.. contents.MetNeeds.Union(check.Definitions.Count > 0 ? [ValueNeed.Search] : [])];
        if (target is { File: not null, Server: null }) DescribeFile(needs, contents.LastDatabase);
        string summary = $"{contents.KeyCount} keys, {contents.Libraries.Count} function libraries and {check.Definitions.Count} search "
            + $"definitions to {target}{(contents.LeftOutCount > 0 ? $", without {contents.LeftOutCount} other keys" : "")}";
        if (request.DryRun)
        {
            // The draft shows whether the directory takes a file.
            if (target.File is { } path) new DumpWriter(path, VersionOfFile(target.Software, needs), [], request.Replace).Dispose();
            log.Line($"This would export {summary}. {Unchanged}");
            return 0;
        }

        log.Step($">>> Writing to {target}");
        SourceWatch.EndFor(target.Server, cluster, request, log);
        if (target.File is { } file)
        {
            byte[] searchItems = check.Definitions.Count > 0 ? snapshot.SearchItems : [];
            using var writer = new DumpWriter(file, VersionOfFile(target.Software, needs), searchItems, request.Replace);
            Copy(snapshot, contents, check.Definitions, writer);
        }
        else
        {
            _outcome = "The target has a part of the data. To complete it, run this command again"
                + (request.Exact ? "." : $" with {log.Option("replace")}.");
            if (request.Exact) surplus!.Delete();
            else surplus!.Drop(check.ReplacedIndexes);
            using var writer = new ServerWriter(target.Server!, request.Replace);
            Copy(snapshot, contents, check.Definitions, writer);
            if (!HasKeptAll(target.Server!, writer)) return 1;
            if (request.Exact) RequireNoOtherKeys(target.Server!, contents);
            if (!request.AcceptsSnapshot && snapshot.MayLackWrites()) return FailForWrites(target);
        }

        bool isOfOneMoment = snapshot.IsOfOneMoment || !request.AcceptsSnapshot;
        log.Line($"The data is of {(isOfOneMoment ? "one moment" : "several moments")}. Later writes, users and options are not exported.");
        log.Good($"[OK] Exported {summary}.");
        return 0;
    }

    private bool Passes(ExportCheck check, ClusterSnapshot snapshot, ExportTarget target, TargetSurplus? surplus)
    {
        if (!check.Run(snapshot, surplus))
        {
            foreach (Loss loss in check.Losses.Where(static loss => !loss.IsAccepted))
                log.Bad($"[ERR] {loss.Description} That needs {loss.Option}.");
            log.Line(Unchanged);
            return false;
        }

        // A file is a snapshot by nature, but must be of one moment. A dry run does not need the writers to stop.
        bool needsRest = target.File is null || !snapshot.IsOfOneMoment;
        if (needsRest && !request.DryRun && snapshot.MayLackWrites()) check.Losses.Add(LaterWrites(target));
        if (!Accepts(check.Losses)) return false;
        if (IsDeletionAccepted(surplus)) return true;
        log.Line(Unchanged);
        return false;
    }

    // What a terminal has accepted counts like its option from then on.
    private bool Accepts(List<Loss> losses)
    {
        if (TransferLosses.RefusalOf(request, log, losses) is { } refusal)
        {
            log.Fail(refusal);
            return false;
        }

        request = request with
        {
            Replace = request.Replace || Has(LossCode.TargetOverwritten),
            AllowEviction = request.AllowEviction || Has(LossCode.TargetEvicts),
            AcceptsSnapshot = request.AcceptsSnapshot || Has(LossCode.WritesNotExported),
        };
        return true;

        bool Has(LossCode code) => losses.Exists(loss => loss.Code == code);
    }

    private Loss LaterWrites(ExportTarget target) => log.Loss(LossCode.WritesNotExported, target.File is null
        ? "The cluster has taken writes since the snapshot, or has had a failover. The target lacks those writes. "
            + "For a migration, stop the writers."
        : "The shards' snapshots are of different moments, and clients have written meanwhile. For one moment, stop them and export again.",
        "snapshot", request.AcceptsSnapshot);

    private int FailForWrites(ExportTarget target)
    {
        Loss loss = LaterWrites(target);
        log.Report.Losses.Add(loss);
        return log.Fail($"{loss.Description}\nThe target has the data of the snapshot. To bring it up to date, run this command again"
            + (request.Exact ? "." : $" with {log.Option(request.KeepsOtherKeys ? "replace" : "exact")}."));
    }

    private bool IsDeletionAccepted(TargetSurplus? surplus) => !request.Exact || request.Yes || request.DryRun
        || surplus is { Keys.Count: 0, Libraries.Count: 0, Indexes.Count: 0 }
        || Question.IsAccepted(log, "Delete that from the target? (type 'yes' to accept): ");

    // The count alone cannot tell, since it includes expired keys.
    private static void RequireNoOtherKeys(TargetServer server, ExportContents contents)
    {
        long count = server.Primaries.Select(static primary => primary.ReadInfo())
            .Sum(static info => InfoText.Databases(info).Sum(database => InfoText.KeyCount(info, database, "keys")));
        if (count <= contents.KeyCount) return;
        using var rest = new TargetSurplus(server, isToBeDeleted: false);
        rest.Find(contents);
        if (rest.Keys.Count > 0) throw new ImportException($"Clients have written {rest.Keys} to the target meanwhile. Stop them.");
    }

    private void DescribeFile(ValueNeed[] needs, int lastDatabase)
    {
        if (request.ExportFor is null)
        {
            log.Line($"The file needs {TargetSoftware.Meeting(needs)}."
                + (needs.Length > 0 ? $" For another server, add its name or its URL, as in {log.Option("for")} valkey-9.1." : ""));
        }

        if (lastDatabase >= DefaultDatabases) log.Warn($"*** The server that loads the file needs 'databases {lastDatabase + 1}'.");
    }

    // The oldest that holds the data, so that most servers can load it.
    private static int VersionOfFile(TargetSoftware software, ValueNeed[] needs)
    {
        int version = needs.Select(static need => need.OldestRdb).Append(ValueConverter.Redis70).Max();
        return version > ValueConverter.Redis72 && software.RdbVersion == ValueConverter.Valkey9 ? ValueConverter.Valkey9 : version;
    }

    // Indexes come last, since a TEMPORARY one could expire meanwhile, and take its keys along.
    private static void Copy(ClusterSnapshot snapshot, ExportContents contents, List<byte[][]> definitions, ITransferTarget target)
    {
        foreach (byte[] code in contents.Libraries.Values) target.AddLibrary(code);
        snapshot.CopyTo(target, _ => contents.Selection.ReadNext(), withDefinitions: false);
        Invariant.That(contents.Selection.IsAtEnd);
        definitions.ForEach(target.AddDefinition);
        target.Flush();
    }

    private bool HasKeptAll(TargetServer server, ServerWriter writer)
    {
        long evictedCount = 0;
        foreach (TargetPrimary primary in server.Primaries)
        {
            string info = primary.ReadInfo();
            CheckFailover(primary, info);
            evictedCount += Math.Max(0, InfoText.Number(info, "evicted_keys") - InfoText.Number(primary.Info, "evicted_keys"));
        }

        foreach (string definition in writer.RefusedDefinitions)
            log.Bad($"[ERR] The target has got the keys, but refuses a definition. Adapt it, and create it there: {definition}");
        if (evictedCount > 0)
        {
            string fact = $"The target has evicted {evictedCount} keys during the export.";
            if (!request.AllowEviction) throw new ImportException($"{fact} Raise its maxmemory.");
            log.Warn($"*** {fact}");
        }

        return writer.RefusedDefinitions.Count == 0;
    }

    private void CheckFailover(TargetPrimary primary, string info)
    {
        if (InfoText.Field(info, "role") != InfoText.Field(primary.Info, "role"))
            throw new ImportException($"{primary.Address} has become a replica, and its successor may lack keys.");
        // In a failover by Sentinel, the former primary accepts writes for some seconds after its replica has left it.
        // The link of an import cannot take over, and may end at any time after its cut-over.
        if (new SourceInfo(primary.Address, info).Replicas.Count() >= new SourceInfo(primary.Address, primary.Info).Replicas.Count())
            return;
        string doubt = $"{primary.Address} has lost a replica, so another server may have taken over without the keys.";
        if (!request.AcceptLoss) throw new ImportException($"{doubt} If the load drops replicas, add {log.Option("accept-loss")}.");
        log.Warn($"*** {doubt}");
    }
}

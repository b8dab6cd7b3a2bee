using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>
/// The beginning of an import into a cluster without keys: the report, the settings, and the choice of the method. <c>hexad import</c>
/// has the report and the choice in a dry run. Its service keeps to that choice, since a scan opens the cluster without a cut-over.
/// </summary>
internal sealed class ImportPreparation(Endpoint cluster, ImportTarget target, ImportAdvice advice, ClusterRequest request, ClusterLog log)
{
    private const int WatchMs = 1_000;

    private OfflineImport Offline => new(target, advice, request, log);

    private bool HasFollowed => Array.Exists(target.Shards, static shard => shard.IsImporting && shard.Mark.Position is not null);

    private bool IsOfService => request is { Import.ChoosesWay: true, DryRun: false };

    private bool WantsScan => request is { Import.ChoosesWay: true, Copy: true };

    /// <summary>Returns the exit code, or null if the source is to be followed now. Without an address, the source is a dump.</summary>
    public int? Run(Endpoint? address)
    {
        if (!HasFollowed) return address is null ? FromDump(new DumpSource(request.From!)) : FromServer(address);
        // Only the follower knows the members of a source that it has followed, and whether their copy may be dropped.
        if (address is null || WantsScan) return log.Fail($"This cluster follows a source already. To give that up: {advice.Cancel}");
        if (request.WithSettings) CopySettingsLate(address);
        if (request.DryRun) new ImportFindings { Method = ImportMethod.Stream }.AddTo(log.Report);
        return null;
    }

    private int? FromServer(Endpoint address)
    {
        using (ClusterMap map = LoadMap())
        {
            using var source = ScanSource.Open(address, request.FromCredentials, log, allowsMoves: true);
            if (!IsOfService && Report(map, source) is { } exitCode) return exitCode;
            if (!request.DryRun) CopySettings(map, source.Primaries[0]);
        }

        if (!WantsScan) return null;
        Offline.Scan(address);
        return 0;
    }

    // Null if the command goes on.
    private int? Report(ClusterMap map, ScanSource source)
    {
        string? noStream = source.Primaries.Select(static server => server.WhyNoStream()).FirstOrDefault(static why => why is not null);
        string reason = noStream is null ? "" : $"The source cannot be followed, since {noStream}. ";
        if (noStream is not null && !request.Import.ChoosesWay) return log.Fail(reason + advice.OtherWay);
        ImportMethod method = noStream is not null || WantsScan ? ImportMethod.Scan : ImportMethod.Stream;
        ImportFindings findings = new ImportCheck(map, request, log).Of(source, method, static _ => true);
        if (method == ImportMethod.Scan) CheckWriters(source, reason, findings);
        return !findings.PrintAndAsk(request, log) ? 1 : method == ImportMethod.Scan ? ShowPlan(findings) : null;
    }

    // The service checks again, since the files may have changed.
    private int FromDump(DumpSource source)
    {
        using ClusterMap map = LoadMap();
        ImportFindings findings = new ImportCheck(map, request, log).Of(source);
        if (!IsOfService && !findings.PrintAndAsk(request, log)) return 1;
        if (request.DryRun) return ShowPlan(findings);
        new ImportedGroups(source.Groups, map, request, log).CopyIfWanted();
        Offline.Load(source, findings.KeyCount);
        return 0;
    }

    private void CopySettings(ClusterMap map, ScannedServer source)
    {
        new ImportedSettings(source, request).CopyTo(map, log);
        new ImportedGroups(source.Groups, map, request, log).CopyIfWanted();
    }

    // A node that is down is no error of the import.
    private ClusterMap LoadMap()
    {
        var errors = ClusterLog.Quiet();
        return ClusterMap.LoadLiving(cluster, errors, request.Credentials) ?? throw new ImportException(errors.Report.ErrorLine);
    }

    // The typed server may have failed since, so any primary will do. No later step copies the settings.
    private void CopySettingsLate(Endpoint address)
    {
        SourceView view = new SourceServer(address, request.FromCredentials).Observe(target.Copy);
        SourceInfo primary = view.Primaries.FirstOrDefault()
            ?? throw new ImportException(ImportAdvice.ForSilentSource(view, request.FromCredentials, log));
        using var server = new ScannedServer(primary.Address, request.FromCredentials);
        using ClusterMap map = LoadMap();
        if (!IsOfService && new ImportedSettings(server, request).WhyIncomplete(map, log) is { } gap
            && TransferLosses.RefusalOf(request, log, log.Loss(LossCode.ImportObstacle, gap, "force", request.Import.IsForced))
                is { } refusal) throw new ImportException(refusal);
        if (!request.DryRun) CopySettings(map, server);
    }

    private void CheckWriters(ScanSource source, string reason, ImportFindings findings)
    {
        findings.Add("writers-must-stop", ImportSeverity.Warning,
            $"{reason}The writers must stop for the scan, and stay stopped. The cluster opens by itself when it has all keys.");
        Ambient.Sleep(WatchMs);
        if (source.FindWrites() is { } change && !request.AcceptLoss)
        {
            findings.Add(ImportFindings.SourceChanges, ImportSeverity.Obstacle,
                $"The source is not at rest: {change}. Stop its writers, since the cluster would lack their writes.");
        }

        if (!source.MayMissWrites) return;
        findings.Add("writes-unknown", ImportSeverity.Unknown,
            ScanSource.UnknownWrites + (request.AcceptLoss ? "" : " So all keys are read twice, and compared."));
    }

    private int ShowPlan(ImportFindings findings) => new PlanRun(request, log).Run(
        new Plan([new PlanStep("import", $"Copy {findings.KeyCount} keys from {request.From}, and open the cluster", static () => true)]));
}

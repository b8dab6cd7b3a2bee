using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>Chooses the way of an import: following a server, copying its keys once, or loading dumps.</summary>
public sealed class ClusterImport(ClusterRequest request, ClusterLog log)
{
    /// <summary>
    /// import host:port --from source — moves or copies all keys of another server to the cluster; returns the exit code.
    /// </summary>
    public int Run(Endpoint endpoint)
    {
        ClusterRequest resolved = request;
        if (ImportOptions.ResolveSource(ref resolved) is { } error) return log.Fail($"The URL of the source is invalid: {error}.");
        resolved = HostNameGuard.AddTo(resolved, log);
        bool[] modes = [request.Follow, request.Import.CutsOver, request.Import.Cancels];
        if (modes.Count(static isChosen => isChosen) > 1 || request.Import is { Compares: not null, CutsOver: false })
        {
            return log.Fail($"{log.Option("follow")}, {log.Option("cut-over")} and {log.Option("cancel")} are separate commands, and "
                + $"{log.Option(request.Import.Compares == false ? "no-compare" : "compare")} belongs to the cut-over.");
        }

        if (request.Import.Cancels) return new LiveImport(endpoint, from: null, resolved, log).Run();
        if (DumpSource.IsPath(request.From)) return ImportDump(endpoint, request.From!);
        var import = new ClusterImport(resolved, log);
        return import.ChosenSource() is not { } from ? 1
            : modes.Contains(true) ? new LiveImport(endpoint, from, resolved, log).Run()
            : ManagerGuard.HoldSlots(endpoint, resolved, log, () => DirectImport.Run(endpoint, from, resolved, log));
    }

    /// <summary>What a cancellation loses after the source has lost its history.</summary>
    public static Loss LossOfOnlyCopy(ClusterLog log, bool isAccepted) => log.Loss(LossCode.OnlyCopy,
        "The source no longer has the data that was imported, so this deletes what may be the only copy.", "accept-loss", isAccepted);

    // Into a cluster that has keys or is not durable, a dump goes as in a restore.
    private int ImportDump(Endpoint endpoint, string path)
    {
        if (ProcessArguments.FaultOfPath(path) is { } fault)
        {
            log.Bad($"[ERR] {fault}");
            return 1;
        }

        if (request.Import.CutsOver) return log.Fail("A dump needs no cut-over. If its import was interrupted, run that again.");
        if (request.Follow) return new LiveImport(endpoint, from: null, request, log).Run();
        try
        {
            using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
            var source = new DumpSource(path);
            if (map is null || !new ImportCheck(map, request, log).Of(source).PrintAndAsk(request, log)) return 1;
            new ImportedGroups(source.Groups, map, request, log).CopyIfWanted();
            ClusterRequest restore = request with { Command = "restore", WithSettings = false };
            return source.Dumps.All(dump => new RestoreCommand(restore, log) { AddsToKeys = true }.Run(endpoint, dump) == 0) ? 0 : 1;
        }
        catch (ImportException e)
        {
            return log.Fail(e.Message);
        }
    }

    // Null if the options of an import are refused.
    private Endpoint? ChosenSource()
    {
        if (request.From is null)
        {
            log.Refuse("[ERR] Option '--cluster-from' is required for subcommand 'import'.");
            return null;
        }

        if (request is { Patterns: [_, ..] } or { OnlySlots: not null } or { OnlyMissing: true } or { OnlyDefinitions: true })
        {
            log.Refuse($"[ERR] {log.Option("pattern")}, {log.Option("only-slots")}, {log.Option("only-missing")} and "
                + $"{log.Option("only-definitions")} are options of restore.");
            return null;
        }

        if (!Endpoint.TryParse(request.From, out Endpoint from))
        {
            log.Refuse("[ERR] Invalid --cluster-from host. You need to pass a valid address (ie. 120.0.0.1:7000).");
            return null;
        }

        return from;
    }
}

using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>How the data of a source is read.</summary>
public enum ImportMethod
{
    /// <summary>As a replica reads it, while clients write.</summary>
    Stream,

    /// <summary>With SCAN and DUMP. The writers must stop.</summary>
    Scan,

    File,
}

public enum ImportSeverity
{
    Note,

    /// <summary>The check could not find something out.</summary>
    Unknown,

    /// <summary>Applications may notice a difference.</summary>
    Warning,

    /// <summary>The import is not expected to succeed, leaves something behind, or deletes what the cluster has.</summary>
    Obstacle,
}

/// <summary>Scripts match the code.</summary>
public sealed record ImportFinding(string Code, ImportSeverity Severity, string Text);

/// <summary>What an import reports before it changes anything.</summary>
public sealed class ImportFindings
{
    internal const string SourceChanges = "source-changes", DoesNotFit = "does-not-fit";

    private readonly List<ImportFinding> _all = [];

    public ImportMethod Method { get; internal set; }

    public long KeyCount { get; internal set; }

    public IReadOnlyList<ImportFinding> All => _all;

    /// <summary>Prints them, and returns whether the import goes on. An obstacle needs consent.</summary>
    public bool PrintAndAsk(ClusterRequest request, ClusterLog log)
    {
        foreach ((_, ImportSeverity severity, string text) in _all)
        {
            if (severity == ImportSeverity.Note) log.Line(text);
            else if (severity == ImportSeverity.Unknown) log.Note($"*** Unknown: {text}");
            else if (severity == ImportSeverity.Warning) log.Warn($"*** {text}");
        }

        if (request.DryRun) AddTo(log.Report);
        Loss[] losses = [.. _all.Where(static it => it.Severity == ImportSeverity.Obstacle).Select(it => LossOf(it, request, log))];
        if (!request.Import.ChoosesWay) return LossCheck.Passes(request, log, losses);
        // The verb begins with a dry run, in which a terminal is asked.
        ClusterRequest asked = request with { DryRun = request.DryRun && !request.Import.BeginsAfterwards };
        if (TransferLosses.RefusalOf(asked, log, losses) is not { } refusal) return true;
        log.Fail(refusal);
        return false;
    }

    internal void Add(string code, ImportSeverity severity, string text) => _all.Add(new ImportFinding(code, severity, text));

    internal void AddTo(ClusterReport report)
    {
        report.Results.Add([("method", $"{Method}".ToLowerInvariant()), ("keys", KeyCount)]);
        foreach ((string code, ImportSeverity severity, string text) in _all)
            report.Results.Add([("code", code), ("severity", $"{severity}".ToLowerInvariant()), ("text", text)]);
    }

    private static Loss LossOf(ImportFinding obstacle, ClusterRequest request, ClusterLog log) => obstacle.Code switch
    {
        SourceChanges => log.Loss(LossCode.SourceWrites, obstacle.Text, "accept-loss", request.AcceptLoss),
        DoesNotFit when request.AllowEviction => log.Loss(LossCode.ImportObstacle, obstacle.Text, "allow-eviction", isAccepted: true),
        _ => log.Loss(LossCode.ImportObstacle, obstacle.Text, "force", request.Import.IsForced),
    };
}

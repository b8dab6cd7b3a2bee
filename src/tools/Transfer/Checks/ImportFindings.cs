using System.Collections.Generic;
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

    /// <summary>The import is not expected to succeed, or may overwrite the data of another application.</summary>
    Obstacle,
}

/// <summary>Scripts match the code.</summary>
public sealed record ImportFinding(string Code, ImportSeverity Severity, string Text);

/// <summary>What an import reports before it changes anything.</summary>
public sealed class ImportFindings
{
    private readonly List<ImportFinding> _all = [];

    public ImportMethod Method { get; internal set; }

    public long KeyCount { get; internal set; }

    public IReadOnlyList<ImportFinding> All => _all;

    public bool HasObstacle => _all.Exists(static finding => finding.Severity == ImportSeverity.Obstacle);

    public void Print(ClusterLog log)
    {
        foreach ((_, ImportSeverity severity, string text) in _all)
        {
            if (severity == ImportSeverity.Note) log.Line(text);
            else if (severity == ImportSeverity.Unknown) log.Note($"*** Unknown: {text}");
            else log.Warn($"{(severity == ImportSeverity.Obstacle ? "[WARNING]" : "***")} {text}");
        }
    }

    /// <summary>
    /// Prints them, and returns whether the import goes on. An obstacle stops <c>hexad import</c>, which begins with a dry run. The
    /// cluster tool asks at a terminal, and otherwise goes on.
    /// </summary>
    public bool PrintAndAsk(ClusterRequest request, ClusterLog log)
    {
        Print(log);
        if (request.DryRun) AddTo(log.Report);
        if (!HasObstacle || request.Import.IsForced) return true;
        if (request is { Import.ChoosesWay: true, DryRun: true })
        {
            log.Fail("Nothing was changed, because of the warnings above. To begin in spite of them, add --force.");
            return false;
        }

        return Question.IsAcceptedIfAsked(request, log, "Begin all the same? (type 'yes' to accept): ");
    }

    internal void Add(string code, ImportSeverity severity, string text) => _all.Add(new ImportFinding(code, severity, text));

    internal void AddTo(ClusterReport report)
    {
        report.Results.Add([("method", $"{Method}".ToLowerInvariant()), ("keys", KeyCount)]);
        foreach ((string code, ImportSeverity severity, string text) in _all)
            report.Results.Add([("code", code), ("severity", $"{severity}".ToLowerInvariant()), ("text", text)]);
    }
}

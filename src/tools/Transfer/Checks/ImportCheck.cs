using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The report before an import. It changes nothing on either side. A part that fails is named as unknown.</summary>
internal sealed class ImportCheck(ClusterMap map, ClusterRequest request, ClusterLog log)
{
    private readonly ImportFindings _findings = new();

    private ClusterNode Entrance => map.Nodes[0];

    /// <summary>Examines these databases of a running source.</summary>
    public ImportFindings Of(ScanSource source, ImportMethod method, Func<int, bool> isImported)
    {
        if (source.Primaries.Any(server => map.Nodes.Any(node => IsSame(server, node))))
            throw new ImportException("The source is this cluster itself. Nothing was changed.");
        (_findings.Method, _findings.KeyCount) = (method, source.KeyCount);
        RequireDatabases(source.Primaries.SelectMany(static server => server.Databases).Where(isImported));
        var rights = new SourceRights(source, method, _findings);
        if (source.View is { } view)
        {
            if (ImportAdvice.ForClusterClients(view, Entrance.IsSingleShard, log) is { } warning)
                _findings.Add("cluster-clients", ImportSeverity.Warning, warning);
            rights.CheckMembers(view, request.FromCredentials);
        }

        Try("rights-unknown", "whether the login may read all keys", rights.CheckReads);
        KeyGroups groups = GroupsWith(source.Primaries[0].Groups);
        Try("room-unknown", "whether the data fits", () =>
        {
            Dictionary<string, string>? encodings = EncodingOptions.Of(source.Primaries[0].Node);
            using var trial = new EncodingTrial(map, request.WithSettings ? encodings ?? [] : []);
            var estimate = new DataEstimate(groups, trial);
            foreach (ScannedServer server in source.Primaries) estimate.Add(server, [.. server.Databases.Where(isImported)], _findings);
            Judge(estimate, canCopyEncodings: encodings is { Count: > 0 } && !request.WithSettings);
        });
        Try("types-unknown", "which values cannot be copied", () => ForeignValues.Find(source.Primaries, _findings));
        Try("settings-unknown", "which settings differ",
            () => new ImportedSettings(source.Primaries[0], request).Compare(map, log, _findings));
        if (method == ImportMethod.Scan) Try("definitions-unknown", "which functions and indexes exist", () => CheckDefinitions(source));
        Try("definitions-unknown", "which functions and indexes the cluster loses", () => NameOwnDefinitions(source.Primaries.SelectMany(
            static server => DefinitionsIn(server.AskIfAllowed("FT._LIST"), server.AskIfAllowed("FUNCTION", "LIST")))));
        // Without following, the transfer names them.
        if (request.Follow && !Entrance.IsSingleShard)
            Try("rules-unknown", "which compaction rules exist", () => CheckSeries(source, groups));
        if (source.Primaries.Any(static server => new GroupState(new(server.Info)) is { IsChanging: true } or { Move: not null }))
        {
            _findings.Add("source-regroups", ImportSeverity.Obstacle,
                "The source changes its key groups, and some keys have other names meanwhile. Let that end first.");
        }

        return _findings;
    }

    public ImportFindings Of(DumpSource source)
    {
        _findings.Method = ImportMethod.File;
        using var trial = new EncodingTrial(map, copied: []);
        var estimate = new DataEstimate(GroupsWith(source.Groups), trial);
        var check = new DumpCheck(estimate, _findings);
        foreach (string dump in source.Dumps) AppendOnlyFiles.CheckBeside(dump, source.IsDirectory, log, _findings);
        check.Run(source, log);
        RequireDatabases(check.Databases);
        Judge(estimate, canCopyEncodings: false);
        NameOwnDefinitions(check.Indexes.Select(IndexText).Concat(check.Libraries.Select(LibraryText)));
        _findings.Add("settings-unknown", ImportSeverity.Unknown,
            "the eviction policy, encoding options, notifications and users, which no dump has.");
        return _findings;
    }

    private static bool IsSame(ScannedServer server, ClusterNode node) => InfoText.Field(server.Info, "run_id") is { } id
        && node.TryRequest(out Reply info, out _, "INFO", "server") && InfoText.Field(info.Text, "run_id") == id;

    private static string IndexText(string name) => $"the index {name}";

    private static string LibraryText(string? name) => $"the library {name}";

    private static IEnumerable<string> DefinitionsIn(Reply? indexes, Reply? libraries) =>
        (indexes?.Elements ?? []).Select(static name => IndexText(name.Text))
            .Concat((libraries?.Elements ?? []).Select(static library => LibraryText(library.Find("library_name")?.Text)));

    private void Try(string code, string subject, Action check)
    {
        try
        {
            check();
        }
        catch (ImportException e)
        {
            _findings.Add(code, ImportSeverity.Unknown, $"{subject}. {e.Message}");
        }
    }

    private void RequireDatabases(IEnumerable<int> used)
    {
        int last = used.DefaultIfEmpty().Max();
        if (Entrance.Databases() is not { } count || last < count) return;
        throw new ImportException(ImportAdvice.ForMissingDatabase(last, count, Entrance.IsSingleShard, request, log));
    }

    private KeyGroups GroupsWith(KeyGroups ofSource) => new ImportedGroups(ofSource, map, request, log).Compare(_findings);

    private void Judge(DataEstimate estimate, bool canCopyEncodings)
    {
        string remedy = log.Commands.IsOnMachine ? $"To see how the cluster can grow: {log.Commands.MachineFrame.Around("scale")}"
            : Entrance.IsSingleShard ? "Raise that limit." : "Raise that limit, or add shards.";
        string encodings = canCopyEncodings ? $"To store values in the encodings of the source, add {log.Option("with-settings")}."
            : "If the source has other encoding options, such as set-max-intset-entries, first set them here with CONFIG SET.";
        if (estimate.MayConvert) remedy = $"{encodings} {remedy}";
        estimate.Judge(map, replacesData: request.Follow || request.Replace, remedy, _findings);
    }

    // Those of a cluster that imports already are from the source.
    private void NameOwnDefinitions(IEnumerable<string> ofSource)
    {
        if (!request.Follow || InfoText.Field(Own("INFO", "standby").Text, "standby_state") == "importing") return;
        string[] names = [.. DefinitionsIn(Own("FT._LIST"), Own("FUNCTION", "LIST"))];
        if (names.Length == 0) return;
        // A rehearsal leaves those of the source behind.
        _findings.Add("definitions-replaced", names.Except(ofSource).Any() ? ImportSeverity.Obstacle : ImportSeverity.Warning,
            $"The cluster will have only the indexes and functions of the source. It loses its own: {string.Join(", ", names)}.");

        Reply Own(params string[] command) => Entrance.TryRequest(out Reply reply, out _, command) ? reply : Reply.Null();
    }

    private void CheckSeries(ScanSource source, KeyGroups groups)
    {
        foreach (SeriesRule rule in source.Primaries.SelectMany(server => server.RulesSplitBy(groups)))
        {
            _findings.Add("rule-split", ImportSeverity.Obstacle,
                $"The compaction rule {rule} is not in force here, where these keys have two slots.");
        }
    }

    private void CheckDefinitions(ScanSource source)
    {
        source.Libraries(text => _findings.Add("library-stays", ImportSeverity.Obstacle, text));
        ClusterNode first = source.Primaries[0].Node;
        if (first.TryRequest(out _, out _, "FT._DEFINITIONS")) return;
        bool isListed = first.TryRequest(out Reply names, out string fault, "FT._LIST");
        if (!isListed && HiddenIndexes.MayExist(fault, () => source.Primaries[0].AskIfAllowed("INFO", "search")))
            _findings.Add("index-stays", ImportSeverity.Obstacle, $"No search index is copied, unless the login gets FT._LIST: {fault}");
        else if (!isListed && ForeignText.ErrorOf(fault) != KnownError.UnknownCommand)
            _findings.Add("definitions-unknown", ImportSeverity.Unknown, $"whether there are search indexes, so none is copied: {fault}");
        if (names.Elements.Count == 0 || source.Primaries[0].WhyNoStream() is null) return;
        _findings.Add("definitions-unknown", ImportSeverity.Unknown, $"parts of the search indexes. {DescribedIndexes.Limits}");
        DescribedIndexes.Rebuild(first, log, text => _findings.Add("index-stays", ImportSeverity.Obstacle, text));
    }
}

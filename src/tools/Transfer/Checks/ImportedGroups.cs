using System.Linq;
using Hexad.Backup;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The key groups of a Hexad source that the cluster lacks. They decide where keys go, so they are copied first.</summary>
internal sealed class ImportedGroups(KeyGroups ofSource, ClusterMap map, ClusterRequest request, ClusterLog log)
{
    private readonly KeyGroups _own =
        GroupState.Of(map.Nodes[0])?.Groups ?? throw new ImportException("The key groups of the cluster cannot be read.");

    /// <summary>Empty if there are none. A single shard needs none.</summary>
    private string Lacking => map.Nodes[0].IsSingleShard ? ""
        : string.Join(';', ofSource.All.Where(group => _own.Find(group.Name)?.ToString() != group.ToString()));

    /// <summary>Names them, and returns the groups by which the cluster will place the keys.</summary>
    public KeyGroups Compare(ImportFindings findings)
    {
        if (Lacking.Length == 0) return _own;
        string text = $"The cluster lacks the key groups '{Lacking}' of the source.";
        if (!_own.TryAdd(Lacking, out KeyGroups? both, out string? error))
            findings.Add("key-groups-stay", ImportSeverity.Warning, $"{text} They cannot be added: {error}");
        else if (request.WithSettings)
            findings.Add("key-groups-differ", ImportSeverity.Note, $"{text} They are copied.");
        else
            findings.Add("key-groups-differ", ImportSeverity.Warning, $"{text} To copy them, add {log.Option("with-settings")}.");
        return request.WithSettings ? both ?? _own : _own;
    }

    /// <summary>Does what <see cref="Compare"/> announces.</summary>
    public void CopyIfWanted()
    {
        if (!request.WithSettings || request.DryRun || Lacking.Length == 0 || !_own.TryAdd(Lacking, out KeyGroups? both, out _)) return;
        if (new KeyGroupsCommand(request, log).Replacing(map, both).Run()) return;
        throw new ImportException("The key groups of the source are not copied. That needs all nodes, and must come before the first "
            + "key: cancel an import that has begun.");
    }
}

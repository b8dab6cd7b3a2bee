using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The commands that repeat a restore, or a part of it, on the cluster at an address.</summary>
internal sealed class RestoreAdvice(ClusterRequest request, ClusterLog log, RestoreSource source, string address)
{
    /// <summary>The option for the same time, after a space.</summary>
    public string Time => source.Position is { } position ? $" {log.Option("until")} {position}" : "";

    public string SameBackup => Invocation.Word(source.Path) + BucketAccess.Typed(request.Bucket, log);

    public string SameData => SameBackup + Time;

    /// <summary>The option for the same end of lists, after a space.</summary>
    public string PutBack => request.PutBack is { } end ? $" {log.Option("put-back")} {end}" : "";

    /// <summary>The option to advise for a cluster with keys. Only the verb can pause applications.</summary>
    public static string MergeOption(ClusterLog log) => log.Commands.UsesVerbs ? "merge" : "only-missing";

    /// <summary>The option to advise for keeping both versions of a key.</summary>
    public static string ConflictsOption(ClusterLog log) => log.Commands.UsesVerbs ? "merge" : "keep-conflicts";

    /// <summary>The options for the same patterns, each after a space.</summary>
    public static string PatternsOf(ClusterRequest request, ClusterLog log) =>
        string.Concat(request.Patterns.Select(pattern => $" {log.Option("pattern")} {Invocation.Word(pattern)}"));

    /// <summary>The command for the same keys, with another option.</summary>
    public string SameKeysWith(string option) => log.Commands.Restore(address, $"{SameKeys()} {log.Option(option)}");

    /// <summary>The same restore, for a machine that need not be of the cluster.</summary>
    public string CommandElsewhere()
    {
        (string Name, bool IsSet)[] switches =
        [
            ("replace", request.Replace), ("only-missing", request.OnlyMissing), ("only-definitions", request.OnlyDefinitions),
            (ConflictsOption(log), request.KeepConflicts), ("exact", request.Exact),
            ("delete-keys", request.DeleteKeys), ("allow-eviction", request.AllowEviction), ("dry-run", request.DryRun),
        ];
        string options = string.Concat(switches.Where(static it => it.IsSet).Select(it => $" {log.Option(it.Name)}"));
        string command = log.Commands.Tool($"restore {address} {SameKeys()}{PatternsOf(request, log)}{options}{PutBack}");
        // Only a machine of the cluster knows which users must stay.
        return !request.WithSettings ? command : $"{command}\nThen run this here:\n"
            + log.Commands.Restore(address, $"{SameData} {log.Option("only-definitions")} {log.Option("with-settings")}");
    }

    private string SameKeys()
    {
        string slots = request.OnlySlots is null ? "" : $" {log.Option("only-slots")} {request.OnlySlots}";
        string regrouped = request.RegroupedBy is { } groups ? $" {log.Option("regrouped-by")} {Invocation.Word(groups)}"
            : request.OnlyRegrouped ? $" {log.Option("only-regrouped")}" : "";
        string databases = request.DatabaseOption is null ? "" : $" {log.Option("database")} {request.DatabaseOption}";
        return SameData + slots + databases + regrouped;
    }
}

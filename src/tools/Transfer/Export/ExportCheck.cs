using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>Names what the target of an export cannot hold, and what it would lose. Each finding has a stable code.</summary>
internal sealed class ExportCheck(ExportTarget target, ExportContents contents, ClusterRequest request, ClusterLog log)
{
    private const int ClockToleranceSeconds = 5;
    private const string OwnIndexOption = "UNICODEWORDS", OtherLogin = "Use a login that may run this.";

    private bool _hasObstacle;

    /// <summary>The commands for the definitions of search that the target gets.</summary>
    public List<byte[][]> Definitions { get; } = [.. contents.Definitions];

    /// <summary>The indexes of the target that make way for those of the same names, unless the export is exact.</summary>
    public List<byte[]> ReplacedIndexes { get; } = [];

    /// <summary>The findings that an option accepts. The caller prints them.</summary>
    public List<Loss> Losses { get; } = [];

    private Loss Overwriting => log.Loss(LossCode.TargetOverwritten, "The export overwrites them.", "replace", request.Replace);

    /// <summary>Prints the other findings. Returns false if one of them stops the export.</summary>
    public bool Run(ClusterSnapshot snapshot, TargetSurplus? surplus)
    {
        CheckKeys();
        CheckDefinitions();
        foreach (string name in contents.AmbiguousLibraries)
            Loss("ambiguous-library", $"The shards have different libraries named {name}.", "Only that of the first shard is exported.");
        foreach (TargetPrimary primary in target.Server?.Primaries ?? []) CheckMemory(primary, snapshot.MemoryBytes);
        if (target.Receiver is not { } server) return !_hasObstacle;
        log.Line($"The export writes to {string.Join(", ", server.Primaries.Select(static primary => primary.Address))}.");
        TargetPrimary[] writable = [.. server.Primaries.Where(CheckWritable)];
        foreach (string slots in snapshot.ClosedSlots) Loss("lost-keys", $"The keys of slots {slots} are lost, and await a restore.");
        CheckOverwrites(server);
        CheckSurplus(surplus!);
        CheckIndexesOf(server, surplus!);
        foreach (TargetPrimary primary in writable) CheckPermissions(primary);
        CheckClock(server);
        if (server.IsCluster && !server.Software.IsHexad)
        {
            Warn("slots", "In the target, commands, scripts and compaction rules with several keys need hash tags"
                + (snapshot.Groups.IsEmpty ? "." : ", also for the keys of a key group."));
        }

        return !_hasObstacle;
    }

    private static string TextOf(byte[] argument) => Encoding.Latin1.GetString(argument);

    private static string? IndexOf(byte[][] command) => TextOf(command[0]) switch
    {
        "FT.DICTADD" => null,
        "FT.ALIASADD" => TextOf(command[2]),
        _ => TextOf(command[1]),
    };

    // The position of an option in FT.CREATE, or -1.
    private static int Find(string option, byte[][] command) => TextOf(command[0]) == "FT.CREATE"
        && command.Select(TextOf).TakeWhile(static argument => argument != "SCHEMA").ToList().LastIndexOf(option) is > 1 and int position
            ? position : -1;

    // The commands that create an index with its synonyms and aliases.
    private static IEnumerable<string> LinesOf(string? index, IEnumerable<byte[][]> commands) => commands
        .Where(command => IndexOf(command) == index)
        .Select(static command => string.Join(' ', command.Select(static argument => QuotedText.Quote(argument))))
        .Order(StringComparer.Ordinal);

    private static string Describe(ValueNeed need) => need.Name switch
    {
        "expiring-fields" => "hashes with fields that expire",
        "streams-8.8" => "streams that have had XNACK or XADD with IDMP",
        "sketches" => "filters and sketches",
        "search" => "suggestions",
        "json" => "JSON",
        _ => need.Name.Replace('-', ' '),
    };

    private void CheckKeys()
    {
        foreach ((ValueNeed need, KeyTally keys) in contents.UnmetNeeds)
        {
            Loss(need.Name, $"{target.Software} cannot hold {Describe(need)}: {keys}. "
                + $"They need {TargetSoftware.Meeting([need])}{(need == ValueNeed.ExpiringFields ? ", or Valkey 9" : "")}.");
        }

        if (contents.WithLateFields.Count > 0)
        {
            Loss("field-deadlines", $"{target.Software} cannot hold hashes with fields that expire after the year 10888: "
                + $"{contents.WithLateFields}. They need Valkey 9.");
        }

        if (contents.InMissingDatabases.Count > 0 && target.Server!.Primaries.Any(static primary => primary.ForbidsSelect))
        {
            Forbidden("databases", $"The login may not run SELECT, which it needs for {contents.InMissingDatabases}.");
        }
        else if (contents.InMissingDatabases.Count > 0)
        {
            Loss("databases", $"The target lacks the databases of {contents.InMissingDatabases}. " + (target.Server!.IsCluster
                ? $"A Redis Cluster has only database 0, and others need 'cluster-databases {contents.LastDatabase + 1}'."
                : $"It needs 'databases {contents.LastDatabase + 1}'."));
        }

        if (contents.TooLarge.Count > 0)
        {
            Loss("large-values", $"The target takes no values as large as those of {contents.TooLarge}. Export to a file, or raise its "
                + $"proto-max-bulk-len and client-query-buffer-limit to {(contents.LargestValueBytes >> 20) + 2}mb.");
        }
    }

    private void CheckDefinitions()
    {
        if (Definitions.Count > 0 && !target.Software.Meets(ValueNeed.Search))
        {
            IEnumerable<byte[][]> named = Definitions.Where(static command => TextOf(command[0]) is "FT.CREATE" or "FT.DICTADD");
            Loss("indexes", $"{target.Software} cannot hold the search indexes and dictionaries "
                + $"{string.Join(", ", named.Select(static command => QuotedText.Quote(command[1])).Distinct())}. "
                + $"They need {TargetSoftware.Meeting([ValueNeed.Search])}.");
            Definitions.Clear();
        }

        for (int i = 0; i < Definitions.Count && !target.Software.IsHexad; i++)
        {
            byte[][] command = Definitions[i];
            if (Find(OwnIndexOption, command) is not (> 0 and int position)) continue;
            Loss("index-option", $"Only Hexad has {OwnIndexOption}.", $"The index {QuotedText.Quote(command[1])} will find other words.");
            Definitions[i] = [.. command[..position], .. command[(position + 1)..]];
        }
    }

    // A payload may be compressed, so the primary's share of the cluster's memory counts if that is more.
    private void CheckMemory(TargetPrimary primary, long clusterBytes)
    {
        double factor = Math.Max(1, clusterBytes / Math.Max(1.0, contents.Bytes));
        long neededBytes = (long)(contents.NewBytes.GetValueOrDefault(primary) * factor);
        long maxBytes = InfoText.Number(primary.Info, "maxmemory");
        long limitBytes = maxBytes > 0 ? maxBytes : InfoText.Number(primary.Info, "total_system_memory");
        long freeBytes = Math.Max(0, limitBytes - (target.File is null ? InfoText.Number(primary.Info, "used_memory") : 0));
        string need = $"{primary.Address} gets about {HistoryListing.SizeText(neededBytes)}";
        if (limitBytes == 0) Warn("unknown-memory", $"{need}, and does not report the size of its memory.");
        else if (neededBytes > freeBytes)
        {
            string limit = maxBytes > 0 ? "maxmemory" : "memory";
            Add("memory", $"{need}, and has {HistoryListing.SizeText(freeBytes)} of its {limit} left.",
                log.Loss(LossCode.TargetEvicts, "It may evict any of its keys.", "allow-eviction", request.AllowEviction));
        }
    }

    private bool CheckWritable(TargetPrimary primary)
    {
        if (InfoText.Field(primary.Info, "min_slaves_good_slaves") is not { } good
            || primary.Call("CONFIG GET min-replicas-to-write").Elements is not [_, var needed]
            || CNumber.Integer(good) >= CNumber.Integer(needed.Text)) return true;
        long former = MemberFence.FormerOf(CNumber.Integer(needed.Text));
        Obstacle("closed", $"{primary.Address} refuses writes, since it has {good} of {needed.Text} replicas.", isAccepted: false,
            $"{former}" == needed.Text ? "Start its replicas, or lower its min-replicas-to-write."
            : $"A cut-over has closed it, so run CONFIG SET min-replicas-to-write {former} and CONFIG REWRITE there and on its replicas.");
        return false;
    }

    // An empty payload or library is refused after the permissions have been checked, and changes nothing.
    private void CheckPermissions(TargetPrimary primary)
    {
        List<byte[][]> probes =
            contents.Samples.GetValueOrDefault(primary, []).ConvertAll(static key => key.Command("RESTORE", [(byte)'0'], []).Arguments);
        if (contents.Libraries.Count > 0) probes.Add([.. SourceCommand.Words("FUNCTION LOAD"), []]);
        if (probes.Select(probe => primary.Call(probe)).FirstOrDefault(PermissionProbe.IsRefusalOfWrite) is { } refusal)
        {
            bool isOfLogin = PermissionProbe.IsRefusal(refusal);
            Obstacle(isOfLogin ? "permission" : "closed", $"{primary.Address} refuses the writes: {refusal.Text.TrimEnd('.', ' ')}.",
                isAccepted: false, isOfLogin ? OtherLogin : "Let it accept writes first.");
        }

        foreach (byte[][] definition in Definitions.DistinctBy(static command => TextOf(command[0])))
        {
            if (primary.RefusalOf(definition) is not { } reason) continue;
            // The export would first drop the target's own index.
            Obstacle("definition-permission", $"{primary.Address} will refuse {TextOf(definition[0])}: {reason}.",
                isAccepted: !request.Exact && ReplacedIndexes.Count == 0, OtherLogin);
        }
    }

    private void CheckSurplus(TargetSurplus surplus)
    {
        surplus.Find(contents);
        if (contents.LeftOutCount > 0 && target.Receiver!.KeyCount > 0)
            Warn("stale-keys", $"If the target has any of the {contents.LeftOutCount} keys that are left out, they keep their old values.");
        string[] parts =
        [
            .. surplus.Keys.Count > 0 ? [$"{surplus.Keys}"] : (string[])[],
            .. surplus.Libraries.Select(static name => $"the library {name}"),
        ];
        string? hiding = surplus.RefusedLists.Count == 0 ? null : $"the target refuses {string.Join(" and ", surplus.RefusedLists)}";
        if (!request.Exact)
        {
            Loss keeping = log.Loss(LossCode.TargetKeepsKeys, "Such keys stay, even if clients have deleted them in the cluster, "
                + $"as with finished jobs. For a rollback, add {log.Option("exact")} instead, which deletes them.",
                "keep-other-keys", request.KeepsOtherKeys);
            Loss stale = keeping with
            {
                Description = $"They stay, even if the cluster has dropped them. To delete them, add {log.Option("exact")} instead.",
            };
            if (surplus.Keys.Count > 0) Add("other-keys", $"Only the target has {string.Join(", ", parts)}.", keeping);
            else if (parts.Length > 0) Add("other-libraries", $"Only the target has {string.Join(", ", parts)}.", stale);
            string[] indexes =
            [
                .. surplus.Indexes.Where(name => !LinesOf(TextOf(name), contents.Definitions).Any())
                    .Select(static name => QuotedText.Quote(name)),
            ];
            if (indexes.Length > 0) Add("other-indexes", $"Only the target has the indexes {string.Join(", ", indexes)}.", stale);
            if (hiding is not null)
            {
                Add("other-definitions-unknown", $"It is unknown which libraries or indexes would stay, since {hiding}.",
                    keeping with { Description = "The cluster may have dropped them. Give the user that permission." });
            }

            if (surplus.Gap is { } gap && target.Receiver!.KeyCount > contents.Existing.Count)
                Add("other-keys-unknown", $"It is unknown which other keys the target has, since {gap}.", keeping);
            return;
        }

        if (parts.Length > 0) Warn("deletion", $"This deletes what only the target has: {string.Join(", ", parts)}.");
        if (surplus.Indexes.Count > 0)
        {
            IEnumerable<string> names = surplus.Indexes.Select(static name => QuotedText.Quote(name));
            Warn("deletion", $"This drops the target's indexes {string.Join(", ", names)}"
                + (Definitions.Count > 0 ? ", and creates those of the cluster." : "."));
        }

        if ((surplus.Gap ?? hiding ?? surplus.FindRefusal()) is { } reason)
            Obstacle("not-exact", $"The export cannot be exact, since {reason}.", isAccepted: false, "Change that first.");
    }

    private void CheckOverwrites(TargetServer server)
    {
        if (contents.Existing.Count > 0) Add("existing-keys", $"The target already has {contents.Existing}.", Overwriting);
        if (contents.Libraries.Count == 0) return;
        HashSet<string> differing = [];
        foreach (TargetPrimary primary in server.Primaries)
        {
            Reply libraries = primary.Call("FUNCTION LIST WITHCODE");
            if (libraries.IsError)
            {
                string text = $"{primary.Address} cannot take the libraries {string.Join(", ", contents.Libraries.Keys)}: "
                    + $"{libraries.Text.TrimEnd('.', ' ')}.";
                if (libraries.StartsWith("NOPERM "u8)) Forbidden("functions", text);
                else Loss("functions", text);
                contents.Libraries.Clear();
                return;
            }

            foreach (Reply library in libraries.Elements)
            {
                if (library.Find("library_name")?.Text is { } name && contents.Libraries.TryGetValue(name, out byte[]? code)
                    && !code.AsSpan().SequenceEqual(library.Find("library_code")?.Bytes)) differing.Add(name);
            }
        }

        if (differing.Count == 0) return;
        Add("existing-libraries", $"The target has other libraries named {string.Join(", ", differing)}.", Overwriting);
    }

    // Only Hexad lists its definitions. An index of another server may differ, and may be TEMPORARY.
    private void CheckIndexesOf(TargetServer server, TargetSurplus surplus)
    {
        if (Definitions.Count == 0 || request.Exact) return;
        byte[][][] listed = [.. server.Primaries[0].Call(SearchDefinitions.List).Elements.Select(SearchDefinitions.WithInitialScan)];
        bool hasOwnKeys = server.KeyCount > contents.Existing.Count;
        foreach (byte[][] creation in Definitions.FindAll(static command => TextOf(command[0]) == "FT.CREATE"))
        {
            (string index, string name) = (TextOf(creation[1]), QuotedText.Quote(creation[1]));
            if (!surplus.Indexes.Exists(other => TextOf(other) == index))
            {
                if (Find("TEMPORARY", creation) < 0 || !hasOwnKeys) continue;
                Loss("temporary-index", $"TEMPORARY indexes such as {name} would take the target's own keys along when they expire.");
            }
            else if (!LinesOf(index, listed).SequenceEqual(LinesOf(index, Definitions)))
            {
                string text = $"The target has an index named {name}, whose schema, aliases and synonyms may differ.";
                if (!hasOwnKeys)
                {
                    Add("existing-index", text, Overwriting);
                    ReplacedIndexes.Add(creation[1]);
                    if (server.Primaries[0].RefusalOf([SourceCommand.Word("FT.DROPINDEX"), creation[1]]) is { } reason)
                        Obstacle("permission", $"The target refuses FT.DROPINDEX: {reason}.", isAccepted: false, OtherLogin);
                    continue;
                }

                Add("existing-index", text, log.Loss(LossCode.TargetKeepsKeys,
                    "It stays, since dropping it could delete the target's other keys. To get that of the cluster, drop it there first.",
                    "keep-other-keys", request.KeepsOtherKeys));
            }

            Definitions.RemoveAll(command => IndexOf(command) == index);
        }
    }

    private void CheckClock(TargetServer server)
    {
        foreach (TargetPrimary primary in server.Primaries)
        {
            if (primary.Call("TIME").Elements is not [var seconds, _]) continue;
            long aheadSeconds = CNumber.Integer(seconds.Text) - (Ambient.UnixMs / 1000);
            if (Math.Abs(aheadSeconds) <= ClockToleranceSeconds) continue;
            Warn("clock", $"The clock of {primary.Address} differs from this machine's, so keys expire {Math.Abs(aheadSeconds)} s "
                + $"{(aheadSeconds > 0 ? "earlier" : "later")} there.");
        }
    }

    // An exact export accepts only what the target itself cannot hold.
    private void Forbidden(string code, string text)
    {
        if (request.Exact) Obstacle(code, text, isAccepted: false, OtherLogin);
        else Loss(code, $"{text} {OtherLogin}");
    }

    private void Loss(string code, string text, string consequence = "The export leaves them out.") =>
        Add(code, text, log.Loss(LossCode.TargetLacksData, consequence, "accept-loss", request.AcceptLoss));

    private void Add(string code, string text, Loss consequence)
    {
        Losses.Add(consequence with { Description = $"{text} {consequence.Description}" });
        log.Report.Results.Add([("code", code), ("severity", consequence.IsAccepted ? "warning" : "obstacle"), ("text", text)]);
    }

    private void Obstacle(string code, string text, bool isAccepted, string remedy)
    {
        if (isAccepted)
        {
            Warn(code, $"{text} {remedy}");
            return;
        }

        _hasObstacle = true;
        log.Bad($"[ERR] {text} {remedy}");
        log.Report.Results.Add([("code", code), ("severity", "obstacle"), ("text", text)]);
    }

    private void Warn(string code, string text)
    {
        log.Warn($"*** {text}");
        log.Report.Results.Add([("code", code), ("severity", "warning"), ("text", text)]);
    }
}

// import without following, as in redis-cli: ordinary writes into any cluster, also one that has keys and clients.
//
//   a copy    database 0 of all shards of the source, and its indexes. With all-databases, also the other databases and the functions.
//   a move    database 0 of one server, and its indexes. Other databases may belong to other applications, and must not be deleted.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class DirectImport(ClusterMap map, ScanSource source, ClusterRequest request, ClusterLog log)
{
    private readonly PlanRun _run = new(request, log);
    private readonly List<byte[][]> _postponed = [];

    // The report has named these, so the import goes on without them.
    private readonly HashSet<string> _keptLibraries = [];

    private ClusterNode First => source.Primaries[0].Node;

    /// <summary>Whether it also takes the functions, and databases other than 0.</summary>
    private bool TakesAll => request.Import.TakesAllDatabases;

    private string HowToTakeAll => $"For a whole copy, add {(request.Copy ? "" : $"{log.Option("copy")} ")}{log.Option("all-databases")}.";

    private string From => string.Join(", ", source.Primaries.Select(static server => server.Node.Address));

    private IEnumerable<int> UsedDatabases => source.Primaries.SelectMany(static server => server.Databases).Append(0).Distinct().Order();

    /// <summary>Those that are imported.</summary>
    private List<int> Databases => field ??= [.. UsedDatabases.Where(database => WhyLeftOut(database) is null)];

    // The report has named the libraries that cannot be read.
    private Dictionary<string, byte[]> Libraries => field ??= source.Libraries(warn: static _ => { });

    private List<Reply> Indexes =>
        field ??= [.. source.IndexHolders().Select(node => SourceIndexes.Read(node, request.FromCredentials, log))];

    private ImportedSettings Settings => field ??= new ImportedSettings(source.Primaries[0], request);

    private bool ClusterHasKeys => map.Masters.Any(static master => master.CountKeys() != 0);

    /// <summary>Returns the exit code.</summary>
    public static int Run(Endpoint endpoint, Endpoint from, ClusterRequest request, ClusterLog log)
    {
        if (request is { Import.TakesAllDatabases: true, Copy: false })
            return log.Fail($"Only database 0 can be moved. With {log.Option("all-databases")}, add {log.Option("copy")}.");
        log.Step($">>> Importing data from {from.Host}:{from.Port} to cluster {endpoint.Host}:{endpoint.Port}");
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || !new ClusterCheck(map, log, request).CanTakeKeys(quiet: false)) return 1;
        if (LeadsToOthers(from, request.FromCredentials, log) is not { } leadsToOthers) return 1;
        if (leadsToOthers && !request.Copy)
            return log.Fail($"The source node should not be a cluster node. To copy its keys, add {log.Option("copy")}.");
        try
        {
            // A replica is read itself, since its primary may be lost or busy.
            using ScanSource source = leadsToOthers ? ScanSource.Open(from, request.FromCredentials, log)
                : ScanSource.OpenOne(from, request.FromCredentials, log);
            return new DirectImport(map, source, request, log).Run();
        }
        catch (ImportException e)
        {
            return log.Fail(e.Message);
        }
    }

    // Null after an error, which is printed.
    private static bool? LeadsToOthers(Endpoint from, Credentials login, ClusterLog log)
    {
        try
        {
            var server = new SourceInfo(from, new SourceServer(from, login).Call(from, "INFO").Text);
            return server.IsSentinel || InfoText.Number(server.Text, "cluster_enabled") == 1;
        }
        catch (ConnectionException e)
        {
            log.Refuse($"Could not connect to Redis at {from}: {e.Message}");
            return null;
        }
    }

    private int Run()
    {
        // A proxy may list no databases in INFO.
        long keyCount = source.Primaries.Sum(server => server.Ask("DBSIZE").Integer) + Databases.Skip(1).Sum(KeyCountOf);
        if (!request.Copy && keyCount > 0
            && map.Masters.Select(m => KeyTransfer.Obstacle(First, m, "RESTORE")).FirstOrDefault(o => o is not null) is { } obstacle)
            return log.Fail($"Keys cannot be imported: {obstacle}. Nothing was changed.");
        ImportFindings findings = new ImportCheck(map, request, log).Of(source, ImportMethod.Scan, Databases.Contains);
        if (request.Replace) CheckOtherDatabases(findings);
        if ((TakesAll && !CheckOwnDefinitions(findings)) || !findings.PrintAndAsk(request, log)) return 1;
        log.Note($"*** Importing {keyCount} keys from DB {string.Join(", ", Databases)}");
        log.Note(request.Copy ? "*** The writers of the source must stop, since a copy misses their writes."
            : $"*** The keys are deleted from {From}. To keep them there, add {log.Option("copy")}.");
        new ImportedGroups(source.Primaries[0].Groups, map, request, log).CopyIfWanted();
        return Transfer(keyCount);
    }

    // Another application may use them.
    private void CheckOtherDatabases(ImportFindings findings)
    {
        List<int> others = Databases.FindAll(static database => database != 0);
        if (others.Count == 0 || others.Intersect(map.Masters.SelectMany(UsedOn)).ToArray() is not [_, ..] shared) return;
        findings.Add("overwrites-databases", ImportSeverity.Warning,
            $"The cluster has keys in DB {string.Join(", ", shared)}. This import overwrites those that the source has too. "
            + $"To copy only DB 0, leave {log.Option("all-databases")} out.");

        // A node that hides its databases may use any.
        List<int> UsedOn(ClusterNode master) =>
            master.TryRequest(out Reply info, out _, "INFO", "keyspace") ? InfoText.Databases(info.Text) : others;
    }

    // Those of the cluster stay even with "replace", which is about keys. False after an error, which is printed.
    private bool CheckOwnDefinitions(ImportFindings findings)
    {
        foreach ((string name, byte[] code) in Libraries)
        {
            if (!map.Masters.Any(master => RestoredDefinitions.CodeOn(master, name) is { } own && !own.SequenceEqual(code))) continue;
            _keptLibraries.Add(name);
            findings.Add("library-stays", ImportSeverity.Obstacle,
                $"Not imported: the function library {name}, since the cluster has another of that name. FUNCTION DELETE removes that.");
        }

        // Reading the indexes may cost the source a snapshot.
        if (!source.IndexHolders().Any(SearchDefinitions.AreOn) || !(ClusterHasKeys || map.Masters.Any(SearchDefinitions.AreOn)))
            return true;
        return Indexes.TrueForAll(new SearchDefinitions(request with { DryRun = true }, map, log)
        {
            CreatesNoTemporary = ClusterHasKeys,
            Warn = text => findings.Add("index-stays", ImportSeverity.Obstacle, text.TrimStart('*', ' ')),
        }.Create);
    }

    private int Transfer(long keyCount)
    {
        var state = new StateFile(request, log, map.Identity, request.From!, request.Copy.ToString());
        Evictions evictions = new(map);
        var import = new KeyImport(request, map, log, _run)
        {
            Moves = !request.Copy,
            KeepsExisting = state.Exists,
            // A copy leaves every key at its source, so it can go to its end.
            StopsAt = request.AllowEviction || request.Copy ? null : evictions,
            Advance = count =>
            {
                _run.Advance(count);
                if (source.Primaries.Count > 1) source.Watch();
            },
        };
        string route = $"keys from {From} to {map.Masters.Count()} masters";
        string text = request.Copy ? $"Copy {keyCount} {route}" : $"Move {keyCount} {route}, and delete them from the source";
        var step = new PlanStep("import", text, () => TransferKeys(import, state) && SearchDefinitions.CreatePostponed(map, _postponed))
        {
            Facts = [("from", From), ("keys", keyCount)],
            Size = keyCount,
        };
        PlanStep[] encodings = request.WithSettings ? Settings.EncodingSteps(map, log) : [];
        int exitCode = _run.Run(new Plan([.. encodings, .. DefinitionSteps(), step]) { Unit = "keys" });
        if (!request.DryRun && !AcceptsEvictions(evictions.Count(), hasFailed: exitCode != 0)) return 1;
        if (exitCode != 0) return exitCode;
        WarnOfTheRest();
        if (request.DryRun) return 0;
        source.RequireSameShards();
        if (request.Copy && !AcceptsWrites()) return 1;
        // After the keys, so that the eviction policy of the source drops none of them.
        if (request.WithSettings || TakesAll) Settings.CopyTo(map, log);
        state.Delete();
        TransferCommands.WarnOfKeptKeys(import.KeptCount, log);
        log.Good($"[OK] {(request.Copy ? "Copied" : "Moved")} {import.KeyCount} {route}.");
        log.Report.Results.Add([("keys", import.KeyCount)]);
        if (!request.Copy) WarnOfNewKeys();
        return 0;
    }

    private long KeyCountOf(int database) => source.Primaries.Sum(server => server.KeyCountOf(database));

    private string? WhyLeftOut(int database)
    {
        if (database == 0) return null;
        if (!TakesAll) return $"Only DB 0 is imported. {HowToTakeAll}";
        if (!CanSelect(First)) return "The source refuses SELECT.";
        return database < map.Nodes[0].Databases() && CanSelect(map.Masters.First()) ? null
            : "The cluster does not have that database, or refuses SELECT or CONFIG GET. Its cluster-databases sets their number.";

        bool CanSelect(ClusterNode node) => node.TryRequest(out _, out _, "SELECT", $"{database}") && node.Do("SELECT", "0");
    }

    private IEnumerable<PlanStep> DefinitionSteps()
    {
        if (source.IndexHolders().Any(SearchDefinitions.AreOn))
        {
            yield return new PlanStep("definitions", $"Create the search indexes of {From} that the cluster lacks", CopyIndexes)
            {
                Facts = [("from", From)],
            };
        }

        if (TakesAll && Libraries.Count > 0)
            yield return new PlanStep("functions", $"Load {Libraries.Count} function libraries", () => Libraries.All(CopyLibrary));
    }

    // A TEMPORARY index would take the keys that the cluster has already along when it expires.
    private bool CopyIndexes() =>
        Indexes.TrueForAll(new SearchDefinitions(request, map, log) { CreatesNoTemporary = ClusterHasKeys, Postponed = _postponed }.Create);

    // Only loading a library shows whether the cluster takes it, so that comes before the first key.
    private bool CopyLibrary(KeyValuePair<string, byte[]> library)
    {
        if (_keptLibraries.Contains(library.Key)) return true;
        foreach (ClusterNode master in map.Masters)
        {
            if (RestoredDefinitions.CodeOn(master, library.Key).AsSpan().SequenceEqual(library.Value)) continue;
            if (master.Call([.. SourceCommand.Words("FUNCTION LOAD"), library.Value]) is not { } reply) return false;
            if (!reply.IsError) continue;
            string text = $"Not imported: the function library {library.Key}. {master.Address} replies: {reply.Text.TrimEnd('.')}.";
            if (!request.Import.IsForced)
            {
                log.Fail(LossCheck.Decline(log, LossCode.ImportObstacle, $"{text} No key was copied.", log.Option("force")));
                return false;
            }

            log.Warn($"*** {text}");
        }

        return true;
    }

    private bool TransferKeys(KeyImport import, StateFile state)
    {
        foreach (ScannedServer server in source.Primaries)
        {
            server.Node.ReportTo(log);
            server.Node.SetTimeout(2 * request.TimeoutMs);
        }

        if (source.Primaries.All(server => import.Run(server.Node, Databases, state))) return true;
        if (import.IsOutOfMemory)
            log.Bad($"[ERR] The import is partial: {import.KeyCount} keys have arrived. {map.MemoryAdvice}, and run it again.");
        if (!import.FoundExisting) return false;
        log.Bad($"The cluster has this key already. With {log.Option("replace")}, the values of {From} overwrite those of the "
            + "cluster, also newer ones.");
        return false;
    }

    // Prints them, as an error or as a warning. A move that has come to its end has seen none on the nodes that got its keys.
    private bool AcceptsEvictions(long count, bool hasFailed)
    {
        if (count == 0) return true;
        string fact = $"The cluster has evicted {count} keys during the import.";
        if (request.AllowEviction || !(hasFailed || request.Copy))
        {
            log.Warn($"*** {fact}");
            return true;
        }

        log.Bad($"[ERR] {fact} {map.MemoryAdvice}, and run this command again. If keys may be lost, add "
            + $"{log.Option("allow-eviction")}.");
        return false;
    }

    // With only the flags of redis-cli, a copy succeeds as it does there.
    private bool AcceptsWrites()
    {
        if (source.FindWrites() is not { } change)
        {
            if (source.MayMissWrites) log.Note($"*** Unknown: {ScanSource.UnknownWrites}");
            return true;
        }

        string text = $"{change} during the copy, so the cluster may differ from it. Stop its writers, and copy again with "
            + $"{log.Option("replace")}. A copy removes no key that they have deleted.";
        if (TakesAll) log.Report.Losses.Add(log.Loss(LossCode.SourceWrites, text, "accept-loss", request.AcceptLoss));
        bool isAccepted = !TakesAll || request.AcceptLoss;
        if (isAccepted) log.Warn($"*** {text}");
        else log.Fail($"{text} If their writes may be lost, add {log.Option("accept-loss")}.");
        return isAccepted;
    }

    private void WarnOfNewKeys()
    {
        if (!First.Ask(out Reply rest, "DBSIZE") || rest.Integer == 0) return;
        log.Warn($"*** Meanwhile, clients have written {rest.Integer} keys to {From}. "
            + "Let them use the cluster, then run this command again.");
    }

    private void WarnOfTheRest()
    {
        foreach (int database in UsedDatabases.Except(Databases))
            log.Warn($"*** Not imported: {KeyCountOf(database)} keys in DB {database}. {WhyLeftOut(database)}");
        if (!TakesAll && InfoText.Number(source.Primaries[0].Info, "number_of_libraries") is > 0 and var libraries)
            log.Warn($"*** Not imported: {libraries} function libraries. {HowToTakeAll}");
    }
}

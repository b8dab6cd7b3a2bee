using System;
using System.IO;
using System.Linq;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The dashboard gives the advice of the cluster tool, word for word.</summary>
public sealed class DashboardAdviceTests
{
    private const string Durable = "123456 durable", Logged = "123456 changes_enabled:1";

    // The tool knows machines and options. The page leaves out what follows from another of its findings.
    private const string OnlyOfTool = "^(The loss|The option|The cluster has . nodes, of which|No node that responds serves 546)";

    private const string Page = """
        import { readFileSync } from 'node:fs';
        import { take } from './cluster.js';
        import { findings } from './findings.js';
        import { backupNote, logFigures } from './log-findings.js';

        const text = parts => parts.map(part => part.command ?? part).join('');
        console.log(JSON.stringify(JSON.parse(readFileSync(0, 'utf8')).map(status => {
          take(status);
          const lines = findings().filter(found => !found.isOwn)
            .map(found => `${found.problem} ${found.reason} To mend it: ${text(found.remedy)}`);
          return [...lines, text(backupNote(logFigures() ?? {}))].filter(Boolean);
        })));
        """;

    // The number of findings, and the changes of a ClusterState that cause them.
    private static readonly (int Count, string[] Changes)[] Cases =
    [
        (0, []),
        (0, [Durable]),
        (2, ["5 gone"]),
        (2, ["2 gone"]),
        (3, ["25 gone"]),
        (1, ["5 master_link_status:down"]),
        (2, ["2 aof_last_write_status:err", "6 rdb_last_bgsave_status:err"]),
        (1, ["3 aof_load_failed_commands:2"]),
        (2, ["123 maxmemory:1000", "123 used_memory:970", "3 mem_not_counted_for_evict:80", "123 maxmemory_policy:noeviction"]),
        (1, ["123 maxmemory:9", "123 used_memory:9", "12 maxmemory_policy:volatile-lru", "3 maxmemory_policy:allkeys-lru",
            "1 db0:keys=1,expires=1"]),
        (2, ["12 main_thread_busy_percent:90", "3 main_thread_busy_percent:89", "1 main_thread_cpu_percent:74",
            "2 main_thread_cpu_percent:75", "2 io_threads:2"]),
        (3, [Durable, "25 gone"]),
        (2, [Durable, "2 gone"]),
        (1, [Durable, "2 busy"]),
        (2, [Durable, "2 gone", "5 durability_state:stopped", "5 durability_waits_for:@2", "5 durability_stop_reason:No @2. Ask."]),
        (3, [Durable, "125 durability_storage_error:the disk is full"]),
        (1, [Durable, "4 durability_data_incomplete:1"]),
        (1, [Durable, "3 durability_mode:starting"]),
        (1, [Durable, "3 durability_slots_taken:7-9", "3 durability_slots:"]),
        (2, [Durable, "5 durability_state:syncing", "2 durability_warnings:one-copy"]),
        (2, [Durable, "13 durability_warnings:no-majority,no-persistence"]),
        (2, [Durable, "1 durability_kept_path:/my data/kept-committed-1.rdb", "2 durability_kept_path:/d/kept-script-1.rdb"]),
        (1, [Durable, Logged, "2 changes_enabled:0"]),
        (2, [Durable, Logged, "4 aof_enabled:0", "2 changes_stamp_ahead_ms:5001"]),
        (1, [Durable, Logged, "1 changes_warnings:no-backup"]),
        (2, [Durable, Logged, "1 changes_warnings:reader-at-risk,no-backup", "1 changes_backup_position:5-0",
            "1 changes_backup_idle_ms:200000", "1 changes_readers_at_risk:2", "1 changes_slowest_lag_ms:61900",
            "1 changes_reader0:kind=plain,at_risk=1,name=a,name=b"]),
        (0, [Logged, "1 changes_standby_idle_ms:9999", "1 changes_standby_lag_ms:9999"]),
        (1, [Logged, "1 changes_standby_idle_ms:5", "1 changes_standby_lag_ms:10000"]),
        (1, [Logged, "1 changes_standby_idle_ms:5", "1 changes_standby_lag_ms:5", "1 changes_standby_slots:8192"]),
        (1, [Logged, "1 changes_standby_idle_ms:10000", "1 changes_standby_lag_ms:12000"]),
        (1, ["123 standby_state:sealed"]),
        (1, ["12 standby_state:sealed"]),
        (1, [.. Standby("none", 0), "3 standby_state:sealed"]),
        (0, Standby("catching-up", 9999)),
        (1, Standby("source-unreachable", -1)),
        (1, [.. Standby("copying", -1), "123 standby_state:copying", "123 standby_promotable_stamp:0"]),
        (1, [.. Standby("stopped", 5), "123 standby_state:stopped"]),
        (1, [.. Standby("stopped", 5), "123 standby_state:stopped", "123 standby_source:it's;far:6379"]),
        .. "other-shard catching-up source-stalled paused disk".Split(' ').Select(static cause => (1, Standby(cause, 10_000))),
        .. "out-of-memory unsupported changes-lost new-era other-source diverged".Split(' ').Select(static cause =>
            (1, (string[])[.. Standby(cause, 5), "2 standby_needs_operator:1", "2 standby_cause_detail:A detail. Some advice."])),
    ];

    [Fact]
    public void The_page_and_the_tool_agree()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v node"]).Code == 0, "There is no Node.js here");
        ClusterState[] states = [.. Cases.Select(static each => new ClusterState(each.Changes))];
        string[][] ofPage = OfPage([.. states.Select(static state => state.Status())]);
        Assert.All(Cases, (each, index) =>
        {
            string[] ofTool = [.. states[index].OfTool().Where(static line => !Regex.IsMatch(line, OnlyOfTool))
                .Select(static line => line.Replace(Invocation.Of("cli"), "hexad cli", StringComparison.Ordinal)).Order()];
            Assert.Equal(string.Join('\n', ofTool), string.Join('\n', ofPage[index].Order()));
            Assert.Equal(each.Count, ofTool.Length);
        });
    }

    private static string[] Standby(string cause, int lagMs) =>
    [
        "123 standby_state:following", "123 standby_source:far:6379", "123 standby_promotable_stamp:1800000000123",
        $"123 standby_lag_ms:{lagMs}", "13 standby_cause:other-shard", $"2 standby_cause:{cause}",
    ];

    // Node.js takes the files for modules only beside a package.json that says so.
    private static string[][] OfPage(JsonArray states)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-advice-").FullName;
        try
        {
            foreach (string file in Directory.GetFiles(SourceTree.PathTo("src/node/Web/dashboard"), "*.js"))
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
            File.WriteAllText(Path.Combine(folder, "package.json"), """{ "type": "module" }""");
            File.WriteAllText(Path.Combine(folder, "page.js"), Page);
            Outcome outcome = Shell.Run("node", [Path.Combine(folder, "page.js")], states.ToJsonString());
            Assert.True(outcome.Code == 0, outcome.ToString());
            return [.. JsonNode.Parse(outcome.Output)!.AsArray().Select(static lines => lines!.AsArray().GetValues<string>().ToArray())];
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}

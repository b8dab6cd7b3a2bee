using System;
using System.Linq;

namespace Hexad.Guide;

/// <summary>For pages that go on from docs/start/setup.md.</summary>
public abstract class MachinesScene : PageScene
{
    private protected const string SetupPage = "docs/start/setup.md";

    /// <summary>Defines <c>refused TEXT COMMAND…</c>: the command must fail with that text. The file "said" has it.</summary>
    private protected const string Refused = """
        refused() { text=$1; shift; if "$@" > said 2>&1; then cat said; exit 1; fi; cat said; grep -q -e "$text" said; }
        """;

    /// <summary>Defines <c>await COMMAND…</c>, which repeats the command until it succeeds, or fails at a deadline.</summary>
    private protected const string Await = """
        await() { end=$(($(date +%s) + 240)); until "$@"; do test $(date +%s) -lt $end; sleep 0.5; done; }
        """;

    /// <summary>Gives the logs and the history of HEXAD_DIR's cluster a marked password, key and value. No key stays.</summary>
    private protected const string MarkSecrets = $"""
        hexad cli auth nobody {LeakSearch.Mark}password | grep WRONGPASS
        slow="for i = 1, 1e7 do end; redis.call('SET', KEYS[1], ARGV[1]); return redis.call('DEL', KEYS[1])"
        hexad cli -e eval "$slow" 1 {LeakSearch.Mark}key {LeakSearch.Mark}value
        """;

    /// <summary>Puts into a log what a user without keys gets from machine a, after <see cref="MarkSecrets"/>.</summary>
    private protected const string WatchWithoutKeys = $"""
        hexad cli -e acl setuser watcher on '>{LeakSearch.Mark}login' '+cluster|report' +info +slowlog '+client|list'
        for page in '' status.json history.json metrics; do
            curl -sf --cacert a/ca.crt -u watcher:{LeakSearch.Mark}login "https://127.0.0.1:9121/$page" >> watcher.log
        done
        for call in 'slowlog get -1' 'info everything' 'client list'; do
            hexad cli -e --no-auth-warning --user watcher --pass {LeakSearch.Mark}login $call >> watcher.log
        done
        hexad cli -e acl deluser watcher
        """;

    /// <summary>Plays a <c>console</c> block on a machine: a to i are 127.0.0.1 and up, and x to z are 127.0.1.1 and up.</summary>
    private protected static string On(char machine, string block) => Played(block,
        $"HEXAD_DIR=$PWD/{machine} ADDRESS=127.0.{(machine >= 'x' ? $"1.{machine - 'x' + 1}" : $"0.{machine - 'a' + 1}")}");

    /// <summary>Lets machines join the cluster of another, as the page of the set-up says.</summary>
    private protected static string Joins(char member, string machines) => string.Concat(machines.Select(machine =>
        $"export TOKEN=$(hexad token --dir {member})\n" + On(machine, Sessions(Section(SetupPage, "Two more machines"))[0])));

    /// <summary>Makes the machines a, b and c at 127.0.0.1 to 127.0.0.3, with the keys alice and bob. HEXAD_DIR is a.</summary>
    private protected static string[] ThreeMachines => Commands(Section(SetupPage, "Try it on one computer"));

    /// <summary>The same with three shards of two copies.</summary>
    private protected static string[] ThreeShardedMachines => Array.ConvertAll(ThreeMachines,
        static block => block.Replace("hexad create", "hexad create --sharded --replicas 1", StringComparison.Ordinal));
}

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

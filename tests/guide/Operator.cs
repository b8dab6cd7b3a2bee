using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// The user who follows the guide, with the client and cluster tool of Hexad or those of Debian. Both print
/// the same.
/// </summary>
/// <param name="cli">The client program.</param>
/// <param name="trib">The program redis-trib; null if there is only "redis-cli --cluster".</param>
public sealed class Operator(string cli, string? trib)
{
    /// <summary>Whether the tools are those of Hexad.</summary>
    public bool IsHexads => trib is not null;

    /// <summary>Sends a command; returns the output without the line end.</summary>
    public string Ask(Instance node, params string[] command)
    {
        Outcome outcome = Shell.Run(cli, ["-h", node.Host, "-p", node.Port.ToString(), .. command], limitMs: 20_000);
        return (outcome.Output + outcome.Error).TrimEnd('\n', '\r');
    }

    /// <summary>Sends a command to the node that has the slot of its key.</summary>
    public string AskCluster(Instance node, params string[] command) => Ask(node, ["-c", .. command]);

    /// <summary>Sends lines to the prompt of "redis-cli -c"; returns the printed lines.</summary>
    public IReadOnlyList<string> Type(Instance node, params string[] lines)
    {
        Outcome outcome = Shell.Run(cli, ["-c", "--no-raw", "-h", node.Host, "-p", node.Port.ToString()], string.Join('\n', lines) + "\n");
        Assert.True(outcome.Code == 0, outcome.ToString());
        // The prompt adds the duration of a command that has taken half a second or more.
        return [.. outcome.Output.TrimEnd('\n').Split('\n').Where(static line => !Regex.IsMatch(line, @"^\(\d+\.\d\ds\)$"))];
    }

    /// <summary>Creates a cluster of primaries, and confirms the plan.</summary>
    public Outcome Create(IEnumerable<Instance> masters, string answer = "yes\n")
    {
        string[] addresses = masters.Select(m => m.Address).ToArray();
        return trib is not null
            ? Shell.Run(trib, ["create", .. addresses], answer)
            : Shell.Run(cli, ["--cluster", "create", .. addresses], answer);
    }

    /// <summary>Adds a node as a replica.</summary>
    public Outcome AddReplica(Instance added, Instance existing, string masterId) => trib is not null
        ? Shell.Run(trib, ["add-node", "--slave", "--master-id", masterId, added.Address, existing.Address])
        : Shell.Run(cli, ["--cluster", "add-node", added.Address, existing.Address, "--cluster-slave", "--cluster-master-id", masterId]);

    /// <summary>Runs check or info.</summary>
    public Outcome Inspect(string what, Instance node) => Shell.Run(cli, ["--cluster", what, node.Address]);
}

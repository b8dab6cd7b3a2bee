using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>What every build of the program must be able to do: a cluster fails over, saves, and starts again with its data.</summary>
internal static class FailoverTrial
{
    private const int NodeTimeoutMs = 15_000;
    private const int Keys = 30;

    /// <summary>Runs the trial; returns the reply to INFO server.</summary>
    /// <param name="program">The words that start the program.</param>
    internal static string Run(params string[] program)
    {
        using var cluster = new ProcessCluster();
        int port = FreePorts.Take(3);
        for (int i = 0; i < 3; i++) cluster.Add([.. program, "server"], "127.0.0.1", port + i, NodeTimeoutMs);
        cluster.Start();
        cluster.Create([.. program, "cli"], count: 3, replicas: 2);
        cluster.AwaitHealth();
        ServerProcess first = cluster.Nodes.Single(IsPrimary);

        // The values grow to 3 MB, through every kind of memory.
        string writes = $"for i = 1, {Keys} do redis.call('set', '{{a}}' .. i, string.rep(i % 10, i ^ 4 * 4)) end "
            + "redis.call('del', '{a}29')";
        Type(first, "CONFIG SET appendonly yes", $"EVAL \"{writes}\" 1 {{a}}", "WAIT 2 0");
        first.Kill();
        Patience.Until(() => cluster.Nodes.Any(IsPrimary), "a replica has taken over", explanation: cluster.Views);
        cluster.Start();
        cluster.AwaitHealth();
        Assert.Equal("OK\n", Type(cluster.Nodes.Single(IsPrimary), "SET {a}29 new"));

        foreach (ServerProcess node in cluster.Nodes.OrderBy(IsPrimary).ToList())
        {
            Assert.Equal("OK\n", Type(node, "SAVE"));
            Assert.Equal(0, node.Stop());
        }

        cluster.Start();
        cluster.AwaitHealth();
        Assert.Equal(
            $"{Keys}\nnew\n{28 * 28 * 28 * 28 * 4}\n888\n",
            Type(cluster.Nodes.Single(IsPrimary), "DBSIZE", "GET {a}29", "STRLEN {a}28", "GETRANGE {a}28 -3 -1"));
        return Type(first, "INFO server");

        string Type(ServerProcess node, params string[] lines)
        {
            Outcome outcome = Shell.Run(program[0], [.. program[1..], "cli", "-p", $"{node.Port}"], string.Join('\n', lines) + "\n");
            Assert.True(outcome.Code == 0 && !outcome.Output.Contains("ERR"), outcome.ToString());
            return outcome.Output;
        }
    }

    private static bool IsPrimary(ServerProcess node)
    {
        string role = "";
        Patience.Until(() => !node.Runs || (role = node.Field("role", "INFO", "replication")).Length > 0, $"{node.Address} answers");
        return role == "master";
    }
}

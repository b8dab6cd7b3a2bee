using System;
using Hexad.Simulator.RealHost;
using Hexad.Simulator.Scale;

namespace Hexad.Simulator;

/// <summary>
/// The commands for schedules, which the program of <c>tests/tools/Life</c> runs after the word <c>sim</c>:
///
///     run           [--seed N] [--schedules M | --minutes M] [--jobs J] [--report R] [--bug NAME] [--durable | --standby] [--no-shrink]
///     scenario NAME [--seed N] [--schedules M] [--bug NAME]
///     find-bug NAME [--seed N] [--schedules M] [--jobs J]
///     with any:     [--faults 1,4] [--variant V] [--load A,B] [--under A,B] [--commit Q] [--verbose] [--log] [--key NAME] [--twice]
///     host          [--seed N] [--schedules M | --minutes M] [--jobs J] [--log] [--twice]
///     scale NODES   [--seed N] [--log]
///     traffic SHARDS,SHARDS… [--seed N]
///     writes
///
/// <c>run</c> plays the scenarios of consecutive seeds, and <c>scenario</c> a named one. They end with 0 when nothing was found, and when
/// 1,000 or more drawn scenarios have reached everything that is counted. A failing one is shrunk and printed with the arguments that play
/// it again. <c>find-bug</c> puts a bug into the nodes and ends with 0 when a drawn scenario has found it. <c>--report</c> prints the
/// counts after every R schedules. <c>--log</c> shows what the nodes log, and with <c>--key</c> also which nodes have a key.
/// <c>--durable</c> draws only durable clusters. <c>--load</c> gives every schedule these side loads, or <c>none</c>.
/// <c>--commit</c> gives every durable cluster the quorum <c>all</c> or <c>majority</c>; otherwise half of the drawn ones have each.
/// <c>--under</c> gives every schedule these conditions of a comparison with one server, or <c>All</c> or <c>None</c>.
/// <c>--standby</c> draws two clusters, of which one follows the other and is promoted in the end.
/// <c>--without RULE</c> switches one of the rules of a standby off.
/// <c>--twice</c> plays each schedule twice and compares. A node that never ends a step is found too, and ends the program with 1.
/// <c>host</c> plays schedules of one node on the real host, until one has a violation.
/// <c>scale</c> prints the traffic of a large cluster, and how long it takes to form and to replace a third of its primaries.
/// <c>traffic</c> prints the messages and bytes between nodes for a call on primary-port.
/// <c>writes</c> prints the syncs and round trips of durable writes.
/// </summary>
public static class Program
{
    private const int Usage = 2;

    public static int Run(string[] arguments)
    {
        if (arguments is ["writes"])
        {
            WritePath.Print(Console.Out);
            return 0;
        }

        Choices choices;
        try
        {
            choices = new Choices(arguments);
        }
        catch (FormatException wrong)
        {
            Console.Error.WriteLine(wrong.Message);
            return Usage;
        }

        if (choices.RunsRealHost) return new HostCampaign(choices, Console.Out).Play();
        if (choices.ScaleNodes is { } nodes)
            return new LargeCluster(nodes, choices.Seed, Console.Out) { Log = choices.Log ? Console.Out : null }.Play();
        if (choices.TrafficShards is not { } shards) return new ScheduleCampaign(choices, Console.Out).Play();
        PortTraffic.Print(shards, choices.Seed, Console.Out);
        return 0;
    }
}

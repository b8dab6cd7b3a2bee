using System;
using System.Globalization;
using Hexad.Processes;

namespace Hexad.Bench.Resharding;

/// <summary>How long it takes to move a third of the slots to another node, and what a client that writes to them notices.</summary>
internal static class ReshardingBenchmark
{
    public static readonly Subcommand Command = new("resharding", "moves a third of the slots while a client writes to them", """
        [--server "out/hexad server"] [--peer redis-server] [--tool redis-cli] [--keys 5000000] [--fields 2000000]
        [--cases peer,atomic,classic]
        Each case is a fresh cluster of three primaries. The first has all keys, small ones and one hash of 100 bytes a field, which go to
        the second:
          atomic    CLUSTER MIGRATION IMPORT, Hexad
          classic   --cluster reshard of the tool, Hexad
          peer      the same, with the peer's servers
        Ends with 1 if a key or a count that was acknowledged is missing afterwards.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string[] server = given.Server("server");
        string[] peer = given.Text("peer", "redis-server").Split(' ');
        string tool = given.Text("tool", "redis-cli");
        int keys = given.Number("keys", 5_000_000), fields = given.Number("fields", 2_000_000);
        double peerSeconds = 0;
        bool isWhole = true;
        string cases = given.Text("cases", "peer,atomic,classic");
        foreach ((string name, string[] program, bool isAtomic) in
            ((string, string[], bool)[])[("peer", peer, false), ("atomic", server, true), ("classic", server, false)])
        {
            if (!cases.Contains(name, StringComparison.Ordinal)) continue;
            using var third = new MovingThird(program, tool, keys, fields);
            MoveResult result = third.Move(isAtomic);
            if (name == "peer") peerSeconds = result.Seconds;
            isWhole &= result.Missing.Length == 0;
            string longest = result.LongestIterationMs < 0 ? "" : $", longest event-loop iteration {result.LongestIterationMs:F0} ms";
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{name,-8} {result.Seconds,7:F1} s  {peerSeconds / result.Seconds,6:F2} x the peer  {result.Counts} counts, " +
                $"longest wait {result.LongestWaitMs:F0} ms{longest}{result.Missing}"));
        }

        return isWhole;
    }
}

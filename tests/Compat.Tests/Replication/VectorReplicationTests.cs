// Vector sets between Hexad and Redis 8.8. Each server builds its graph in its own way, so the contents are compared: the names, the
// stored bits of every vector, and the attributes. Where a graph was copied, the links are compared too.
using System.Collections.Generic;
using System.Linq;
using Hexad.Compat.Tests.Commands;
using Hexad.Compat.Tests.Differential;
using Hexad.Core;
using Hexad.Processes;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

public sealed class VectorReplicationTests
{
    private const string Redis = "redis-8.8";
    private static readonly string[] Options = ["--save", "", "--repl-backlog-size", "100mb", "--repl-diskless-sync-delay", "0"];

    private readonly VectorCalls _calls = new(new SeededRandom(TypeTests.Number("HEXAD_DIFF_SEED", 1)), nameCount: 300, dimensions: 70);

    [Fact]
    public void Hexad_follows_takes_over_and_hands_back_with_equal_contents()
    {
        using Server real = Server.OfVersion(Redis, Options), ours = Server.Ours(Options);
        Write(real);
        ours.Follow(real);
        AssertSame(real, ours, withLinks: true);
        foreach ((Server primary, Server replica) in new[] { (real, ours), (ours, real), (real, ours) })
        {
            if (primary.Info("role") != "master") HandOver(replica, primary);
            Write(primary);
            AssertSame(primary, replica, withLinks: false);
        }

        Assert.Equal(("1", "0"), (real.Info("sync_full"), ours.Info("sync_full")));
    }

    [Fact]
    public void Graphs_pass_through_snapshots_and_payloads_in_both_directions()
    {
        using Server real = Server.OfVersion(Redis, Options), ours = Server.Ours(Options);
        Write(ours);
        real.Follow(ours);
        AssertSame(ours, real, withLinks: true);
        real.Call("REPLICAOF", "NO", "ONE");
        foreach ((Server from, Server to) in new[] { (real, ours), (ours, real) })
        {
            Write(from);
            using RawClient source = new(from.Port), target = new(to.Port);
            foreach (string key in _calls.Keys)
                Assert.Equal("+OK\r\n", target.Call("RESTORE", key, "0", Value.Parse(source.Call("DUMP", key)).Text, "REPLACE"));
            Assert.Equal(Contents(from, withLinks: true), Contents(to, withLinks: true));
        }
    }

    [Fact]
    public void Filters_pass_the_same_elements_and_have_the_same_errors()
    {
        using Server real = Server.OfVersion(Redis, Options), ours = Server.Ours(Options);
        string[][] calls =
        [
            .. Enumerable.Range(0, 60).Select(i =>
                (string[])["VADD", "k", "VALUES", "2", "1", $"{i}", $"e{i}", "SETATTR", _calls.Attributes()]),
            .. Enumerable.Range(0, 4000).Select(i =>
                (string[])["VSIM", "k", "ELE", "e0", "COUNT", "99", "TRUTH", "NOTHREAD", "FILTER", _calls.Filter(depth: i % 4)]),
        ];
        foreach ((string[] call, Value expected, Value actual) in calls.Zip(Run(real, calls), Run(ours, calls)))
            Assert.Equal($"{call[^1]} => {expected.Sorted()}", $"{call[^1]} => {actual.Sorted()}");
    }

    private static void HandOver(Server primary, Server replica)
    {
        Server.Until(() => primary.Call("FAILOVER", "TO", "127.0.0.1", $"{replica.Port}") == "OK", "the failover begins");
        replica.Await("role", "master");
        primary.Await("master_failover_state", "no-failover");
    }

    // Redis does not propagate a VADD that replaces a vector, so the element is removed first.
    private void Write(Server server)
    {
        IEnumerable<string[]> writes = Enumerable.Range(0, 1200).Select(_ => _calls.NextWrite());
        string[][] calls = [.. writes.SelectMany(call => call[0] == "VADD" ? [["VREM", call[1], NameIn(call)], call] : (string[][])[call])];
        Assert.DoesNotContain(Run(server, calls), reply => reply.IsError);
    }

    private static string NameIn(string[] call) => call.First(argument => argument is ['e', _, ..] and { Length: < 5 });

    private void AssertSame(Server primary, Server replica, bool withLinks)
    {
        replica.Await("master_link_status", "up");
        primary.Call("INCR", "comparisons");
        Patience.Until(() => primary.Call("WAIT", "1", "200") == "1", "the replica has every write", explanation: () => replica.Log);
        Assert.Equal(Contents(primary, withLinks), Contents(replica, withLinks));
    }

    private List<string> Contents(Server server, bool withLinks)
    {
        List<string> lines = [];
        foreach (string key in _calls.Keys)
        {
            string[] names = server.Call("VRANGE", key, "-", "+").Split(' ');
            Assert.True(names.Length > 50, $"{key} has {names.Length} elements");
            lines.Add($"{Run(server, [["VINFO", key]])[0].Without("max-level", "vset-uid", "hnsw-max-node-uid")}");
            Value[] replies = Run(server, [.. names.SelectMany(name =>
                (string[][])[["VEMB", key, name, "RAW"], ["VGETATTR", key, name], ["VLINKS", key, name]])]);
            lines.AddRange(names.Zip(replies.Chunk(3), (name, of) => $"{key} {name} {of[0].Items[1]} "
                + $"{string.Join(' ', of[0].Items[2..].Select(factor => double.Parse(factor.Text)))} {of[1]} "
                + (withLinks ? of[2].Map((layer, _) => layer.Sorted()) : "")));
        }

        return lines;
    }

    private static Value[] Run(Server server, string[][] calls)
    {
        server.Call("PING");
        using var client = new RawClient(server.Port);
        client.Send(calls);
        return [.. calls.Select(_ => Value.Parse(client.Receive()))];
    }
}

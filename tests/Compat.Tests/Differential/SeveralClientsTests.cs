// The port of three shards against a standalone Redis, with what DifferentialTests leaves out: several clients on several nodes send
// pipelines alternately, two of them have few rights, keys expire, and slots move from shard to shard meanwhile.
//
// HEXAD_DIFF_SEED sets the seed of the first episode, HEXAD_DIFF_EPISODES their number.
using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Hexad.Compat.Tests.Commands;
using Hexad.Compat.Tests.Replication;
using Hexad.Core;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

public sealed class SeveralClientsTests : IDisposable
{
    private const int Admin = 0, FewCommands = 3, FewKeys = 4, LifeMs = 2, ShownCalls = 15;

    // What a node may be tempted to send for a client.
    private static readonly string[] Tempting =
    [
        "dump", "restore", "del", "unlink", "exists", "type", "pttl", "pexpireat", "get", "set", "llen", "lindex", "lpop", "rpop", "lpush",
        "rpush", "sadd", "srem", "sismember", "zcard", "zadd", "zpopmin", "zpopmax", "xinfo", "xrevrange", "xread", "mset", "mget",
    ];

    private readonly ClientGroup _real = ClientGroup.OfRedis(), _ours = ClientGroup.OfShards();
    private readonly List<(Call Call, string Text)> _history = [];
    private ulong _seed;
    private long _began;

    [Fact]
    public void Clients_of_all_nodes_and_with_few_rights_see_one_server_while_keys_expire_and_slots_move()
    {
        ulong first = TypeTests.Number("HEXAD_DIFF_SEED", 1), count = TypeTests.Number("HEXAD_DIFF_EPISODES", 10);
        for (_seed = first; _seed < first + count; _seed++) RunEpisode(new SeededRandom(_seed));
    }

    [Fact]
    public void Clients_of_all_nodes_see_each_other_their_subscriptions_and_their_slow_commands()
    {
        Run(Admin, [Call.Of("CONFIG SET slowlog-log-slower-than 0")]);
        for (int client = 1; client < ClientGroup.Size; client++)
        {
            Run(client, [Call.Of("HELLO 3"), Call.Of($"CLIENT SETNAME c{client}"), Call.Of($"SET key{client} v")]);
            Run(client, [Call.Of($"SUBSCRIBE all c{client}"), Call.Of($"PSUBSCRIBE p{client % 2}*"), Call.Of($"SSUBSCRIBE s{client % 3}")]);
        }

        string[] views = ["PUBSUB NUMSUB all c1 x", "PUBSUB CHANNELS", "PUBSUB NUMPAT", "PUBSUB SHARDCHANNELS", "PUBSUB SHARDNUMSUB s1 s2"];
        Run(Admin, [.. views.Select(Call.Of), Call.Of("CLIENT LIST TYPE pubsub")]);
        Assert.Equal(SlowKeys(_real), SlowKeys(_ours));
        Run(Admin, [Call.Of("CLIENT KILL TYPE pubsub"), .. views.Select(Call.Of)]);

        static string[] SlowKeys(ClientGroup group) => [.. Value.Parse(group[Admin].Call("SLOWLOG", "GET", "-1")).Items
            .Select(entry => entry.Items[3].Items).Where(words => words[0].Text == "SET").Select(words => words[1].Text).Order()];
    }

    public void Dispose()
    {
        _real.Dispose();
        _ours.Dispose();
    }

    // A moved value may get another encoding, and whether an expired key is still counted depends on what has looked at it.
    private static bool IsDefined(Call[] step) => !step.Any(call => call.Is("RESET") || call.Has("maxmemory"))
        && !step.SelectMany(call => call.Inner.Append(call)).Any(call => call.Is("DBSIZE", "RANDOMKEY", "OBJECT", "SCAN"));

    private void RunEpisode(SeededRandom random)
    {
        List<Call[]> all = new Episode(Reference.Redis, _seed, isForPort: true).Steps;
        Start(random, all[0]);
        Queue<Call[]> steps = new(all.Skip(1).Select(step => step.Where(call => !call.Is("OBJECT ENCODING")).ToArray())
            .Where(step => step.Length > 0 && IsDefined(step)));
        string[] keys = [.. steps.SelectMany(step => step).Where(call => !call.IsDamaged).SelectMany(PortSteps.KeysOf)];
        for (bool isSame = true; isSame && steps.Count > 0;)
        {
            int client = random.Below(ClientGroup.Size);
            if (random.Percent(8)) Expire(random.Pick(keys), random.Pick(keys));
            if (random.Percent(8)) Move(PortSteps.KeysOf(steps.Peek()[0]) is [string next, ..] ? next : random.Pick(keys));
            if (steps.Peek()[0].Is("WATCH"))
            {
                // A watched key whose slot moves counts as changed.
                _ours.AwaitMove();
                Call[] step = steps.Dequeue();
                isSame = Run(client, step[..1]) && Run(random.Below(ClientGroup.Size), step[1..2]) && Run(client, step[2..]);
                continue;
            }

            List<Call[]> pipeline = [];
            for (int left = random.Pick(1, 1, 3, 12); left > 0 && steps.TryPeek(out Call[]? step) && !step[0].Is("WATCH"); left--)
                pipeline.Add(steps.Dequeue());
            isSame = Run(client, [.. pipeline]);
        }
    }

    private void Start(SeededRandom random, Call[] start)
    {
        _history.Clear();
        _began = Stopwatch.GetTimestamp();
        for (int client = 0; client < ClientGroup.Size; client++)
        {
            _real.Disconnect(client);
            _ours.Disconnect(client);
        }

        string denied = string.Join(' ', Tempting.Where(_ => random.Percent(40)).Select(name => "-" + name).Append("-unwatch"));
        Run(Admin, start,
        [
            Call.Of($"DEBUG SET-ACTIVE-EXPIRE {random.Pick(0, 0, 1)}"),
            Call.Of($"ACL SETUSER c{FewCommands} reset on nopass ~* +@all -@admin -@connection +echo {denied}"),
            Call.Of($"ACL SETUSER c{FewKeys} reset on nopass %R~?* ~*{random.Pick("1", "[12]", "[^1]")} +@all -@admin"),
        ]);
        for (int client = 1; client < ClientGroup.Size; client++)
            Run(client, [Call.Of($"HELLO {random.Pick(2, 3)}" + (client >= FewCommands ? $" AUTH c{client} any" : ""))]);
    }

    private void Expire(params string[] keys)
    {
        Run(Admin, [.. keys.Distinct().Select(key => new Call("PEXPIRE", key, $"{LifeMs}"))]);
        // Reading a key would remove it, so this waits for the clock that all servers share.
        long expiredAtMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + LifeMs + 1;
        Server.Until(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > expiredAtMs, "the keys have expired");
    }

    private void Move(string key)
    {
        _history.Add((new Call("GET", key), $"(the slot of {key} begins to move)"));
        _ours.BeginMove(key);
    }

    // Returns false if the servers now differ in a known way.
    private bool Run(int client, params Call[][] steps)
    {
        // These make a move fail, and the wait for it would never end.
        IEnumerable<Call> calls = steps.SelectMany(step => step).SelectMany(call => call.Inner.Append(call));
        if (calls.Any(call => call.Is("FLUSHALL", "FLUSHDB", "SWAPDB"))) _ours.AwaitMove();
        List<string>[] expected = _real.Run(client, steps), actual = _ours.Run(client, steps);
        Comparison comparison = new((long)Stopwatch.GetElapsedTime(_began).TotalMilliseconds + 2, excuses: true);
        foreach ((int i, Call[] step) in steps.Index())
        {
            _history.AddRange(step.Select(call => (call, $"{client}: {call}")));
            if (KnownDifferences.HasDiverged(step, expected[i])) return false;
            if (ServerPair.CompareReplies(comparison, i, step, expected[i], actual[i]) is not { } mismatch) continue;
            HashSet<string> keys = [.. step.SelectMany(PortSteps.KeysOf)];
            IEnumerable<string> before = _history.SkipLast(step.Length).Where(past => keys.Overlaps(past.Call.Arguments.Skip(1)))
                .Select(past => past.Text).TakeLast(ShownCalls);
            Assert.Fail($"seed {_seed}: {mismatch.Subject}\n  {string.Join("\n  ", before)}\n  {client}: {string.Join<Call>("; ", step)}"
                + $"\n  real: {mismatch.Expected}\n  ours: {mismatch.Actual}");
        }

        return true;
    }
}

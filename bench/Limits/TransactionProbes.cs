using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>The limits of transactions across slots. <see cref="ProbedCluster"/> states where the keys are.</summary>
internal static class TransactionProbes
{
    private const int CallTimeoutMs = 3000, SlotOfA = 15_495;

    // Of which a 24th is 42.7 MB.
    private const int SmallCapMb = 1024;

    private const string Small = "--cluster-transaction-max-bytes 4mb", Endless = "redis.call('SET', KEYS[1], 'begun') while true do end";

    private static readonly string Megabyte = new('x', 1 << 20);
    private static readonly string Hasty = $"--cluster-call-timeout {CallTimeoutMs} --cluster-durable-script-timeout 2000";

    public static IEnumerable<Probe> All =>
    [
        new("the values that one command copies", Small, static trial =>
        {
            trial.Prepare("SETRANGE", "a", $"{3 << 20}", "x");
            trial.Below("RENAME", "a", "b");
            trial.Prepare("SETRANGE", "b", $"{4 << 20}", "x");
            trial.Refused("cluster-transaction-max-bytes", "RENAME", "b", "a");
            trial.Expect(trial.Prepare("STRLEN", "b").Integer == (4 << 20) + 1, "the value stays");
        }) { ClusterNodes = 1 },
        new("the keys of a blocking command", "", static trial =>
        {
            trial.Below(["BLPOP", .. Keys(10_000), "0.01"]);
            trial.Refused("at most 10000 keys", ["BLPOP", .. Keys(10_001), "0"]);
        }) { ClusterNodes = 1 },
        new("the arguments of its commands", Small, static trial =>
        {
            Arguments(trial, 4, "cluster-transaction-max-bytes");
            trial.Refused("cluster-transaction-max-bytes", "watched keys", static link =>
            {
                foreach (string key in Keys(4)) link.Call("WATCH", key + Megabyte);
                Send(link, ["SET", "a", "1"], ["SET", "b", "1"]);
            });
        }) { ClusterNodes = 1 },
        new("the arguments of its commands", "", static trial => Arguments(trial, 43, "a 24th"))
            { ClusterNodes = 1, CapMb = SmallCapMb },
        new("its commands on one shard", "", NamedScripts) { ClusterNodes = 3, CapMb = SmallCapMb },
        new("its replies", "", Replies) { ClusterNodes = 1, CapMb = SmallCapMb },
        new("waiting for locks", Hasty, Waiting) { ClusterNodes = 3 },
        new("its scripts on each shard", "", static trial => LongScript(trial, 5000)) { ClusterNodes = 3 },
        new("its scripts on each shard", Hasty, static trial => LongScript(trial, 1000)) { ClusterNodes = 3 },
        new("a lock of a client whose node", "", AbandonedLock) { ClusterNodes = 3 },
        new("a slot move that waits", Hasty, SlotMove) { ClusterNodes = 3 },
    ];

    private static void Arguments(Trial trial, int excessMb, string error)
    {
        string[][] writes = [.. Keys(excessMb).Select(static key => (string[])["SET", key, Megabyte])];
        trial.Refused(error, "large arguments", link => Send(link, writes));
        trial.Expect(trial.Prepare("DBSIZE").Integer == 0, "nothing has run");
        trial.Below("smaller arguments", link => Send(link, writes[1..]));
    }

    // Only the shard has the scripts. If the client's node has them too, they count as arguments.
    private static void NamedScripts(Trial trial)
    {
        string comment = new('x', 10 << 20);
        using Connection shard = Connection.Open(trial.Nodes[1].Endpoint, Trial.Patient);
        string[] ids = [.. Enumerable.Range(0, 5).Select(i => shard.Call("SCRIPT", "LOAD", $"return {i} --{comment}").Text)];
        string[][] calls = [["INCR", "a"], .. ids.Select(static id => (string[])["EVALSHA", id, "1", "b"])];
        trial.Below("40 MB of scripts", link => Send(link, calls[..^1]));
        trial.Refused("bytes on a shard", "50 MB of scripts", link => Send(link, calls));
        trial.Expect(trial.Prepare("GET", "a").Text == "1", "only the first transaction has run");
    }

    private static void Replies(Trial trial)
    {
        trial.Prepare("SET", "a", Megabyte);
        string[][] reads = [.. Enumerable.Repeat<string[]>(["GET", "a"], 43)];
        trial.Below("42 MB of replies", link => Send(link, [.. reads[1..], ["GET", "b"]]));
        trial.Refused("The replies of a transaction", "a read", link => Send(link, [.. reads, ["GET", "b"]]));
        trial.Refused("UNCOMMITTED", "a write", link => Send(link, [.. reads, ["INCR", "b"]]));
        trial.Expect(trial.Prepare("GET", "b").Text == "1", "the write has run once");
    }

    private static void Waiting(Trial trial)
    {
        WhileLocked(trial, () =>
        {
            trial.Awaits(CallTimeoutMs);
            trial.Refused("TRYAGAIN", "MSET", "a", "late", "d", "late");
            trial.Awaits(CallTimeoutMs);
            trial.Refused("EXECABORT Transaction discarded because of: TRYAGAIN", "a locked slot",
                static link => Send(link, ["SET", "a", "late"], ["SET", "d", "late"]));
        });
        trial.Prepare("CLIENT", "PAUSE", "60000", "WRITE");
        trial.Awaits(CallTimeoutMs);
        trial.Refused("TRYAGAIN", "MSET", "b", "late", "d", "late");
        trial.Prepare("CLIENT", "UNPAUSE");
        trial.Expect(trial.Prepare("MGET", "a", "b", "d").Elements.All(static value => value.Text != "late"), "nothing has run");
    }

    private static void LongScript(Trial trial, int limitMs)
    {
        trial.Awaits(limitMs);
        Reply? reply = trial.Answered("an endless script", static link => Send(link, ["EVAL", Endless, "1", "a"], ["SET", "b", "1"]));
        trial.Expect(reply?.Elements is [{ IsError: true } script, { Text: "OK" }]
            && script.Text.Contains($"may run for {limitMs} ms", StringComparison.Ordinal), "the script fails, and the other command runs");
        trial.Expect(trial.Prepare("MGET", "a", "b").Elements is [{ Text: "begun" }, { Text: "1" }], "both writes are kept");
    }

    // The client's node hangs, so that not even a closed connection reports its end.
    private static void AbandonedLock(Trial trial)
    {
        trial.Prepare("SET", "a", "1");
        trial.Nodes[1].Freeze();
        using Connection client = Connection.Open(ProbedCluster.PrimaryPortOf(trial.Nodes[2]));
        client.Write("RENAME", "a", "b");
        client.Flush();
        Patience.Until(() => trial.Info("txn_locked_slots") == "1", "the slot is locked");
        trial.Nodes[2].Freeze();
        trial.Nodes[1].Thaw();
        trial.Awaits(2000);
        Reply? reply = trial.Answered("a write to the locked slot", static link => link.Write("INCR", "a"));
        trial.Expect(reply is { Integer: 2 }, "the write runs, and RENAME has not");
    }

    private static void SlotMove(Trial trial) => WhileLocked(trial, () =>
    {
        string target = trial.Nodes[2].Call("CLUSTER", "MYID").Text;
        using Connection source = Connection.Open(trial.Nodes[0].Endpoint, Trial.Patient);
        trial.Awaits(CallTimeoutMs / 2);
        trial.Timed("a slot move", () =>
        {
            Reply begun = source.Call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", $"{SlotOfA}", $"{SlotOfA}", "NODE", target);
            trial.Expect(!begun.IsError, $"the move begins: {begun.Text}");
            Patience.Until(() => LastMove("state") == "failed", "the move fails", limitMs: 2 * CallTimeoutMs);
        });
        trial.Expect(NamesTransaction(LastMove("message")), "the move names the transaction");
        trial.Awaits(CallTimeoutMs);
        trial.Timed("CLUSTER SETSLOT", () =>
            trial.Expect(NamesTransaction(source.Call("CLUSTER", "SETSLOT", $"{SlotOfA}", "MIGRATING", target).Text), "SETSLOT fails"));

        string LastMove(string field) => source.Call("CLUSTER", "GETSLOTMIGRATIONS").Elements is [var move] ? move.Find(field)!.Text : "";

        static bool NamesTransaction(string reason) => reason.Contains("is open", StringComparison.Ordinal);
    });

    // The slot of "a" stays locked until the second node has decided. A script delays that for long enough to freeze the node.
    private static void WhileLocked(Trial trial, Action run)
    {
        using Connection client = trial.Connect();
        Send(client, ["EVAL", Endless, "1", "b"], ["SET", "a", "1"]);
        client.Flush();
        Patience.Until(() => trial.Info("txn_intents") == "1", "the first node waits for the decision");
        trial.Nodes[1].Freeze();
        run();
        trial.Nodes[1].Thaw();
        Patience.Until(() => trial.Info("txn_locked_slots") == "0", "the lock ends");
    }

    // The reply of EXEC is the next one.
    private static void Send(Connection link, params string[][] calls)
    {
        link.Call("MULTI");
        foreach (string[] call in calls) link.Call(call);
        link.Write("EXEC");
    }

    private static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(static i => $"k{i}");
}

using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The continuous backup, and restores to a time from it.</summary>
public sealed class PointInTimeTests : ContentsScene
{
    private const int AccountCount = 40, Balance = 1000;

    private readonly Dictionary<ServerProcess, Endpoint> _primaryPorts = [];

    private string History => Path.Combine(Folder, "history");

    [Fact]
    public void Everything_comes_back_from_before_a_flush_across_a_reshard_and_a_crash_of_the_backup()
    {
        ServerProcess[] source = StartLogging(3, replicas: 0), target = StartCluster(1);
        using (var crashed = new Backup(source[0], History))
        {
            crashed.Await("covers the times");
            Assert.Contains("Another backup", Tool("backup", source[0].Address, History, "--cluster-continuous").Output);
            Fill(source);
        }

        AssertSnapshotEndsItsStamp(source[0]);
        using var backup = new Backup(source[0], History);
        Reshard(source[0], source[1], slots: 2000);
        string[] expected = Describe(source, isImport: false);
        Empty(source);
        Assert.DoesNotContain("new span", backup.Stop());
        Assert.Matches("flushall in all slots\nThe backup ends at 20.*A later flush would not be in it",
            Succeed("restore", target[0].Address, History, "--cluster-before-flush"));
        Assert.Equal(expected, Describe(target, isImport: false));

        Empty(target);
        Assert.Contains("It covers the times from", Tool("restore", target[0].Address, History, "--cluster-until", "1h").Output);
        Assert.Contains("needs either", Tool("restore", target[0].Address, History).Output);
        string segment = Directory.GetFiles(History, "changes-*").Single();
        File.WriteAllBytes(segment, File.ReadAllBytes(segment)[..^1]);
        Assert.Contains($"{segment} is damaged", Tool("restore", target[0].Address, History, "--cluster-until", "latest").Output);
        Assert.Empty(Keys(target, 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_earlier_flush_is_undone_in_place_of_one_that_the_backup_has_not_read(bool isPurged)
    {
        ServerProcess[] nodes = StartLogging(3, replicas: 0);
        string[] restore = ["restore", nodes[0].Address, History, "--cluster-only-missing"];
        using (var stopped = new Backup(nodes[0], History))
        {
            stopped.Await("covers the times");
            Write("first");
            Empty(nodes);
            Write("second");
            stopped.Stop();
        }

        string written = Write("third");
        if (isPurged) Succeed("changes", nodes[0].Address, "purge", $"{StampOf(written) + 1}", "--cluster-accept-gap");
        Empty(nodes);
        Outcome refused = Tool([.. restore, "--cluster-before-flush"]);
        Assert.True(refused.Code == 1, $"{refused}");
        Assert.Contains(isPurged ? "its position, or else latest" : "let it catch up", refused.Output, StringComparison.Ordinal);
        Assert.Empty(Strings(nodes));

        if (isPurged) Succeed([.. restore, "--cluster-until", "latest"]);
        Assert.Equal(isPurged ? ["0 second 1"] : [], Strings(nodes));
        using (var resumed = new Backup(nodes[0], History)) resumed.Stop();
        string output = Succeed([.. restore, "--cluster-before-flush", .. isPurged ? (string[])["--cluster-dry-run"] : []]);
        Match advice = Regex.Match(output, @"has a gap after that flush.*--cluster-until (\d+-\d+)");
        Assert.Equal(isPurged, advice.Success);
        if (isPurged)
        {
            Empty(nodes);
            Succeed([.. restore, "--cluster-until", advice.Groups[1].Value]);
        }

        Assert.Equal(isPurged ? ["0 second 1"] : ["0 second 1", "0 third 1"], Strings(nodes));

        // A write with the stamp of the next flush would not be before it.
        string Write(string key)
        {
            Call(nodes, 0, "SET", key, "1");
            return Now(nodes[0]);
        }
    }

    [Fact, Trait("length", "long")]
    public void The_user_of_the_manual_can_run_a_backup_and_a_purge_warns_of_what_that_has_not_read()
    {
        ServerProcess[] source = StartLogging(3, replicas: 0), target = StartCluster(1);
        string[] user = File.ReadLines(Path.Combine(SourceTree.Root, "docs/by-hand/recovery.md"))
            .Single(static line => line.StartsWith("user backup ", StringComparison.Ordinal)).Split(' ')[1..];
        foreach (ServerProcess node in source) Call([node], 0, ["ACL", "SETUSER", .. user, "-dbsize"]);
        Call(source, 1, "SET", "before", "1");
        using var backup = new Backup(source[0], History, "--user", "backup", "--pass", "backup-password");
        backup.Await("no permissions to run the 'dbsize' command");
        foreach (ServerProcess node in source) Call([node], 0, ["ACL", "SETUSER", .. user]);
        backup.Await("covers the times");
        Call(source, 1, "SET", "after", "2");
        backup.Stop();
        Succeed("restore", target[0].Address, History, "--cluster-until", "latest");
        Assert.Equal(["1 after 2", "1 before 1"], Strings(target));

        string Purge(string time) => Succeed("changes", source[0].Address, "purge", time, "--cluster-dry-run");
        Patience.Until(() => Purge("now").Contains("continuous backup has not read", StringComparison.Ordinal), "it warns");
        Assert.DoesNotContain("continuous backup", Purge("1h"));
    }

    [Fact, Trait("length", "long")]
    public void A_flush_of_one_shard_deletes_its_keys_of_that_time_and_a_deadline_that_was_extended_none()
    {
        ServerProcess[] source = StartLogging(3, replicas: 0), target = StartCluster(1);
        for (int i = 0; i < 60; i++) Call(source, i % 2, "SET", $"key:{i}", "old");
        Call(source, 0, "FT.CREATE", "docs", "SCHEMA", "title", "TEXT");
        Call(source, 0, "SET", "{a}extended", "value", "PX", "8000");
        Call(source, 0, "HSET", "{a}fields", "extended", "value");
        Call(source, 0, "HPEXPIRE", "{a}fields", "8000", "FIELDS", "1", "extended");
        Call(source, 0, "SET", "{a}clock", "value", "PX", "8000");
        using var backup = new Backup(source[0], History);
        backup.Await("covers the times");
        Assert.Equal(1, Call(source, 0, "PERSIST", "{a}extended").Integer);
        Call(source, 0, "HPERSIST", "{a}fields", "FIELDS", "1", "extended");
        Reshard(source[0], source[1], slots: 2700);
        Call([source[1]], 1, "FLUSHDB");
        for (int i = 0; i < 60; i += 2) Call(source, 0, "APPEND", $"key:{i}", "+");
        Call([source[1]], 0, "FLUSHALL");
        for (int i = 0; i < 60; i += 3) Call(source, i % 2, "APPEND", $"key:{i}", "new");
        Patience.Until(() => Call(source, 0, "EXISTS", "{a}clock").Integer == 0, "the first deadline has passed");
        backup.Stop();
        Succeed("restore", target[0].Address, History, "--cluster-until", "latest");
        Assert.Equal("value", Call(target, 0, "HGET", "{a}fields", "extended").Text);
        foreach (ServerProcess[] nodes in (ServerProcess[][])[source, target]) Call(nodes, 0, "DEL", "{a}fields");
        Assert.Equal(Strings(source), Strings(target));
        Assert.Contains("0 {a}extended value", Strings(target));
        Assert.Equal("docs", Call(target, 0, "FT._LIST").Elements.Single().Text);
    }

    [Fact, Trait("length", "long")]
    public void A_pattern_changes_only_its_keys_in_a_single_shard_and_begins_no_era()
    {
        ServerProcess[] nodes = StartLogging(3, replicas: 2, "--cluster-single-shard", "yes");
        ServerProcess[] primary = PrimariesOf(nodes);
        using var backup = new Backup(nodes[0], History);
        backup.Await("covers the times");
        string[] writes = ["SET u:0 gone", "FLUSHALL", "MSET u:1 a u:2 b u:3 c other d", "SWAPDB 0 1", "SET u:5 e"];
        foreach (string write in writes) Call(primary, 0, write.Split(' '));
        string stream = nodes[0].Field("changes_stream", "INFO", "changes"), time = Now(primary[0]);
        Call(primary, 1, "MSET", "u:2", "wrong", "u:4", "later", "other", "newer");
        Call(primary, 1, "DEL", "u:1");
        backup.Stop();
        string[] restore = ["restore", nodes[0].Address, History, "--cluster-until", time, "--cluster-pattern", "u:*"];
        Assert.Matches("1 are missing.*\"u:1\" in database 1\n  1 differ.*\"u:2\".*\n  2 are equal.*\n  1 are not in the backup, and stay",
            Succeed([.. restore, "--cluster-dry-run"]));
        Succeed([.. restore, "--cluster-only-missing"]);
        Assert.Equal(["0 u:5 e", "1 other newer", "1 u:1 a", "1 u:2 wrong", "1 u:3 c", "1 u:4 later"], Strings(primary));
        Succeed([.. restore, "--cluster-delete-keys"]);
        Assert.Equal(["0 u:5 e", "1 other newer", "1 u:1 a", "1 u:2 b", "1 u:3 c"], Strings(primary));
        Assert.Equal(stream, primary[0].Field("changes_stream", "INFO", "changes"));

        Call(primary, 1, "DEL", "u:1");
        Call(primary, 0, "CONFIG", "SET", "maxmemory", "1");
        Assert.Contains("Nothing was changed. Raise maxmemory", Tool(restore).Output);
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_gap_and_a_restore_begin_spans_and_old_ones_are_dropped()
    {
        ServerProcess[] source = StartLogging(3, replicas: 0), target = StartCluster(1);
        string first;
        using (var stopped = new Backup(source[0], History))
        {
            stopped.Await("covers the times");
            FillList(source, "large", megabytes: 3);
            first = Now(source[0]);
            stopped.Stop();
        }

        Call(source, 0, "SET", "in", "the gap");
        string inGap = Now(source[0]);
        Succeed("changes", source[0].Address, "purge", inGap.Split('-')[0], "--cluster-accept-gap");
        using (var backup = new Backup(source[0], History))
        {
            Assert.Contains("has a gap", backup.Await("covers the times"));
            // The value reaches the log in parts.
            Call(source, 0, "DEL", "large");
            Succeed("restore", source[0].Address, History, "--cluster-until", first, "--cluster-pattern", "large");
            string second = Now(source[0]);
            Patience.Until(() => Tool("restore", target[0].Address, History, "--cluster-until", second).Code == 0, "it is stored");
            Assert.Equal(48, Call(target, 0, "LLEN", "large").Integer);
            Assert.Contains("does not cover", Tool("restore", target[0].Address, History, "--cluster-until", inGap).Output);
            Succeed("restore", source[0].Address, History, "--cluster-until", first, "--cluster-replace");
            Assert.Equal(2, backup.Await("covers the times").Split("has a gap").Length - 1);
            Succeed("changes", source[0].Address, "off", "--cluster-accept-gap");
            backup.Await("The change log is off");
            AssertBackupWithoutLogWarns(source);
            Succeed("changes", source[0].Address, "on");
            backup.Await("covers the times");
            Assert.Equal(4, backup.Stop().Split("Stopped.")[1].Split(" from ").Length - 1);
        }

        Assert.Equal(4, Succeed("backup-check", History).Split("\n  from ").Length - 1);
        string newest = Directory.GetDirectories(History, "snapshot-*").Max()!;
        using var pruning = new Backup(source[0], History, "--cluster-max-age", "1s", "--cluster-snapshot-every", "1s");
        Patience.Until(() => Call(source, 0, "INCR", "n").Integer > 0 && !Directory.Exists(newest), "that snapshot is dropped");
        pruning.Stop();
        Assert.Equal(1, Succeed("backup-check", History).Split("\n  from ").Length - 1);
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public async Task Each_time_has_its_data_across_a_reshard_and_a_failover_in_two_and_in_five_shards()
    {
        ServerProcess[] source = StartLogging(6, replicas: 1, "--proto-max-bulk-len", "512mb");
        ServerProcess[] Primaries() => PrimariesOf(source);
        using var backup = new Backup(source[0], History, "--cluster-snapshot-every", "8s");
        string[] accounts = [.. Enumerable.Range(0, AccountCount).Select(static i => $"account:{i}")];
        foreach (string account in accounts) Call(source, 0, "SET", account, $"{Balance}");
        using var stop = new CancellationTokenSource();
        Task[] clerks = [.. source[1..4].Select(node => Task.Factory.StartNew(() => Transfer(_primaryPorts[node], accounts, stop.Token),
            default, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        backup.Await("covers the times");
        long begin = StampOf(Now(source[1]));
        Fill(Primaries());
        Call(source, 0, "MSET", "shop:a", "1", "shop:b", "2");
        Reshard(source[0], source[1], slots: 2000);
        source[0].Kill();
        Patience.Until(() => Primaries().Length == 3 && Primaries().All(static it => it.Field("cluster_state", "CLUSTER", "INFO") == "ok"),
            "a replica has taken over");
        source[0].Start();
        backup.Await("covers the times");
        Reshard(Primaries()[2], Primaries()[0], slots: 1000);
        long end = StampOf(Now(source[1]));
        await stop.CancelAsync();
        await Task.WhenAll(clerks);
        backup.Stop();

        using var last = new Backup(source[0], History);
        string[] expected = Whole(Primaries());
        // It exceeds a page of changes. With HEXAD_RESTORE_MB=100, it also exceeds a file of the backup.
        int megabytes = int.TryParse(Environment.GetEnvironmentVariable("HEXAD_RESTORE_MB"), out int chosen) ? chosen : 10;
        string huge = Convert.ToBase64String(RandomNumberGenerator.GetBytes(megabytes * (3 << 18)));
        // As the page of limits advises for such a write: a busy machine would replace the primary at each attempt.
        foreach (ServerProcess node in source) Call([node], 0, "CONFIG", "SET", "cluster-durable-timeout", "60000");
        Call([.. Primaries().Where(static primary => !primary.Call("EXISTS", "huge").StartsWith("MOVED "u8))], 0, "SET", "huge", huge);
        Empty(Primaries());
        last.AwaitStored(History, StampOf(Now(source[1])));
        Assert.DoesNotContain("new span", last.Stop());
        Succeed("backup-check", History);
        foreach ((int shardCount, int replicas) in ((int, int)[])[(2, 1), (5, 0)])
        {
            ServerProcess[] target = [.. Enumerable.Range(0, shardCount * (1 + replicas)).Select(_ =>
                Start([SourceTree.Hexad, "server"], "--cluster-enabled", "yes", "--cluster-databases", "2"))];
            Succeed(["create", .. target.Select(static node => node.Address), "--cluster-replicas", $"{replicas}"]);
            Succeed("restore", target[0].Address, History, "--cluster-before-flush");
            Assert.True(Call(target, 0, "GETDEL", "huge").Text == huge);
            Assert.Equal(expected, Whole(PrimariesOf(target)));
            Array.ForEach(target, static node => node.Kill());
        }

        Array.ForEach(source, static node => node.Kill());
        AssertSums(accounts, begin, end);

        string[] Whole(ServerProcess[] nodes) =>
        [
            .. Describe(nodes, isImport: false), .. accounts.Select(account => Call(nodes, 0, "GET", account).Text),
            .. Call(nodes, 0, "MGET", "shop:a", "shop:b").Elements.Select(static value => value.Text),
        ];
    }

    [Fact, Trait("length", "long")]
    public void A_restore_uses_what_is_whole_with_the_options_of_the_source_and_asks_which_flush_is_meant()
    {
        ServerProcess[] source = StartLogging(3, replicas: 0, "--stream-idmp-maxsize", "500"), target = StartCluster(1);
        using var backup = new Backup(source[0], History);
        backup.Await("covers the times");
        Call(source, 0, "XADD", "orders", "IDMP", "shop", "1", "*", "n", "1");
        Fill(source);
        Reshard(source[0], source[1], slots: 2000);
        foreach (ServerProcess node in source) node.Call("CONFIG", "SET", "stream-idmp-duration", "200");
        backup.Await("covers the times");
        string[] expected = Describe(source, isImport: false), restore = ["restore", target[0].Address, History];
        Empty(source);
        Call(source, 0, "SET", "since", "the accident");
        long beforeLastFlush = StampOf(Now(source[0]));
        Empty(source);
        backup.AwaitStored(History, beforeLastFlush + 1);
        backup.Stop();
        Assert.Contains("gives the data of the later snapshot", Succeed("backup-check", History, "--cluster-rehearse"));
        Assert.Equal("", Shell.Run("/usr/bin/find", [History, "-perm", "/077"]).Output);
        string position = Choices(Tool([.. restore, "--cluster-before-flush"]))[0];

        string[] snapshots = [.. Directory.GetDirectories(History).Order(StringComparer.Ordinal)];
        foreach ((int snapshot, int node) in ((int, int)[])[(0, 2), (1, 0)])
        {
            using FileStream dump = File.OpenWrite(Directory.GetFiles(snapshots[snapshot], $"*-{source[node].Port}-*").Single());
            dump.SetLength(dump.Length - 1);
        }

        File.Delete(Path.Combine(History, "history.txt"));
        Assert.Contains("does without it", Succeed([.. restore, "--cluster-until", position]));
        Assert.Equal(expected, Describe(target, isImport: false));
        Assert.Equal(500, Call(target, 0, "XINFO", "STREAM", "orders").Find("idmp-maxsize")!.Integer);
    }

    [Fact, Trait("length", "long")]
    public void A_pattern_leaves_equal_values_and_renewed_keys_alone_and_a_restore_counts_expired_ones()
    {
        ServerProcess[] nodes = StartLogging(3, replicas: 0);
        using var backup = new Backup(nodes[0], History);
        backup.Await("covers the times");
        foreach (string key in (string[])["equal", "other-deadline"])
        {
            Call(nodes, 0, ["HSET", key, .. Enumerable.Range(0, 2000).Select(static i => $"{i}")]);
            Call(nodes, 0, "HEXPIRE", key, "5000", "FIELDS", "1", "0");
        }

        Call(nodes, 0, "SET", "session", "old", "PX", "3000");
        Call(nodes, 0, "HSETEX", "fields", "PX", "3000", "FIELDS", "1", "only", "old");
        string[] restore = ["restore", nodes[0].Address, History, "--cluster-until", Now(nodes[0])];
        Call(nodes, 0, "SET", "session", "renewed");
        Call(nodes, 0, "HSET", "fields", "only", "renewed");
        Call(nodes, 0, "SET", "clock", "1", "PX", "3100");
        Call(nodes, 0, "HEXPIRE", "other-deadline", "6000", "FIELDS", "1", "0");
        backup.Stop();
        Patience.Until(() => Call(nodes, 0, "EXISTS", "clock").Integer == 0, "the first deadline has passed");
        Assert.Matches("1 differ.*other-deadline.*\n  1 are equal",
            Succeed([.. restore, "--cluster-pattern", "*", "--cluster-delete-keys"]));
        Assert.Equal("renewed", Call(nodes, 0, "GET", "session").Text);
        Assert.Equal("renewed", Call(nodes, 0, "HGET", "fields", "only").Text);

        Empty(nodes);
        string stream = nodes[0].Field("changes_stream", "INFO", "changes");
        Assert.Contains("2 keys have expired since the backup", Succeed(restore));
        Assert.Equal(stream, nodes[0].Field("changes_stream", "INFO", "changes"));
    }

    [Fact, Trait("length", "long")]
    public void The_backup_of_a_lost_cluster_outlasts_that_of_its_successor_until_it_is_pruned()
    {
        ServerProcess[] lost = StartLogging(3, replicas: 0);
        Call(lost, 0, "SET", "price", "10");
        using (var first = new Backup(lost[0], History))
        {
            first.Await("covers the times");
            File.Delete(Directory.GetFiles(History, "*.rdb", SearchOption.AllDirectories)[0]);
            Assert.Contains("is missing", first.Await("covers the times"));
        }

        Array.ForEach(lost, static node => node.Kill());
        ServerProcess[] nodes = StartLogging(3, replicas: 0);
        using var backup = new Backup(nodes[0], History, "--cluster-max-age", "0.001s");
        backup.Await("another cluster");
        backup.AwaitStored(History, StampOf(Now(nodes[0])));
        string[] restore = ["restore", nodes[0].Address, History, "--cluster-until"];
        Succeed([.. restore, Choices(Tool([.. restore, "latest"]))[0]]);
        Assert.Equal(["0 price 10"], Strings(nodes));

        Succeed("backup-prune", History, "--cluster-until", "now");
        backup.Stop();
        Empty(nodes);
        Succeed([.. restore, "latest"]);
        Assert.Equal(["0 price 10"], Strings(nodes));
    }

    [Fact, Trait("length", "long")]
    public void A_backup_goes_on_without_its_first_node_reports_its_end_and_brings_the_latest_users_back()
    {
        ServerProcess[] source = StartLogging(3, replicas: 2), target = StartLogging(3, replicas: 0);
        Succeed("shared-settings", source[0].Address, "on");
        using (var first = new Backup(source[2], History, "--cluster-with-settings")) first.Stop();
        Call([source[0]], 0, "ACL", "SETUSER", "shop", "on", ">secret");
        source[2].Kill();
        Call([source[0]], 0, "SET", "price", "10");
        long written = StampOf(Now(source[0]));
        using var backup = new Backup(source[2], History, "--cluster-with-settings");
        backup.Await("The backup has the users and options of");
        Patience.Until(() => CNumber.Integer(source[1].Field("facts_backup_restorable_until_ms", "INFO", "facts")) >= written,
            "it reports");
        Succeed("restore", target[0].Address, History, "--cluster-until", "latest", "--cluster-with-settings");
        Assert.Equal(["0 price 10"], Strings(target));
        Assert.All(target, static node => Assert.False(node.Call("ACL", "GETUSER", "shop").IsNull));
    }

    private static string[] Choices(Outcome refusal)
    {
        Assert.True(refusal.Code == 1 && refusal.Output.Contains(" of these", StringComparison.Ordinal), $"{refusal}");
        return [.. Regex.Matches(refusal.Output, @"\n  --cluster-until (\S+)").Select(static match => match.Groups[1].Value)];
    }

    private static ServerProcess[] PrimariesOf(ServerProcess[] nodes) =>
        [.. nodes.Where(static node => node.Runs && node.Field("role", "INFO", "replication") == "master")];

    private static long StampOf(string position) => long.Parse(position.Split('-')[0], CultureInfo.InvariantCulture);

    /// <summary>A position behind all writes so far, and before all later ones.</summary>
    private static string Now(ServerProcess node) =>
        Call([node], 0, "XREAD", "STREAMS", node.Field("changes_stream", "INFO", "changes"), "$")
            .Elements[0].Elements[1].Elements[^1].Elements[0].Text;

    // The commands of one packet run at the same time.
    private static void AssertSnapshotEndsItsStamp(ServerProcess node)
    {
        string start = Now(node);
        using var connection = Connection.Open(node.Endpoint);
        connection.Raw("SET b 1\r\nBGSAVE\r\nSET b 2\r\n"u8);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.False(connection.Read().IsError));
        Reply range = connection.Call("XRANGE", node.Field("changes_stream", "INFO", "changes"), start, "+");
        Assert.Equal(2, range.Elements.Where(static entry => entry.Elements[1].Find("key")?.Text == "b")
            .DistinctBy(static entry => StampOf(entry.Elements[0].Text)).Count());
    }

    private static string[] Strings(ServerProcess[] nodes) => [.. Enumerable.Range(0, 2)
        .SelectMany(database => Keys(nodes, database).Select(key => $"{database} {key} {Call(nodes, database, "GET", key).Text}"))];

    private static void Transfer(Endpoint port, string[] accounts, CancellationToken stop)
    {
        for (var random = new Random(port.Port); !stop.WaitHandle.WaitOne(5);)
        {
            string amount = $"{random.Next(1, 100)}";
            try
            {
                using var connection = Connection.Open(port);
                connection.Call("MULTI");
                connection.Call("DECRBY", accounts[random.Next(AccountCount)], amount);
                connection.Call("INCRBY", accounts[random.Next(AccountCount)], amount);
                connection.Call("EXEC");
            }
            catch (ConnectionException)
            {
                // The port closes the connection if a failover hides the outcome. That is the whole transfer, or nothing.
            }
        }
    }

    // HEXAD_RESTORE_TIMES chooses their number.
    private void AssertSums(string[] accounts, long begin, long end)
    {
        ServerProcess[] target = StartCluster(1);
        int count = int.TryParse(Environment.GetEnvironmentVariable("HEXAD_RESTORE_TIMES"), out int chosen) ? chosen : 8;
        HashSet<string> states = [];
        for (int i = 0; i < count; i++)
        {
            string time = TimeText.Of(begin + 1 + ((end - begin - 1) * i / count));
            Empty(target);
            Succeed("restore", target[0].Address, History, "--cluster-until", time);
            string[] balances = [.. accounts.Select(account => Call(target, 0, "GET", account).Text)];
            Assert.Equal((time, AccountCount * Balance), (time, balances.Sum(CNumber.Int32)));
            states.Add(string.Join(' ', balances));
        }

        Assert.InRange(states.Count, count / 4, count);
    }

    private void Reshard(ServerProcess from, ServerProcess to, int slots)
    {
        Patience.Until(() => Tool("check", from.Address).Code == 0, "the cluster is in order");
        Succeed("reshard", from.Address, "--cluster-from", from.Address, "--cluster-to", to.Address, "--cluster-slots", $"{slots}");
    }

    private ServerProcess[] StartLogging(int count, int replicas, params string[] options)
    {
        ServerProcess[] nodes = new ServerProcess[count];
        for (int i = 0; i < count; i++)
        {
            int port = FreePorts.Take(1);
            nodes[i] = Start([SourceTree.Hexad, "server"],
                ["--cluster-enabled", "yes", "--cluster-databases", "2", "--appendonly", "yes", "--primary-port", $"{port}", .. options]);
            _primaryPorts[nodes[i]] = new Endpoint("127.0.0.1", port);
        }

        Succeed(["create", .. nodes.Select(static node => node.Address), "--cluster-replicas", $"{replicas}", "--cluster-durable",
            "--cluster-changes", .. count > 3 ? (string[])["--cluster-key-group", "shop=shop:"] : []]);
        return nodes;
    }

    private void AssertBackupWithoutLogWarns(ServerProcess[] nodes)
    {
        using var backup = new Backup(nodes[0], Path.Combine(Folder, "without-log"));
        backup.Await("The change log is off");
        // Each of the two backups names itself whenever it tries a node.
        foreach (ServerProcess node in nodes)
        {
            node.Call("CONFIG", "RESETSTAT");
            Patience.Until(() => node.Call("INFO", "commandstats").Text.Contains("setname", StringComparison.Ordinal), "it is asked");
        }

        string output = backup.Stop();
        Assert.Equal(1, output.Split("keeps trying").Length - 1);
        Assert.DoesNotContain("[OK]", output);
    }

    /// <summary>A running backup. Disposing it is a crash.</summary>
    private sealed class Backup : IDisposable
    {
        private readonly Process _process;
        private readonly ConcurrentQueue<string> _lines = [];
        private int _readCount;

        public Backup(ServerProcess node, string folder, params string[] options)
        {
            _process = Shell.Start(SourceTree.Hexad,
                ["cli", "--cluster", "backup", node.Address, folder, "--cluster-continuous", .. options]);
            _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
            _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
            _process.BeginOutputReadLine();
            _process.BeginErrorReadLine();
        }

        private string Output => string.Join('\n', _lines);

        /// <summary>Waits for a line that is later than those of the last call, and returns the output.</summary>
        public string Await(string text)
        {
            Patience.Until(() => _lines.Skip(_readCount).Any(line => line.Contains(text, StringComparison.Ordinal)), text,
                explanation: () => Output);
            _readCount = _lines.Count;
            return Output;
        }

        /// <summary>Waits until the last span reaches a stamp.</summary>
        public void AwaitStored(string folder, long stamp) => Patience.Until(() => StampOf(File.ReadLines($"{folder}/history.txt")
            .Last(static line => line.StartsWith("span ", StringComparison.Ordinal)).Split(' ')[2]) >= stamp, "it is stored",
            explanation: () => Output);

        /// <summary>Lets it catch up and end; returns the output.</summary>
        public string Stop()
        {
            if (_readCount == 0) Await("covers the times");
            Shell.Signal("TERM", _process.Id);
            _process.WaitForExit();
            Assert.True(_process.ExitCode == 0, Output);
            return Output;
        }

        public void Dispose()
        {
            _process.Kill();
            _process.WaitForExit();
            _process.Dispose();
        }
    }
}

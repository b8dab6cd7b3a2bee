using System;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Makes each refusal of a move happen, and finds it in the dry run too.</summary>
[Trait("length", "long")]
public sealed class DryRunTests
{
    private const string CutOver = "import --cut-over", Exact = " --exact --yes";

    [Fact]
    public void Of_an_import() => Play(static machines =>
    {
        OldServers old = Prepare(machines, "databases 32");
        string import = $"import {old.Url}";
        old.Call("SET", "a", "1");
        Refused(machines, "import redis://10.2.0.1:1", "does not answer");
        Refused(machines, "import redis://:wrong@10.2.0.1", "refuses the login");
        Refused(machines, "import /missing.rdb", "neither a file nor a URL");
        old.Call("COPY", "a", "far", "DB", "20");
        Refused(machines, import, "keys in database 20");
        old.Call("FLUSHALL");
        old.Call("SET", "a", "1");
        machines.Type(1, "cli set own 1");
        Refused(machines, import, "Only a cluster without keys");
        machines.Type(1, "cli del own");
        old.Call("ACL", "SETUSER", "default", "-dump");
        Refused(machines, $"{import} --scan --yes", "refuses to be read");
        Assert.Contains("cut-over cannot compare", machines.Type(1, $"{import} --dry-run"));
        old.Call("ACL", "SETUSER", "default", "+dump", "-config");
        Assert.Matches("(?s)reads from 10.2.0.1:6379.*for min-replicas-to-write.*cannot make 10.2.0.1:6379 refuse writes",
            machines.Type(1, $"{import} --dry-run"));
        Refused(machines, $"{import} --with-settings", "--with-settings cannot copy these");
        old.Call("ACL", "SETUSER", "default", "+config");

        machines.Type(1, "cli set a 1");
        machines.Type(1, "export /dump.rdb");
        machines.Type(1, "cli del a");
        byte[] dump = machines[1].Disk.Peek("/dump.rdb")!;
        machines[1].Disk.Place("/damaged.rdb", dump.AsSpan(..^12));
        Refused(machines, "import /damaged.rdb", "cannot be imported");
        Ambient.Sleep(2000);
        machines[1].Disk.Place("/data/dump.rdb", dump);
        machines[1].Disk.Place("/data/log/appendonly.aof.manifest", "file appendonly.aof.1.incr.aof seq 1 type i\n"u8.ToArray());
        Refused(machines, "import /data", "append-only files at /data/log are not imported");
        Assert.Contains("append-only files", machines.Type(1, "import /data/dump.rdb --dry-run"));

        old.Call("SETRANGE", "large", "60000000", "x");
        machines.Type(1, "cli config set maxmemory 40mb");
        Refused(machines, import, "does not fit");
    });

    [Fact]
    public void Of_a_cut_over() => Play(static machines =>
    {
        OldServers old = Prepare(machines, "");
        var replica = new OldServers(machines.World, ["10.2.0.2"]);
        replica.Call("REPLICAOF", "10.2.0.1", "6379");
        old.Call("SET", "a", "1");
        old.Call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)");
        Refused(machines, CutOver, "imports nothing");
        machines.Type(1, $"import {old.Url}");
        Assert.Matches(@"would close 10.2.0.1:6379, 10.2.0.2:6379\. .* about \d+ ms", machines.Type(2, $"{CutOver} --dry-run"));
        foreach (string right in (string[])["config|set", "config|get", "dump", "scan", "function|list"])
        {
            old.Call("ACL", "SETUSER", "default", $"-{right}");
            Refused(machines, CutOver, right[0] == 'c' ? "cannot be made to refuse" : "NOPERM");
            old.Call("ACL", "SETUSER", "default", $"+{right}");
        }

        old.Call("ACL", "SETUSER", "default", "-config|rewrite");
        Assert.Contains("accept writes again if it is restarted", machines.Type(2, $"{CutOver} --dry-run"));
        Assert.Equal("OK", old.Call("SET", "a", "2").Text);
        replica.Call("REPLICAOF", "NO", "ONE");
        Refused(machines, CutOver, "are primaries");
        replica.Machines[0].Disable();
        old.Machines[0].Disable();
        Ambient.Sleep(10_000);
        Refused(machines, CutOver, "10.2.0.1");
        machines.Type(2, $"{CutOver} --accept-loss --dry-run");
        machines.Type(2, $"{CutOver} --accept-loss");
        Assert.Equal("3", machines.Type(3, "cli incr a"));
    });

    [Fact]
    public void Of_an_export() => Play(static machines =>
    {
        OldServers old = Prepare(machines, "databases 2\nproto-max-bulk-len 1mb");
        string export = $"export {old.Url}";
        machines.Type(1, "cli set a 1");
        Refused(machines, "export redis://:wrong@10.2.0.1", "cannot be used");
        Refused(machines, "export /missing/dump.rdb", "does not exist");
        Refused(machines, "export /dump.rdb --exact", "option for servers");
        (string Cause, string Remedy, string Flags, string Text)[] ofTarget =
        [
            ("SET a 2", "DEL a", "", "already has 1 key"),
            ("CONFIG SET min-replicas-to-write 1", "CONFIG SET min-replicas-to-write 0", "", "refuses writes"),
            ("CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0", "", "maxmemory left"),
            ("ACL SETUSER default -restore", "ACL SETUSER default +restore", "", "refuses the writes"),
            ("ACL SETUSER default resetkeys ~other:*", "ACL SETUSER default allkeys", "", "refuses the writes"),
            ("REPLICAOF 10.2.0.9 1", "REPLICAOF NO ONE", "", "is a replica"),
            ("CONFIG SET min-replicas-to-write 1;ACL SETUSER default -config|get", "CONFIG SET min-replicas-to-write 0", "", "NOREPLICAS"),
            ("SET own 1;ACL SETUSER default -unlink -multi", "ACL SETUSER default +@all", Exact, "refuses UNLINK"),
            ("ACL SETUSER default -scan", "ACL SETUSER default +scan", Exact, "refuses SCAN"),
            ("ACL SETUSER default resetkeys ~a", "ACL SETUSER default allkeys", Exact, "refuses the key \"own\""),
            ("FT.CREATE own SCHEMA n NUMERIC;ACL SETUSER default -ft._list", "ACL SETUSER default +@all", Exact, "refuses FT._LIST"),
        ];
        foreach ((string cause, string remedy, string flags, string text) in ofTarget)
        {
            foreach (string command in cause.Split(';')) Assert.False(old.Call(command.Split(' ')).IsError, command);
            Refused(machines, export + flags, text);
            Assert.False(old.Call(remedy.Split(' ')).IsError, remedy);
        }

        (string Write, string Target, string Text)[] ofData =
        [
            ("-n 5 set far 1", old.Url, "lacks the databases"),
            ("config set rdbcompression no;setrange large 2000000 x", old.Url, "no values as large"),
            ("json.set doc $ 1", "/dump.rdb --for redis-7.2", "cannot hold JSON"),
        ];
        foreach ((string writes, string target, string text) in ofData)
        {
            foreach (string write in writes.Split(';')) machines.Type(1, $"cli -e {write}");
            Refused(machines, $"export {target}", text);
        }

        Assert.Equal(1, old.Call("DBSIZE").Integer);
        machines.Type(1, "cli -e ft.create docs schema title text");
        foreach ((string right, string text) in ((string, string)[])[("select", "may not run SELECT"), ("ft.create", "refuse FT.CREATE")])
        {
            old.Call("ACL", "SETUSER", "default", "+@all", $"-{right}");
            Refused(machines, $"{export}{Exact} --accept-loss", text);
        }

        old.Call("ACL", "SETUSER", "default", "+@all", "-command");
        old.Call("SET", "large", "old");
        Assert.Contains("keep their old values", machines.Type(1, $"{export}{Exact} --accept-loss"));
        Assert.Equal(1, old.Call("EXISTS", "doc").Integer);
        Assert.Equal(("old", 0), (old.Call("GET", "large").Text, old.Call("EXISTS", "own").Integer));
    });

    [Fact]
    public void Of_a_division() => Play(static machines =>
    {
        const string Divide = "scale --shards 2 --replicas 1 --yes";
        OldServers old = Prepare(machines, "");
        Refused(machines, Divide, "needs 5 machines");
        machines.Join(4);
        machines.Join(5);
        machines.Type(1, "status --wait");
        machines.Type(1, $"import {old.Url}");
        Refused(machines, Divide, "An import has yet");
        machines.Type(1, "import --cancel --yes");
        machines.Type(1, "manager pause 1h");
        Refused(machines, Divide, "its manager is paused");
        machines.Type(1, "manager resume");
        machines.Type(1, "cli -e eval redis.call('incr',KEYS[1])redis.call('setrange','seat:1',1200000,1) 1 ticket:next");
        Refused(machines, Divide, "A group stays on one shard");
        machines.Type(1, "cli -e eval return(#redis.call('keys','*')) 0");
        Refused(machines, Divide, "Several shards would refuse");
        machines[5].PowerFailure();
        Refused(machines, $"{Divide} --force", "10.1.0.5 does not respond");
    });

    [Fact]
    public void The_plan_of_a_division_has_the_cost_of_a_frequent_call() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        machines.Type(1, "cli -e setrange online 2000000 x");
        machines.Type(1, "cli -e -r 40 -i 0.05 bitop and both friends online");
        machines.Type(1, "cli -e -r 400 -i 0.01 mget a b");
        Assert.Matches(@"(?s)Costs: +bitop, \d+ times a second, would copy [12]\.?\d* MB each time: about.*mget, \d+ times a second: ",
            machines.Type(2, "scale --shards 2 --dry-run", exitCode: 1));
    });

    [Fact]
    public void The_clients_of_a_cluster_are_warned_of_a_single_shard_before_the_import_and_the_cut_over() => Play(static machines =>
    {
        const string Warning = "(?s)clients in cluster mode cannot use a single shard.*hexad connect.*create --sharded";
        OperationFaults.Form(machines, "create");
        var old = new OldServers(machines.World, ["10.2.0.1", "10.2.0.2", "10.2.0.3"]);
        Assert.Matches(Warning, machines.Type(1, $"import {old.Url}"));
        Assert.Matches(Warning, machines.Type(2, $"{CutOver} --dry-run"));
    });

    private static OldServers Prepare(SimulatedMachines machines, string options)
    {
        OperationFaults.Form(machines, "create");
        return new OldServers(machines.World, ["10.2.0.1"], options);
    }

    private static void Refused(SimulatedMachines machines, string command, string text)
    {
        foreach (string flag in (string[])[" --dry-run", ""])
        {
            VirtualTool tool = machines.Begin(1, command + flag);
            Assert.True(tool.WaitForExit(300_000) && tool.ExitCode != 0 && tool.Output.Contains(text, StringComparison.Ordinal),
                $"'{command}{flag}' has exit code {tool.ExitCode}, and should refuse with '{text}':\n{tool.Output}");
            Assert.DoesNotMatch(">>> (Closing|Writing)", tool.Output);
        }
    }
}

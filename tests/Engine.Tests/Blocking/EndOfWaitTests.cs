using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Blocking;

/// <summary>The end of a wait runs no command, and the end of a pause ends no other pause.</summary>
public sealed class EndOfWaitTests
{
    private readonly Family _family = new();

    [Theory]
    [InlineData("WAIT 1 0", "WAIT 1 100", ":0\r\n:1\r\n")]
    [InlineData("WAITAOF 0 1 0", "WAIT 1 100", ":0\r\n:1\r\n")]
    [InlineData("BLPOP a 0", "BLPOP a 0.1", "*-1\r\n:1\r\n")]
    public void A_client_whose_wait_has_ended_can_end_the_wait_of_another(string first, string second, string expected)
    {
        NetHost host = _family.Add(6379);
        NetClient a = host.Connect(), b = host.Connect();
        string id = a.Run("CLIENT ID").Trim(':', '\r', '\n');
        a.Run(first);
        b.Send(Encoding.ASCII.GetBytes($"{second}\r\nCLIENT UNBLOCK {id}\r\n"));
        _family.Net.Run(200);
        Assert.Equal(expected, b.Read());
        Assert.NotEqual("", a.Read());
    }

    [Fact]
    public void Clients_that_wait_and_end_each_others_waits_at_random_get_one_reply_for_each_call()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var random = new Random((int)seed);
            var family = new Family();
            NetHost host = family.Add(6379, options => options.AppendOnly = seed % 2 == 0);
            family.Net.Run(300);
            NetClient[] clients = [.. Enumerable.Range(0, 6).Select(_ => host.Connect())];
            string[] ids = [.. clients.Select(client => client.Run("CLIENT ID").Trim(':', '\r', '\n'))];
            int[] calls = new int[clients.Length];
            for (int step = 0; step < 300; step++)
            {
                int who = random.Next(clients.Length);
                string[] choices =
                [
                    $"WAIT 1 {random.Next(1, 60)}", "BRPOPLPUSH l m 0.03", "RPUSH l x", $"CLIENT UNBLOCK {ids[random.Next(ids.Length)]}",
                    $"CLIENT UNBLOCK {ids[random.Next(ids.Length)]} ERROR", "CLIENT PAUSE 20 WRITE", "CLIENT UNPAUSE", "SAVE",
                ];
                clients[who].Send(Encoding.ASCII.GetBytes(choices[random.Next(choices.Length)] + "\r\n"));
                calls[who]++;
                family.Net.Run(random.Next(3));
            }

            family.Net.Run(10_000);
            Assert.Equal(calls, clients.Select(client => client.Read().Split("\r\n").Count(static line => line is not ("" or "x"))));
        }
    }

    [Fact]
    public void A_client_that_loses_its_wait_to_a_change_of_role_runs_nothing_more()
    {
        NetHost host = _family.Add(6379, options => options.ReplicaReadOnly = false);
        NetClient client = host.Connect();
        client.Send("BLPOP l 0\r\nSET a 1\r\n"u8.ToArray());
        _family.Run(host, "REPLICAOF 127.0.0.1 6380");
        Assert.Matches("^-UNBLOCKED [^\n]*\n$", client.Read());
        Assert.Equal("", Family.Data(host));
    }

    [Theory]
    [InlineData("FAILOVER TIMEOUT 1000", null)]
    [InlineData("FAILOVER", "FAILOVER ABORT")]
    [InlineData("CLIENT PAUSE 1000 WRITE", null)]
    [InlineData("CLIENT PAUSE 100000 WRITE", "CLIENT UNPAUSE")]
    public void Writes_stay_paused_during_the_final_save_when_another_pause_ends(string begin, string? end)
    {
        NetHost primary = WithStoppedReplica();
        Assert.Equal("+OK\r\n", _family.Run(primary, begin));
        primary.Hanging = FileVerb.Rename;
        primary.Connect().Run("SHUTDOWN NOW SAVE");
        if (end is not null) Assert.Equal("+OK\r\n", _family.Run(primary, end));
        _family.Net.Run(1500);
        Assert.Contains("paused_reason:shutdown_in_progress", _family.Run(primary, "INFO clients"), StringComparison.Ordinal);
        Assert.Equal("", _family.Run(primary, "SET late 1"));
    }

    [Fact]
    public void A_failover_keeps_writes_paused_when_a_shutdown_is_aborted()
    {
        NetHost primary = WithStoppedReplica();
        _family.Run(primary, "FAILOVER");
        primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.Equal("+OK\r\n", _family.Run(primary, "SHUTDOWN ABORT"));
        Assert.Equal("", _family.Run(primary, "SET late 1"));
    }

    [Fact]
    public void The_rest_of_an_interrupted_transaction_waits_for_a_pause()
    {
        (NetHost host, NetClient client) = InterruptedTransaction();
        var pause = new PauseSwitch(host.Node.Serving.Pause, "test");
        pause.Begin(PauseScope.Writes, new MonotonicMs(long.MaxValue));
        _family.Net.Run(200);
        client.Send("GET a\r\n"u8.ToArray());
        Assert.Equal("", Family.Data(host));
        host.Step(pause.End);
        Assert.EndsWith("*2\r\n+OK\r\n+OK\r\n$1\r\n1\r\n", client.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_rest_of_an_interrupted_transaction_does_not_write_to_a_replica()
    {
        (NetHost host, NetClient client) = InterruptedTransaction();
        _family.Run(host, "REPLICAOF 127.0.0.1 6380");
        _family.Net.Run(200);
        Assert.Contains("*2\r\n+OK\r\n-READONLY ", client.Read(), StringComparison.Ordinal);
        Assert.Equal("", Family.Data(host));
    }

    [Fact]
    public void A_request_waits_for_the_end_of_its_own_interrupted_transaction()
    {
        (NetHost host, NetClient client) = InterruptedTransaction("EVAL \"while true do end\" 0");
        NetClient killer = host.Connect();
        host.Node.State.Options.BusyReplyThresholdMs = 100;
        (host.TickNs, host.PumpMs) = (100_000, 20);
        bool isBeingAnswered = false;
        _family.Net.At(500, () =>
        {
            client.Send("ECHO late\r\n"u8.ToArray());
            isBeingAnswered = client.IsBeingAnswered;
        });
        _family.Net.At(700, () => killer.Run("SCRIPT KILL"));
        _family.Net.Run(1_000);
        Assert.Matches(@"\*2\r\n\+OK\r\n-ERR Script killed.*\n\$4\r\nlate\r\n$", client.Read());
        Assert.True(isBeingAnswered);
    }

    [Theory]
    [InlineData("PING", "ACL SAVE", true)]
    [InlineData("PING", "SAVE", true)]
    [InlineData("PING", "GET a", false)]
    [InlineData("PING", "BLPOP a 0", false)]
    [InlineData("PING", "WAIT 1 0", false)]
    [InlineData("CLIENT PAUSE 100000 WRITE", "SET a 1", false)]
    public void Only_a_wait_for_the_work_of_the_node_outlasts_the_end_of_the_input(string before, string request, bool outlasts)
    {
        NetHost host = _family.Add(6379);
        host.Node.State.Options.AclFile = "users.acl";
        host.ReplaceMs = 100;
        _family.Run(host, before);
        NetClient client = host.Connect();
        client.Run(request);
        Assert.Equal(outlasts, client.IsBeingAnswered);
        _family.Net.Run(1_000);
        Assert.False(client.IsBeingAnswered);
    }

    [Fact]
    public void A_reload_is_refused_while_another_one_runs()
    {
        NetHost host = _family.Add(6379, options => options.EnableDebugCommand = ProtectedAction.Yes);
        Assert.Equal("", host.Connect().Run("DEBUG RELOAD"));
        Assert.StartsWith("-LOADING ", host.Connect().Run("DEBUG RELOAD"), StringComparison.Ordinal);
    }

    private (NetHost, NetClient) InterruptedTransaction(string rest = "SET a 1")
    {
        NetHost host = _family.Add(6379);
        host.Node.State.Options.AclFile = "users.acl";
        host.ReplaceMs = 100;
        NetClient client = host.Connect();
        client.Send(Encoding.ASCII.GetBytes($"MULTI\r\nACL SAVE\r\n{rest}\r\nEXEC\r\n"));
        return (host, client);
    }

    private NetHost WithStoppedReplica()
    {
        NetHost primary = _family.Add(6379), replica = _family.Add(6380);
        _family.Follow(replica, primary);
        replica.ReceivesAtMs = _family.Net.NowMs + 1_000_000;
        _family.Run(primary, "SET a 1");
        return primary;
    }
}

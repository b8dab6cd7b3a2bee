using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Traffic;
using Xunit;

namespace Hexad.Histories.Tests;

/// <summary>What a client makes of replies that the test gives by hand. The simulator and ChaosTests run it against real nodes.</summary>
public sealed class LoadClientTests : ITransport
{
    private const string Seed = "10.0.0.1:7000";
    private readonly History _history = new();
    private readonly List<(string Address, string Text)> _sent = [];
    private readonly List<string> _closed = [];
    private Workload _workload = null!;
    private LoadClient _client = null!;
    private long _nowUs;

    [Theory]
    [InlineData("MOVED", "10.0.0.2:7001", "10.0.0.2:7001", "10.0.0.2:7001")]
    [InlineData("MOVED", ":7001", "10.0.0.1:7001", "10.0.0.1:7001")]
    [InlineData("ASK", "10.0.0.2:7001", "10.0.0.2:7001", Seed)]
    public void A_redirect_is_followed_and_only_MOVED_is_remembered(string code, string target, string followed, string afterwards)
    {
        SendUntil("SET");
        Reply($"-{code} {_workload.Slots[0]} {target}\r\n");
        Wake();
        Assert.Equal(followed, _sent[^1].Address);
        Assert.Equal(code == "ASK", _sent[^1].Text.StartsWith("*1\r\n$6\r\nASKING\r\n", StringComparison.Ordinal));
        Reply((code == "ASK" ? "+OK\r\n" : "") + "$-1\r\n");
        Wake();
        Assert.Equal(afterwards, _sent[^1].Address);
    }

    [Theory]
    [InlineData("-CLUSTERDOWN The cluster is down\r\n", 0, true)]
    [InlineData("-BUSY Redis is busy running a script.\r\n", 0, true)]
    [InlineData("-READONLY You can't write against a read only replica. script: 0, on @user_script:1.\r\n", 1, true)]
    [InlineData("-UNCOMMITTED The outcome is unknown\r\n", 1, true)]
    [InlineData("-WRONGTYPE Operation against a key holding the wrong kind of value\r\n", 1, false)]
    [InlineData("-MOVED 1\r\n", 1, false)]
    [InlineData("$5\r\n1:9:a\r\n", 1, false)]
    [InlineData("$1\r\n123\r\n", 1, false)]
    [InlineData("?\r\n", 1, false)]
    [InlineData("-TRYAGAIN\r\n+OK\r\n", 0, false)]
    public void A_reply_without_a_result_is_a_refusal_or_leaves_the_outcome_unknown(string reply, int unknown, bool isClean)
    {
        SendUntil("SET");
        Reply(reply);
        Judgment judgment = new Checker(_history, Promise.Strict).Judge();
        Assert.Equal((0, unknown, isClean), (judgment.AcknowledgedWrites, judgment.UnknownOutcomes, judgment.IsClean));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_write_on_a_broken_connection_has_an_unknown_outcome_unless_it_was_never_open(bool wasOpen, int unknown)
    {
        SendUntil("SET");
        _client.Disconnected(Seed, _nowUs, wasOpen);
        Assert.Equal(unknown, _history.UnknownOutcomes);
    }

    [Fact]
    public void A_client_that_times_out_closes_the_connection_so_that_a_late_reply_answers_no_other_request()
    {
        SendUntil("SET");
        _client.Wake(_client.WakeAtUs - 1);
        Assert.Equal(0, _history.UnknownOutcomes);
        Wake();
        Assert.Equal(1, _history.UnknownOutcomes);
        Assert.Equal([Seed], _closed);
    }

    [Fact]
    public void A_reply_may_come_byte_by_byte_and_WAIT_confirms_the_write_before_it()
    {
        var completed = new List<Operation>();
        SendUntil("APPEND", alwaysWaits: true);
        _history.Completed += completed.Add;
        foreach (byte each in ":10\r\n:2\r\n"u8) _client.Received(Seed, [each], ++_nowUs, "mark");
        Operation write = Assert.Single(completed.Distinct());
        Assert.Equal((1, 2, "mark", _nowUs - 4), (write.Accesses[0].Size, write.ConfirmedReplicas, write.Mark, write.CompletedUs));
    }

    [Fact]
    public void An_audit_asks_again_until_it_has_read_a_key_and_so_finds_its_loss()
    {
        SendUntil("INCR");
        Reply(":1\r\n");
        _workload.BeginAudit(everything: false);
        Wake();
        _client.Disconnected(Seed, _nowUs, wasOpen: true);
        Wake();
        Reply("-LOADING\r\n");
        Assert.Single(_workload.Unread);
        Wake();
        Reply("$-1\r\n");
        Assert.False(_workload.IsAuditing);
        Assert.Equal(Anomaly.LostWrite, Assert.Single(new Checker(_history, Promise.Strict).Judge().Violations).Kind);
    }

    void ITransport.Send(string address, byte[] bytes) => _sent.Add((address, Encoding.Latin1.GetString(bytes)));

    void ITransport.Close(string address) => _closed.Add(address);

    /// <summary>Makes a client whose first request is a certain command.</summary>
    private void SendUntil(string command, bool alwaysWaits = false)
    {
        var options = new LoadOptions { Features = LoadFeatures.None, HashTags = 1, ActiveKeys = 1, AlwaysWaits = alwaysWaits };
        for (ulong seed = 0; ; seed++)
        {
            new LoadClient(new Workload(new History(), options), this, [Seed], seed).Wake(0);
            if (!_sent[^1].Text.Contains($"\n{command}\r", StringComparison.Ordinal)) continue;
            _workload = new Workload(_history, options);
            _client = new LoadClient(_workload, this, [Seed], seed);
            Wake();
            Assert.Equal(_sent[^2], _sent[^1]);
            return;
        }
    }

    private void Wake() => _client.Wake(_nowUs = Math.Max(_nowUs, _client.WakeAtUs));

    private void Reply(string text) => _client.Received(_sent[^1].Address, Encoding.Latin1.GetBytes(text), ++_nowUs);
}

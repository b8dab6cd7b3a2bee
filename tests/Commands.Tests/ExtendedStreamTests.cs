using Hexad.Keyspace;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Released entries (XNACK) and idempotent producers.</summary>
public sealed class ExtendedStreamTests
{
    private const string Fatal = "9223372036854775807", Future = "99999999999999";

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public ExtendedStreamTests()
    {
        _client = _node.Connect();
        Replies.Of(_client, "XADD s 1 f v; XADD s 2 f v; XADD s 3 f v; XADD s 4 f v; XGROUP CREATE s g 0");
        Replies.Of(_client, $"XREADGROUP GROUP g c COUNT 3 STREAMS s >; XADD p {Future}-0 f v");
        _node.Sink.Take();
    }

    private Databases Databases => _node.Node.State.Databases;

    [Theory]
    [InlineData("XNACK s g SILENT IDS 2 1 4; XNACK s g FAIL IDS 1 2; XPENDING s g - 2 9", "1; 1; 1-0  -1 0 2-0  -1 1")]
    [InlineData("XNACK s g FAIL RETRYCOUNT 7 FORCE IDS 2 4 9; XPENDING s g IDLE 5000 - + 9", "1; 4-0  -1 7")]
    [InlineData("XNACK s g FATAL IDS 1 2; XCLAIM s g d 5000 1 2; XPENDING s g 2 2 1", $"1; 2-0 f v; 2-0 d 0 {Fatal}")]
    [InlineData("XNACK s g FAIL IDS 1 2; XAUTOCLAIM s g d 5000 0 JUSTID; XACK s g 2", "1; 0-0 2-0; 1")]
    [InlineData("XNACK s g FAIL IDS 1 2; XGROUP DELCONSUMER s g c; XPENDING s g", "1; 2; 1 2-0 2-0")]
    [InlineData("XADD p IDMP a 1 * f v; XADD p IDMP a 1 * f w; XADD p IDMP b 1 * f v", $"{Future}-1; {Future}-1; {Future}-2")]
    [InlineData(
        "XADD p IDMPAUTO a * f 1 g 2; XADD p IDMPAUTO a * g 2 f 1; XADD p IDMPAUTO a * f 2 g 1",
        $"{Future}-1; {Future}-1; {Future}-2")]
    [InlineData("XCFGSET p IDMP-MAXSIZE 1; XADD p IDMP a 1 * f v; XADD p IDMP a 2 * f v; XADD p IDMP a 1 * f v; XLEN p",
        $"OK; {Future}-1; {Future}-2; {Future}-3; 4")]
    [InlineData(
        $"XIDMPRECORD p a 1 {Future}; XADD p IDMP a 1 * f v; XIDMPRECORD p a 2 5",
        $"OK; {Future}-0; ERR No such message in stream")]
    [InlineData("XADD s IDMP a 1 9 f v", "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs")]
    public void Calls_have_these_replies(string calls, string replies)
    {
        Assert.Equal(replies, Replies.Of(_client, calls));
        Databases.Validate();
    }

    [Fact]
    public void A_waiting_consumer_gets_released_entries_in_the_order_of_their_release()
    {
        _client.Run("XREADGROUP GROUP g c STREAMS s >");
        TestClient waiting = _node.Connect();
        Assert.Equal("", waiting.Run("XREADGROUP GROUP g d BLOCK 0 CLAIM 5000 STREAMS s >"));
        _client.Run("XNACK s g FAIL IDS 2 3 1");
        Assert.Equal($"s 3-0 f v {_node.WallMs} 1 1-0 f v {_node.WallMs} 1", Replies.Flat(waiting.Read()));
    }

    [Fact]
    public void A_payload_has_the_newer_form_only_while_the_stream_needs_it()
    {
        Assert.Equal((19, false), (Payload("s")[0], Databases.HasExtendedStreams));
        _client.Run("XNACK s g FAIL IDS 2 3 1");
        Assert.Equal((27, true), (Payload("s")[0], Databases.HasExtendedStreams));
        _client.Run("XACK s g 1 3");
        Assert.Equal((19, false), (Payload("s")[0], Databases.HasExtendedStreams));
        Replies.Of(_client, "XADD s IDMP a 1 * f v; COPY s t; DEL s");
        Assert.Equal((27, true), (Payload("t")[0], Databases.HasExtendedStreams));
        _client.Run("DEL t");
        Assert.False(Databases.HasExtendedStreams);
    }

    [Fact]
    public void A_payload_keeps_releases_producers_limits_and_totals()
    {
        Replies.Of(_client, "XNACK s g FATAL IDS 2 3 1; XCFGSET s IDMP-DURATION 7 IDMP-MAXSIZE 9; XADD s IDMP a 1 * f v");
        string added = Replies.Of(_client, "XADD s IDMPAUTO b * f v; XADD s IDMP a 1 * f v");
        Assert.Equal("+OK\r\n", _client.Call("RESTORE", "t", "0", Payload("s")));
        Assert.Equal(_client.Run("XINFO STREAM s FULL"), _client.Run("XINFO STREAM t FULL"));
        Assert.Equal(added, Replies.Of(_client, "XADD t IDMPAUTO b * f v; XADD t IDMP a 1 * f v"));
        Assert.StartsWith("t 3-0", Replies.Of(_client, "XREADGROUP GROUP g d COUNT 1 CLAIM 5000 STREAMS t >"));
        Databases.Validate();
    }

    [Fact]
    public void An_idle_stream_forgets_its_producers_after_the_duration_and_propagates_nothing()
    {
        Replies.Of(_client, "XCFGSET s IDMP-DURATION 2; XADD s IDMP a 1 * f v; RENAME s t");
        _node.Sink.Take();
        _node.Pass(1_800);
        Assert.Contains("pids-tracked 1 iids-tracked 1", Replies.Of(_client, "XINFO STREAM t"));
        _node.Pass(400);
        Assert.Contains("pids-tracked 0 iids-tracked 0 iids-added 1", Replies.Of(_client, "XINFO STREAM t"));
        Assert.Equal("", _node.Sink.Take());
        Databases.Validate();
    }

    [Fact]
    public void A_replica_is_given_the_outcome_and_adds_an_entry_although_it_still_knows_the_id()
    {
        Replies.Of(_client, "XADD p IDMP a 1 * f v; XADD p IDMP a 1 * f v");
        Assert.Equal($"MULTI | XADD p {Future}-1 f v | XIDMPRECORD p a 1 {Future}-1 | EXEC | XADD p NOMKSTREAM IDMP a 1 0-1 - -",
            _node.Sink.Take());
        TestClient primary = _node.Connect();
        primary.Session.Db = primary.Session.Db.With(ExpiredKeys.Ignore);
        Replies.Of(primary, $"XADD p IDMP a 1 {Future}-7 f v; XADD p IDMP a 2 * f v; XADD p IDMP a 3 0-1 - -");
        Assert.Equal($"3; {Future}-7", Replies.Of(_client, "XLEN p; XADD p IDMP a 1 * f v"));
    }

    [Theory]
    [InlineData("MAXLEN 0", "XTRIM p MAXLEN = 0")]
    [InlineData("MAXLEN ~ 0", "XTRIM p MAXLEN = 0")]
    [InlineData("MINID 900000000000000", "XTRIM p MINID = 900000000000000")]
    [InlineData("DELREF MAXLEN 0", "XTRIM p MAXLEN = 0")]
    [InlineData("ACKED MAXLEN 0", "XTRIM p MAXLEN 0")]
    public void An_idempotent_id_is_propagated_before_the_trim_that_removes_its_entry(string trim, string propagated)
    {
        _client.Run("XGROUP CREATE p g 900000000000000");
        _node.Sink.Take();
        _client.Run($"XADD p {trim} IDMP a 1 * f v");
        Assert.Equal($"MULTI | XADD p {Future}-1 f v | XIDMPRECORD p a 1 {Future}-1 | {propagated} | EXEC", _node.Sink.Take());
    }

    [Fact]
    public void The_source_of_an_import_adds_each_entry_once()
    {
        Replies.Of(_client, "CONFIG SET import-mode yes; CLIENT IMPORT-SOURCE ON");
        Assert.Equal($"{Future}-1; {Future}-1; {Future}-2; {Future}-7", Replies.Of(
            _client, $"XADD p IDMP a 1 * f v; XADD p IDMP a 1 * f v; XADD p IDMPAUTO a * f v; XADD p IDMP a 2 {Future}-7 f v"));
        _client.Call("EVAL", "return redis.call('XADD', KEYS[1], 'IDMP', 'a', '3', '*', 'f', 'v')", "1", "p");
        Assert.Equal("5", Replies.Of(_client, "XLEN p"));
    }

    private string Payload(string key) => Replies.Body(_client.Run($"DUMP {key}"));
}

using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>What a restore needs of its temporary server.</summary>
public sealed class ImportModeTests
{
    private readonly Family _family = new();
    private readonly NetClient _client;

    public ImportModeTests()
    {
        _client = _family.Add(25_073,
            static options => (options.ImportMode, options.EnableDebugCommand) = (true, ProtectedAction.Yes)).Connect();
        _client.Run("CLIENT IMPORT-SOURCE ON");
    }

    [Fact]
    public void Neither_a_temporary_index_nor_an_idempotent_id_expires()
    {
        _client.Run("CONFIG SET stream-idmp-duration 1");
        _client.Run("FT.CREATE docs PREFIX 1 doc TEMPORARY 1 SCHEMA n NUMERIC");
        _client.Run("HSET doc1 n 1");
        string id = _client.Run("XADD s IDMP shop 1 * n 1");
        _family.Net.Run(4_000);
        Assert.Equal((":1\r\n", id), (_client.Run("EXISTS doc1"), _client.Run("XADD s IDMP shop 1 * n 1")));
        _client.Run("CONFIG SET import-mode no");
        _family.Net.Run(4_000);
        Assert.Equal(":0\r\n", _client.Run("EXISTS doc1"));
        Assert.NotEqual(id, _client.Run("XADD s IDMP shop 1 * n 1"));
    }

    [Fact]
    public void A_scan_has_expired_keys_with_their_payloads_and_large_values_without()
    {
        _client.Run("SET a 5 PXAT 7");
        string Head() => "\u0007\0\0\0\0\0\0\0"
            + Encoding.Latin1.GetString(BitConverter.GetBytes(long.Parse(_client.Run("MEMORY USAGE a")[1..]))) + "\u0001\0\0\0";
        string payload = _client.Run("DUMP a")["$13\r\n".Length..];
        Assert.Equal($"*2\r\n:0\r\n$38\r\n{Head()}\u000d\0\0\0a{payload}", _client.Run("DEBUG DUMP-SCAN 0 10"));
        _client.Run("SETRANGE a 300000 x");
        Assert.EndsWith($"{Head()}\0\0\0\0a\r\n", _client.Run("DEBUG DUMP-SCAN 0 10"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR", _client.Run("DEBUG DUMP-SCAN x 10"), StringComparison.Ordinal);
        Assert.StartsWith("*", _client.Run("DEBUG DUMP-SCAN -1 -1"), StringComparison.Ordinal);
        _client.Run("TS.CREATE t");
        Assert.Matches("(?s)expiring-fields\r\n:0.*time-series\r\n:1", _client.Run("DEBUG DUMP-CONTENTS"));
    }
}

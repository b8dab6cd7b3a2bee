using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Storage;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The contract of every row of <see cref="DataTypes"/>: a large value is written and read in small parts.</summary>
public sealed class ValuesInPartsTests
{
    private const int MaxPartBytes = 256 * 1024;

    private readonly Family _family = new();
    private readonly NetHost _node;
    private readonly NetClient _client;

    public ValuesInPartsTests()
    {
        _node = _family.Add(6379, static options => options.EnableDebugCommand = ProtectedAction.Yes);
        _client = _node.Connect();
    }

    private Databases Databases => _node.Node.State.Databases;

    [Theory, Trait("length", "long")]
    [MemberData(nameof(LargeValues.Types), MemberType = typeof(LargeValues))]
    public void A_value_that_changes_is_written_and_read_in_small_parts_as_it_was(string name)
    {
        ObjectType type = Enum.Parse<ObjectType>(name);
        var values = new LargeValues(_client);
        values.Create(type);
        string before = Describe("k");
        List<byte[]> pieces = Save(compresses: true, () => values.Change(type), out int version);
        _client.Run("DEL k");
        Load(pieces, version, type);
        Assert.True(before == Describe("k"));

        pieces = Save(compresses: false, static () => { }, out version);
        Assert.InRange(pieces.Sum(static piece => piece.Length), 5 * MaxPartBytes, int.MaxValue);
        _client.Run("DEL k");
        Load(pieces, version, type);
        Assert.True(before == Describe("k"));

        // Half of a value is freed.
        Settle();
        long usedBytes = Databases.UsedBytes;
        using (var half = new IncomingValue(_node.Node.Serving.Services, version))
        {
            Assert.All(pieces[..(pieces.Count * 3 / 4)], piece => Assert.True(half.Feed(Databases[0], piece)));
        }

        Settle();
        Assert.Equal(usedBytes, Databases.UsedBytes);

        Assert.Equal("+OK\r\n", _family.Run(_node, "DEBUG RELOAD"));
        Assert.True(before == Describe("k"));
        Databases.Validate();
    }

    [Theory]
    [InlineData("HSET k f# ~")]
    [InlineData("SADD k #~")]
    [InlineData("ZADD k 1 #~")]
    public void Long_elements_that_are_stored_together_come_in_separate_parts(string add)
    {
        string element = new('x', 100_000);
        for (int i = 0; i < 40; i++) _client.Run(add.Replace("#", $"{i}").Replace("~", element));
        string before = Describe("k");
        using var payload = new DumpPayload { Compresses = false };
        var parts = new PartSizes();
        ValueCapture.Write(Databases.Collections, Databases[0].Peek("k"u8), payload, rehearses: false, ref parts);
        Assert.InRange(parts.Sizes.Max(), 1, 110_000);
        Assert.Equal(40, parts.Sizes.Sum() / element.Length);
        List<byte[]> pieces = Save(compresses: false, static () => { }, out int version, maxHeldBytes: 40 * element.Length);
        ObjectType type = Databases[0].Peek("k"u8).Type;
        _client.Run("DEL k");
        Load(pieces, version, type);
        Assert.Equal(before, Describe("k"));
    }

    [Theory]
    [InlineData("BGREWRITEAOF", "no")]
    [InlineData("BGREWRITEAOF", "yes")]
    [InlineData("CONFIG SET appendonly yes", "no")]
    public void A_base_of_commands_is_written_as_RDB_while_a_value_is_too_large_for_RESTORE(string rewrite, string isLogging)
    {
        _family.Run(_node, $"CONFIG SET aof-use-rdb-preamble no appendonly {isLogging}");
        _family.Net.Run(500);
        _family.Run(_node, "CMS.INITBYDIM k 600000 2");
        _family.Run(_node, rewrite);
        for (int i = 0; i < 100; i++, _family.Net.Run(5)) _family.Run(_node, "CMS.INCRBY k a 1");
        Assert.Contains(".base.rdb", AofTests.Text(_node, AofTests.Manifest), StringComparison.Ordinal);
        Assert.Contains("aof_last_bgrewrite_status:ok", _client.Run("INFO persistence"), StringComparison.Ordinal);
        Assert.Single(_node.Lines, static line => line.Contains("as RDB instead of commands", StringComparison.Ordinal));
        if (rewrite != "BGREWRITEAOF" || isLogging == "yes")
        {
            Assert.Equal("+OK\r\n", _family.Run(_node, "DEBUG LOADAOF"));
            Assert.Equal("*1\r\n:100\r\n", _family.Run(_node, "CMS.QUERY k a"));
        }

        _family.Run(_node, "DEL k");
        _family.Run(_node, "BGREWRITEAOF");
        _family.Net.Run(500);
        Assert.Contains(".base.aof", AofTests.Text(_node, AofTests.Manifest), StringComparison.Ordinal);
    }

    [Fact]
    public void Libraries_that_no_buffer_could_hold_have_no_payload()
    {
        byte[] source = new byte[1 << 20];
        Assert.True(FunctionPayload.Fits(Enumerable.Repeat(source, 1999)));
        Assert.False(FunctionPayload.Fits(Enumerable.Repeat(source, 2001)));
    }

    [Fact, Trait("length", "long")]
    public void INFO_counts_what_a_save_takes()
    {
        _client.Run("CMS.INITBYDIM k 3000000 2");
        _client.Run("CONFIG SET rdbcompression no");
        Assert.Equal("+OK\r\n", _family.Run(_node, "SAVE"));
        Match bytes = Regex.Match(_client.Run("INFO persistence"), @"rdb_last_cow_size:(\d+)");
        Assert.InRange(long.Parse(bytes.Groups[1].Value, CultureInfo.InvariantCulture), MaxPartBytes, 12 << 20);
    }

    [Fact]
    public void A_list_of_clients_that_no_buffer_could_hold_is_refused()
    {
        string name = new('n', 1024);
        foreach (string set in new[] { "SETNAME", "SETINFO LIB-NAME", "SETINFO LIB-VER" }) _client.Run($"CLIENT {set} {name}");
        string id = _client.Run("CLIENT ID")[1..^2];
        Assert.StartsWith("-ERR the description", _client.Call(["CLIENT", "LIST", "ID", .. Enumerable.Repeat(id, 650_000)]));
    }

    [Fact]
    public void A_long_string_that_comes_in_pieces_is_still_compressed()
    {
        _client.Run("SETRANGE k 20000000 x");
        List<byte[]> pieces = Save(compresses: true, static () => { }, out _);
        byte[] payload = [.. pieces.SelectMany(static piece => piece)];
        Assert.InRange(payload.Length, 1, 300_000);
        Assert.Equal("+OK\r\n", _client.Call("RESTORE", "copy", "0", Encoding.Latin1.GetString(payload)));
        Assert.Equal(_client.Run("DEBUG DIGEST-VALUE k"), _client.Run("DEBUG DIGEST-VALUE copy"));
    }

    [Theory]
    [InlineData("SETRANGE k 17000000 x")]
    [InlineData("CMS.INITBYDIM k 2200000 2")]
    public void DUMP_of_a_large_value_is_written_straight_to_the_client(string create)
    {
        _client.Run(create);
        _client.Run("CONFIG SET rdbcompression no");
        using var payload = new DumpPayload { Compresses = false, Form = _node.Node.Storage.Persistence.WantedForm };
        string whole = Encoding.Latin1.GetString(ValueCapture.Dump(Databases.Collections, Databases[0].Peek("k"u8), payload));
        Assert.True($"${whole.Length}\r\n{whole}\r\n" == _client.Run("DUMP k") + _client.ReadAll());
    }

    [Fact]
    public void A_payload_in_pieces_is_refused_if_it_is_damaged_or_goes_on()
    {
        _client.Run("SETRANGE k 2000000 x");
        byte[] payload = [.. Save(compresses: true, static () => { }, out int version).SelectMany(static piece => piece)];
        foreach (int at in new[] { 3, 8, 12, 13, 5000, payload.Length - 10, payload.Length - 1, payload.Length })
        {
            byte[] damaged = at < payload.Length ? [.. payload] : [.. payload, 0];
            damaged[at] ^= 0x21;
            using var value = new IncomingValue(_node.Node.Serving.Services, version);
            value.Feed(Databases[0], damaged);
            Assert.False(value.IsComplete, $"byte {at}");
        }
    }

    [Theory]
    [InlineData("SET k 12345")]
    [InlineData("HSET k field value")]
    public void A_small_payload_in_one_piece_takes_no_memory_from_the_system(string create)
    {
        _client.Run(create);
        byte[] payload = [.. Save(compresses: true, static () => { }, out int version).SelectMany(static piece => piece)];
        (long nativeBytes, long managedBytes) = (NativeBlock.BytesOfThread.Taken, GC.GetAllocatedBytesForCurrentThread());
        using var value = new IncomingValue(_node.Node.Serving.Services, version);
        bool isRead = value.Feed(Databases[0], payload) && value.IsComplete;
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - managedBytes, 0, 4000);
        Assert.Equal(nativeBytes, NativeBlock.BytesOfThread.Taken);
        Assert.True(isRead);
    }

    private void Settle() => _family.Net.Run(1000);

    // The payloads of hash tables depend on their history, and digests leave out the groups of streams.
    private string Describe(string key) =>
        _client.Run($"DEBUG DIGEST-VALUE {key}") + (_client.Run($"TYPE {key}") == "+stream\r\n" ? _client.Run($"DUMP {key}") : "")
        + _client.ReadAll();

    private List<byte[]> Save(bool compresses, Action meanwhile, out int version, int maxHeldBytes = 2 * MaxPartBytes)
    {
        SnapshotWalk walk = Databases.StartWalk();
        walk.Rehearses = true;
        using var payload = new DumpPayload { Compresses = compresses, Form = RdbForm.Newest };
        List<byte[]> pieces = [];
        var page = new SnapshotPage();
        for (var budget = new SliceBudget(1); walk.NextPage(page, ref budget); budget = new SliceBudget(1))
        {
            foreach (SnapshotRecord record in page)
            {
                payload.Add(record);
                Assert.InRange(record.Value.Length, 0, MaxPartBytes);
                Assert.InRange(payload.HeldBytes, 0, MaxPartBytes);
                if (!payload.Written.IsEmpty) pieces.Add(payload.Written.ToArray());
                payload.Forget();
            }

            if (!compresses) Assert.InRange(walk.HeldBytes, 0, maxHeldBytes);
            meanwhile();
        }

        version = payload.Version;
        return pieces;
    }

    // A type that gathers its value outside takes most of its memory with the last pieces.
    private void Load(List<byte[]> pieces, int version, ObjectType type)
    {
        using var value = new IncomingValue(_node.Node.Serving.Services, version);
        long startBytes = Databases.UsedBytes, almostBytes = 0;
        for (int i = 0; i < pieces.Count; i++)
        {
            if (i == pieces.Count * 7 / 8) almostBytes = Databases.UsedBytes;
            Assert.True(value.Feed(Databases[0], pieces[i].AsSpan(0, 1)) && value.Feed(Databases[0], pieces[i].AsSpan(1)), value.Fault);
        }

        Assert.True(value.IsComplete);
        Assert.Equal(type, value.Type);
        Assert.InRange(Databases.UsedBytes - startBytes, 1, 2 * (almostBytes - startBytes));
        value.Store(Databases[0], "k"u8, Lifetime.Forever);
        Databases.Validate();
    }

    private sealed class PartSizes : IPayloadListener
    {
        public List<int> Sizes { get; } = [];

        public bool Wrote(DumpPayload payload)
        {
            Sizes.Add(payload.Written.Length);
            payload.Forget();
            return true;
        }
    }
}

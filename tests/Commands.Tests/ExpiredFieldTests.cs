using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Options;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Commands on a hash with fields that have expired and have not been removed yet.</summary>
public sealed class ExpiredFieldTests
{
    private readonly TestNode _node = new(static options => options.EnableDebugCommand = ProtectedAction.Yes);
    private readonly TestClient _client;

    public ExpiredFieldTests()
    {
        _client = _node.Connect();
        Assert.Equal("+OK\r\n", _client.Run("DEBUG SET-ACTIVE-EXPIRE 0"));
    }

    [Theory]
    [InlineData(3, 5)]
    [InlineData(1, 400)]
    [InlineData(20, 400)]
    [InlineData(200, 100)]
    public void HRANDFIELD_chooses_among_all_other_fields(int live, int expired)
    {
        Fill(live, expired);
        string[] all = [.. Enumerable.Range(0, live).Select(static i => $"live{i}").Order(StringComparer.Ordinal)];
        Assert.Equal(all, Texts("HRANDFIELD h 1000").Order(StringComparer.Ordinal));
        Assert.Equal(all, Texts("HRANDFIELD h -5000").Distinct().Order(StringComparer.Ordinal));
        HashSet<string> single = [], pairs = [], repeated = [];
        for (int i = 0; i < 15 * live; i++)
        {
            single.Add(Assert.Single(Texts("HRANDFIELD h")));
            string[] two = Texts("HRANDFIELD h 2"), three = Texts("HRANDFIELD h -3");
            Assert.Equal((Math.Min(2, live), Math.Min(2, live), 3), (two.Length, two.Distinct().Count(), three.Length));
            pairs.UnionWith(two);
            repeated.UnionWith(three);
        }

        Assert.All([single, pairs, repeated], chosen => Assert.Equal(all, chosen.Order(StringComparer.Ordinal)));
        Assert.Equal("new", Texts("HRANDFIELD h 1 WITHVALUES")[1]);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(400)]
    public void HRANDFIELD_returns_nothing_if_all_fields_have_expired(int expired)
    {
        Fill(0, expired);
        Assert.Equal("$-1\r\n", _client.Run("HRANDFIELD h"));
        Assert.All(["1", "-1", "5 WITHVALUES", "-50000000"], count => Assert.Equal("*0\r\n", _client.Run("HRANDFIELD h " + count)));
    }

    [Theory]
    [InlineData("HPERSIST h FIELDS 1 old0")]
    [InlineData("HPERSIST h FIELDS 2 old0 live0")]
    [InlineData("HEXPIRE h 100 FIELDS 2 old0 live0")]
    [InlineData("HGETEX h PERSIST FIELDS 2 old0 live0")]
    [InlineData("HGETDEL h FIELDS 2 old0 live0")]
    [InlineData("HSETEX h FXX FIELDS 1 old0 1")]
    [InlineData("HSETEX h KEEPTTL FIELDS 1 old0 1")]
    [InlineData("HINCRBY h old0 1")]
    [InlineData("HSETNX h old0 1")]
    public void A_write_first_propagates_the_removal_of_its_expired_fields(string line)
    {
        Fill(1, 1);
        _client.Run(line);
        Assert.Matches(@"^(MULTI \| )?HDEL h old0( \||$)", _node.Sink.Take());
    }

    [Theory]
    [InlineData("HSET h old0 1")]
    [InlineData("HINCRBYFLOAT h old0 1")]
    [InlineData("HSETEX h FIELDS 1 old0 1")]
    public void The_key_goes_with_its_last_field_and_so_does_its_expiration_time(string line)
    {
        Fill(0, 1);
        _client.Run("EXPIRE h 1000");
        _client.Run(line);
        Assert.Equal(":-1\r\n", _client.Run("TTL h"));
    }

    private void Fill(int live, int expired)
    {
        for (int i = 0; i < live; i++) _client.Run($"HSETEX h EX 1000 FIELDS 1 live{i} new");
        for (int i = 0; i < expired; i++) _client.Run($"HSETEX h PX 20 FIELDS 1 old{i} gone");
        _node.Pass(25);
        _node.Sink.Take();
    }

    private string[] Texts(string line) => [.. _client.Run(line).Split("\r\n").Where(static part => part is [not ('*' or '$'), ..])];
}

using System;
using Hexad.Calls;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Xunit;

namespace Hexad.Engine.Tests.Calls;

/// <summary>The bytes that the previous release sends and expects.</summary>
public sealed class MessageFormatTests
{
    private const string Rpc = "02000000" + "7470" + "0d000000" + "0201000000000000" + "581b" + "3a3a31"
        + "0e000000" + "03000000" + "00000000" + "010100" + "616ee9" + "00000000" + "02000000" + "00ff";

    [Fact]
    public void An_RPC_request_keeps_its_bytes()
    {
        var client = new ClientName(258, new Endpoint("::1", 7000));
        var settings = new ClientSettings("an\u00e9", 3, Resp3: true, SessionFlags.None, Tracks: false);
        var message = new RpcMessage("tp", client, settings, null, [0, 255]);
        Assert.Equal(Rpc, Convert.ToHexStringLower(message.WriteHeader(new FieldWriter(), 2).Raw(message.Body).Written));
        RpcMessage read = RpcMessage.Read(Convert.FromHexString(Rpc))!.Value;
        Assert.Equal(("tp", client, settings, "00FF"), (read.Topic, read.Client, read.Settings, Convert.ToHexString(read.Body)));
    }

    [Fact]
    public void An_RPC_request_that_is_cut_anywhere_is_refused()
    {
        byte[] bytes = Convert.FromHexString(Rpc);
        for (int length = 0; length < bytes.Length; length++) Assert.Null(RpcMessage.Read(bytes.AsSpan(0, length)));
    }

    [Fact]
    public void The_statistics_of_a_search_keep_their_bytes()
    {
        const string Bytes = "ac02" + "05" + "01" + "026869" + "8001";
        TextStatistics statistics = TextStatistics.FromBytes(Convert.FromHexString(Bytes))!;
        Assert.Equal((300, 5), (statistics.DocumentCount, statistics.TotalLength));
        Assert.Equal(Bytes, Convert.ToHexStringLower(statistics.ToBytes()));
    }
}

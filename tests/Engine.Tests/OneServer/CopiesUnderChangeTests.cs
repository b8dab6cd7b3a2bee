using System;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What may change between the call of a script and its run on copies. In these scripts, a tab stands for a space.</summary>
public sealed class CopiesUnderChangeTests
{
    [Theory]
    [InlineData("ACL DELUSER u")]
    [InlineData("CLIENT KILL USER u")]
    public void A_script_whose_client_is_thrown_out_gains_no_rights(string call)
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (NetHost host in cluster.Net.Hosts) cluster.Talk(host.Connect(), "ACL SETUSER u on >p ~* +eval; CONFIG SET masterauth x");
        NetClient client = cluster.Port();
        Assert.Equal("+OK :1", cluster.Talk(client, "AUTH u p; EVAL return(1) 2 a c"));
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 50;
        client.Post("EVAL redis.call('SET',KEYS[1],1) 2 a c");
        cluster.Net.Run(10);
        Assert.Equal(":1", cluster.Talk(cluster[0].Connect(), call));
        cluster.Net.Run(500);
        Assert.Equal(":0", cluster.Talk("EXISTS a"));
    }

    [Fact]
    public void A_function_that_is_replaced_by_one_that_writes_can_be_called_again()
    {
        const string Head = "#!lua\tname=l\nredis.register_function{function_name='f',";
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal("$1 l", cluster.Talk("FUNCTION LOAD " + Head + "flags={'no-writes'},callback=function()return(0)end}"));
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 50;
        NetClient client = cluster.Port().Post("FCALL f 2 a c");
        cluster.Net.Run(10);
        string writer = Head + "callback=function(keys)return(redis.call('INCR',keys[1]))end}";
        Assert.Equal("$1 l", cluster.Talk(cluster[0].Connect(), "FUNCTION LOAD REPLACE " + writer));
        Assert.Matches("^-TRYAGAIN .*Nothing has run$", cluster.Hear(client));
        Assert.Equal(":1", cluster.Talk(client, "FCALL f 2 a c"));
    }
}

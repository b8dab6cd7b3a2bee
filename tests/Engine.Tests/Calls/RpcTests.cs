using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Calls;

public sealed class RpcTests
{
    private static readonly RpcRequest once = new("test", []), repeatable = once with { IsRepeatable = true };

    [Fact]
    public void Each_slot_is_covered_once_although_one_moves_while_the_handlers_work()
    {
        var cluster = new ShardedCluster();
        (bool mayAnswer, int cancelled) = (false, 0);
        Handle(cluster, Work);
        RpcResponses? result = null;
        cluster[0].Step(() => cluster[0].Node.Calls!.RequestFromAllSlots(repeatable, responses => result = responses));
        cluster.Net.Run(50);
        cluster.Move(SlotOf("a"), cluster[0]);
        cluster.BeginMove(SlotOf("c"), cluster[1], cluster[0]);
        mayAnswer = true;
        cluster.Net.Run(500);
        Assert.Null(result);
        cluster.EndMove(SlotOf("c"), cluster[1], cluster[0]);
        cluster.Until(() => result is not null);

        Assert.Equal((CallFault.None, 2), (result!.Fault, cancelled));
        Assert.All(result.Parts, static part => Assert.True(part.Slots!.Equals(part.Body)));
        for (int slot = 0; slot < SlotIndex.Count; slot++)
            Assert.Same(cluster[0].Node.Calls!.OwnerOf(slot), result.Parts.Single(part => part.Slots!.Has(slot)).Node);

        void Work(IncomingRpc call)
        {
            call.Cancelled = () => cancelled++;
            if (mayAnswer) call.Respond(call.Slots!.Bits);
            else call.Yield(Work);
        }
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_long_message_does_not_delay_a_short_one(string key)
    {
        var cluster = new ShardedCluster();
        Handle(cluster, static call => call.Respond(call.Body));
        var body = new byte[2_000_000];
        new Random(1).NextBytes(body);
        List<RpcResponse> responses = Ask(cluster, key, once with { Body = body }, once);
        cluster.Until(() => responses.Count == 2);
        Assert.Empty(responses[0].Body);
        Assert.True(body.AsSpan().SequenceEqual(responses[1].Body));
    }

    [Fact]
    public void A_response_waits_for_the_commit_and_only_a_repeatable_request_goes_to_the_successor()
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable: true);
        int runs = 0;
        Handle(cluster, call => call.Respond([(byte)++runs]));
        cluster[5].ReceivesAtMs = cluster.Net.NowMs + 60;
        cluster[2].Connect().Run("SET foo 1");
        List<RpcResponse> responses = Ask(cluster, "a", once, repeatable);
        cluster.Net.Run(50);
        Assert.Equal((2, 0), (runs, responses.Count));
        cluster[2].Kill();
        cluster.Until(() => responses.Count == 2);
        Assert.Equal((CallFault.Unknown, CallErrors.Uncommitted), (responses[0].Fault, responses[0].Error));
        Assert.Equal((7006, 3), (responses[1].Node!.Port, responses[1].Body[0]));
    }

    [Fact]
    public void An_RPC_ends_at_a_refusal_an_unknown_topic_or_its_deadline()
    {
        var cluster = new ShardedCluster();
        IncomingRpc? kept = null;
        Handle(cluster, call =>
        {
            if (call.Body.Length == 0) call.Refuse("TRYAGAIN Busy");
            else kept = call;
        });
        List<RpcResponse> responses = Ask(cluster, "a", once with { IsTriedOnce = true }, once with { Topic = "other" },
            repeatable with { Body = [1], TimeoutMs = 300 });
        cluster.Until(() => kept is { IsCancelled: true });
        Assert.Equal([CallFault.Refused, CallFault.Error, CallFault.Unanswered], responses.Select(static response => response.Fault));
        Assert.Equal("TRYAGAIN Busy", responses[0].Error);
        Assert.EndsWith(":7003 has not answered in time", responses[2].Error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_RPC_without_a_deadline_can_give_a_dead_shard_up()
    {
        var cluster = new ShardedCluster(change: static options => options.ClusterCallTimeoutMs = 500);
        cluster[2].Kill();
        List<RpcResponse> responses = Ask(cluster, "a", repeatable with { TimeoutMs = int.MaxValue, GivesUpEarly = true });
        cluster.Until(() => responses.Count == 1);
        Assert.Contains(":7003 cannot be reached", responses[0].Error, StringComparison.Ordinal);
    }

    private static void Handle(ShardedCluster cluster, Action<IncomingRpc> handler) =>
        cluster.Net.Hosts.ForEach(host => host.Node.Calls!.Handle("test", handler));

    private static List<RpcResponse> Ask(ShardedCluster cluster, string key, params RpcRequest[] requests)
    {
        List<RpcResponse> responses = [];
        cluster[0].Step(() => Array.ForEach(requests,
            request => cluster[0].Node.Calls!.RequestFromSlot(SlotOf(key), request, responses.Add)));
        return responses;
    }
}

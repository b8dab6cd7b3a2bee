// Commands of publishers and subscribers.
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Messaging;

public static class PubSubCommands
{
    [Command("SUBSCRIBE", arity: -2, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "2.0.0",
        syntax: "channel+",
        Summary = "Subscribes the connection to channels.", Complexity = "O(N) where N is the number of channels.",
        Traits = Traits.NamesChannels)]
    public static void Subscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub) =>
        Subscribe(ref call, session, serving, pubSub, ChannelKind.Channel);

    [Command("PSUBSCRIBE", arity: -2, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "2.0.0",
        syntax: "pattern:pattern+",
        Summary = "Subscribes the connection to all channels whose names match the given patterns.",
        Complexity = "O(N) where N is the number of patterns.", Traits = Traits.NamesPatterns)]
    public static void PatternSubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub) =>
        Subscribe(ref call, session, serving, pubSub, ChannelKind.Pattern);

    [Command("SSUBSCRIBE", arity: -2, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "7.0.0",
        syntax: "shardchannel+",
        Summary = "Subscribes the connection to shard channels.", Complexity = "O(N) where N is the number of channels.",
        Traits = Traits.NamesChannels)]
    [Key(1, KeyFlags.NotKey, Last = -1)]
    public static void ShardSubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub)
    {
        if (call.MayBlock) Subscribe(ref call, session, serving, pubSub, ChannelKind.Shard);
        else call.Reply.Error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"u8);
    }

    [Command("UNSUBSCRIBE", arity: -1, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "2.0.0",
        syntax: "[channel+]",
        Summary = "Unsubscribes the connection from the given channels, or from all.",
        Complexity = "O(N) where N is the number of channels.")]
    public static void Unsubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub) =>
        Unsubscribe(ref call, session, serving, pubSub, ChannelKind.Channel);

    [Command("PUNSUBSCRIBE", arity: -1, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "2.0.0",
        syntax: "[pattern:pattern+]",
        Summary = "Unsubscribes the connection from the given patterns, or from all.",
        Complexity = "O(N) where N is the number of patterns.")]
    public static void PatternUnsubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub) =>
        Unsubscribe(ref call, session, serving, pubSub, ChannelKind.Pattern);

    [Command("SUNSUBSCRIBE", arity: -1, Flags.PubSub | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowSubscribed, Group.PubSub,
        since: "7.0.0",
        syntax: "[shardchannel+]",
        Summary = "Unsubscribes the connection from the given shard channels, or from all.",
        Complexity = "O(N) where N is the number of channels.")]
    [Key(1, KeyFlags.NotKey, Last = -1)]
    public static void ShardUnsubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub) =>
        Unsubscribe(ref call, session, serving, pubSub, ChannelKind.Shard);

    [Command("PUBLISH", arity: 3, Flags.PubSub | Flags.Loading | Flags.Stale | Flags.Fast | Flags.MayReplicate, Group.PubSub,
        since: "2.0.0",
        syntax: "channel message",
        Summary = "Sends a message to the subscribers of a channel.",
        Complexity = "O(N+M) where N is the number of the channel's subscribers and M the number of patterns.",
        Traits = Traits.NamesChannel)]
    public static void Publish(ref CommandContext call, Session session, PubSubModule pubSub) =>
        Publish(ref call, session, pubSub, sharded: false);

    [Command("SPUBLISH", arity: 3, Flags.PubSub | Flags.Loading | Flags.Stale | Flags.Fast | Flags.MayReplicate, Group.PubSub,
        since: "7.0.0",
        syntax: "shardchannel message",
        Summary = "Sends a message to the subscribers of a shard channel.",
        Complexity = "O(N) where N is the number of the channel's subscribers.", Traits = Traits.NamesChannel)]
    [Key(1, KeyFlags.NotKey)]
    public static void ShardPublish(ref CommandContext call, Session session, PubSubModule pubSub) =>
        Publish(ref call, session, pubSub, sharded: true);

    private static void Subscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub, ChannelKind kind)
    {
        // Confirmations are sent like messages, also if CLIENT REPLY is off.
        for (int i = 1; i < call.Count; i++) pubSub.Subscribe(session, kind, call[i], serving.Dispatcher.PushTo(session));
    }

    private static void Unsubscribe(ref CommandContext call, Session session, ServingModule serving, PubSubModule pubSub, ChannelKind kind)
    {
        ReplyWriter reply = serving.Dispatcher.PushTo(session);
        if (call.Count == 1) pubSub.UnsubscribeAll(session, kind, reply);
        for (int i = 1; i < call.Count; i++) pubSub.Unsubscribe(session, kind, call[i], reply);
    }

    private static void Publish(ref CommandContext call, Session session, PubSubModule pubSub, bool sharded)
    {
        if (pubSub.Publish(call[1], call[2], sharded) is not { } receivers)
        {
            long limitBytes = OutgoingMessages.LimitBytes(call.Propagation);
            call.Reply.Error($"ERR The messages that wait for a script or for a commit may have at most {limitBytes} bytes");
            return;
        }

        if (pubSub.Cluster is null)
        {
            call.PropagateRewritten(3, PropagationTarget.Replicas);
            for (int i = 1; i < 3; i++) call.Propagation.Add(call[i]);
        }

        call.Reply.Integer(receivers + (call.Services.ShowsOneServer ? pubSub.NoteRemoteReceivers(call[1], sharded) : 0));
    }
}

/// <summary>PUBSUB: what is subscribed to.</summary>
[Command("PUBSUB", arity: -2, Flags.None, Group.PubSub, since: "2.8.0",
    Summary = "Contains the subcommands that report channels and their subscribers.", Complexity = "Depends on the subcommand.")]
public static class PubSubIntrospection
{
    [Command("PUBSUB|CHANNELS", arity: -2, Flags.PubSub | Flags.Loading | Flags.Stale, Group.PubSub, since: "2.8.0",
        syntax: "[pattern:pattern]",
        Summary = "Lists the channels that have subscribers.", Complexity = "O(N) where N is the number of channels.",
        Traits = Traits.CoversNodes)]
    public static void Channels(ref CommandContext call, Session session, PubSubModule pubSub) =>
        List(ref call, session, pubSub, ChannelKind.Channel);

    [Command("PUBSUB|SHARDCHANNELS", arity: -2, Flags.PubSub | Flags.Loading | Flags.Stale, Group.PubSub, since: "7.0.0",
        syntax: "[pattern:pattern]",
        Summary = "Lists the shard channels that have subscribers.", Complexity = "O(N) where N is the number of channels.",
        Traits = Traits.CoversNodes)]
    public static void ShardChannels(ref CommandContext call, Session session, PubSubModule pubSub) =>
        List(ref call, session, pubSub, ChannelKind.Shard);

    [Command("PUBSUB|NUMSUB", arity: -2, Flags.PubSub | Flags.Loading | Flags.Stale, Group.PubSub, since: "2.8.0",
        syntax: "[channel+]",
        Summary = "Returns the number of subscribers of each given channel.",
        Complexity = "O(N) where N is the number of given channels.", Traits = Traits.CoversNodes)]
    public static void Subscribers(ref CommandContext call, Session session, PubSubModule pubSub) =>
        Count(ref call, session, pubSub, ChannelKind.Channel);

    [Command("PUBSUB|SHARDNUMSUB", arity: -2, Flags.PubSub | Flags.Loading | Flags.Stale, Group.PubSub, since: "7.0.0",
        syntax: "[shardchannel+]",
        Summary = "Returns the number of subscribers of each given shard channel.",
        Complexity = "O(N) where N is the number of given channels.", Traits = Traits.CoversNodes)]
    public static void ShardSubscribers(ref CommandContext call, Session session, PubSubModule pubSub) =>
        Count(ref call, session, pubSub, ChannelKind.Shard);

    [Command("PUBSUB|NUMPAT", arity: 2, Flags.PubSub | Flags.Loading | Flags.Stale, Group.PubSub, since: "2.8.0",
        Summary = "Returns the number of patterns that have subscribers.", Complexity = "O(1)", Traits = Traits.CoversNodes)]
    public static void Patterns(ref CommandContext call, Session session, PubSubModule pubSub) =>
        call.Reply.Integer(pubSub.Count(ChannelKind.Pattern));

    [Command("PUBSUB|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.PubSub, since: "6.2.0",
        Summary = "Lists the subcommands of PUBSUB.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "PUBSUB",
    [
        "CHANNELS [<pattern>]", "    List the channels that have subscribers, or those that match <pattern>.",
        "NUMPAT", "    Return the number of patterns that have subscribers.",
        "NUMSUB [<channel> ...]", "    Return the number of subscribers of each channel, without subscribers to patterns.",
        "SHARDCHANNELS [<pattern>]", "    List the shard channels that have subscribers, or those that match <pattern>.",
        "SHARDNUMSUB [<shardchannel> ...]", "    Return the number of subscribers of each shard channel.",
    ]);

    private static void List(ref CommandContext call, Session session, PubSubModule pubSub, ChannelKind kind)
    {
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
            return;
        }

        int count = 0;
        call.Reply.BeginCounted();
        foreach (QueuedName channel in pubSub.All(kind))
        {
            if (call.Count == 3 && !Glob.Matches(call[2], NameQueues.TextOf(channel))) continue;
            call.Reply.Bulk(NameQueues.TextOf(channel));
            count++;
        }

        call.Reply.EndCountedArray(count);
    }

    private static void Count(ref CommandContext call, Session session, PubSubModule pubSub, ChannelKind kind)
    {
        // A script cannot wait for the other nodes.
        IRemoteSubscribers? remote = session.Link is null && call.Services.ShowsOneServer ? pubSub.RemoteSubscribers : null;
        call.Reply.Array((call.Count - 2) * 2);
        for (int i = 2; i < call.Count; i++)
        {
            call.Reply.Bulk(call[i]);
            call.Reply.Integer(pubSub.CountSubscribers(kind, call[i]) + (remote?.CountSubscribers(kind, call[i]) ?? 0));
        }
    }
}

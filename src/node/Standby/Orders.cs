using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Standby;

/// <summary>Checks and carries out orders at a primary. Each response leaves when what it reports is committed.</summary>
internal sealed class Orders(
    NodeState node, ServingModule serving, StorageModule storage, ChangesModule changes, ShardStore store, SourceWrites writes,
    FunctionCopy functions, Follower follower)
{
    public const string NoStandby = "NOTSTANDBY This cluster is no standby";
    public const string NotPromoted = "NOTSTANDBY This cluster is no promoted standby";
    public const string Incomplete =
        "INCOMPLETE The standby has yet to finish its first copy and to catch up with it, or a shard has lost changes and needs them again";

    private StandbyState State => store.State;

    public void Serve(IncomingRpc rpc)
    {
        if (Order.Decode(rpc.Body) is not { } order || rpc.Slots is not { } asked) rpc.Fail(Report.Malformed);
        else if (!node.IsDurableMember) rpc.Fail("ERR A standby and its source need durable shards");
        else if (store.Rules is not { } rules) rpc.Refuse();
        else if (order.Kind != OrderKind.Report && !store.MayWrite) rpc.Refuse("TRYAGAIN A primary is paused, or cannot write to its disk");
        else if (WhyNot(order, rules) is { } error) rpc.Fail(error);
        else
        {
            if (!order.OnlyChecks) CarryOut(order, rules);
            SlotRanges slots = asked.Count == FirstCopy.CountOf(store.Owned) ? store.Owned : SlotRanges.Of(slot => asked.Has(slot) ? 1 : 0);
            bool sendsFunctions = slots.Has(0) && State.Role.IsStandby() && order.Functions is { } digest && digest != functions.Digest;
            byte[] body = new Report(rules.Report(slots), FirstCopy.CountOf(slots.Common(State.Stored.Slots)), follower.Progress,
                functions.Digest, sendsFunctions ? functions.Sources : null).Encode();
            if (rules.ReportsCommitted) rpc.Respond(body);
            else rpc.RespondAtOnce(body);
        }
    }

    /// <summary>The log begins first: a successor that has only its mark is still stopped, and opens again.</summary>
    public void Open(StandbyShard rules, ChangeStamp stamp)
    {
        BeginLog(State.Source!, stamp, State.Source!.Era.AfterPromotionAt(stamp));
        rules.Open(stamp);
        node.Host.Log(LogLevel.Warning, $"This shard has been promoted, with the data that its source had at the stamp {stamp}.");
    }

    private void ForceOpen(StandbyShard rules, Order order)
    {
        rules.StopAt(order.Through);
        if (rules.HasDue) return;
        follower.Restart();
        BeginLog(order.Source!, order.Stamp, rules.EraOfForce(order.Stamp, order.Source!.Era));
        rules.ForceOpen(order.Source, order.Stamp);
        node.Host.Log(LogLevel.Warning, "This shard has been promoted by force. The cluster may lack keys and parts of transactions.");
    }

    private void BeginLog(StandbySource source, ChangeStamp stamp, ChangeEra era)
    {
        if (changes.BeginAbove(stamp, new LogSettings(era, source.MaxAgeMs, source.MaxBytes, Identity: source.Identity)) is { } reason)
            node.Host.Log(LogLevel.Warning, $"This shard is promoted without a log of changes: {reason}");
    }

    private string? WhyNot(Order order, StandbyShard rules) => order.Kind switch
    {
        not OrderKind.Report when State.Role == StandbyRole.Importing => "ERR This cluster imports from a server. Finish or cancel that",
        OrderKind.Follow or OrderKind.FollowAfter or OrderKind.Replace or OrderKind.Discard => WhyNoFollow(order, rules),
        OrderKind.Stop => State.Role == StandbyRole.Copying ? Incomplete
            : State.Role.IsStandby() || State.Role == StandbyRole.Promoted ? null : NoStandby,
        OrderKind.Open => State.Role == StandbyRole.Promoted && State.Stamp == order.Stamp
            || (State.Role.IsStandby() && rules.MayOpen(order.Stamp, store.Owned)) ? null
            : "TRYAGAIN A shard has changed its state during the promotion",
        OrderKind.Seal or OrderKind.Unseal when State.Role.IsStandby() => "ERR This cluster is a standby",
        OrderKind.Seal when changes.Settings.Era == 0 => "ERR The log of changes is off, so this cluster has no standby",
        OrderKind.Seal when State.Successor is { } named && order.Source?.IsSameStandby(named) == false =>
            $"MISMATCH This cluster is sealed for {StandbyModule.AddressOf(named)}, which may accept writes already",
        OrderKind.Yield when store.Owned.Has(0) && (State.Role.IsStandby() ? State.Source!.Identity : changes.Settings.Identity)
            != order.Source!.Identity => "MISMATCH This is another cluster than the former source, or its log of changes is off",
        OrderKind.Yield when !rules.YieldsTo(order.Source!) => "MISMATCH This is the promoted cluster itself, or one promoted after it",
        OrderKind.SetFence when order.Source is not null && !State.Role.AcceptsWrites() => NotPromoted,
        _ => null,
    };

    private string? WhyNoFollow(Order order, StandbyShard rules)
    {
        StandbySource source = order.Source!;
        if (store.IsConverting && node.Options.IsSharded && !source.IsUndivided)
            return "MISMATCH The source is sharded, and some members of this shard have yet to be converted";
        if (State.Role.IsStandby())
        {
            return order.Kind is OrderKind.Replace or OrderKind.Discard || source.HasLogOf(State.Source) ? null
                : "MISMATCH This cluster is the standby of another source, or of an earlier era of it. Promote it, or delete its data with "
                    + "CLUSTER STANDBY RESET";
        }

        if ((changes.Settings.Identity, changes.Settings.Era) == (source.Identity, source.Era))
            return "MISMATCH That is this cluster itself";
        if (changes.WhyNoLog() is { } reason) return $"ERR This cluster cannot be a standby: {reason}";
        if (order.Kind == OrderKind.Discard)
            return order.OnlyChecks || State.Role == StandbyRole.Sealed ? null : "TRYAGAIN A shard has been unsealed meanwhile";
        if (order.Kind != OrderKind.FollowAfter)
        {
            return node.Databases.KeyCount == 0 && serving.OpenTransactions!.Needs.IsEmpty ? null
                : "NOTEMPTY Only a cluster without keys can become a standby";
        }

        return State.Role != StandbyRole.Sealed ? "NOTSEALED Only a sealed cluster can follow another without a copy"
            : store.Owned.Has(0) && changes.Settings.Identity != source.Identity ? "MISMATCH That cluster was no standby of this one"
            : rules.MayFollowAfter(source, order.Stamp, new ChangeEra(changes.Settings.Era)) ? null
            : $"DIVERGED This cluster has writes above the stamp {order.Stamp}, or the other one has not been promoted at it";
    }

    private void CarryOut(Order order, StandbyShard rules)
    {
        switch (order.Kind)
        {
            case OrderKind.Follow or OrderKind.FollowAfter when State.Role.IsStandby():
                rules.Follow(order.Source!);
                break;
            case OrderKind.Replace or OrderKind.Discard when State.Role == StandbyRole.Copying && State.Source == order.Source:
                if (State.Stored.Slots.IsEmpty) follower.Restart();
                break;
            case OrderKind.Follow or OrderKind.Replace or OrderKind.Discard:
                follower.Restart();
                store.InUnit(() =>
                {
                    if (!State.Role.AcceptsWrites()) Reset(rules);
                    // The marks of indexes that were dropped here would supersede the definitions of the source.
                    storage.Indexes.Reset();
                    rules.Follow(order.Source!);
                });
                break;
            case OrderKind.FollowAfter:
                rules.FollowAfter(order.Source!, order.Stamp, store.Owned);
                break;
            case OrderKind.Stop when State.Role.IsStandby():
                rules.Stop();
                break;
            case OrderKind.Open when State.Role.IsStandby():
                Open(rules, order.Stamp);
                break;
            case OrderKind.ForceOpen when State.Role != StandbyRole.Promoted:
                ForceOpen(rules, order);
                break;
            case OrderKind.SetFence when State.Role == StandbyRole.Promoted:
                rules.SetFence(order.Source);
                break;
            case OrderKind.Seal or OrderKind.SealToDiscard or OrderKind.Yield when !State.Role.IsStandby():
                rules.Seal(order.Source);
                break;
            case OrderKind.Unseal when !State.Role.AcceptsWrites():
                rules.Leave();
                break;
            case OrderKind.Reset when State.Role.IsStandby():
                store.InUnit(() => Reset(rules));
                break;
        }
    }

    private void Reset(StandbyShard rules)
    {
        storage.Indexes.Reset();
        writes.EmptyAll();
        writes.ReplaceFunctions([]);
        rules.Leave();
    }
}

// Writes the barrier of a change of the key groups, while all nodes refuse the keys concerned. Each response waits for its commit.
//
//   all primaries name their stamps ─▶ that of slot 0 writes the barrier above these ─▶ all mark a stamp above the barrier
//
// A node that has opened the keys refuses, so a second attempt after a failover cannot succeed with a barrier above their new writes.
using System;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.ChangeLog;

internal sealed class GroupBarriers(
    NodeState node, ServingModule serving, ClusterModule cluster, CallsModule calls, ChangesModule changes, PrimaryMarks primary)
    : IGroupLog
{
    public const string Topic = "changes.barrier";

    private const int RecentMs = 60_000;

    // The stamp is null while the requests are under way.
    private (GroupStatus Change, long? Stamp)? _attempt;

    private enum Round
    {
        Raise,
        WriteBarrier,
        PassBarrier,
    }

    public string? WhyNoBarrier()
    {
        if (!changes.IsOn && !node.IsStandby) return null;
        if (calls.OwnerOf(0) is { } owner && calls.IsDeniedBy(owner))
            return $"the nodes refuse calls from each other. {CallAccess.Advice}";
        Registration[] registered = [.. changes.Readers.Registry.All];
        if (Array.Find(registered, it => it.Kind == ReaderKind.Standby && it.Era == changes.Settings.Era
            && (!it.FollowsBarriers || it.Position == default)) is { } standby)
        {
            return "a standby has not finished its first copy. If it is gone for good: "
                + node.Options.Advice.ForgetReader(node.AddressForTool(), standby.Id);
        }

        // Its registration may not have reached this node yet.
        return changes.Readers.All.FirstOrDefault(it => it.Kind == ReaderKind.Backup && node.Now.Wall.Value - it.ReadAtMs < RecentMs
            && !Array.Exists(registered, known => known.Name == it.Name)) is { } backup
            ? $"the backup {backup.Name} has not registered yet" : null;
    }

    public long? WriteBarrier(GroupStatus change)
    {
        if (!changes.IsOn) return 0;
        if (_attempt is { } begun && ReferenceEquals(begun.Change, change)) return begun.Stamp;
        _attempt = (change, null);
        Ask(Round.Raise, change.Version, 0, Retry, last => Ask(Round.WriteBarrier, change.Version, last, Retry,
            barrier => Ask(Round.PassBarrier, change.Version, barrier, Retry, _ => _attempt = (change, barrier))));
        return null;

        void Retry(string error) => _attempt = null;
    }

    public void SeparateWrites(Action<string?> done) =>
        calls.Soon(() => Ask(Round.Raise, 0, 0, done, last => Ask(Round.Raise, 0, last, done, _ => done(null))));

    public void Serve(IncomingRpc rpc)
    {
        var fields = new FieldReader(rpc.Body);
        (var round, long version, long above) = ((Round)fields.UpTo((int)Round.PassBarrier), fields.Number(), fields.Number());
        GroupStatus own = cluster.Machine.KeyGroups.Stored;
        if (!fields.IsComplete || above is < 0 or >= ChangesModule.MaxStamp) rpc.Fail(ChangeRead.Malformed);
        else if (round != Round.Raise && (own.Version, own.Stage) != (version, GroupStage.Switched)) rpc.Fail("ERR That change has ended");
        else if (changes.IsOn && (!primary.MayAppend || primary.UpdateLog() is null)) rpc.Refuse();
        else rpc.Respond(new FieldWriter().Number(changes.IsOn ? Mark(round, above, own) : 0).ToArray());
    }

    private long Mark(Round round, long above, GroupStatus change)
    {
        primary.Clock.Hear(above + 1, node.Now);
        primary.BeforeWrite();
        if (round != Round.WriteBarrier) return changes.Written;
        byte[] argument = [.. GroupBarrier.Prefix, .. Encoding.ASCII.GetBytes($"{change.Target}")];
        Propagation propagation = serving.Services.Propagation;
        propagation.Also(0, 2);
        propagation.Add("PING"u8);
        propagation.Add(argument);
        serving.Dispatcher.PropagatePending();
        return changes.Written;
    }

    private void Ask(Round round, long version, long above, Action<string> failed, Action<long> then)
    {
        byte[] body = new FieldWriter().Number((int)round).Number(version).Number(above).ToArray();
        SlotSet slots = round == Round.WriteBarrier ? SlotSet.Parse("0", ',')! : Registration.AllSlots.ToSet();
        calls.RequestFromSlots(slots, new RpcRequest(Topic, body) { IsRepeatable = true, AllowsMoving = true }, responses =>
        {
            if (responses.Error is { } error) failed(error);
            else then(responses.Parts.Max(static part => new FieldReader(part.Body).Number()));
        });
    }
}

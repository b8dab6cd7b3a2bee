using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Hexad.ChangeRules;

namespace Hexad.Durability.Tests.Changes;

/// <summary>Reads all slots with nothing but its era and its position, and checks what it gets. After an error it begins anew.</summary>
internal sealed class ModelReader(ChangeWorld world, int maxCount)
{
    private static readonly SlotRanges AllSlots = SlotRanges.Between(0, ChangeWorld.Slots - 1);

    // A flush is delivered slot by slot, so this has pairs of a write and a key.
    private readonly HashSet<(Write Write, int Key)> _delivered = [];
    private readonly int[] _lastOrder = new int[2 * ChangeWorld.Slots];
    private long _era = 1;
    private ChangePosition _start, _position;
    private int _reads;

    private long Complete => _position.NextStamp - 1;

    public void Read()
    {
        if (HasNewEra()) return;
        (Offer[] offers, Func<Source, IEnumerable<Entry>> entriesOf) = Survey();
        if (_start == default) _start = _position = ReadPlan.Oldest(offers, AllSlots);
        var plan = ReadPlan.Of(offers, AllSlots, _position.NextStamp, world.Disabled);
        if (plan.Availability == Availability.Covered) TakePage(Fetch(plan, AllSlots, _position, entriesOf));
        if (plan.Availability == Availability.Gap)
        {
            Require(world.MayHaveGap, "there is a gap, although each member has all its files");
            world.Counts.Gaps++;
            CheckComplete();
            Restart();
        }

        // Now and then it asks all shards to close the stamp of the latest write.
        long wanted = world.Writes.Count == 0 ? 0 : world.Writes.Max(static write => write.Stamp);
        if (_reads % 4 != 0) return;
        foreach (ModelShard shard in world.Shards) shard.Log.Want(wanted, shard.Now);
    }

    /// <summary>A page for a standby, which has its own position; null unless its first stamp is covered.</summary>
    public ChangePage<(Write Write, int[] Keys)>? Pull(SlotRanges slots, ChangePosition after, out Availability availability)
    {
        long present = world.Shards.Max(static shard => shard.Stamp);
        foreach (ModelShard shard in world.Shards) shard.Log.Want(present, shard.Now);
        (Offer[] offers, Func<Source, IEnumerable<Entry>> entriesOf) = Survey();
        var plan = ReadPlan.Of(offers, slots, after.NextStamp, world.Disabled);
        availability = plan.Availability;
        return availability == Availability.Covered ? Fetch(plan, slots, after, entriesOf) : null;
    }

    /// <summary>No more is written: the reader must get the rest.</summary>
    public void Finish(Action settle)
    {
        long last = world.Writes.Where(static write => write.Counts).Max(static write => (long?)write.Stamp) ?? 0;
        for (int stalls = 0; Complete < last || HasNewEra();)
        {
            ChangePosition before = _position;
            Read();
            if (_position != before) continue;
            Require(++stalls < 100, "a committed change is never served");
            settle();
        }

        CheckComplete();
    }

    private static void Require([DoesNotReturnIf(false)] bool holds, string otherwise)
    {
        if (!holds) throw new BrokenPromiseException(otherwise);
    }

    private bool HasNewEra()
    {
        long era = Math.Max(_era, world.Shards.Max(static shard => shard.Log.State.Settings.Era));
        foreach (ModelShard shard in world.Shards.Where(shard => shard.Log.State.Settings.Era < era))
            shard.Log.Configure(shard.Log.State.Settings with { Era = era }, shard.Lineage, SlotRanges.Empty, shard.Now);
        if (era == _era) return false;
        _era = era;
        world.Counts.NewEras++;
        Restart();
        return true;
    }

    private void Restart()
    {
        _start = _position = default;
        _delivered.Clear();
        Array.Clear(_lastOrder);
    }

    private (Offer[], Func<Source, IEnumerable<Entry>>) Survey()
    {
        // Any member may answer, so they take turns in being preferred.
        Member[] members = [.. world.Shards.SelectMany(static shard => new[] { shard.Primary, shard.Replica })];
        if (_reads++ % 2 == 1) Array.Reverse(members);
        (Coverage Coverage, ILookup<int, Entry> Runs)[] files = [.. members.Select(static member => member.Survey())];
        return ([.. files.SelectMany((its, i) => its.Coverage.CoversOf(_era, 0).Select(cover => new Offer(i, cover)))],
            source => files[source.Member].Runs[source.Run]);
    }

    private ChangePage<(Write, int[])> Fetch(
        ReadPlan plan, SlotRanges slots, ChangePosition after, Func<Source, IEnumerable<Entry>> entriesOf)
    {
        var request = new PageRequest(SlotStamps.FromStart(slots), after, ChangePosition.EndOf(plan.Through), maxCount, MaxBytes: 1000);
        ChangePage<(Write, int[])> merged = NewPage(request);
        foreach (Source source in plan.Sources)
        {
            ChangePage<(Write, int[])> page = NewPage(request with { Firsts = source.Firsts });
            Scan(entriesOf(source), page);
            foreach (PlacedChange<(Write, int[])> change in page.Finish()) merged.Add(change);
            merged.EndAt(page.End);
        }

        return merged;
    }

    private void TakePage(ChangePage<(Write, int[])> page)
    {
        foreach ((ChangePosition position, (Write write, int[] keys), _) in page.Finish()) Take(position, write, keys);
        _position = page.End;
        if (_position.EndsStamp) CheckCut();
    }

    private ChangePage<(Write, int[])> NewPage(PageRequest request) => new(request, world.IsSingleShard, world.Disabled);

    private void Scan(IEnumerable<Entry> entries, ChangePage<(Write, int[])> page)
    {
        long marked = 0;
        foreach (Entry entry in entries)
        {
            if (entry.Mark is { } mark && page.IsCompleteAt(mark.Closed)) return;
            marked = entry.Mark?.Stamp ?? marked;
            foreach (Write write in entry.Writes)
            {
                foreach (int slot in write.IsFlush ? page.FlushedSlots : [write.Keys[0] / 2])
                {
                    int[] keys = write.IsFlush && !world.IsSingleShard ? [.. write.Keys.Where(key => key / 2 == slot)] : write.Keys;
                    if (page.TryPlace(entry.Label > 0 ? entry.Label : marked, slot, out ChangePosition position))
                        page.Add(new PlacedChange<(Write, int[])>(position, (write, keys), Bytes: 1));
                }
            }
        }
    }

    private void Take(ChangePosition position, Write write, int[] keys)
    {
        Require(position > _position, "positions do not grow");
        Require(write.Counts, "a change is served that is not committed, or none");
        Require(keys.Length > 0, "a flush is served for a slot that it has not emptied");
        foreach (int key in keys)
        {
            Require(_delivered.Add((write, key)), "a change is served twice");
            Require(write.Order >= _lastOrder[key], "the changes of a key are out of order");
            _lastOrder[key] = write.Order;
        }

        _position = position;
        world.Counts.Delivered++;
    }

    private bool IsDelivered(Write write) => write.Keys.All(key => _delivered.Contains((write, key)));

    private bool IsInCut(Write write) => write.Entry.Fate != Fate.Lost && (write.Stamp <= _start.Stamp || IsDelivered(write));

    private void CheckCut()
    {
        foreach (List<Write> parts in world.Wholes)
            Require(!parts.Any(IsDelivered) || parts.Count(IsInCut) == 2, "a cut has half of a transaction");
        foreach (Write write in world.Writes.Where(static write => write.Cause is { Counts: true }))
            Require(!IsDelivered(write) || IsInCut(write.Cause!), "a cut has an effect without its cause");
        world.Counts.Cuts++;
    }

    private void CheckComplete()
    {
        Require(_delivered.All(static pair => pair.Write.Counts), "a change that was served has been taken back without an error");
        Require(
            world.Writes.All(write => !write.Counts || write.Stamp <= _start.Stamp || write.Stamp > Complete || IsDelivered(write)),
            "a committed change is missing");
    }
}

// Every order of events in a change of the key groups, for a primary (0), its replica (1) and another primary (2). One key represents all
// that would get another slot. A node acts only on what is on disk, so a restart is the same as hearing nothing for some time.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class GroupChangeExplorationTests
{
    public enum Story
    {
        /// <summary>A client writes the key, also by a transaction that commits late, and it expires.</summary>
        Keys,

        /// <summary>Two changes are asked for, at any nodes.</summary>
        Rivals,

        /// <summary>The other primary is lost for good, and forgotten node by node.</summary>
        Loss,

        /// <summary>The other primary and the rest may take each other for lost at any step. Later it may be lost and forgotten.</summary>
        Suspicion,
    }

    private enum Hearing
    {
        /// <summary>A node learns the status of each other node by itself.</summary>
        OneByOne,

        /// <summary>It learns those of all others at once, which leaves far fewer orders.</summary>
        AllAtOnce,
    }

    public static TheoryData<Story> Stories => [.. Enum.GetValues<Story>()];

    [Theory]
    [MemberData(nameof(Stories))]
    public void No_key_changes_its_slot_and_every_change_ends_alike_on_all_nodes(Story story) => AssertSafe(story, Hearing.AllAtOnce);

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Stories))]
    public void The_same_holds_if_nodes_hear_of_each_other_in_any_order(Story story) => AssertSafe(story, Hearing.OneByOne);

    [Theory, Trait("length", "long")]
    [InlineData(nameof(GroupRule.ReplicaChecksAfterPrimary), Story.Keys, "a stored key changes its slot")]
    [InlineData(nameof(GroupRule.SwitchWhenAllAreClean), Story.Suspicion, "two nodes serve a key by different groups")]
    [InlineData(nameof(GroupRule.OpenWhenAllHaveSwitched), Story.Keys, "a replica gives a key another slot than its primary")]
    [InlineData(nameof(GroupRule.CleanNodeKeepsItsWord), Story.Loss, "two nodes serve a key by different groups")]
    [InlineData(nameof(GroupRule.SwitchWithSameMembers), Story.Loss, "two nodes serve a key by different groups")]
    [InlineData(nameof(GroupRule.RivalChangeIsCalledOff), Story.Rivals, "a change never ends")]
    [InlineData(nameof(GroupRule.OnlyMajorityEnds), Story.Suspicion, "two nodes serve a key by different groups")]
    public void Each_rule_is_needed(string rule, Story story, string fault) =>
        Assert.Equal(fault, new Exploration(story, Enum.Parse<GroupRule>(rule), Hearing.OneByOne).Run());

    private static void AssertSafe(Story story, Hearing hearing)
    {
        var world = new Exploration(story, GroupRule.None, hearing);
        Assert.Null(world.Run());
        Assert.True(world.HasChangedGroups);
    }

    private enum Write : byte { NotYet, Prepared, Stored, Expired }

    /// <summary>Heard has a byte for each pair: the status that one node knows of the other. Its own is the true one.</summary>
    private readonly record struct World(
        UInt128 Heard, int Asked, Write Key, int WrittenBy, int Applied, bool HasTimedOut, bool IsLost, int ForgottenBy);

    private sealed class Exploration(Story story, GroupRule broken, Hearing hearing)
    {
        private const int Replica = 1, Other = 2;
        private static readonly KeyGroups[] Functions = [KeyGroups.None, KeyGroups.Parse("a=a"), KeyGroups.Parse("b=b")];
        private readonly GroupChange _rules = new() { Broken = broken };
        private readonly List<GroupStatus> _statuses = [GroupStatus.Initial];
        private readonly Dictionary<GroupStatus, int> _numbers = new() { [GroupStatus.Initial] = 0 };
        private string? _fault;

        public bool HasChangedGroups { get; private set; }

        public string? Run()
        {
            HashSet<World> seen = [default];
            var open = new Queue<World>(seen);
            while (_fault is null && open.TryDequeue(out World world))
            {
                World[] progress = [.. Progress(world).Where(next => next != world)];
                GroupStatus[] live = [.. Live(world).Select(node => Known(world, node, node))];
                KeyGroups[] served = [.. live.Where(static own => own.Stage == GroupStage.Open).Select(static own => own.Groups)];
                if (served.Distinct().Count() > 1) _fault ??= "two nodes serve a key by different groups";
                if (progress.Length == 0 && served.Length < live.Length) _fault ??= "a change never ends";
                HasChangedGroups |= served.Length == live.Length && !served[0].IsEmpty;
                foreach (World next in progress.Concat(Events(world)).Where(seen.Add)) open.Enqueue(next);
            }

            return _fault;
        }

        private static IEnumerable<int> Live(World world) => Enumerable.Range(0, world.IsLost ? 2 : 3);

        private static bool Knows(World world, int node, int other) => other != Other || (world.ForgottenBy >> node & 1) == 0;

        private static bool HasKey(World world, int node) => node == Replica ? world.Applied == 1 : node == 0 && world.Key == Write.Stored;

        private static int Sent(World world) => Math.Max(0, (int)world.Key - (int)Write.Prepared);

        // What happens by itself, sooner or later. The last packet of a lost node can arrive until it is forgotten.
        private IEnumerable<World> Progress(World world)
        {
            foreach (int node in Live(world))
            {
                World heard = world;
                for (int other = 0; other < 3; other++)
                {
                    if (!Knows(world, node, other)) continue;
                    heard = With(heard, node, other, Known(world, other, other));
                    if (hearing == Hearing.OneByOne) yield return With(world, node, other, Known(world, other, other));
                }

                if (hearing == Hearing.AllAtOnce) yield return heard;
                yield return Step(world, node, FindingOf(world, node));
                if (world.IsLost) yield return world with { ForgottenBy = world.ForgottenBy | 1 << node };
            }

            if (world.Key == Write.Prepared)
                yield return world with { Key = Write.Stored, WrittenBy = Array.IndexOf(Functions, Known(world, 0, 0).InUse) };
            if (world.Applied == Sent(world)) yield break;
            if (world.Applied == 0 && !Known(world, Replica, Replica).InUse.Equals(Functions[world.WrittenBy]))
                _fault ??= "a replica gives a key another slot than its primary";
            yield return world with { Applied = world.Applied + 1 };
        }

        // What may happen.
        private IEnumerable<World> Events(World world)
        {
            foreach (int node in Live(world))
            {
                GroupStatus own = Known(world, node, node);
                if (own.Stage == GroupStage.Open && world.Asked < (story == Story.Rivals ? 2 : 1))
                    yield return With(world, node, node, GroupChange.Begin(own, Functions[world.Asked + 1]))
                        with
                    { Asked = world.Asked + 1 };
                if (story == Story.Suspicion) yield return StepWithoutLost(world, node);
                if (story >= Story.Loss && !world.HasTimedOut && own.Stage != GroupStage.Open)
                    yield return Step(world, node, GroupFinding.Obstacle) with { HasTimedOut = true };
            }

            if (story >= Story.Loss) yield return world with { IsLost = true };
            if (story == Story.Keys && world.Key == Write.NotYet && Known(world, 0, 0).Stage == GroupStage.Open)
                yield return world with { Key = Write.Prepared };
            if (world.Key == Write.Stored) yield return world with { Key = Write.Expired };
        }

        private GroupFinding FindingOf(World world, int node)
        {
            GroupStatus own = Known(world, node, node);
            bool waits = own.Stage != GroupStage.Closed || (node == 0 && world.Key == Write.Prepared)
                || (node == Replica && world.Applied < Sent(world))
                || !_rules.MayCheck(own, Others(world, node), node == Replica ? Known(world, node, 0) : null);
            return waits ? GroupFinding.Pending : HasKey(world, node) ? GroupFinding.Obstacle : GroupFinding.NoKey;
        }

        private World Step(World world, int node, GroupFinding finding)
        {
            GroupStatus own = Known(world, node, node);
            GroupStatus[] others = Others(world, node);
            GroupStatus next = _rules.Next(own, others, members: (ulong)others.Length, finding);
            if (HasKey(world, node) && !next.InUse.Equals(own.InUse)) _fault ??= "a stored key changes its slot";
            return With(world, node, node, next);
        }

        private World StepWithoutLost(World world, int node)
        {
            int knownCount = Others(world, node).Length;
            GroupStatus[] awaited = node == Other ? [] : [Known(world, node, 1 - node)];
            return With(world, node, node, _rules.Next(
                Known(world, node, node), awaited, (ulong)knownCount, FindingOf(world, node), lostCount: knownCount - awaited.Length));
        }

        private GroupStatus[] Others(World world, int node) =>
            [.. Enumerable.Range(0, 3).Where(other => other != node && Knows(world, node, other))
                .Select(other => Known(world, node, other))];

        private GroupStatus Known(World world, int node, int of) => _statuses[(byte)(world.Heard >> (8 * (3 * node + of)))];

        private World With(World world, int node, int of, GroupStatus status)
        {
            if (_numbers.TryAdd(status, _statuses.Count)) _statuses.Add(status);
            int shift = 8 * (3 * node + of);
            return world with { Heard = (world.Heard & ~((UInt128)255 << shift)) | ((UInt128)checked((byte)_numbers[status]) << shift) };
        }
    }
}

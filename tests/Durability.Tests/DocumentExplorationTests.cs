// Random walks through a model of shared settings, on the real SharedDocument and Holders. Up to seven nodes on five machines join, stop,
// start, are cut off and are removed, while the shard of slot 0 is sick or lost. Each version reaches each node at any later time.
//
//   safety     a node that begins to admit clients has each change that was confirmed before it started
//   liveness   when an operator has removed the nodes that stay down, changes are confirmed and starting nodes admit clients
//
// HEXAD_EXPLORE multiplies the number of walks.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Xunit;

namespace Hexad.Durability.Tests;

public sealed class DocumentExplorationTests
{
    public enum Without
    {
        Nothing,
        MajorityStores,
        HalfCompares,
        NewMembersStore,
        JointLists,
        HighestVersion,
        HigherGeneration,
        RemovedDoNotCount,
    }

    [Fact]
    public void No_node_admits_clients_without_a_confirmed_change_and_lost_machines_block_nothing_for_good()
    {
        int walks = 150 * (int.TryParse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE"), out int factor) ? factor : 1);
        SortedSet<string> seen = [];
        for (int seed = 0; seed < walks; seed++) Assert.Equal((seed, null), (seed, new Walk(seed, Without.Nothing, seen).Run()));
        Assert.Equal(["admitted by peers", "confirmed", "confirmed with two lists", "recovered", "removed", "vote given up"], seen);
    }

    [Theory]
    [Trait("length", "long")]
    [InlineData(Without.MajorityStores)]
    [InlineData(Without.HalfCompares)]
    [InlineData(Without.NewMembersStore)]
    [InlineData(Without.JointLists)]
    [InlineData(Without.HighestVersion)]
    [InlineData(Without.HigherGeneration)]
    [InlineData(Without.RemovedDoNotCount)]
    public void Each_rule_is_needed(Without rule) =>
        Assert.Contains(Enumerable.Range(0, 3000), seed => new Walk(seed, rule, []).Run() is not null);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Two_of_four_machines_confirm_a_change_only_if_the_first_lost_one_has_given_up_its_vote(bool wasSilent)
    {
        Holder[] all = [.. Enumerable.Range(0, 4).Select(static n => new Holder(Exploration.Ids.Node(n), $"{n}"))];
        NodeId[] ids = Array.ConvertAll(all, static holder => holder.Node);
        var holders = new Holders([.. all], []);
        while (holders.Next(all, ids[1..].ToHashSet(), ids[..(wasSilent ? 1 : 0)].ToHashSet()) is { } next) holders = next;
        Assert.Null(holders.Next(all, ids[2..].ToHashSet(), ids[..2].ToHashSet()));
        Assert.Equal(wasSilent, holders.Confirm(ids[2..].ToHashSet(), ids));
        Assert.Equal(wasSilent, !holders.Admit(ids[..2].ToHashSet(), ids));
    }

    [Fact]
    public void After_a_takeover_the_last_machine_confirms_alone_until_the_others_return()
    {
        Holder[] all = [.. Enumerable.Range(0, 3).Select(static n => new Holder(Exploration.Ids.Node(n), $"{n}"))];
        NodeId[] ids = Array.ConvertAll(all, static holder => holder.Node);
        HashSet<NodeId> last = [ids[0]], lost = [ids[1], ids[2]];
        var holders = new Holders([.. all], []);
        Assert.Null(holders.AfterTakeover(all, ids[2..].ToHashSet()));
        holders = holders.AfterTakeover(all, lost)!;
        Assert.Null(holders.Next(all, last, lost));
        Assert.True(holders.Confirm(last, ids));
        Assert.False(holders.Admit(lost, ids));
        while (holders.Next(all, ids.ToHashSet(), new HashSet<NodeId>()) is { } next) holders = next;
        Assert.False(holders.Confirm(last, ids));
    }

    [Fact]
    public void Before_the_first_list_of_holders_a_node_admits_clients_when_it_has_compared_with_all_members()
    {
        NodeId[] ids = [.. Enumerable.Range(1, 4).Select(static number => new NodeId(HexId.FromRandom((ulong)number, 0, 0)))];
        var none = Holders.Of(SharedDocument.Empty);
        Assert.False(none.Admit(ids[1..].ToHashSet(), ids));
        Assert.True(none.Admit(ids.ToHashSet(), ids));
    }

    [Fact]
    public void A_document_that_is_cut_or_has_a_flipped_bit_is_refused()
    {
        byte[] bytes = SharedDocument.Empty.With(new Dictionary<string, string?> { ["user:\u00ff"] = "on" }).Encode();
        Assert.Equal("on", SharedDocument.Decode(bytes)!["user:\u00ff"]);
        for (int i = 0; i < bytes.Length; i++)
        {
            Assert.Null(SharedDocument.Decode(bytes.AsSpan(0, i)));
            Assert.Null(SharedDocument.Decode([.. bytes[..i], (byte)(bytes[i] ^ 0x80), .. bytes[(i + 1)..]]));
        }
    }

    private sealed class Member(Holder holder)
    {
        public Holder Holder => holder;

        public NodeId Id => holder.Node;

        public SharedDocument File { get; set; } = SharedDocument.Empty;

        public bool IsUp { get; set; } = true;

        /// <summary>Null while it admits clients.</summary>
        public HashSet<NodeId>? Compared { get; set; }

        /// <summary>The last change that was confirmed while it was a member, and the last one before its start.</summary>
        public (string? Now, string? AtStart) Owed { get; set; }
    }

    private sealed class Walk(int seed, Without rule, SortedSet<string> seen)
    {
        private readonly Random _dice = new(seed);
        private readonly List<Member> _members = [], _removed = [];
        private SharedDocument _committed = SharedDocument.Empty;
        private (string Name, SharedDocument Document)? _open;
        private DocumentVersion _floor = new(1, 0, 0), _listSince;
        private int _names;
        private string? _fault;

        private Member Any => _members[_dice.Next(_members.Count)];

        private IEnumerable<NodeId> Ids => _members.Select(static node => node.Id);

        public string? Run()
        {
            for (int i = 0; i < 3; i++) Join();
            for (int step = 0; step < 400 && _fault is null; step++) Step(Any);
            return _fault ?? Heal();
        }

        private void Step(Member node)
        {
            switch (_dice.Next(40))
            {
                case 0 when _members.Count < 7: Join(); break;
                case 1 when !node.IsUp && _members.Count > 2: Remove(node); break;
                case 2: Recover(); break;
                case 3 or 4 or 5 or 6: node.IsUp = false; break;
                case 7 or 8 or 9 or 10 when !node.IsUp: Start(node); break;
                case 11 or 12: Change(); break;
                case 13 or 14 or 15: ChangeList(); break;
                case 16 when node is { IsUp: true, Compared: not null }: Admit(node, _committed); break;
                case > 16 and < 28 when node is { IsUp: true, Compared: not null } && Any is { IsUp: true } peer:
                    Compare(node, peer);
                    break;
                case >= 28 when node.IsUp && (node.Compared is null || _dice.Next(4) == 0): Store(node); break;
            }
        }

        private string? Heal()
        {
            if (!_members[0].IsUp) Start(_members[0]);
            _members.FindAll(static node => !node.IsUp).ForEach(Remove);
            for (int round = 0; round < 5; round++)
            {
                ChangeList();
                Change();
                _members.ForEach(Store);
            }

            Start(_members[0]);
            foreach (Member peer in _members.TakeWhile(_ => _members[0].Compared is not null)) Compare(_members[0], peer);
            return _open is not null ? "no change is confirmed" : _members[0].Compared is not null ? "a node stays closed" : _fault;
        }

        private void Join() => _members.Add(new(new Holder(new NodeId(HexId.FromRandom((ulong)++_names, 0, 0)), $"{_dice.Next(5)}")));

        private void Remove(Member node)
        {
            _members.Remove(node);
            _removed.Add(node);
            seen.Add("removed");
        }

        // With fewer nodes than that, the operator accepts a loss.
        private void Recover()
        {
            List<Member> up = _members.FindAll(static node => node.IsUp && node.File.Version != default);
            SharedDocument highest = up.Aggregate(SharedDocument.Empty, static (best, node) => best.OrNewer(node.File));
            if (!Holders.Of(highest).Admit(up.Select(static node => node.Id).ToHashSet(), Ids)) return;
            (_committed, _open) = (rule == Without.HighestVersion ? up[0].File : highest, null);
            if (rule != Without.HigherGeneration) _floor = _floor with { Generation = _floor.Generation + 2 };
            _committed = _committed.Next(_floor);
            _listSince = _committed.Version;
            seen.Add("recovered");
        }

        private void Change()
        {
            Write($"{++_names}", "");
            _open = ($"{_names}", _committed);
        }

        private void ChangeList()
        {
            IEnumerable<Member> counted = rule == Without.RemovedDoNotCount ? _members.Concat(_removed) : _members;
            HashSet<NodeId> silent = [.. _members.Where(static node => !node.IsUp).Select(static node => node.Id)];
            Holder[] members = [.. counted.Select(static node => node.Holder)];
            if (Holders.Of(_committed).Next(members, With(_listSince), silent) is not { } next) return;
            if (next.Current.Except(members).Any() && !next.Former.IsEmpty) seen.Add("vote given up");
            Write(Holders.Entry, (rule == Without.JointLists ? next with { Former = [] } : next).Encode());
            _listSince = _committed.Version;
        }

        private void Write(string name, string value) =>
            _committed = _committed.With(new Dictionary<string, string?> { [name] = value }, _floor);

        private HashSet<NodeId> With(DocumentVersion version) =>
            [.. _members.Where(node => node.File.Version != default && !version.IsAbove(node.File.Version)).Select(static node => node.Id)];

        private void Store(Member node)
        {
            node.File = node.File.OrNewer(_committed);
            if (_open is not (var name, var document)) return;
            Holders holders = Holders.Of(document);
            bool skipsNew = rule == Without.NewMembersStore && !holders.Current.IsEmpty;
            if (!holders.Confirm(With(document.Version), skipsNew ? [] : Ids)
                && !(rule == Without.MajorityStores && _members.TrueForAll(static it => it.File.Version != default))) return;
            _open = null;
            foreach (Member member in _members) member.Owed = (name, member.Owed.AtStart);
            seen.Add(holders.Former.IsEmpty ? "confirmed" : "confirmed with two lists");
        }

        private void Start(Member node)
        {
            (node.IsUp, node.Compared, node.Owed) = (true, [node.Id], (node.Owed.Now, node.Owed.Now));
            if (node.File.Version == default) Admit(node, node.File);
        }

        private void Compare(Member node, Member peer)
        {
            node.File = node.File.OrNewer(peer.File);
            if (peer.File.Version != default) node.Compared!.Add(peer.Id);
            if (!Holders.Of(node.File).Admit(node.Compared!, Ids) && rule != Without.HalfCompares) return;
            Admit(node, node.File);
            seen.Add("admitted by peers");
        }

        private void Admit(Member node, SharedDocument document)
        {
            (node.File, node.Compared) = (node.File.OrNewer(document), null);
            if (node.Owed.AtStart is { } name && node.File[name] is null) _fault = $"version {node.File.Version} lacks change {name}";
        }
    }
}

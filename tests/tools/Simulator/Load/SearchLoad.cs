// Searches at any node, through all faults. Checked:
//
//   at once   no result has a key twice
//   at rest   a document that was acknowledged and never changed is in every later result, unless a fault may have lost writes
//             all nodes have the same definitions, with every acknowledged FT.CREATE and FT.DROPINDEX
//             each index on each node equals one that is built anew
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Keyspace;
using Hexad.Search;
using Hexad.Searching;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Structures;

namespace Hexad.Simulator.Load;

/// <summary>Documents that stay, documents that change, and indexes that come and go.</summary>
public sealed class SearchLoad : ISideLoad
{
    private const int FixedCount = 48, ChangingCount = 24, MaxOpenSearches = 8, MaxChanges = 40;
    private const string Main = "main", Schema = "PREFIX 1 doc: SCHEMA text TEXT kind TAG n NUMERIC SORTABLE";
    private static readonly string[] Queries = ["@kind:{fixed}", "common", "@n:[0,+inf]", "*", "com*"];

    private readonly VirtualCluster _cluster;
    private readonly HashSet<string> _stored = [];
    private readonly Dictionary<string, bool> _exists = [];
    private readonly List<(long AtUs, string Text)> _misses = [];
    private long _restUs;
    private int _openSearches;
    private int _indexCount;
    private int _changeCount;
    private bool _isDefining;

    public SearchLoad(VirtualCluster cluster)
    {
        (_cluster, _restUs) = (cluster, cluster.World.NowUs);
        cluster.Every(40_000, Write);
        cluster.Every(40_000, Search);
        cluster.Every(500_000, Define);
        cluster.Every(700_000, Alter);
        Define();
        for (int i = 0; i < FixedCount; i++) Store(i);
    }

    private IEnumerable<NodeSeat> Running => _cluster.Seats.Where(static seat => seat.View is not null);

    public async Task Audit()
    {
        Task<bool> Settles() => _cluster.World.Timeline.Until(IsSettled, _cluster.AuditBoundUs, VirtualCluster.LookEveryUs);
        if (!await Settles() && !(Running.Any(IsInScript) && await _cluster.Load.Workload.WhilePaused(Settles)))
        {
            _cluster.Verdict.Violated("The definitions of search differ, or a build does not end: " + string.Join("; ",
                Running.Select(seat =>
                $"{seat.Name} {ModuleOf(seat).Definitions.Current.Digest:x} {string.Join(',', ModuleOf(seat).Figures.Shown)}")));
            return;
        }

        long lapseUs = _cluster.Inspector.Rulings.FirstLapseUs(_restUs);
        foreach ((_, string text) in _misses.Where(miss => miss.AtUs < lapseUs).Take(1)) _cluster.Verdict.Violated(text, "Missed");
        Catalog catalog = ModuleOf(Running.First()).Definitions.Current;
        foreach ((string name, bool exists) in _exists.Where(known => known.Value != catalog.Resolve(known.Key) is not null).ToList())
        {
            if (lapseUs == long.MaxValue)
                _cluster.Verdict.Violated($"The index {name} {(exists ? "is lost" : "has come back")}", "Defined");
            _exists.Remove(name);
        }

        foreach (NodeSeat seat in Running) CompareWithNew(seat);
        if (lapseUs != long.MaxValue)
            _stored.RemoveWhere(key => Owner(key) is not { } seat
                || !ModuleOf(seat).Node.Databases[0].PeekRaw(Encoding.ASCII.GetBytes(key)).Found);
        _misses.Clear();
        _restUs = _cluster.World.NowUs;
    }

    private static SearchModule ModuleOf(NodeSeat seat) => ((Node)seat.Occupant!.Node).Search;

    private int Below(int limit) => _cluster.World.ChanceOfClients.Below(limit);

    private NodeSeat? Owner(string key) => _cluster.Server(SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value);

    private static bool IsInScript(NodeSeat seat) => ModuleOf(seat).Serving.Dispatcher.Depth > 0;

    private bool IsSettled() => Running.Select(static seat => ModuleOf(seat).Definitions.Current.Digest).Distinct().Count() == 1
        && Running.All(static seat => !IsInScript(seat)
            && ModuleOf(seat).Indexes.All.All(static live => live is { IsComplete: true, HasLeftovers: false }));

    // A reply from before the last rest says nothing: a fault of that time may have undone it.
    private void Send(NodeSeat? seat, string line, Action<Reply?> heard)
    {
        long sentUs = _cluster.World.NowUs;
        if (seat is null) heard(null);
        else _cluster.Operator.Send(seat.Address, reply => heard(sentUs < _restUs ? null : reply), [.. line.Split(' ').Select(Spaced)]);

        static string Spaced(string word) => word.Replace(',', ' ');
    }

    private void Store(int number)
    {
        string key = $"doc:fixed{number}";
        if (_stored.Contains(key)) return;
        Send(Owner(key), $"HSET {key} text common,word{number} kind fixed n {number}", reply =>
        {
            if (reply is { Sign: ':' }) _stored.Add(key);
        });
    }

    private void Write()
    {
        Store(Below(FixedCount));
        string key = $"doc:{{{Below(ChangingCount)}}}";
        Send(Owner(key), Below(14) switch
        {
            0 => $"DEL {key}",
            1 => $"HDEL {key} text",
            2 => $"RENAME {key} {key}renamed",
            3 => $"SET {key}renamed string",
            4 => $"HSET {key} n none",
            5 => $"PEXPIRE {key} {Below(500)}",
            6 => $"HPEXPIRE {key} {Below(500)} FIELDS 1 text",
            _ => $"HSET {key} text common,word{Below(9)},word{Below(9)} kind k{Below(3)} n {Below(100)}",
        }, static _ => { });
    }

    private void Define()
    {
        if (_isDefining) return;
        string? passing = _exists.FirstOrDefault(static known => known.Value && known.Key != Main).Key;
        string name = !_exists.ContainsKey(Main) ? Main : passing ?? $"passing{_indexCount++}";
        bool creates = name != passing;
        _exists.Remove(name);
        _isDefining = true;
        Send(_cluster.Server(Below(SlotIndex.Count)), creates ? $"FT.CREATE {name} {Schema}" : $"FT.DROPINDEX {name}", reply =>
        {
            _isDefining = false;
            if (reply is { Sign: '+' } || (name == Main && reply?.Text == SearchErrors.IndexExists)) _exists[name] = creates;
        });
    }

    // Each makes all shards build the index again, and gives queries under way an older definition.
    private void Alter()
    {
        if (_changeCount == MaxChanges) return;
        Send(_cluster.Server(Below(SlotIndex.Count)), Below(3) switch
        {
            0 => $"FT.ALTER {Main} SCHEMA ADD text AS other{_changeCount} TAG",
            1 => $"FT.SYNUPDATE {Main} {_changeCount} word{Below(9)} word{Below(9)}",
            _ => $"FT.DICTADD words word{_changeCount}",
        }, static _ => { });
        _changeCount++;
    }

    private void Search()
    {
        // The replica of a single shard searches its own data, which may be behind.
        NodeSeat seat = _cluster.Seats[Below(_cluster.Seats.Count)];
        if (_openSearches == MaxOpenSearches || seat.View is null) return;
        string[] expected = ModuleOf(seat).Node.Options.IsSharded ? [.. _stored] : [];
        _openSearches++;
        bool aggregates = Below(4) == 0;
        string query = $"{Main} {Queries[Below(Queries.Length)]}";
        Send(seat, aggregates ? $"FT.AGGREGATE {query} LOAD 1 @__key" : $"FT.SEARCH {query} NOCONTENT LIMIT 0 1000", reply =>
        {
            _openSearches--;
            if (reply is not { Sign: '*', Text: var text }) return;
            _cluster.World.Counters.Count(Counter.SearchesAnswered);
            string[] words = [.. text.Split(' ').Where(static word => word.StartsWith("doc:", StringComparison.Ordinal))];
            string[] unchanged = [.. words.Where(static word => word.StartsWith("doc:fixed", StringComparison.Ordinal))];
            if (words.Distinct().Count() != words.Length)
                _cluster.Verdict.Violated($"A search at {seat.Name} has found a key twice: {text}", "Twice");
            if (expected.Except(unchanged).ToList() is [_, ..] missing)
                _misses.Add((_cluster.World.NowUs,
                    $"A search at {seat.Name} at {_cluster.World.NowUs} us lacks {string.Join(' ', missing)}"));
        });
    }

    private void CompareWithNew(NodeSeat seat)
    {
        SearchModule module = ModuleOf(seat);
        module.Indexes.Refresh();
        var keys = new KeyBuffer();
        ulong cursor = 0;
        do cursor = module.Node.Databases[0].Scan(cursor, keys); while (cursor != 0);
        foreach (LiveIndex live in module.Indexes.All)
        {
            SearchIndex anew = module.Indexes.NewIndex(live.Index.Definition);
            for (int i = 0; i < keys.Count; i++) anew.Update(keys[i]);
            if (anew.Digest() != live.Index.Digest())
                _cluster.Verdict.Violated(
                    $"The index {live.Entry.Name} of {seat.Name} is {live.Index.Digest()}, a new one {anew.Digest()}");
            SliceBudget budget = SliceBudget.Unlimited;
            anew.FreeSlice(ref budget);
        }
    }
}

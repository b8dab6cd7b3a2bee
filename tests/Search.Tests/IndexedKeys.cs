using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Commands.Tests;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>An index that the test itself feeds and runs, over the keys of a node. At the end, all of its memory must be free.</summary>
internal sealed class IndexedKeys : IDisposable
{
    private readonly List<SearchIndex> _made = [];
    private readonly ValueServices _services;

    public IndexedKeys(string definition)
    {
        Client = Node.Connect();
        Node.Sink.IsWanted = false;
        _services = new ValueServices(Node.Node.State.Databases, Node.Node.State.Options);
        Assert.Null(DefinitionParser.Create(Arguments("i " + definition), out IndexDefinition? parsed));
        _made.Add(Index = new SearchIndex(parsed!, _services, Settings));
    }

    public TestNode Node { get; } = new();

    public TestClient Client { get; }

    public SearchSettings Settings { get; } = new() { DefaultDialect = 2 };

    public SearchIndex Index { get; }

    public static byte[][] Arguments(string line) =>
        [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Encoding.UTF8.GetBytes)];

    public static string[] KeysOf(SearchPart part) => [.. part.Hits.Select(hit => Encoding.UTF8.GetString(hit.Key))];

    /// <summary>Runs a command whose key is its first argument.</summary>
    public void Write(params string[] words)
    {
        Assert.NotEqual('-', Client.Call([.. words.Select(word => Replies.Latin(Encoding.UTF8.GetBytes(word)))])[0]);
        Index.Update(Encoding.UTF8.GetBytes(words[1]));
    }

    public SearchIndex NewIndex()
    {
        _made.Add(new SearchIndex(Index.Definition, _services, Settings));
        return _made[^1];
    }

    public SearchIndex Build(SearchIndex index)
    {
        foreach (string key in Client.Run("KEYS *").Split("\r\n").Where((_, i) => i > 0 && i % 2 == 0)) index.Update(Replies.Bytes(key));
        (int cursor, SliceBudget budget) = (0, SliceBudget.Unlimited);
        Assert.True(index.Sweep(ref cursor, ref budget));
        return index;
    }

    public string? Parse(string query, string options, out SearchRequest? request) =>
        SearchRequest.Parse(Index.Definition, Settings, [Encoding.UTF8.GetBytes(query), .. Arguments(options)], out request);

    public SearchRequest Request(string query, string options = "")
    {
        Assert.Null(Parse(query, options, out SearchRequest? request));
        return request!;
    }

    /// <summary>Searches as a cluster does, with a shard for each scope, in the smallest steps.</summary>
    public SearchPart Search(SearchRequest request, SearchScope[]? scopes = null, Action? betweenSteps = null)
    {
        scopes ??= [SearchScope.All];
        TextStatistics? whole = scopes.Length > 1 && request.NeedsStatistics ? new() : null;
        foreach (SearchScope scope in whole is null ? [] : scopes)
        {
            using var count = new StatisticsRun(Index, request.Query, scope);
            for (var budget = new SliceBudget(1); !count.Step(ref budget);) budget = new SliceBudget(1);
            whole!.Add(TextStatistics.FromBytes(count.Result.ToBytes())!);
        }

        return Merge(request, Array.ConvertAll(scopes, scope =>
        {
            using var run = new SearchRun(Index, request, scope, whole) { IsAlone = scopes.Length == 1 };
            for (var budget = new SliceBudget(1); !run.Step(ref budget); budget = new SliceBudget(1)) betweenSteps?.Invoke();
            Assert.Null(run.Error);
            for (var budget = new SliceBudget(1); !run.Result.Pack(ref budget);) budget = new SliceBudget(1);
            return run.Result.ToBytes();
        }));
    }

    public static SearchPart Merge(SearchRequest request, params byte[][] parts)
    {
        using var merge = new SearchMerge(request);
        Array.ForEach(parts, merge.Add);
        int steps = 0;
        for (var budget = new SliceBudget(1); !merge.Step(ref budget); budget = new SliceBudget(1)) steps++;
        Assert.False(merge.IsMalformed || steps < merge.Result.Hits.Count);
        return merge.Result;
    }

    /// <summary>The error with which the run of a valid query ends.</summary>
    public string? ErrorOf(SearchRequest request)
    {
        using var run = new SearchRun(Index, request, SearchScope.All, null);
        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(run.Step(ref budget));
        return run.Error;
    }

    /// <summary>The keys that match, in the order of their names; or the error.</summary>
    public string Find(string query, string options = "") => Parse(query, options + " LIMIT 0 100000 NOCONTENT", out SearchRequest? request)
        ?? string.Join(' ', KeysOf(Search(request!)).Order(StringComparer.Ordinal));

    /// <summary>The reply on one line, without the lengths of strings.</summary>
    public string Reply(string query, string options = "", bool resp3 = false)
    {
        SearchRequest request = Request(query, options);
        return Written(reply => SearchReply.Write(reply, request, Search(request)), resp3);
    }

    public static string Written(Action<ReplyWriter> write, bool resp3)
    {
        using var pool = new SegmentPool();
        var queue = new OutputQueue(pool);
        var reply = new ReplyWriter(queue, pool);
        reply.TurnTo(queue, resp3);
        write(reply);
        return string.Join(' ',
            Encoding.UTF8.GetString(queue.ToArray()).Split("\r\n")[..^1].Where(line => line is not ['$', >= '0' and <= '9', ..]));
    }

    public void Dispose()
    {
        foreach (SearchIndex index in _made)
        {
            for (var budget = new SliceBudget(1); !index.FreeSlice(ref budget);) budget = new SliceBudget(1);
            Assert.Equal(0, index.Bytes);
        }
    }
}
